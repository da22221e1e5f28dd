/* backup verify: checks the hash of every object, and replays every range from each snapshot to the next. */

import { Catalog } from '../../backup/catalog.ts'
import { backupFinding } from '../../backup/findings.ts'
import { timelineFindings } from '../../backup/history-findings.ts'
import { liveTimelines, multipleTimelineFindings } from '../../backup/live-timelines.ts'
import { withRepository } from '../../backup/repository.ts'
import { backupSettings, type RepositoryOptions } from '../../backup/settings.ts'
import { temporaryDirectory } from '../../io/temporary-directory.ts'
import type { Check } from '../../support/change.ts'
import { isCode, isKind } from '../../support/errors.ts'
import { type Finding, hasError } from '../../support/finding.ts'
import type { Count } from '../../support/json-types.ts'
import type { TaskContext } from '../../support/progress.ts'
import type { DrillOptions } from './drill.ts'
import type { ReleaseRequest } from './drill-release.ts'
import { summaryOf, type TimelineSummary } from './summary.ts'
import { checkChains } from './verify-chains.ts'
import { auditObjects, damageFindings, objectsCheck, unreferencedFindings } from './verify-objects.ts'

export interface VerifyOptions extends TaskContext {
  readonly repository: RepositoryOptions
  readonly drill: (Pick<DrillOptions, 'at' | 'timeline'> & ReleaseRequest) | undefined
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
  const settings = backupSettings(options.repository)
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
  // Fail on an unusable key or a missing release before the long check of the objects.
  if (repository.readable || options.drill !== undefined) await repository.decryption()
  await using drill = await prepareDrill(options)
  const audit = await auditObjects(catalog, options)
  const { excludedKeys } = audit
  const chain = await checkChains(catalog, excludedKeys, options)
  const histories = catalog.idsWithData().map((id) => ({ id, history: catalog.history(id, { without: excludedKeys }) }))
  const liveIds = liveTimelines(catalog)

  const findings = [
    ...damageFindings(audit),
    ...chain.findings,
    ...histories.flatMap(({ id, history }) =>
      adjustFindings(timelineFindings(catalog, id, history), liveIds.includes(id), chain.findings),
    ),
    ...multipleTimelineFindings(catalog),
    ...unreferencedFindings(audit),
  ]
  if (histories.length === 0) {
    findings.push(backupFinding('backup.not-restorable', 'error', 'the repository contains no completed backup'))
  }

  const verified = [objectsCheck(audit), chain.check, ...(await runDrills(catalog, liveIds, drill))]
  return {
    repository: repository.store.location,
    verdict: hasError(findings) || verified.some(({ ok }) => ok === false) ? 'damaged' : 'valid',
    objects: audit.objectCount,
    bytes: audit.bytes,
    damaged: [...audit.damage.keys()].sort(),
    timelines: await Promise.all(histories.map(({ id, history }) => summaryOf(catalog, id, history, options.signal))),
    verified,
    findings,
  }
}

/** Disposing of the result removes any copied jars. */
async function prepareDrill({
  drill,
  signal,
  progress,
}: VerifyOptions): Promise<(DrillOptions & AsyncDisposable) | undefined> {
  if (drill === undefined) return undefined
  const { drillRelease } = await import('./drill-release.ts')
  const jars = await temporaryDirectory('zkops-jars-')
  try {
    const release = await drillRelease(drill, jars.directory, { signal, progress })
    return { at: drill.at, timeline: drill.timeline, release, signal, progress, [Symbol.asyncDispose]: jars.remove }
  } catch (error) {
    await jars.remove()
    throw error
  }
}

/** Every live timeline, if there are several and the user has selected neither a timeline nor a point in time. */
function timelinesToDrill(
  { at, timeline }: Pick<DrillOptions, 'at' | 'timeline'>,
  liveIds: readonly number[],
): readonly (number | undefined)[] {
  return at === undefined && timeline === undefined && liveIds.length > 1 ? liveIds : [timeline]
}

/** Omits a recorded digest mismatch that the replay has reported again, and downgrades the errors of old timelines. */
function adjustFindings(findings: readonly Finding[], isLive: boolean, replayFindings: readonly Finding[]): Finding[] {
  const isMismatchReported = isLive ? hasError(replayFindings) : replayFindings.length > 0
  const keptFindings = findings.filter(({ code }) => code !== 'backup.digest' || !isMismatchReported)
  if (isLive) return keptFindings
  // The end of a timeline that the ensemble has left can never be completed, and must not fail every later check.
  return keptFindings.map((finding) => (finding.severity === 'error' ? { ...finding, severity: 'warning' } : finding))
}

async function runDrills(
  catalog: Catalog,
  liveIds: readonly number[],
  drill: DrillOptions | undefined,
): Promise<Check[]> {
  if (drill === undefined) return []
  const checks: Check[] = []
  for (const timeline of timelinesToDrill(drill, liveIds)) {
    checks.push(await runDrill(catalog, { ...drill, timeline }))
  }
  return checks
}

async function runDrill(catalog: Catalog, options: DrillOptions): Promise<Check> {
  const { drill } = await import('./drill.ts')
  return drill(catalog, options).catch((error) => {
    // If the user chose the point in time, a refusal concerns that choice and not the backup.
    const isDrillFailure =
      isCode(error, 'input.damaged-object', 'server.start-failed') ||
      (isKind(error, 'refused') && options.at === undefined)
    if (!isDrillFailure) throw error
    return { check: 'drill', ok: false, detail: [error.message, error.hint].filter(Boolean).join('. ') }
  })
}
