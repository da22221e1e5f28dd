/* Asks the kernel, for root, whether another user can write to a directory. ACLs and NFS make its mode an unsafe guide. */

import { spawnSync } from 'node:child_process'
import type { Stats } from 'node:fs'

const NOBODY = 65_534
const TIMEOUT_MS = 10_000

/** access(2) judges by the real user, which a process cannot regain, so a child asks. */
const PROBE = `const [path, uid, ...groups] = process.argv.slice(1)
process.setgroups(groups.map(Number))
process.setgid(Number(groups[0]))
process.setuid(Number(uid))
fs.accessSync(path, fs.constants.R_OK | fs.constants.W_OK | fs.constants.X_OK)`

const answers = new Map<string, boolean>()

/** `directory` is a real path, and `stats` describe it. */
export function canWrite(uid: number, directory: string, { dev, ino, mode, gid }: Stats): boolean {
  return answers.getOrInsertComputed([uid, dev, ino, mode, gid, directory].join(), () => {
    const args = ['-e', PROBE, directory, String(uid), ...groupsOf(uid)]
    return spawnSync(process.execPath, args, { env: {}, cwd: '/', stdio: 'ignore', timeout: TIMEOUT_MS }).status === 0
  })
}

function groupsOf(uid: number): readonly string[] {
  const { stdout } = spawnSync('id', ['-G', String(uid)], { encoding: 'utf8', timeout: TIMEOUT_MS })
  return stdout?.match(/\d+/g) ?? [String(NOBODY)]
}
