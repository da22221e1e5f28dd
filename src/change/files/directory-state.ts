/* Records the state of a data directory when a change is planned, to refuse the change if it differs later. */

import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { lstatOf } from '../../io/confirm.ts'
import { ZkopsError } from '../../support/errors.ts'
import { listBundles } from './read-bundles.ts'
import { LEFTOVER, UNDO_DIRECTORY } from './undo-bundle.ts'

export interface DirectoryState {
  /** The data directory, which contains the undo bundles. */
  readonly root: string
  /** The directories whose files are compared. */
  readonly directories: readonly string[]
  readonly bundleIds: string
  readonly files: ReadonlyMap<string, string>
}

export async function readDirectoryState(root: string, directories: readonly string[]): Promise<DirectoryState> {
  const bundleIds = await readBundleIds(root).catch(() => '')
  return { root, directories, bundleIds, files: await filesIn(directories) }
}

/** Throws `refused.moved` if another change was applied or undone. */
export async function requireSameBundles({ root, bundleIds }: DirectoryState): Promise<void> {
  if ((await readBundleIds(root)) !== bundleIds) throw changedSincePlanError(root, `another change was made to ${root}`)
}

/** Throws `refused.moved` for the first file that differs. */
export async function requireSameFiles({ root, directories, files: filesAtPlan }: DirectoryState): Promise<void> {
  const currentFiles = await filesIn(directories)
  const changedFile = [...filesAtPlan.keys(), ...currentFiles.keys()].find(
    (file) => filesAtPlan.get(file) !== currentFiles.get(file),
  )
  if (changedFile !== undefined) throw changedSincePlanError(root, `${changedFile} was created, modified or removed`)
}

function changedSincePlanError(file: string, what: string): ZkopsError {
  const message = `${what} after this change was planned: no changes were made`
  return new ZkopsError('refused.moved', message, { file, hint: 'Run the command again.' })
}

async function readBundleIds(root: string): Promise<string> {
  const bundles = await listBundles(root)
  return bundles.map(({ id }) => id).join()
}

/** Maps the path of each entry in the directories to its inode, size and modification time. */
async function filesIn(directories: readonly string[]): Promise<ReadonlyMap<string, string>> {
  const files = new Map<string, string>()
  for (const directory of directories) {
    // The plan also treats an unreadable directory as empty.
    for (const name of await readdir(directory).catch(() => [])) {
      if (name === UNDO_DIRECTORY || LEFTOVER.test(name)) continue
      const entry = await lstatOf(join(directory, name)).catch(() => undefined)
      const sizeAndTime = entry?.isDirectory() ? '' : `${entry?.size} ${entry?.mtimeMs}`
      files.set(join(directory, name), `${entry?.ino} ${sizeAndTime}`)
    }
  }
  return files
}
