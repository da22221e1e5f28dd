/*
 * Lets `backup restore --install` select a point that only the members have so far. A plan changes nothing, so their
 * data is first backed up into a temporary overlay of the repository. The real backup is the first act of the restore,
 * so that a repeated command finds the same point in the repository.
 */

import { DELETION_HINT, NoDeletionError } from '../../backup/before-deletion.ts'
import { Catalog } from '../../backup/catalog.ts'
import { isLaterDeletion } from '../../backup/later-deletion.ts'
import { DirectoryStore } from '../../backup/store/directory-store.ts'
import { OverlayStore } from '../../backup/store/overlay-store.ts'
import { unfinishedJob } from '../../change/install/job.ts'
import { asLazy, type FoundTarget } from '../../config/inventory/target.ts'
import { temporaryDirectory } from '../../io/temporary-directory.ts'
import { rethrowIfFatal, ZkopsError } from '../../support/errors.ts'
import { plural } from '../../support/plural.ts'
import { isLatest } from '../../support/point-in-time.ts'
import { warn } from '../../support/warn.ts'
import { type CreateOptions, type CreateResult, createBackup, createBackupIn } from './create.ts'
import type { RestoreOptions } from './restore.ts'
import { type RestoredTree, restoredTree, type UnsavedData } from './restored-tree.ts'

/** Throws as `restoredTree` does. If the members cannot be backed up, the repository alone decides. */
export async function treeWithUnsavedData(
  catalog: Catalog,
  options: RestoreOptions,
  live: FoundTarget,
): Promise<RestoredTree> {
  // The latest backup means the last one that was taken. A new one would restore the very damage.
  if (isLatest(options.at) || (await hasReplacedData(live))) return restoredTree(catalog, options)

  await using scratch = await temporaryDirectory('zkops-unsaved-')
  const { repository } = catalog
  const overlay = { ...repository, store: new OverlayStore(repository.store, new DirectoryStore(scratch.directory)) }
  const backup = backupOptions(options, live)
  const preview = await createBackupIn((work) => work(overlay), backup).catch(warnOfFailure)
  if (preview === undefined) return await restoredTree(catalog, options)
  // These members were restored, rebuilt or cloned. In their history, the point could mean another tree.
  if (!catalog.hasData(preview.timeline)) {
    warnUnsaved('their data does not continue any backup')
    return await restoredTree(catalog, options)
  }

  const unsaved = {
    catalog: await new Catalog(overlay).refresh(),
    note: saveNote(preview),
    save: () => createBackup(backup).catch(warnOfFailure),
  }
  return await treeWith(unsaved, preview, options)
}

/** After an interrupted restore has begun to replace their files, the members no longer have the history to select from. */
async function hasReplacedData({ target }: FoundTarget): Promise<boolean> {
  const job = await unfinishedJob(target)
  return job?.kind === 'backup restore' && job.begun.some((action) => action === 'put' || action === 'install')
}

async function treeWith(
  unsaved: UnsavedData,
  { source, added }: CreateResult,
  options: RestoreOptions,
): Promise<RestoredTree> {
  const restored = await restoredTree(unsaved.catalog, options).catch((error) => {
    if (!(error instanceof NoDeletionError)) throw error
    throw new ZkopsError(error.code, `${error.message}, and none in ${source} does`, { hint: DELETION_HINT })
  })
  // With the newest transactions of the members, only a gap can hide a later deletion.
  const { fetched } = restored
  const findings = fetched.findings.filter((finding) => !isLaterDeletion(finding) || fetched.deletion?.backedUp?.hasGap)
  const tree = { ...restored, fetched: { ...fetched, findings } }
  return added.logs + added.snapshots === 0 ? tree : { ...tree, unsaved }
}

function backupOptions({ repository, signal, progress }: RestoreOptions, live: FoundTarget): CreateOptions {
  return {
    directory: undefined,
    config: undefined,
    logDir: undefined,
    server: undefined,
    admin: undefined,
    timeline: undefined,
    target: asLazy(live),
    fallback: { files: async () => ({ config: undefined, member: undefined }) },
    // Only an AdminServer needs a password, and these members are read through their hosts.
    prompt: async () => '',
    noCreate: true,
    repository,
    signal,
    progress,
  }
}

function saveNote({ added, source }: CreateResult): string {
  return `first backs up ${plural(added.txns, 'transaction')} that only the members have, from ${source}`
}

function warnOfFailure(error: unknown): undefined {
  rethrowIfFatal(error)
  warnUnsaved((error as ZkopsError).message)
  return undefined
}

function warnUnsaved(reason: string): void {
  warn(`the newest transactions of the members are not backed up: ${reason}.`)
}
