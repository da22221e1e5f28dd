/* Writes a subtree as local files. The copy is written beside its target, read back, and only then gets its name. */

import { createHash } from 'node:crypto'
import { lstatSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { jsonItems } from '../../../change/znodes/spool.ts'
import { writeError } from '../../../io/replace-file.ts'
import { type Refusal, refusal, throwIfRefused } from '../../../support/change.ts'
import { attempt, ZkopsError } from '../../../support/errors.ts'
import { parentPath } from '../../../support/znode-path.ts'
import { relativeFileOf, storedValue, storedZnodes, VALUE_FILE } from './layout.ts'
import { addToHash, type SpooledSubtree, type SpooledZnode } from './spooled-subtree.ts'

/** The files are written synchronously, which is several times faster. A signal is noticed after this many. */
const ZNODES_PER_TURN = 1024

/** No local data is replaced, so that deleting the copy undoes it. */
export function targetRefusal(file: string, isFile: boolean): Refusal | undefined {
  const stats = attempt(() => lstatSync(file))
  if (stats === undefined) return undefined
  // Replacing the working directory would leave the user's shell in a deleted one.
  const isReplaceable = !isFile && stats.isDirectory() && file !== process.cwd() && readdirSync(file).length === 0
  if (isReplaceable) return undefined
  return refusal('target-exists', `${file} already exists. Remove it, or name another target`)
}

export async function installFiles(subtree: SpooledSubtree, file: string, signal: AbortSignal): Promise<void> {
  let staging: string | undefined
  try {
    mkdirSync(dirname(file), { recursive: true })
    staging = mkdtempSync(join(dirname(file), '.zkops-new-'))
    const copy = join(staging, 'copy')
    await writeFiles(subtree, copy, signal)
    verifyFiles(subtree, copy, file)
    throwIfRefused(targetRefusal(file, subtree.isFile))
    renameSync(copy, file)
  } catch (error) {
    throw writeError(error, file, 'Nothing was kept. Check that the parent directory is writable and has free space.')
  } finally {
    if (staging !== undefined) rmSync(staging, { recursive: true, force: true })
  }
}

/** Reads the staged `copy` back. `file` is its final name. */
function verifyFiles(subtree: SpooledSubtree, copy: string, file: string): void {
  const hash = createHash('sha256')
  for (const znode of storedZnodes(copy)) addToHash(hash, znode.path, storedValue(znode))
  if (hash.digest('hex') !== subtree.sha256) {
    throw new ZkopsError('stopped.verify', `the files for ${file} differ from the znodes`, {
      hint: 'Nothing was kept. The file system may alter names: use another one, or "zkops znode export".',
    })
  }
}

/** A leaf with a value becomes a file. Any other znode becomes a directory, with its value, if any, in VALUE_FILE. */
async function writeFiles(
  { spool, restricted, secrets }: SpooledSubtree,
  root: string,
  signal: AbortSignal,
): Promise<void> {
  const isPrivate = restricted.count + secrets.count > 0
  const directoryMode = isPrivate ? 0o700 : 0o777
  const fileMode = isPrivate ? 0o600 : 0o666
  const write = ([path, value]: SpooledZnode, hasChildren: boolean): void => {
    const file = join(root, relativeFileOf(path)!)
    if (hasChildren || value === null) mkdirSync(file, directoryMode)
    if (value === null) return
    writeFileSync(hasChildren ? join(file, VALUE_FILE) : file, value, {
      encoding: 'base64',
      flag: 'wx',
      mode: fileMode,
    })
  }

  // In tree order, the next znode shows whether a znode has children, so each is written one step late.
  let previous: SpooledZnode | undefined
  let count = 0
  for (const znode of jsonItems<SpooledZnode>(spool)) {
    if (previous !== undefined) write(previous, parentPath(znode[0]) === previous[0])
    previous = znode
    count++
    if (count % ZNODES_PER_TURN === 0) await nextTurn(undefined, { signal })
  }
  write(previous!, false)
}
