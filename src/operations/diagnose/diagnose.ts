/*
 * diagnose: finds the likely cause from logs, configurations, data directories, bundles and a live ensemble. Read-only.
 *
 * The logs are read first, because they determine the release and role that the doctor and lint assume.
 */

import { targetFlags } from '../../config/inventory/target.ts'
import { assumeRelease } from '../../config/newer-release.ts'
import { nearestRelease } from '../../config/release.ts'
import { findTarget, type Target } from '../../ensemble/inventory/target.ts'
import { leaderlessPeriods } from '../../serverlog/leaderless.ts'
import type { History, Member } from '../../serverlog/members.ts'
import { ZkopsError } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import { absences, withSearchedPlaces } from './absences.ts'
import type { BundleEvidence } from './collect/evidence.ts'
import type { CollectedMember } from './collect/result.ts'
import { compose } from './compose.ts'
import type { ExaminedDirectories, ExaminedDirectory } from './directories.ts'
import { findInputs, type Inputs, incomplete } from './inputs.ts'
import { checkLive, collectHint, type LiveTarget } from './live.ts'
import { type LogFinding, logFindings } from './log-findings.ts'
import { type LogOptions, type ReadLogs, readServerLogs } from './logs.ts'
import { withLocalCommands } from './next.ts'
import { isCause, isSymptom } from './order.ts'
import { type LiveState, presentOf, resultOf, withLoggedConditions } from './present.ts'
import { isDataFault, namesOf } from './problem.ts'
import type { Evidence } from './recovery/evidence.ts'
import { overruledMembers } from './recovery/overruled.ts'
import { planRecovery } from './recovery/plan.ts'
import type { DiagnosedDirectory, DiagnoseResult, DiagnosisFinding } from './result.ts'
import { describeServers } from './servers.ts'
import { describeLogs } from './timeline.ts'

export interface DiagnoseOptions extends LogOptions {
  readonly paths: readonly string[]
  /** The ensemble to check, if any. */
  readonly live: LiveTarget | undefined
  /** The ensemble whose bundle has just been collected. */
  readonly collected?: Target | undefined
  readonly inventory?: string | undefined
  readonly withWriteRates: boolean
}

const MAX_NAMED_PATHS = 3
const RAISE_LEVEL =
  "Set the root logger to INFO in logback.xml or log4j.properties (in Bitnami's chart, logLevel), or pass the complete logs."

/** Throws `usage` if there is no input, and `input.unrecognized` if none of it is recognized as ZooKeeper data. */
export async function diagnoseIncident(options: DiagnoseOptions): Promise<DiagnoseResult> {
  const sources = await readSources(options)
  const { inputs, bundles, read } = sources
  const { history } = read
  const { members } = history
  const periods = leaderlessPeriods(history, read.completeSince)
  const state = await currentState(bundles, options)
  const { health, hosts } = state

  const fromLogs = logFindings(history, periods, state.observed)
  const present = state.observed && withLoggedConditions(state.observed, fromLogs)
  const { examined, findings: unexamined } = await examineData(sources, fromLogs, options)
  const lint = await lintFindings(inputs.configs, members, options.signal)
  const bundleLint = bundles?.lint(members)
  const composed = compose({
    present,
    logs: fromLogs,
    hosts: [...(bundles?.hostFindings ?? []), ...(present === undefined ? [] : absences(present, hosts))],
    directories: examined,
    lint,
    configs: inputs.configs,
    health: health?.findings ?? [],
    notes: [...sources.notes, ...unknownHealthNotes(health), ...unexamined, ...(bundleLint?.findings ?? [])],
  })

  const servers = describeServers(members, examined)
  const evidence: Evidence = {
    present,
    servers,
    observed: health?.members ?? [],
    hosts: state.hostFacts,
    overruled: overruledMembers(members),
    listed: bundleLint?.listed,
    ...(await commandTargets(bundles, options)),
  }
  const completed = composed.map((finding) => withLocalCommands(withSearchedPlaces(finding, hosts), evidence))
  const { findings, recovery } = planRecovery([...completed, ...logLevelNotes(composed, read.muted)], evidence)
  const cause = likelyCause(findings)
  const hint = bundles === undefined ? await collectHint(options.live, cause, members.length) : undefined

  return {
    cause: cause?.code ?? null,
    findings,
    recovery,
    ...(present && { present: resultOf(present) }),
    servers,
    ...describeLogs(read, periods),
    directories: examined.map(describeDirectory),
    configs: [...inputs.configs, ...(bundleLint?.configs ?? [])],
    health: health === undefined ? null : { ensemble: health.ensemble, status: health.status },
    writeRates: options.withWriteRates ? await writeRatesDuring(history, examined, options) : [],
    ...(bundles && { collections: bundles.collections }),
    ...(hint !== undefined && { hint }),
  }
}

