/* backup verify: checks the hash of every object, and replays every range from each snapshot to the next. */

import { Catalog } from '../../backup/catalog.ts'
import { checkObject } from '../../backup/download.ts'
import { backupFinding } from '../../backup/findings.ts'
import { DATA_KEY, readDocument, type StoredObject } from '../../backup/format.ts'
import { damagedFindings, timelineFindings } from '../../backup/history-findings.ts'
import { liveTimelines, multipleTimelineFindings } from '../../backup/live-timelines.ts'
import { withRepository } from '../../backup/repository.ts'
import { backupSettings, type RepositoryOptions } from '../../backup/settings.ts'
import { listAll, type ObjectEntry } from '../../backup/store/object-store.ts'
import type { Check } from '../../support/change.ts'
import { isCode, isKind } from '../../support/errors.ts'
import { type Finding, hasError } from '../../support/finding.ts'
import type { Count } from '../../support/json-types.ts'
import { plural } from '../../support/plural.ts'
import { mapConcurrent } from '../../support/pool.ts'
import type { TaskContext } from '../../support/progress.ts'
import type { DrillOptions } from './drill.ts'
import { summaryOf, type TimelineSummary } from './summary.ts'
import { checkChains } from './verify-chains.ts'

const PARALLEL_CHECKS = 8

export interface VerifyOptions extends TaskContext {
  readonly repository: RepositoryOptions
  readonly drill: Omit<DrillOptions, keyof TaskContext> | undefined
}

export interface VerifyResult {
  readonly repository: string
  readonly verdict: 'valid' | 'damaged'
  readonly objects: Count
  readonly bytes: Count
  /** @description The keys of damaged or missing objects. */
  readonly damaged: readonly string[]
  /** @description What is restorable without the damaged objects. */
  readonly timelines: readonly TimelineSummary[]
  readonly verified: readonly Check[]
  readonly findings: readonly Finding[]
}

/** Damage is reported in the result. Throws if the repository cannot be read at all. */
export async function verifyBackups(options: VerifyOptions): Promise<VerifyResult> {
  const settings = await backupSettings(options.repository)
  try {
    return await withRepository(settings, options, async (repository) =>
      verify(await new Catalog(repository).refresh(), options),
    )
  } catch (error) {
    if (!isCode(error, 'input.damaged-object') || !error.file?.endsWith('/repository.json')) throw error
    const remedy = 'Delete this file. The next backup rebuilds it from the manifests.'
    const findings = [backupFinding('backup.damaged-object', 'error', error.message, { remedy })]
    const emptyResult = { objects: 0, bytes: 0, timelines: [], verified: [] }
    return { repository: settings.repo, verdict: 'damaged', damaged: ['repository.json'], ...emptyResult, findings }
  }
}

async function verify(catalog: Catalog, options: VerifyOptions): Promise<VerifyResult> {
  const { repository } = catalog
  // Fail on an unusable key before the long check of the objects.
  if (repository.readable || options.drill !== undefined) await repository.decryption()
  const objects = catalog.objects()
  const bytes = objects.reduce((sum, { size }) => sum + size, 0)
  const { damage, storeListing } = await findDamage(catalog, objects, bytes, options)

  // In the meantime, objects may have expired and an archiver may have published new ones.
  const refreshedCatalog = await new Catalog(repository).refresh()
  const currentKeys = new Set(refreshedCatalog.objects().map(({ key }) => key))
  const expiredKeys = objects.map(({ key }) => key).filter((key) => !currentKeys.has(key))
  const excludedKeys = new Set([...expiredKeys, ...damage.keys()])
  // An object that is missing because it has expired cannot be replayed, but is not damage.
  for (const key of damage.keys()) if (DATA_KEY.test(key) && !currentKeys.has(key)) damage.delete(key)

  const chain = await checkChains(catalog, excludedKeys, options)
  const histories = catalog.timelines
    .map(({ id }) => ({ id, history: catalog.history(id, { without: excludedKeys }) }))
    .filter(({ id }) => catalog.history(id).headZxid !== undefined)
  const liveIds = liveTimelines(catalog)

  const damageMessages = [...damage.values()]
  const findings = [
    ...damageMessages.map((message) => backupFinding('backup.damaged-object', 'error', message)),
    ...damagedFindings(refreshedCatalog, 'error').filter(({ message }) => !damageMessages.includes(message)),
    ...chain.findings,
    ...histories.flatMap(({ id, history }) =>
      adjustFindings(timelineFindings(catalog, id, history), liveIds.includes(id), chain.findings),
    ),
    ...multipleTimelineFindings(catalog),
    ...unreferencedFindings(refreshedCatalog, storeListing, excludedKeys),
  ]
  if (histories.length === 0) {
    findings.push(backupFinding('backup.not-restorable', 'error', 'the repository contains no completed backup'))
  }

  const detail =
    damage.size === 0
      ? `${plural(objects.length, 'object')} and all manifests match their SHA-256`
      : `${damage.size} damaged or missing`
  const verified = [{ check: 'objects', ok: damage.size === 0, detail }, chain.check]
  if (options.drill !== undefined) {
    for (const id of timelinesToDrill(options.drill, liveIds)) {
      verified.push(await runDrill(catalog, { ...options, drill: { ...options.drill, timeline: id } }))
    }
  }
  return {
    repository: repository.store.location,
    verdict: hasError(findings) || verified.some(({ ok }) => ok === false) ? 'damaged' : 'valid',
    objects: objects.length,
    bytes,
    damaged: [...damage.keys()].sort(),
    timelines: await Promise.all(histories.map(({ id, history }) => summaryOf(catalog, id, history, options.signal))),
    verified,
    findings,
  }
}

/** Every live timeline, if there are several and the user has selected neither a timeline nor a point in time. */
function timelinesToDrill(
  { at, timeline }: Pick<DrillOptions, 'at' | 'timeline'>,
  liveIds: readonly number[],
): readonly (number | undefined)[] {
  return at === undefined && timeline === undefined && liveIds.length > 1 ? liveIds : [timeline]
}

function unreferencedFindings(
  { manifests }: Catalog,
  storeListing: readonly ObjectEntry[],
  excludedKeys: ReadonlySet<string>,
): Finding[] {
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

/** Omits a recorded digest mismatch that the replay has reported again, and downgrades the errors of old timelines. */
function adjustFindings(findings: readonly Finding[], isLive: boolean, replayFindings: readonly Finding[]): Finding[] {
  const isMismatchReported = isLive ? hasError(replayFindings) : replayFindings.length > 0
  const keptFindings = findings.filter(({ code }) => code !== 'backup.digest' || !isMismatchReported)
  if (isLive) return keptFindings
  // The end of a timeline that the ensemble has left can never be completed, and must not fail every later check.
  return keptFindings.map((finding) => (finding.severity === 'error' ? { ...finding, severity: 'warning' } : finding))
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

async function runDrill(catalog: Catalog, { drill: settings, signal, progress }: VerifyOptions): Promise<Check> {
  const { drill } = await import('./drill.ts')
  return drill(catalog, { ...settings!, signal, progress }).catch((error) => {
    // If the user chose the point in time, a refusal concerns that choice and not the backup.
    const isDrillFailure =
      isCode(error, 'input.damaged-object', 'server.start-failed') ||
      (isKind(error, 'refused') && settings!.at === undefined)
    if (!isDrillFailure) throw error
    return { check: 'drill', ok: false, detail: [error.message, error.hint].filter(Boolean).join('. ') }
  })
}
