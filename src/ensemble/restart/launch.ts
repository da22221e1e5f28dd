/*
 * Compares the user and the JVM flags of a started server with its earlier process, or else with its peers. A server that
 * lacks a flag or runs as root is in sync like any other, and fails only at a large write or at its next start. Pure.
 */

import { posix } from 'node:path'
import { comparedValue } from '../../config/compare.ts'
import { isPublicProperty, REDACTED } from '../../config/disclosure.ts'
import { type Member, numberOf } from '../../config/member.ts'
import type { Release } from '../../config/release.ts'
import { mustAgree } from '../../config/rules/shared-keys.ts'
import { SETUP_GAPS } from '../../support/setup-gaps.ts'
import { nameList } from '../network/model.ts'
import { isAfterStart, isUnknownStart, nextStartOf } from '../preflight/next-start.ts'
import { systemProperties } from '../survey/flags.ts'
import type { Survey } from '../survey/model.ts'
import { type Comparison, different, SAME, unknown } from './compare.ts'

/** What the next process of a server must keep. Journals store it, so it has no secret. */
export interface Launch {
  /** The uid of the earlier process, or `unprivileged` if only the files show that it was not root. */
  readonly user?: number | 'unprivileged' | undefined
  /** The system properties by name. Undefined if no process was seen. */
  readonly flags?: Readonly<Record<string, string>> | undefined
}

export interface SurveyedLaunch {
  readonly id: number
  readonly survey: Survey | undefined
}

export interface LaunchComparison {
  readonly user: Comparison | undefined
  readonly flags: Comparison | undefined
}

const ROOT_UID = 0

const keyOf = (property: string): string => property.replace(/^zookeeper\./, '')
const disclosedValue = (name: string, value: string): string => (isPublicProperty(name) ? value : REDACTED)
const flagText = (name: string, value: string): string => `-D${name}=${disclosedValue(name, value)}`

/** The properties that change what a server does, and do not belong to one host. */
function sharedProperties(flags: readonly string[], hasSameRole: boolean = true): ReadonlyMap<string, string> {
  return new Map([...systemProperties(flags)].filter(([name]) => mustAgree(keyOf(name), hasSameRole)))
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
    flags: Object.fromEntries(keptFlags.map(([name, value]) => [name, disclosedValue(name, value)])),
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

function flagsText(flags: readonly (readonly [name: string, value: string])[]): string {
  return flags.map(([name, value]) => flagText(name, value)).join(' ')
}

/** For a server without an earlier process and without peers. With several units, the flags may be another server's. */
function compareWithLauncher(survey: Survey): Comparison | undefined {
  const launcherProperties = [...sharedProperties(survey.launcherFlags)]
  const units = survey.launchers.filter(({ path }) => path.endsWith('.service'))
  if (launcherProperties.length === 0 || new Set(units.map(({ path }) => posix.basename(path))).size > 1) {
    return undefined
  }
  return compareFlags(
    Object.fromEntries(launcherProperties.map(([name, value]) => [name, disclosedValue(name, value)])),
    survey,
  )
}

interface PeerOptions {
  readonly release: Release
  /** An observer may be tuned differently from the voters. */
  readonly votes: boolean
}

/** A server differs if no peer is like it, so a change of flags that is being rolled out is no difference. */
export function compareWithPeers(
  server: SurveyedLaunch,
  peers: readonly SurveyedLaunch[],
  options: PeerOptions,
): LaunchComparison {
  if (peers.length === 0) return { user: undefined, flags: undefined }
  const runningPeers = peers.filter(({ survey }) => survey?.process !== undefined)
  if (server.survey?.process === undefined) return unseenProcess(server)
  if (runningPeers.length === 0) return unseenProcess(peers[0]!)

  // The same account can have another uid on each host.
  const isRoot = ({ survey }: SurveyedLaunch): boolean => survey!.process!.uid === ROOT_UID
  const isOnlyRoot = isRoot(server) && !runningPeers.some(isRoot)
  return {
    user: isOnlyRoot ? different(`it runs as root, unlike ${namesOf(runningPeers)}`) : SAME,
    flags: comparePeerFlags(server, runningPeers, options),
  }
}

function unseenProcess({ survey }: SurveyedLaunch): LaunchComparison {
  const gap = survey === undefined ? unknown(SETUP_GAPS.noHost) : unknown(survey.failure ?? SETUP_GAPS.noProcess)
  return { user: gap, flags: gap }
}

const namesOf = (members: readonly SurveyedLaunch[]): string => nameList(members.map(({ id }) => String(id)))

function comparePeerFlags(
  server: SurveyedLaunch,
  peers: readonly SurveyedLaunch[],
  { release, votes }: PeerOptions,
): Comparison {
  const servers = [server, ...peers]
  const names = [...new Set(servers.flatMap(({ survey }) => [...sharedProperties(survey!.flags, votes).keys()]))]
  const [config, ...peerConfigs] = servers.map(runningConfigOf)
  if (names.length > 0 && [config, ...peerConfigs].includes(undefined)) return unknown(SETUP_GAPS.noConfig)

  const differingNames = names.filter((name) =>
    peerConfigs.every((peer) => meaningIn(peer!, keyOf(name), release) !== meaningIn(config!, keyOf(name), release)),
  )
  // A difference is certain only if each server either shows this flag or shows all of its flags.
  const certainNames = differingNames.filter((name) =>
    servers.every((member) => member.survey!.flagsComplete || flagOf(member, name)),
  )
  if (certainNames.length === 0) {
    const isComplete = servers.every(({ survey }) => survey!.flagsComplete)
    return isComplete ? SAME : unknown(SETUP_GAPS.noEnvironment)
  }

  const texts = certainNames.map((name) => {
    const ownFlag = flagOf(server, name)
    const peerFlag = peers.map((peer) => flagOf(peer, name)).find(Boolean)
    if (ownFlag === undefined) return `without ${peerFlag}`
    // Different values have the same text if both are redacted.
    return ownFlag === peerFlag ? `with another value of -D${name}` : `with ${ownFlag}`
  })
  return different(`it runs ${texts.join(' and ')}, unlike ${namesOf(peers)}`)
}

function meaningIn(member: Member, key: string, release: Release): string | null {
  if (key.startsWith('jute.maxbuffer')) return String(numberOf(member, key, release))
  return comparedValue(member, key, release).meaning
}

function flagOf({ survey }: SurveyedLaunch, name: string): string | undefined {
  const value = systemProperties(survey!.flags).get(name)
  return value === undefined ? undefined : flagText(name, value)
}

/** The zoo.cfg with the flags of the process alone, because a setting can be in either. */
function runningConfigOf({ id, survey }: SurveyedLaunch): Member | undefined {
  const next = nextStartOf(id, { ...survey!, launcherFlags: [] })
  return isUnknownStart(next) ? undefined : next.config
}
