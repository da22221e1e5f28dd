/*
 * Checks whether a member's files may be discarded: a quorum of the other members must have its writes, and so must the
 * leader if it responds. A higher zxid is not enough, because any later epoch has one, so each member's copy of the
 * znodes is compared. Each must also list the same servers, because another ensemble may use the same ids.
 */

import { type Ensemble, isQuorum, votersOf } from '../../../config/ensemble.ts'
import { readMemberFiles } from '../../../datadir/member-files.ts'
import type { ReadOptions } from '../../../datadir/read/read-logs.ts'
import type { FoundTarget } from '../../../ensemble/inventory/target.ts'
import { observeFound } from '../../../ensemble/observe-target.ts'
import { epochOf } from '../../../formats/zxid.ts'
import { idOf, type ObservedMember, stateOf } from '../../../net/observe/model.ts'
import { ascending, hex64 } from '../../../support/bigint.ts'
import { isKind } from '../../../support/errors.ts'
import type { Examination } from '../doctor/examine.ts'
import type { RunningMembers } from '../epoch/repair.ts'
import { readMemberTree } from '../member-tree.ts'
import { type Objection, objectionsTo } from './live-history.ts'
import { isCurrentPeer, isInQuorum, ownMembership, UNKNOWN_ID, whyOtherEnsemble } from './own-ensemble.ts'

/** Checks whether the rest of the ensemble has all of a member's writes. */
export type EnsembleProof = (member: {
  /** The last zxid in the member's files. */
  readonly lastZxid: bigint
  readonly examination: Examination
}) => Promise<EnsembleEvidence>

export interface EnsembleEvidence extends Objection {
  readonly safe: boolean
}

/** Each check queries the running members again. It throws `usage.*` or `input.*` for an invalid inventory. */
export function ensembleProof(live: FoundTarget, work: ReadOptions): EnsembleProof {
  return ({ lastZxid, examination }) => gatherEvidence(lastZxid, examination, live, work)
}

async function gatherEvidence(
  lastZxid: bigint,
  examination: Examination,
  live: FoundTarget,
  work: ReadOptions,
): Promise<EnsembleEvidence> {
  const { dataDir, dir } = examination.serverPaths
  const { myid } = await readMemberFiles(dataDir)
  const { name, overview, target } = await observeFound(live, { signal: work.signal })
  if (myid === null) return unsafeResult(`cannot identify this member of ${name}: ${dataDir} has no myid`)

  const { membership, members } = overview
  const ownEnsemble = await ownMembership(examination, work)
  if (ownEnsemble === null) {
    return unsafeResult(`cannot verify that ${dir} belongs to ${name}: pass its zoo.cfg with --config`)
  }
  // If the running servers report no membership, as in 3.4, the quorum is counted by the list of this member.
  const liveEnsemble = membership ?? ownEnsemble
  const mismatch = whyOtherEnsemble(members, liveEnsemble, ownEnsemble, { name, dir })
  if (mismatch !== undefined) return unsafeResult(mismatch)
  if (liveEnsemble.servers.get(BigInt(myid)) === undefined) {
    return unsafeResult(`server ${myid} is not a member of ${name}`)
  }

  const currentPeers = members.filter((member) => idOf(member) !== myid && isCurrentPeer(member, ownEnsemble, lastZxid))
  if (!isQuorum(liveEnsemble, new Set(idsOf(currentPeers)))) {
    return unsafeResult(
      `${name} has ${votersOf(liveEnsemble).length} voters; leading or following at or past ${hex64(lastZxid)}, excluding server ${myid}: ${serverListText(currentPeers)} (no quorum)`,
    )
  }

  try {
    const tree = await readMemberTree(examination.serverPaths, work)
    const objections = await objectionsTo(currentPeers, tree, myid, lastZxid, target, work)
    const claim = `a quorum of ${name} has the writes of server ${myid} up to ${hex64(lastZxid)}`
    return judgeObjections(currentPeers, objections, liveEnsemble, claim)
  } catch (error) {
    return comparisonFailure(error, name)
  }
}

const unsafeResult = (evidence: string): EnsembleEvidence => ({ safe: false, evidence })

/**
 * An objection is a reason to doubt that a peer has the writes. The `claim` is proven if the peers without one form a
 * quorum. The leader must not have one, because the emptied member receives its data from the leader.
 */
function judgeObjections(
  peers: readonly ObservedMember[],
  objections: ReadonlyMap<ObservedMember, Objection>,
  liveEnsemble: Ensemble,
  claim: string,
): EnsembleEvidence {
  const holders = peers.filter((member) => !objections.has(member))
  const lackingLeader = peers.find((member) => stateOf(member) === 'leading' && objections.has(member))
  if (lackingLeader === undefined && isQuorum(liveEnsemble, new Set(idsOf(holders)))) {
    return { safe: true, evidence: `${claim}: ${serverListText(holders)}` }
  }

  // The loss can be stated exactly only if every objection lists the writes that its peer lacks.
  const allObjections = [...objections.values()]
  const missingWrites = allObjections.every((objection) => objection.lacking)
    ? allObjections.flatMap((objection) => objection.lacking!)
    : undefined
  const { evidence, remedy } = lackingLeader === undefined ? allObjections[0]! : objections.get(lackingLeader)!
  return { ...unsafeResult(evidence), remedy, lacking: missingWrites }
}

function comparisonFailure(error: unknown, name: string): EnsembleEvidence {
  if (!isKind(error, 'input') && !isKind(error, 'server')) throw error
  return unsafeResult(`cannot compare the znodes of this member with ${name}: ${error.message}`)
}

export async function hasLeader(live: FoundTarget, signal: AbortSignal): Promise<boolean> {
  const { members } = (await observeFound(live, { signal })).overview
  return members.some((member) => stateOf(member) === 'leading')
}

/** The evidence of the running members for an epoch repair. */
export async function runningMembers(
  live: FoundTarget,
  examination: Examination,
  work: ReadOptions,
): Promise<RunningMembers> {
  const { members } = (await observeFound(live, { signal: work.signal })).overview
  const zxids = members.filter(isInQuorum).flatMap(({ answer }) => answer?.zxid ?? [])
  return {
    epochs: zxids.map(epochOf),
    haveWrites: async (lastZxid) => (await gatherEvidence(lastZxid, examination, live, work)).safe,
  }
}

const idsOf = (members: readonly ObservedMember[]): bigint[] =>
  members.map((member) => BigInt(idOf(member) ?? UNKNOWN_ID)).sort(ascending)

const serverListText = (members: readonly ObservedMember[]): string =>
  members.length === 0 ? 'none' : `server ${idsOf(members).join(', ')}`
