/* Writes a subtree as local files. The copy is written under a hidden name, read back, and only then moved into place. */

import { createHash, randomBytes } from 'node:crypto'
import { lstatSync, mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { jsonItems } from '../../../change/znodes/spool.ts'
import { fillDirectory, PRIVATE } from '../../../datadir/new-directory.ts'
import { newStagingPath } from '../../../datadir/staging.ts'
import { targetRefusal as directoryRefusal } from '../../../datadir/target-checks.ts'
import { writeError } from '../../../io/replace-file.ts'
import { type Refusal, refusal, throwIfRefused } from '../../../support/change.ts'
import { attempt, ZkopsError } from '../../../support/errors.ts'
import { asOwner } from '../../../support/owner/as-owner.ts'
import { realPathForWrite } from '../../../support/owner/control.ts'
import { createFile, makeDirectories, ownerOfResult, removeFile, rename } from '../../../support/owner/fs.ts'
import { parentPath } from '../../../support/znode-path.ts'
import { relativeFileOf, storedValue, storedZnodes, VALUE_FILE } from './layout.ts'
import { addToHash, type SpooledSubtree, type SpooledZnode } from './spooled-subtree.ts'

/** The files are written synchronously, which is several times faster. A signal is noticed after this many. */
const ZNODES_PER_TURN = 1024

/** PATH_MAX of Linux, which includes the final zero byte. */
const MAX_PATH_BYTES = 4096

/** No local data is replaced, so that deleting the copy undoes it. Throws `refused.link`. */
export async function targetRefusal(
  file: string,
  { isFile, longestPathBytes }: Pick<SpooledSubtree, 'isFile' | 'longestPathBytes'>,
): Promise<Refusal | undefined> {
  if (isFile && attempt(() => lstatSync(file)) !== undefined) {
    return refusal('target-exists', `${file} already exists. Remove it, or name another target`)
  }
  const stagedPathBytes = Buffer.byteLength(newStagingPath(realPathForWrite(file))) + longestPathBytes
  if (stagedPathBytes >= MAX_PATH_BYTES) {
    return refusal('output', `a path below ${file} would be too long for a file. Use "znode export" instead`)
  }
  return isFile ? undefined : directoryRefusal(file)
}

export async function installFiles(subtree: SpooledSubtree, file: string, signal: AbortSignal): Promise<void> {
  if (subtree.isFile) return installFile(subtree, file)
  await fillDirectory({ output: file, signal }, async ({ temporary }) => {
    await writeFiles(subtree, temporary, signal).catch((error) => Promise.reject(downloadError(error, file)))
    verifyFiles(subtree, temporary, file)
  })
}

async function installFile(subtree: SpooledSubtree, file: string): Promise<void> {
  const copy = join(dirname(file), `.zkops-new-${randomBytes(4).toString('hex')}`)
  const [znode] = jsonItems<SpooledZnode>(subtree.spool)
  try {
    await makeDirectories(dirname(file))
    const handle = await createFile(copy, PRIVATE.file, ownerOfResult(PRIVATE.file))
    await handle.writeFile(znode![1]!, 'base64').finally(() => handle.close())
    verifyFiles(subtree, copy, file)
    throwIfRefused(await targetRefusal(file, subtree))
    await rename(copy, file)
  } catch (error) {
    throw downloadError(error, file)
  } finally {
    await removeFile(copy).catch(() => {})
  }
}

const downloadError = (error: unknown, file: string): unknown =>
  writeError(error, file, 'Nothing was kept. Check that the parent directory is writable and has free space.')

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
async function writeFiles({ spool }: SpooledSubtree, directory: string, signal: AbortSignal): Promise<void> {
  const write = (root: string, [path, value]: SpooledZnode, next: SpooledZnode | undefined): void => {
    const file = join(root, relativeFileOf(path)!)
    // In tree order, the next znode shows whether a znode has children.
    const hasChildren = next !== undefined && parentPath(next[0]) === path
    if (path !== '/' && (hasChildren || value === null)) mkdirSync(file, PRIVATE.directory)
    if (value === null) return
    const options = { encoding: 'base64', flag: 'wx', mode: PRIVATE.file } as const
    writeFileSync(hasChildren ? join(file, VALUE_FILE) : file, value, options)
  }

  const znodes = jsonItems<SpooledZnode>(spool)[Symbol.iterator]()
  let znode: SpooledZnode | undefined = znodes.next().value
  const writeSome = (root: string): void => {
    for (let count = 0; znode !== undefined && count < ZNODES_PER_TURN; count++) {
      const next: SpooledZnode | undefined = znodes.next().value
      write(root, znode, next)
      znode = next
    }
  }
  while (znode !== undefined) {
    await asOwner([`${directory}/.`], writeSome, { descends: true })
    await nextTurn(undefined, { signal })
  }
}
