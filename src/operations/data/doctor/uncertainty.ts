/* Limits the doctor's verdict and remedies to what the evidence supports. */

import { existsSync } from 'node:fs'
import { basename } from 'node:path'
import { SWAPS_DIRECTORIES } from '../../../config/patch-releases.ts'
import { type Release, releaseRanges, releasesIn } from '../../../config/release.ts'
import type { Unknown } from '../../../datadir/resolve/fact.ts'
import { unknownFinding } from '../../../datadir/resolve/findings.ts'
import { isFreshRestore, logOnlyFindings } from '../../../datadir/resolve/layout-findings.ts'
import { isSeparateLogDir } from '../../../datadir/resolve/pairs.ts'
import { assumedReleaseLine } from '../../../datadir/resolve/releases.ts'
import { type ServerFacts, systemProperties } from '../../../datadir/resolve/server.ts'
import { storeAt } from '../../../datadir/resolve/stores.ts'
import type { JudgeOptions } from '../../../datadir/startup/judge-snapshot.ts'
import { type Loss, lossesOf } from '../../../datadir/startup/loss.ts'
import { predictStart, type Start } from '../../../datadir/startup/predict.ts'
import { findServerPaths, type ServerPathOptions, type ServerPaths } from '../../../datadir/startup/server-paths.ts'
import { type LoaderSettings, loaderSettings, type Role } from '../../../datadir/startup/settings.ts'
import { hex64 } from '../../../support/bigint.ts'
import { type ExtractedArchive, extractedArchiveOf } from '../../../support/extracted-archives.ts'
import type { Finding } from '../../../support/finding.ts'
import { quoted } from '../../../support/shell-words.ts'
import { releaseFor } from '../../config/lint.ts'
import { findingsOf } from './judge-findings.ts'
import { commandProposal } from './proposals.ts'
import { type DoctorArguments, doctorCommand, NOTHING, type Proposal } from './remedy.ts'

/** One simulated start. */
export interface Trial {
  readonly serverPaths: ServerPaths
  readonly settings: LoaderSettings
  readonly start: Start
  readonly losses: readonly Loss[]
}

export interface Alternative {
  readonly servers: readonly string[]
  readonly role: Role
  readonly outcome: 'serves' | 'refuses'
  readonly lastZxid: bigint | null
  readonly losesData: boolean
}

interface Trials {
  /** Uses the default release, or else the newest possible one, unless only a different release has a fault. */
  readonly chosen: Trial
  /** Empty if every possible server starts in the same way. */
  readonly alternatives: readonly Alternative[]
  readonly unknown: Unknown | undefined
}

type Options = ServerPathOptions & Pick<ServerPaths, 'layout'> & Omit<JudgeOptions, 'settings'>
type Outcome = Omit<Alternative, 'servers'>

/** Simulates the start for each possible release and role, so that the verdict does not depend on an assumption. */
export async function tryStarts(options: Options, { releases, role }: ServerFacts): Promise<Trials> {
  const assumed = releaseFor(assumedReleaseLine(releases.value))
  const first = await tryStart(options, assumed)
  const certain: Trials = { chosen: first, alternatives: [], unknown: undefined }
  if (first.serverPaths.layout.unknowns.length > 0 || isRoutine(first)) return certain
  const isGiven = releases.status === 'given'
  const tried = isGiven && isFaulty(first) ? certain : await tryReleases(options, first, releases.value)
  // For a specified release line, its newest release is predicted. Faults of the others are reported as unknown.
  const byRelease = isGiven ? { ...tried, chosen: first } : tried
  if (byRelease.unknown !== undefined || role.status !== 'unknown') return byRelease
  const other = await tryStart({ ...options, role: role.value === 'quorum' ? 'standalone' : 'quorum' }, assumed)
  const alternatives = [first, other].map((trial) => ({ servers: [assumed.name], ...outcomeOf(trial) }))
  if (describe(alternatives[0]!) === describe(alternatives[1]!)) return certain
  const why = alternatives
    .map((alternative) => `as ${alternative.role}, the server ${describe(alternative)}`)
    .join('; ')
  const unknown: Unknown = { fact: 'role', why, flag: '--role', hint: 'Pass --role standalone or --role quorum.' }
  return { chosen: isFaulty(first) ? first : other, alternatives, unknown }
}

