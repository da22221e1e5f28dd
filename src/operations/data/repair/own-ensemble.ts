/*
 * Identifies the running servers that belong to the ensemble of a data directory. Server ids do not show that, because
 * another ensemble may use the same ones, so the addresses of the members are compared.
 */

import { type Ensemble, normalizeHost, similarity } from '../../../config/ensemble.ts'
import type { ReadOptions } from '../../../datadir/read/read-logs.ts'
import { snapshotFilesIn } from '../../../datadir/startup/listing.ts'
import { memberName } from '../../../ensemble/overview.ts'
import { idOf, type ObservedMember, stateOf } from '../../../net/observe/model.ts'
import { configIn } from '../config-znode.ts'
import type { Examination } from '../doctor/examine.ts'

export const UNKNOWN_ID = -1

const UNKNOWN_ZXID = -1n

/**
 * The member's view of its ensemble, from its zoo.cfg or, since 3.5, from its snapshots. This distinguishes the
 * directory's ensemble from another one with the same server ids. Returns null if no file has the membership. Throws
 * `input.*` if a snapshot cannot be read.
 */
export async function ownMembership({ serverPaths, start }: Examination, work: ReadOptions): Promise<Ensemble | null> {
  const configuredEnsemble = serverPaths.config?.member.ensemble
  if (configuredEnsemble !== undefined && configuredEnsemble.servers.size > 0) return configuredEnsemble
  for (const snapshot of snapshotFilesIn(start.listings.snapshots)) {
    const membership = await configIn(snapshot, work)
    if (membership !== null) return membership
  }
  return null
}

/** `liveEnsemble` is the membership of the running servers, and `ownEnsemble` is that in the member's own files. */
export function whyOtherEnsemble(
  members: readonly ObservedMember[],
  liveEnsemble: Ensemble,
  ownEnsemble: Ensemble,
  { name, dir }: { readonly name: string; readonly dir: string },
): string | undefined {
  const foreignMember = members.find((member) => isInEnsemble(member, ownEnsemble) === false)
  if (foreignMember === undefined && similarity(liveEnsemble, ownEnsemble) > 0) return undefined
  const memberLabel = foreignMember === undefined ? name : memberName(foreignMember)
  return `${memberLabel} belongs to a different ensemble than ${dir}, which lists other member addresses`
}

/** Whether the server leads or follows in `ownEnsemble` under its expected id, and has reached `lastZxid`. */
export function isCurrentPeer(member: ObservedMember, ownEnsemble: Ensemble, lastZxid: bigint): boolean {
  if (isInEnsemble(member, ownEnsemble) !== true || !isInQuorum(member)) return false
  const reportedId = member.answer?.id
  const hasExpectedId = reportedId == null || reportedId === idOf(member)
  const zxid = member.answer?.zxid ?? UNKNOWN_ZXID
  return hasExpectedId && zxid >= lastZxid
}

export const isInQuorum = (member: ObservedMember): boolean => ['leading', 'following'].includes(stateOf(member))

/**
 * Whether the server belongs to `ownEnsemble`; undefined if that cannot be determined. The check uses the
 * membership that the server reports, or its quorum port in 3.4. If it reports neither, its host must match.
 */
function isInEnsemble(member: ObservedMember, ownEnsemble: Ensemble): boolean | undefined {
  const { answer, address } = member
  if (answer === null) return undefined
  if (answer.membership !== null) return similarity(answer.membership, ownEnsemble) > 0
  const addresses = ownEnsemble.servers.get(BigInt(idOf(member) ?? UNKNOWN_ID))?.addresses ?? []
  const port = answer.settings.get('quorumPort')
  if (port !== undefined) return addresses.some(({ quorumPort }) => quorumPort === Number(port))
  // A host can have several names, so a different name proves nothing.
  const hasSameHost = addresses.some(({ host }) => normalizeHost(host) === normalizeHost(address.host))
  return hasSameHost ? true : undefined
}
