/* The first phase of `backup verify`: checks the hash of every object and document, while the repository stays in use. */

import { Catalog } from '../../backup/catalog.ts'
import { checkObject } from '../../backup/download.ts'
import { backupFinding } from '../../backup/findings.ts'
import { DATA_KEY, readDocument, type StoredObject } from '../../backup/format.ts'
import { damagedFindings } from '../../backup/history-findings.ts'
import { listAll, type ObjectEntry } from '../../backup/store/object-store.ts'
import type { Check } from '../../support/change.ts'
import { isCode } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import { plural } from '../../support/plural.ts'
import { mapConcurrent } from '../../support/pool.ts'
import type { TaskContext } from '../../support/progress.ts'

const PARALLEL_CHECKS = 8

interface ObjectAudit {
  readonly objectCount: number
  readonly bytes: number
  /** The message for each damaged or missing key. */
  readonly damage: ReadonlyMap<string, string>
  /** The keys that cannot be replayed, because they are damaged or have expired during the audit. */
  readonly excludedKeys: ReadonlySet<string>
  readonly storeListing: readonly ObjectEntry[]
  /** The catalog at the end of the audit. */
  readonly refreshedCatalog: Catalog
}

export async function auditObjects(catalog: Catalog, options: TaskContext): Promise<ObjectAudit> {
  const objects = catalog.objects()
  const bytes = objects.reduce((sum, { size }) => sum + size, 0)
  const { damage, storeListing } = await findDamage(catalog, objects, bytes, options)

  // In the meantime, objects may have expired and an archiver may have published new ones.
  const refreshedCatalog = await new Catalog(catalog.repository).refresh()
  const currentKeys = new Set(refreshedCatalog.objects().map(({ key }) => key))
  const expiredKeys = objects.map(({ key }) => key).filter((key) => !currentKeys.has(key))
  const excludedKeys = new Set([...expiredKeys, ...damage.keys()])
  // An object that is missing because it has expired cannot be replayed, but is not damage.
  for (const key of damage.keys()) if (DATA_KEY.test(key) && !currentKeys.has(key)) damage.delete(key)

  return { objectCount: objects.length, bytes, damage, excludedKeys, storeListing, refreshedCatalog }
}

/** Checks every object and document. Returns the message for each damaged key, and the listing of the store. */
async function findDamage(
  catalog: Catalog,
  objects: readonly StoredObject[],
  bytes: number,
  options: TaskContext,
): Promise<{ damage: Map<string, string>; storeListing: ObjectEntry[] }> {
  const { repository } = catalog
  const damage = new Map([...catalog.damaged].map(([key, { message }]) => [key, message]))
  const recordDamage = async (key: string, check: Promise<unknown>): Promise<void> => {
    try {
      await check
    } catch (error) {
      if (!isCode(error, 'input.damaged-object')) throw error
      damage.set(key, error.message)
    }
  }

  let checkedBytes = 0
  options.progress.start('checking objects', bytes, 'bytes')
  await mapConcurrent(objects, PARALLEL_CHECKS, async (object) => {
    await recordDamage(object.key, checkObject(repository, object, options.signal))
    checkedBytes += object.size
    options.progress.update(checkedBytes)
  })
  options.progress.finish()
  const storeListing = await listAll(repository.store, '')
  // The catalog has checked the current manifests. That leaves the replaced ones and the status files.
  const documents = storeListing.filter(({ key }) => catalog.isReplaced(key) || /^status\/[\w-]+\.json$/.test(key))
  await mapConcurrent(documents, PARALLEL_CHECKS, ({ key }) => recordDamage(key, readDocument(repository.store, key)))
  return { damage, storeListing }
}

export function objectsCheck({ objectCount, damage }: ObjectAudit): Check {
  if (damage.size > 0) return { check: 'objects', ok: false, detail: `${damage.size} damaged or missing` }
  return {
    check: 'objects',
    ok: true,
    detail: `${plural(objectCount, 'object')} and all manifests match their SHA-256`,
  }
}

export function damageFindings({ damage, refreshedCatalog }: ObjectAudit): Finding[] {
  const damageMessages = [...damage.values()]
  return [
    ...damageMessages.map((message) => backupFinding('backup.damaged-object', 'error', message)),
    ...damagedFindings(refreshedCatalog, 'error').filter(({ message }) => !damageMessages.includes(message)),
  ]
}

export function unreferencedFindings({ refreshedCatalog, storeListing, excludedKeys }: ObjectAudit): Finding[] {
  const { manifests } = refreshedCatalog
  const referencedKeys = new Set(
    [...manifests.values()].flatMap(({ logs, snapshots }) => [...logs, ...snapshots].map(({ key }) => key)),
  )
  const orphans = storeListing.filter(
    ({ key }) => DATA_KEY.test(key) && !referencedKeys.has(key) && !excludedKeys.has(key),
  )
  if (orphans.length === 0) return []
  const message = `no manifest lists ${plural(orphans.length, 'object')}, such as ${orphans[0]!.key}`
  return [backupFinding('backup.unreferenced', 'info', message)]
}