interface Sources {
  readonly inputs: Inputs
  readonly bundles: BundleEvidence | undefined
  readonly read: ReadLogs
  /** What was skipped or assumed while reading. */
  readonly notes: readonly DiagnosisFinding[]
}

async function readSources(options: DiagnoseOptions): Promise<Sources> {
  const { paths, live } = options
  if (paths.length === 0 && live === undefined) {
    throw new ZkopsError(
      'usage',
      'nothing to diagnose: pass server logs, configuration files, data directories or archives',
      {
        hint: 'Pass - to read a log from standard input, --connect HOST:PORT to check a running ensemble, or --collect to read the members in zkops.yaml.',
      },
    )
  }

  const inputs = findInputs(paths)
  const bundles =
    inputs.bundles.length === 0 ? undefined : (await import('./collect/evidence.ts')).openBundles(inputs.bundles)
  const read = await readServerLogs(inputs, options, bundles?.origins)
  const { members, clients } = read.history
  const notes = [...inputs.findings, ...(bundles?.notes(read.logs) ?? []), ...read.findings, ...newerReleases(members)]

  const recognized = [members, clients, inputs.configs, inputs.dataDirectories, inputs.bundles]
  if (recognized.every(({ length }) => length === 0) && live === undefined) throw unrecognized(paths, notes)
  return { inputs, bundles, read, notes }
}

interface CurrentState {
  readonly health: BundleEvidence['health'] | undefined
  readonly observed: LiveState | undefined
  readonly hosts: readonly CollectedMember[]
  readonly hostFacts: Evidence['hosts']
}

/** A live check supersedes the state that a bundle has recorded. */
async function currentState(
  bundles: BundleEvidence | undefined,
  { live, signal }: DiagnoseOptions,
): Promise<CurrentState> {
  if (live !== undefined) {
    const health = await checkLive(live, false, signal)
    return { health, observed: presentOf(health), hosts: [], hostFacts: [] }
  }
  return {
    health: bundles?.health,
    observed: bundles?.present,
    hosts: bundles?.collections.at(-1)?.members ?? [],
    hostFacts: bundles?.hosts ?? [],
  }
}

/** Runs the doctor on the directories that were passed, and on those of members that logged a fault in their data. */
async function examineData(
  { inputs, bundles, read }: Sources,
  fromLogs: readonly LogFinding[],
  { signal, progress }: DiagnoseOptions,
): Promise<ExaminedDirectories> {
  // The directories named in a collected log are on another host.
  const isCollected = ({ files }: Member): boolean => files.some((file) => bundles?.origins.has(file))
  const suspects = fromLogs
    .filter(({ finding, member }) => finding.severity === 'error' && isDataFault(finding.code) && !isCollected(member))
    .map(({ member }) => member)
  if (inputs.dataDirectories.length + inputs.configs.length + suspects.length === 0) {
    return { examined: [], findings: [] }
  }

  const { examineDirectories } = await import('./directories.ts')
  return examineDirectories(inputs, { members: read.history.members, suspects, signal, progress })
}

