/* config diff: semantically compares two configurations, two directories of members, or a file and a running member. */

import { compareMembers, type Difference, type Side } from '../../config/compare.ts'
import { type ConfigLocation, configsAt, readConfig, requireSettings } from '../../config/files/read-member.ts'
import type { LazyTarget, TargetServer } from '../../config/inventory/target.ts'
import type { Member } from '../../config/member.ts'
import { assumeRelease } from '../../config/newer-release.ts'
import { type Release, releaseFor } from '../../config/release.ts'
import { readPassedConfig, readPassedMember } from '../../datadir/installation/passed-config.ts'
import { isHostConfig } from '../../datadir/installation/passed-files.ts'
import type { LiveQuery } from './live.ts'

export type { Difference, Side }

export interface DiffOptions {
  readonly a: string
  readonly b: string
  readonly zookeeper?: string | undefined
}

export interface DiffedPair {
  readonly a: string
  readonly b: string
  readonly differences: readonly Difference[]
}

export interface DiffResult {
  readonly verdict: 'equal' | 'different'
  /** The release whose defaults apply to unset keys. */
  readonly zookeeper: string
  readonly pairs: readonly DiffedPair[]
  /** Members that are missing from the other directory. */
  readonly onlyA: readonly string[]
  readonly onlyB: readonly string[]
}

/** Throws `input.*` for an unreadable file, and `usage` for an unknown release. */
export function diffConfigs({ a, b, zookeeper }: DiffOptions): DiffResult {
  const release = releaseFor(assumeRelease(zookeeper).zookeeper)
  const left = configsAt(a)
  const right = configsAt(b)
  const counterpart = (location: ConfigLocation, others: readonly ConfigLocation[]) =>
    others.find(({ name }) => name === location.name)
  const pairs = left.flatMap((location): DiffedPair[] => {
    const other = counterpart(location, right)
    if (other === undefined) return []
    const memberA = readBeside(location.file, other.file)
    const memberB = readBeside(other.file, location.file)
    requireSettings(memberA, memberB)
    return [{ a: location.file, b: other.file, differences: compareMembers(memberA, memberB, release) }]
  })
  const unmatched = (locations: readonly ConfigLocation[], others: readonly ConfigLocation[]) =>
    locations.filter((location) => counterpart(location, others) === undefined).map(({ file }) => file)
  return diffResult(release, pairs, unmatched(left, right), unmatched(right, left))
}

/** A draft that is compared with the zoo.cfg of a server of this host shares the dynamic file of that server. */
function readBeside(file: string, other: string): Member {
  const otherDataDir = isHostConfig(other) ? readConfig(other).settings.get('dataDir')?.value : undefined
  return readPassedConfig(file, otherDataDir)
}

function diffResult(release: Release, pairs: DiffedPair[], onlyA: string[] = [], onlyB: string[] = []): DiffResult {
  const different = onlyA.length + onlyB.length > 0 || pairs.some(({ differences }) => differences.length > 0)
  return { verdict: different ? 'different' : 'equal', zookeeper: release.name, pairs, onlyA, onlyB }
}

export interface DiffLiveOptions extends LiveQuery {
  readonly a: string
  /** An id, or `host:port`. */
  readonly member: string
  /** An ensemble that no flag has selected, so the file may belong to another. */
  readonly listed?: { readonly servers: readonly TargetServer[]; readonly target: LazyTarget } | undefined
  readonly zookeeper?: string | undefined
}

/** Throws `input.*`, `usage.*`, `server.*`. */
export async function diffRunning(options: DiffLiveOptions, signal: AbortSignal): Promise<DiffResult> {
  const { a, member: wanted, zookeeper, listed } = options
  const release = releaseFor(assumeRelease(zookeeper).zookeeper)
  const member = readPassedMember(a)
  const { diffLive, listsMember } = await import('./live.ts')
  const usesListed = listed !== undefined && listsMember(listed.servers, member, Number(wanted))
  const query = usesListed ? { ...options, target: listed.target } : options
  return diffResult(release, [{ a: member.file, ...(await diffLive(member, wanted, query, release, signal)) }])
}