/** Newest first. The release that swaps the two directories is possible only if the epoch files show that swap. */
function possibleReleases(names: readonly string[], { logs, snapshots }: ServerPaths): readonly Release[] {
  const isSwapped = storeAt(logs).hasEpochs && !storeAt(snapshots).hasEpochs
  const releases = names.flatMap((name) => releasesIn(releaseFor(name)).toReversed())
  return releases.filter(({ name }) => isSwapped || name !== SWAPS_DIRECTORIES)
}

async function tryReleases(options: Options, first: Trial, names: readonly string[]): Promise<Trials> {
  let chosen = first
  const outcomes = new Map<string, Outcome | null>([[behaviour(first.settings), outcomeOf(first)]])
  const groups = new Map<string, Alternative>()
  for (const release of possibleReleases(names, first.serverPaths)) {
    const { role } = first.serverPaths
    const key = behaviour(loaderSettings(release, role, systemProperties(first.serverPaths, options.jvmFlags, release)))
    if (!outcomes.has(key)) {
      const trial = await tryStart(options, release)
      // A release cannot have written a transaction type that it does not support.
      const isPossible = trial.start.refusal?.code !== 'log.unknown-type'
      outcomes.set(key, isPossible ? outcomeOf(trial) : null)
      if (isPossible && isFaulty(trial) && !isFaulty(chosen)) chosen = trial
    }
    const outcome = outcomes.get(key)
    if (outcome == null) continue
    const servers = [release.name, ...(groups.get(describe(outcome))?.servers ?? [])]
    groups.set(describe(outcome), { servers, ...outcome })
  }
  return compareOutcomes(chosen, groups)
}

/** `groups` has the releases for each description of an outcome. The release matters only if one of them has a fault. */
function compareOutcomes(chosen: Trial, groups: ReadonlyMap<string, Alternative>): Trials {
  if (groups.size < 2 || !isFaulty(chosen)) return { chosen, alternatives: [], unknown: undefined }
  const why = [...groups]
    .map(([text, { servers }]) => `with ${releaseRanges(servers.map(releaseFor))} the server ${text}`)
    .join('; ')
  const hint = 'Pass the exact release that will start on this data with --zookeeper.'
  // Scripts may compare this field, so it keeps the released spelling of --zookeeper.
  return { chosen, alternatives: [...groups.values()], unknown: { fact: 'release', why, flag: '--server', hint } }
}

async function tryStart(options: Options, release: Release): Promise<Trial> {
  const serverPaths = findServerPaths(options, release)
  const settings = loaderSettings(release, serverPaths.role, serverPaths.properties)
  const judgeOptions = { settings, signal: options.signal, progress: options.progress }
  const start = await predictStart(serverPaths, judgeOptions)
  return { serverPaths, settings, start, losses: await lossesOf(start, judgeOptions) }
}

/** Releases that share a format differ only on irregular files and in a few settings, so intact data is loaded once. */
function isRoutine(trial: Trial): boolean {
  const { start, losses, serverPaths, settings } = trial
  if (isFaulty(trial)) return false
  if (start.empty) return true
  const isTuned = [...serverPaths.properties.keys()].some((key) => /jute\.maxbuffer|trust\.empty/.test(key))
  return !isTuned && findingsOf(start, losses, serverPaths, settings).length === 0
}

function isFaulty({ start, losses }: Trial): boolean {
  return start.refusal !== null || losses.length > 0
}

function outcomeOf({ start, losses, settings }: Trial): Outcome {
  const outcome = start.refusal === null ? 'serves' : 'refuses'
  return { role: settings.role, outcome, lastZxid: start.lastZxid, losesData: losses.length > 0 }
}

function describe({ lastZxid, losesData }: Outcome): string {
  if (lastZxid === null) return 'refuses to start'
  return losesData ? `serves ${hex64(lastZxid)} and loses transactions` : `serves ${hex64(lastZxid)}`
}

/** Releases with the same key start in the same way. Replay rules affect znode metadata, not the outcome. */
function behaviour(settings: LoaderSettings): string {
  const { name, minor } = settings.release
  return JSON.stringify({
    ...settings,
    rules: undefined,
    release: name === SWAPS_DIRECTORIES ? name : Math.min(minor, 6),
  })
}