function unknownHealthNotes(health: CurrentState['health']): readonly DiagnosisFinding[] {
  if (health?.status !== 'unknown' || health.findings.some(({ severity }) => severity !== 'info')) return []
  const remedy = 'Run zkops health check to see what could not be queried.'
  return [incomplete('warning', `the health of ${health.ensemble} is unknown`, undefined, remedy)]
}

/** How the commands of the recovery select the ensemble. */
async function commandTargets(
  bundles: BundleEvidence | undefined,
  { collected, inventory, live }: DiagnoseOptions,
): Promise<Pick<Evidence, 'bundleFlags' | 'collected' | 'target'>> {
  return {
    bundleFlags: bundles && targetFlags(collected?.selector ?? { inventory, ensemble: bundles.health.ensemble }),
    collected,
    target: collected ?? (live && (await findTarget(live)).target),
  }
}

function likelyCause([first]: readonly DiagnosisFinding[]): DiagnosisFinding | undefined {
  return first !== undefined && isCause(first) ? first : undefined
}

function describeDirectory({ directory, server, foundIn, release, outcome }: ExaminedDirectory): DiagnosedDirectory {
  return { directory, server, foundIn, release, outcome }
}

async function writeRatesDuring(
  { events, end }: History,
  examined: readonly ExaminedDirectory[],
  { signal, progress }: DiagnoseOptions,
): Promise<DiagnoseResult['writeRates']> {
  const start = events.find(({ time }) => !Number.isNaN(time))?.time ?? Number.NaN
  const { writeRates } = await import('./write-rate.ts')
  return writeRates(examined, start, end, { signal, progress })
}

function unrecognized(paths: readonly string[], notes: readonly DiagnosisFinding[]): ZkopsError {
  const names = paths.map((path) => (path === '-' ? 'standard input' : path))
  const where = names.length > MAX_NAMED_PATHS ? `the ${names.length} paths` : names.join(', ')
  const obstacle = notes.find(({ variant }) => variant !== 'other-log')
  const hint = obstacle
    ? `${obstacle.file ?? where}: ${obstacle.message}. ${obstacle.remedy}`
    : 'Pass the log of a ZooKeeper server, such as zookeeper.log or zookeeper-*.out. For a single message, use zkops explain.'
  return new ZkopsError(
    'input.unrecognized',
    `no log of a ZooKeeper server or client, configuration or data directory was recognized in ${where}`,
    { hint },
  )
}

/** Members log their roles at INFO level. That matters if there is no cause, or if one may have ended. */
function logLevelNotes(findings: readonly DiagnosisFinding[], muted: ReadLogs['muted']): readonly DiagnosisFinding[] {
  if (findings.some(isCause) && !findings.some(isSymptom)) return []
  return [...muted].map(([content, members]) => {
    const message = `${namesOf(members.map((member) => ({ member })))} logged ${content}, so the logs cannot show elections or recoveries`
    return { ...incomplete('info', message, undefined, RAISE_LEVEL), variant: 'log-level' }
  })
}

function newerReleases(members: readonly Member[]): readonly DiagnosisFinding[] {
  return [...new Set(members.map(({ version }) => version))]
    .flatMap((version) => assumeRelease(version).findings)
    .map((finding) => ({ ...finding, source: 'input' }))
}

async function lintFindings(
  configPaths: readonly string[],
  members: readonly Member[],
  signal: AbortSignal,
): Promise<readonly Finding[]> {
  if (configPaths.length === 0) return []
  const { lintConfigs } = await import('../config/lint.ts')
  const releases = new Set(members.flatMap(({ version }) => nearestRelease(version ?? '')?.name ?? []))
  const zookeeper = releases.size === 1 ? [...releases][0] : undefined
  const options = { paths: configPaths, zookeeper, checkFiles: false, resolve: false, detect: false, signal }
  return (await lintConfigs(options)).findings.filter(({ code }) => code !== 'config.not-secured')
}
