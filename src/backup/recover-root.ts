/* Recovers the content of a lost repository.json from the manifests. */

import { ignoreCodes } from '../support/errors.ts'
import { type Manifest, type RepositoryDocument, readDocument } from './format.ts'
import { listAll, type ObjectStore } from './store/object-store.ts'

export interface RecoveredRoot extends Partial<RepositoryDocument> {
  readonly createdMs: number
  readonly isEncrypted: boolean
}

type StoredManifest = Manifest & { readonly createdMs: number; readonly repository?: RepositoryDocument }

/**
 * Returns undefined unless the location has an intact manifest. Manifests include a copy of repository.json, except
 * for those of earlier releases, for which the id and the recipients are unknown.
 */
export async function recoverRootDocument(store: ObjectStore): Promise<RecoveredRoot | undefined> {
  let recoveredRoot: RecoveredRoot | undefined
  const keys = (await listAll(store, 'manifests/')).map(({ key }) => key).filter((key) => key.endsWith('.json'))
  for (const key of keys.reverse()) {
    const manifest = await readDocument<StoredManifest>(store, key).catch(ignoreCodes('input.damaged-object'))
    if (manifest?.logs === undefined) continue
    const { repository, createdMs, logs, snapshots } = manifest
    if (repository !== undefined) return { ...repository, isEncrypted: repository.recipients.length > 0 }
    // Only the name of a data object shows encryption, so the search continues until a manifest has one.
    const [object] = [...logs, ...snapshots]
    recoveredRoot = { createdMs, isEncrypted: object?.key.endsWith('.age') ?? false }
    if (object !== undefined) break
  }
  return recoveredRoot
}