export interface Qualified {
  /** The facts on which the verdict depends. */
  readonly unknowns: readonly Unknown[]
  /** The subset on which a repair depends. */
  readonly blocking: readonly Unknown[]
  readonly findings: readonly Finding[]
  readonly proposals: readonly Proposal[]
}

/** Healthy 3.4 servers can leave directories that later releases reject with these codes. */
const NORMAL_FOR_OLD_RELEASES: ReadonlySet<string> = new Set(['data.no-snapshot', 'data.mixed'])

export function qualify(trials: Trials, proposals: readonly Proposal[], given: DoctorArguments): Qualified {
  const { chosen, alternatives, unknown } = trials
  const missing = unknownDirectories(chosen, proposals)
  if (missing.length > 0) {
    const findings = missing.map((fact) => unknownFinding(fact, 'error'))
    const comparisons = proposals.filter(({ kind }) => kind === 'comparison')
    const readOnly = [...candidateCommands(chosen.serverPaths, given), ...comparisons]
    return { unknowns: missing, blocking: missing, findings, proposals: readOnly }
  }
  const unknowns = unknown === undefined ? [] : [unknown]
  // A repair must not discard data that one of the possible servers would serve.
  const mayBeHealthy = alternatives.some(({ outcome, losesData }) => outcome === 'serves' && !losesData)
  const isNormal = NORMAL_FOR_OLD_RELEASES.has(chosen.start.refusal?.code ?? '')
  const safe = mayBeHealthy ? proposals.filter(({ loses }) => loses === NOTHING && !isNormal) : proposals
  return {
    unknowns,
    blocking: mayBeHealthy && safe.length === 0 ? unknowns : [],
    findings: [
      ...unknowns.map((fact) => unknownFinding(fact)),
      ...(chosen.start.refusal === null ? [] : logOnlyFindings(chosen.serverPaths.layout)),
    ],
    proposals: outsideArchive(safe, chosen.serverPaths, given),
  }
}

/** A freshly restored directory has no logs yet, which `data.no-logs` reports. */
function unknownDirectories({ serverPaths, start }: Trial, proposals: readonly Proposal[]): readonly Unknown[] {
  const needsNoRepair = start.refusal === null && proposals.length === 0
  return needsNoRepair && isFreshRestore(serverPaths.layout) ? [] : serverPaths.layout.unknowns
}

const MAX_CANDIDATES = 10

function candidateCommands({ layout }: ServerPaths, given: DoctorArguments): readonly Proposal[] {
  const { dataDir, candidates, snapshots } = layout
  const logDir = isSeparateLogDir(storeAt(snapshots)) ? dataDir.value : given.logDir
  const key = dataDir.status === 'unknown' ? 'dataDir' : 'dataLogDir'
  return candidates.slice(0, MAX_CANDIDATES).map((path) => {
    const named = key === 'dataDir' ? { dir: path, logDir } : { logDir: path }
    return commandProposal(
      'doctor',
      doctorCommand({ ...given, ...named }),
      NOTHING,
      `run this if ${path} is the server's ${key}`,
    )
  })
}

/** Repairs cannot change an archive. */
function outsideArchive(
  proposals: readonly Proposal[],
  serverPaths: ServerPaths,
  given: DoctorArguments,
): readonly Proposal[] {
  if (proposals.every(({ kind }) => kind === 'doctor')) return proposals
  const archive = extractedArchiveOf(serverPaths.dataDir)
  return archive === undefined ? proposals : [extraction(archive, given)]
}

function extraction({ file, format, directory }: ExtractedArchive, given: DoctorArguments): Proposal {
  let target = `./${basename(file)}.extracted`
  while (existsSync(target)) target += '.1'
  const from = quoted(file)
  const to = quoted(target)
  const extract = format === 'zip' ? `unzip -q ${from} -d ${to}` : `mkdir ${to} && tar -xf ${from} -C ${to}`
  const moved = (path: string | undefined): string | undefined => path?.replace(directory, () => target)
  const rerunCommand = doctorCommand({
    ...given,
    dir: moved(given.dir)!,
    logDir: moved(given.logDir),
    config: moved(given.config),
  })
  return commandProposal(
    'shell',
    `${extract} && ${rerunCommand}`,
    NOTHING,
    'an archive cannot be repaired in place: extract it to see the remedies',
  )
}
