/*
 * Compares the user and the JVM flags of a running server with those of its peers. A flag is compared by its effective
 * value, because another member may have the same setting in zoo.cfg. Pure.
 */

import { comparedValue } from '../../config/compare.ts'
import { type Member, numberOf } from '../../config/member.ts'
import type { Release } from '../../config/release.ts'
import { systemProperties } from '../../hosts/survey/flags.ts'
import type { Survey } from '../../hosts/survey/model.ts'
import { isUnknownStart, nextStartOf } from '../../hosts/survey/next-start.ts'
import { SETUP_GAPS } from '../../support/setup-gaps.ts'
import { nameList } from '../network/model.ts'
import { type Comparison, different, SAME, unknown } from './compare.ts'
import { configKeyOf, flagText, sharedProperties } from './launch-flags.ts'

export interface SurveyedLaunch {
  readonly id: number
  readonly survey: Survey | undefined
}

export interface LaunchComparison {
  readonly user: Comparison | undefined
  readonly flags: Comparison | undefined
}

export const ROOT_UID = 0

export interface PeerOptions {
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
  const configs = servers.map(runningConfigOf).filter((config) => config !== undefined)
  if (names.length > 0 && configs.length < servers.length) return unknown(SETUP_GAPS.noConfig)

  const [ownConfig, ...peerConfigs] = configs
  const certainDifferences = names
    .filter((name) => differsFromAll(name, ownConfig!, peerConfigs, release))
    .filter((name) => isKnownOnAll(name, servers))
  if (certainDifferences.length > 0) {
    const texts = certainDifferences.map((name) => differenceText(name, server, peers))
    return different(`it runs ${texts.join(' and ')}, unlike ${namesOf(peers)}`)
  }
  const isComplete = servers.every(({ survey }) => survey!.flagsComplete)
  return isComplete ? SAME : unknown(SETUP_GAPS.noEnvironment)
}

function differsFromAll(name: string, config: Member, peerConfigs: readonly Member[], release: Release): boolean {
  const key = configKeyOf(name)
  return peerConfigs.every((peer) => meaningIn(peer, key, release) !== meaningIn(config, key, release))
}

/** Whether each server either shows this flag or shows all of its flags. */
function isKnownOnAll(name: string, servers: readonly SurveyedLaunch[]): boolean {
  return servers.every((server) => server.survey!.flagsComplete || flagOf(server, name) !== undefined)
}

function differenceText(name: string, server: SurveyedLaunch, peers: readonly SurveyedLaunch[]): string {
  const ownFlag = flagOf(server, name)
  const peerFlag = peers.map((peer) => flagOf(peer, name)).find(Boolean)
  if (ownFlag === undefined) return `without ${peerFlag}`
  // Different values have the same text if both are redacted.
  return ownFlag === peerFlag ? `with another value of -D${name}` : `with ${ownFlag}`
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
