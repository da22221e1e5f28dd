/* Simulates the start for each possible release and role, so that the verdict does not depend on an assumption. */
import { type Release, releaseRanges, releasesIn } from '../../../config/release.ts'
import type { Unknown } from '../../../datadir/resolve/fact.ts'
import { assumedReleaseLine } from '../../../datadir/resolve/releases.ts'
import { type ServerFacts, systemProperties } from '../../../datadir/resolve/server.ts'
import { storeAt } from '../../../datadir/resolve/stores.ts'
import type { JudgeOptions } from '../../../datadir/startup/judge-snapshot.ts'
import { type Loss, lossesOf } from '../../../datadir/startup/loss.ts'
import { predictStart, type Start } from '../../../datadir/startup/predict.ts'
import { findServerPaths, type ServerPathOptions, type ServerPaths } from '../../../datadir/startup/server-paths.ts'
import { type LoaderSettings, loaderSettings, type Role } from '../../../datadir/startup/settings.ts'
import { hex64 } from '../../../support/bigint.ts'
import { releaseFor } from '../../config/lint.ts'
import { findingsOf } from './judge-findings.ts'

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

export interface Trials {
  /** Uses the default release, or else the newest possible one, unless only a different release has a fault. */
  readonly chosen: Trial
  /** Empty if every possible server starts in the same way. */
  readonly alternatives: readonly Alternative[]
  readonly unknown: Unknown | undefined
}

type Options = ServerPathOptions & Pick<ServerPaths, 'layout'> & Omit<JudgeOptions, 'settings'>
type Outcome = Omit<Alternative, 'servers'>

/** Members of this release write their epoch files and snapshots into dataLogDir. */
const SWAPS_DIRECTORIES = '3.4.11'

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
  const why = alternatives.map((one) => `as ${one.role}, the server ${describe(one)}`).join('; ')
  const unknown: Unknown = { fact: 'role', why, flag: '--role', hint: 'Pass --role standalone or --role quorum.' }
  return { chosen: isFaulty(first) ? first : other, alternatives, unknown }
}

async function tryReleases(options: Options, first: Trial, names: readonly string[]): Promise<Trials> {
  let chosen = first
  const outcomes = new Map<string, Outcome | null>([[behaviour(first.settings), outcomeOf(first)]])
  const groups = new Map<string, Alternative>()
  const isSwapped = storeAt(first.serverPaths.logs).hasEpochs && !storeAt(first.serverPaths.snapshots).hasEpochs
  for (const release of names.flatMap((name) => releasesIn(releaseFor(name)).toReversed())) {
    if (release.name === SWAPS_DIRECTORIES && !isSwapped) continue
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
  if (groups.size < 2 || !isFaulty(chosen)) return { chosen, alternatives: [], unknown: undefined }
  const why = [...groups]
    .map(([text, { servers }]) => `with ${releaseRanges(servers.map(releaseFor))} the server ${text}`)
    .join('; ')
  const hint = 'Pass the exact release that will start on this data with --server.'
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
  return lastZxid === null
    ? 'refuses to start'
    : `serves ${hex64(lastZxid)}${losesData ? ' and loses transactions' : ''}`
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
