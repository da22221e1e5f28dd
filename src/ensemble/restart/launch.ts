/*
 * Compares the user and the JVM flags of a started server with its earlier process, or else with its peers. A server that
 * lacks a flag or runs as root is in sync like any other, and fails only at a large write or at its next start. Pure.
 */

import { posix } from 'node:path'
import { systemProperties } from '../../hosts/survey/flags.ts'
import type { Survey } from '../../hosts/survey/model.ts'
import { isAfterStart } from '../../hosts/survey/next-start.ts'
import { SETUP_GAPS } from '../../support/setup-gaps.ts'
import { type Comparison, different, SAME, unknown } from './compare.ts'
import { disclosedFlags, disclosedValue, flagsText, sharedProperties } from './launch-flags.ts'
import {
  compareWithPeers,
  type LaunchComparison,
  type PeerOptions,
  ROOT_UID,
  type SurveyedLaunch,
} from './peer-launch.ts'

/** What the next process of a server must keep. Journals store it, so it has no secret. */
export interface Launch {
  /** The uid of the earlier process, or `unprivileged` if only the files show that it was not root. */
  readonly user?: number | 'unprivileged' | undefined
  /** The system properties by name. Undefined if no process was seen. */
  readonly flags?: Readonly<Record<string, string>> | undefined
}

/** Call it before the stop. `isContainer` is true if a restart may apply a new definition of the container. */
export function launchOf(survey: Survey | undefined, isContainer: boolean = false): Launch | undefined {
  if (survey === undefined || survey.failure !== undefined) return undefined
  const { process, launchers } = survey
  if (process === undefined) {
    const writerUid = lastWriterOf(survey)
    return { user: writerUid === undefined || writerUid === ROOT_UID ? undefined : 'unprivileged' }
  }

  // A restart is also the way to remove or change a flag, so those that the launcher no longer sets may go.
  const isEdited = isContainer || launchers.some(({ modifiedMs }) => isAfterStart(survey, modifiedMs))
  const next = systemProperties(survey.launcherFlags)
  const keptFlags = [...sharedProperties(survey.flags)].filter(([name, value]) => !isEdited || next.get(name) === value)
  return {
    // A server that was started as root by mistake may return to its own user.
    user: process.uid === ROOT_UID ? undefined : process.uid,
    flags: disclosedFlags(keptFlags),
  }
}

/** The uid under which a stopped server has last written. Its directories may belong to another user. */
export function lastWriterOf({ dataDir, dataLogDir }: Survey): number | undefined {
  const files = [dataDir, dataLogDir].flatMap((directory) => directory?.dataFiles ?? [])
  const written = files.filter(({ name }) => /^(log|snapshot)\./.test(name))
  return written.sort((a, b) => b.modifiedMs - a.modifiedMs)[0]?.uid
}

/**
 * Compares a started server with its earlier process. If none was seen, the peers stand in for it, and without peers,
 * the flags that its launcher sets.
 */
export function compareLaunch(
  before: Launch,
  server: SurveyedLaunch,
  peers: readonly SurveyedLaunch[],
  options: PeerOptions,
): LaunchComparison {
  const { survey } = server
  if (survey?.process === undefined) {
    const gap = unknown(survey?.failure ?? SETUP_GAPS.noProcess)
    return { user: before.user === undefined ? undefined : gap, flags: before.flags === undefined ? undefined : gap }
  }

  const user = before.user === undefined ? undefined : compareUser(before.user, survey)
  if (before.flags !== undefined) return { user, flags: compareFlags(before.flags, survey) }

  const peerComparison = compareWithPeers(server, peers, options)
  return { user: user ?? peerComparison.user, flags: peerComparison.flags ?? compareWithLauncher(survey) }
}

function compareUser(before: NonNullable<Launch['user']>, { process }: Survey): Comparison {
  const uid = process?.uid
  if (uid === undefined) return unknown(SETUP_GAPS.noProcess)
  if (before === 'unprivileged') {
    return uid === ROOT_UID ? different('it runs as root, which does not own its files') : SAME
  }
  if (uid === before) return SAME
  const user = uid === ROOT_UID ? 'root' : `uid ${uid}`
  return different(`it runs as ${user} instead of uid ${before}`)
}

function compareFlags(before: NonNullable<Launch['flags']>, survey: Survey): Comparison {
  const currentProperties = systemProperties(survey.flags)
  const launcherProperties = systemProperties(survey.launcherFlags)
  const changedFlags = Object.entries(before).filter(
    ([name, value]) => !currentProperties.has(name) || disclosedValue(name, currentProperties.get(name)!) !== value,
  )
  if (changedFlags.length === 0) return SAME

  const lostFlags = changedFlags.filter(([name, oldValue]) => {
    // An absent flag is certainly lost only if all flags of the process are visible.
    if (!currentProperties.has(name)) return survey.flagsComplete
    // A new value may come from an edit of a file that the survey does not read, unless the launcher has the old one.
    return launcherProperties.get(name) === oldValue
  })
  if (lostFlags.length > 0) return different(`it runs without ${flagsText(lostFlags)}`)
  return unknown(`it no longer shows ${flagsText(changedFlags)}`)
}

/** For a server without an earlier process and without peers. With several units, the flags may be another server's. */
function compareWithLauncher(survey: Survey): Comparison | undefined {
  const launcherProperties = [...sharedProperties(survey.launcherFlags)]
  const units = survey.launchers.filter(({ path }) => path.endsWith('.service'))
  const unitNames = new Set(units.map(({ path }) => posix.basename(path)))
  if (launcherProperties.length === 0 || unitNames.size > 1) return undefined
  return compareFlags(disclosedFlags(launcherProperties), survey)
}
