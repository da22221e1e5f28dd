/* Simulates a start for each release and role that the server may have. */

import { SWAPS_DIRECTORIES } from '../../../../config/patch-releases.ts'
import { type Release, releaseFor, releasesIn } from '../../../../config/release.ts'
import type { Unknown } from '../../../../datadir/resolve/fact.ts'
import { assumedReleaseLine } from '../../../../datadir/resolve/releases.ts'
import { type ServerFacts, systemProperties } from '../../../../datadir/resolve/server.ts'
import { storeAt } from '../../../../datadir/resolve/stores.ts'
import type { JudgeOptions } from '../../../../datadir/startup/judge-snapshot.ts'
import { type Loss, lossesOf } from '../../../../datadir/startup/loss.ts'
import { predictStart, type Start } from '../../../../datadir/startup/predict.ts'
import { findServerPaths, type ServerPathOptions, type ServerPaths } from '../../../../datadir/startup/server-paths.ts'
import { type LoaderSettings, loaderSettings, type Role } from '../../../../datadir/startup/settings.ts'
import { findingsOf } from '../checks/judge-findings.ts'
import type { Outcome, ReleaseOutcome } from './alternatives.ts'
import {
  compareOutcomes,
  compareRoles,
  groupByOutcome,
  isFaulty,
  outcomeOf,
  withoutAlternatives,
} from './alternatives.ts'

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

/** Simulates the start for each possible release and role, so that the verdict does not depend on an assumption. */
export async function tryStarts(options: Options, { releases, role }: ServerFacts): Promise<Trials> {
  const assumedRelease = releaseFor(assumedReleaseLine(releases.value))
  const firstTrial = await tryStart(options, assumedRelease)
  // Releases are worth comparing only if the directories are known and their files are irregular.
  const isLayoutUncertain = firstTrial.serverPaths.layout.unknowns.length > 0
  if (isLayoutUncertain || isRoutine(firstTrial)) return withoutAlternatives(firstTrial)

  const isReleaseGiven = releases.status === 'given'
  const releaseTrials =
    isReleaseGiven && isFaulty(firstTrial)
      ? withoutAlternatives(firstTrial)
      : await tryReleases(options, firstTrial, releases.value)
  // For a specified release line, its newest release is predicted. Faults of the others are reported as unknown.
  const byRelease = isReleaseGiven ? { ...releaseTrials, chosen: firstTrial } : releaseTrials
  if (byRelease.unknown !== undefined || role.status !== 'unknown') return byRelease

  // The release makes no difference, but the role may.
  const otherRole = role.value === 'quorum' ? 'standalone' : 'quorum'
  return compareRoles(firstTrial, await tryStart({ ...options, role: otherRole }, assumedRelease), assumedRelease)
}

/** Newest first. The release that swaps the two directories is possible only if the epoch files show that swap. */
function possibleReleases(names: readonly string[], { logs, snapshots }: ServerPaths): readonly Release[] {
  const isSwapped = storeAt(logs).hasEpochs && !storeAt(snapshots).hasEpochs
  const releases = names.flatMap((name) => releasesIn(releaseFor(name)).toReversed())
  return releases.filter(({ name }) => isSwapped || name !== SWAPS_DIRECTORIES)
}

/**
 * Groups the possible releases by the outcome of their start. The first trial with a fault is chosen, so that its
 * remedies are shown; without one, `firstTrial` is.
 */
async function tryReleases(options: Options, firstTrial: Trial, names: readonly string[]): Promise<Trials> {
  let chosen = firstTrial
  // One start is simulated for each behaviour. Null marks releases that cannot have written the files.
  const outcomes = new Map<string, Outcome | null>([[behaviourKey(firstTrial.settings), outcomeOf(firstTrial)]])
  const outcomesByRelease: ReleaseOutcome[] = []
  for (const release of possibleReleases(names, firstTrial.serverPaths)) {
    const { serverPaths } = firstTrial
    const properties = systemProperties(serverPaths, options.jvmFlags, release)
    const key = behaviourKey(loaderSettings(release, serverPaths.role, properties))
    if (!outcomes.has(key)) {
      const trial = await tryStart(options, release)
      // A release cannot have written a transaction type that it does not support.
      const isPossible = trial.start.refusal?.code !== 'log.unknown-type'
      outcomes.set(key, isPossible ? outcomeOf(trial) : null)
      if (isPossible && isFaulty(trial) && !isFaulty(chosen)) chosen = trial
    }
    const outcome = outcomes.get(key)
    if (outcome != null) outcomesByRelease.push({ release, outcome })
  }
  return compareOutcomes(chosen, groupByOutcome(outcomesByRelease))
}

async function tryStart(options: Options, release: Release): Promise<Trial> {
  const serverPaths = findServerPaths(options, release)
  const settings = loaderSettings(release, serverPaths.role, serverPaths.properties)
  const judgeOptions = { settings, signal: options.signal, progress: options.progress }
  const start = await predictStart(serverPaths, judgeOptions)
  return { serverPaths, settings, start, losses: await lossesOf(start, judgeOptions) }
}

/** Parts of the names of the system properties whose effect differs between releases. */
const RELEASE_DEPENDENT_PROPERTIES = ['jute.maxbuffer', 'trust.empty']

/** Releases that share a format differ only on irregular files and in a few settings, so intact data is loaded once. */
function isRoutine(trial: Trial): boolean {
  const { start, losses, serverPaths, settings } = trial
  if (isFaulty(trial)) return false
  if (start.empty) return true
  const isTuned = [...serverPaths.properties.keys()].some((key) =>
    RELEASE_DEPENDENT_PROPERTIES.some((part) => key.includes(part)),
  )
  return !isTuned && findingsOf(start, losses, serverPaths, settings).length === 0
}

/** From 3.6 on, the loader settings describe all differences between the starts of releases. */
const LAST_DISTINCT_MINOR = 6

/** Releases with the same key start in the same way. Replay rules affect znode metadata, not the outcome. */
function behaviourKey(settings: LoaderSettings): string {
  const { name, minor } = settings.release
  return JSON.stringify({
    ...settings,
    rules: undefined,
    release: name === SWAPS_DIRECTORIES ? name : Math.min(minor, LAST_DISTINCT_MINOR),
  })
}
