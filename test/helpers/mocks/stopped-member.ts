/* A stand-in for the host of a stopped member: damaged directories of this machine, behind an `exec` with hooks for faults. */
import { execFileSync } from 'node:child_process'
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileStates } from '../assertions/file-states.ts'
import { zkops, zkopsProcess } from '../cli/run.ts'
import { damagedCopy } from '../damage/catalogue.ts'
import type { CatalogueEntry } from '../damage/catalogue-entry.ts'

export interface StoppedSetup {
  readonly release?: string
  /** `exec` has only BusyBox, and runs as the server's user. */
  readonly isMinimal?: boolean
  /** dataDir and dataLogDir are small file systems of their own. It needs root. */
  readonly hasMounts?: boolean
}

export const IS_ROOT = process.getuid?.() === 0
const OWNER = 54321

export function stoppedMember(entry: CatalogueEntry, { release = '3.9.5', isMinimal, hasMounts }: StoppedSetup = {}) {
  const root = mkdtempSync(join(tmpdir(), 'zkops-stopped-'))
  const sh = (script: string) => execFileSync('sh', ['-ec', script], { cwd: root, encoding: 'utf8' })
  chmodSync(root, 0o755)
  // The names must stay text in every script.
  const [dataDir, logs] = [join(root, "zk/it's $(data)"), join(root, 'zk/log dir')]
  const isApart = entry.apart || hasMounts
  const fixture = `${release}/${entry.role === undefined ? 'standalone' : 'ensemble/server.3'}`
  damagedCopy(fixture, entry, join(root, 'source'))
  for (const path of [dataDir, logs, join(root, 'bin'), join(root, 'shims')]) mkdirSync(path, { recursive: true })
  if (hasMounts) sh('for one in zk/*; do mount -t tmpfs -o size=4m,mode=755 tmpfs "$one"; done')
  if (hasMounts && !entry.apart)
    sh(
      'mkdir -p source/version-2 source/logs/version-2; find source/version-2 -maxdepth 1 -name "log.*" -exec mv {} source/logs/version-2 ";"',
    )
  sh(
    '[ ! -d source/logs ] || { cp -a source/logs/. zk/log*; rm -r source/logs; }; echo 3 >source/myid; cp -a source/. zk/it*',
  )
  sh(`find zk -type f -name "*[0-7t]" -exec chmod 640 {} +; ${IS_ROOT ? `chown -hR ${OWNER}:${OWNER} zk/*` : ''}`)
  const config = join(root, 'zoo.cfg')
  const peers = entry.role === undefined ? [] : [1, 2, 3].map((id) => `server.${id}=127.0.0.${id}:2888:3888`)
  const paths = [`dataDir=${dataDir}`, ...(isApart ? [`dataLogDir=${logs}`] : [])]
  writeFileSync(
    config,
    [...paths, 'tickTime=2000', 'initLimit=10', 'syncLimit=5', 'clientPort=9', ...peers, ''].join('\n'),
  )
  if (isMinimal) execFileSync('busybox', ['--install', '-s', join(root, 'bin')])
  const user = IS_ROOT ? `setpriv --reuid ${OWNER} --regid ${OWNER} --clear-groups` : ''
  const shell = isMinimal ? `${user} env PATH=${root}/bin sh` : `env PATH=${root}/shims:"$PATH" sh`
  writeFileSync(
    join(root, 'exec'),
    `cd ${root}; echo >>calls; hook=before-$(wc -l <calls); [ ! -f $hook ] || . ./$hook
     printf %s "$1" >>sent; tee -a sent | ${shell} -c "$1"`,
  )
  const servers = [{ id: 3, host: '127.0.0.1', config, ports: { client: 9, admin: null } }]
  writeFileSync(join(root, 'zkops.yaml'), JSON.stringify({ ensembles: { prod: { exec: `sh ${root}/exec`, servers } } }))
  const flags = ['--zookeeper', release, ...(entry.flags ?? []).map((flag) => `--jvm-flag=-D${flag}`)]
  const local = (args) => zkops([...args.slice(0, 2), config, ...args.slice(2)])
  const remote = (args) => {
    sh(': >calls; : >sent')
    return zkopsProcess([...args, '--member', '3'], { cwd: root, env: { XDG_STATE_HOME: join(root, 'state') } })
  }
  return {
    root,
    dataDir,
    sh,
    local,
    remote,
    /** The arguments of a repair, with the consent that its local plan asks for. Undefined if no remedy applies. */
    async repairArguments(...more: string[]) {
      const args = ['data', 'repair', ...flags, ...more]
      const { plan, refused } = JSON.parse((await local([...args, '--dry-run', '--json'])).stdout)
      const typed = /--confirm (0x\S+)?/.exec(refused?.why ?? '')
      if (!plan?.steps.length || (refused !== null && typed === null)) return undefined
      if (typed === null) return [...args, '--execute']
      // Like the printed command, this names the remedy, because the default depends on whether the others serve.
      const remedy = args.includes('--remedy') || !plan.base.remedy ? [] : ['--remedy', plan.base.remedy]
      return [...args, ...remedy, '--execute', '--accept-loss', '--confirm', typed[1] ?? dataDir]
    },
    /** The names, kinds, modes, owners and contents of all files outside the undo bundles. */
    files: () => fileStates(join(root, 'zk')).map(({ line }) => line),
    /** Runs shell code before a call of `exec`, counted from 1. */
    before: (call: number, code: string) => writeFileSync(join(root, `before-${call}`), code),
    /** The number of calls of `exec` during the last command, and the bytes that they carried to the member. */
    traffic: () => ({
      calls: readFileSync(join(root, 'calls')).length,
      bytes: readFileSync(join(root, 'sent')).length,
    }),
    [Symbol.dispose]() {
      if (hasMounts) sh('umount -l zk/*')
      rmSync(root, { recursive: true, force: true })
    },
  }
}
