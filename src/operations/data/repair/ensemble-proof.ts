/*
 * Checks whether a member's files may be discarded: a quorum of the other members must have its writes, and so must the
 * leader if it responds. A higher zxid is not enough, because any later epoch has one, so each member's copy of the
 * znodes is compared. Each must also list the same servers, because another ensemble may use the same ids.
 */

import { type Ensemble, isQuorum, normalizeHost, similarity, votersOf } from '../../../config/ensemble.ts'
import { readMemberFiles } from '../../../datadir/member-files.ts'
import type { ReadOptions } from '../../../datadir/read/read-logs.ts'
import { snapshotFilesIn } from '../../../datadir/startup/listing.ts'
import { type LiveOptions, observeTarget } from '../../../ensemble/observe-target.ts'
import { memberName } from '../../../ensemble/overview.ts'
import { epochOf } from '../../../formats/zxid.ts'
import { idOf, type ObservedMember, stateOf } from '../../../net/observe/model.ts'
import { ascending, hex64 } from '../../../support/bigint.ts'
import { isKind } from '../../../support/errors.ts'
import { configIn } from '../config-znode.ts'
import type { Examination } from '../doctor/doctor.ts'
import type { RunningMembers } from '../epoch/repair.ts'
import { readMemberTree } from '../member-tree.ts'
import { type Objection, objectionsTo } from './live-history.ts'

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
export function ensembleProof(live: LiveOptions, work: ReadOptions): EnsembleProof {
  return async ({ lastZxid, examination }) => {
    const { dataDir, dir } = examination.serverPaths
    const { myid } = await readMemberFiles(dataDir)
    const { name, overview, target } = await observeTarget(live, work.signal)
    if (myid === null) return unsafeResult(`cannot identify this member of ${name}: ${dataDir} has no myid`)
    const { membership, members } = overview
    const known = await ownMembership(examination, work)
    if (known === null) {
      return unsafeResult(`cannot verify that ${dir} belongs to ${name}: pass its zoo.cfg with --config`)
    }
    const voters = membership ?? known
    const mismatch = whyOtherEnsemble(members, voters, known, { name, dir })
    if (mismatch !== undefined) return unsafeResult(mismatch)
    if (voters.servers.get(BigInt(myid)) === undefined) return unsafeResult(`server ${myid} is not a member of ${name}`)

    const current = members.filter((member) => idOf(member) !== myid && isCurrentPeer(member, known, lastZxid))
    if (!isQuorum(voters, new Set(idsOf(current)))) {
      return unsafeResult(
        `${name} has ${votersOf(voters).length} voters; leading or following at or past ${hex64(lastZxid)}, excluding server ${myid}: ${serverListText(current)} (no quorum)`,
      )
    }

    try {
      const tree = await readMemberTree(examination.serverPaths, work)
      const objections = await objectionsTo(current, tree, myid, lastZxid, target, work)
      const claim = `a quorum of ${name} has the writes of server ${myid} up to ${hex64(lastZxid)}`
      return judgeObjections(current, objections, voters, claim)
    } catch (error) {
      return comparisonFailure(error, name)
    }
  }
}

const unsafeResult = (evidence: string): EnsembleEvidence => ({ safe: false, evidence })

/** `voters` is the membership of the running servers, and `known` is that in the member's own files. */
function whyOtherEnsemble(
  members: readonly ObservedMember[],
  voters: Ensemble,
  known: Ensemble,
  { name, dir }: { readonly name: string; readonly dir: string },
): string | undefined {
  const foreignMember = members.find((member) => isInEnsemble(member, known) === false)
  if (foreignMember === undefined && similarity(voters, known) > 0) return undefined
  const memberLabel = foreignMember === undefined ? name : memberName(foreignMember)
  return `${memberLabel} belongs to a different ensemble than ${dir}, which lists other member addresses`
}

/** Whether the server leads or follows in the `known` ensemble under its expected id, and has reached `lastZxid`. */
function isCurrentPeer(member: ObservedMember, known: Ensemble, lastZxid: bigint): boolean {
  if (isInEnsemble(member, known) !== true || !isInQuorum(member)) return false
  const hasExpectedId = (member.answer?.id ?? idOf(member)) === idOf(member)
  return hasExpectedId && (member.answer?.zxid ?? -1n) >= lastZxid
}

/** The `claim` is proven if the peers without an objection form a quorum, and there is none against the leader. */
function judgeObjections(
  peers: readonly ObservedMember[],
  objections: ReadonlyMap<ObservedMember, Objection>,
  voters: Ensemble,
  claim: string,
): EnsembleEvidence {
  const holders = peers.filter((member) => !objections.has(member))
  const lackingLeader = peers.find((member) => stateOf(member) === 'leading' && objections.has(member))
  if (lackingLeader === undefined && isQuorum(voters, new Set(idsOf(holders)))) {
    return { safe: true, evidence: `${claim}: ${serverListText(holders)}` }
  }

  const all = [...objections.values()]
  const lacking = all.every((objection) => objection.lacking)
    ? all.flatMap((objection) => objection.lacking!)
    : undefined
  const { evidence } = lackingLeader === undefined ? all[0]! : objections.get(lackingLeader)!
  return { ...unsafeResult(evidence), lacking }
}

function comparisonFailure(error: unknown, name: string): EnsembleEvidence {
  if (!isKind(error, 'input') && !isKind(error, 'server')) throw error
  return unsafeResult(`cannot compare the znodes of this member with ${name}: ${error.message}`)
}

/** The evidence of the running members for an epoch repair. */
export async function runningMembers(
  live: LiveOptions,
  examination: Examination,
  work: ReadOptions,
): Promise<RunningMembers> {
  const { members } = (await observeTarget(live, work.signal)).overview
  const zxids = members.filter(isInQuorum).flatMap(({ answer }) => answer?.zxid ?? [])
  return {
    epochs: zxids.map(epochOf),
    haveWrites: async (lastZxid) => (await ensembleProof(live, work)({ lastZxid, examination })).safe,
  }
}

const isInQuorum = (member: ObservedMember): boolean => ['leading', 'following'].includes(stateOf(member))

const idsOf = (members: readonly ObservedMember[]): bigint[] =>
  members.map((member) => BigInt(idOf(member) ?? -1)).sort(ascending)

const serverListText = (members: readonly ObservedMember[]): string =>
  members.length === 0 ? 'none' : `server ${idsOf(members).join(', ')}`

/**
 * Whether the server belongs to the `known` ensemble; undefined if that cannot be determined. The check uses the
 * membership that the server reports, or its quorum port in 3.4. If it reports neither, its host must match.
 */
function isInEnsemble(member: ObservedMember, known: Ensemble): boolean | undefined {
  const { answer, address } = member
  if (answer === null) return undefined
  if (answer.membership !== null) return similarity(answer.membership, known) > 0
  const addresses = known.servers.get(BigInt(idOf(member) ?? -1))?.addresses ?? []
  const port = answer.settings.get('quorumPort')
  if (port !== undefined) return addresses.some(({ quorumPort }) => quorumPort === Number(port))
  return addresses.some(({ host }) => normalizeHost(host) === normalizeHost(address.host)) || undefined
}

/**
 * The member's view of its ensemble, from its zoo.cfg or, since 3.5, from its snapshots. This distinguishes the
 * directory's ensemble from another one with the same server ids. Returns null if no file has the membership. Throws
 * `input.*` if a snapshot cannot be read.
 */
async function ownMembership({ serverPaths, start }: Examination, work: ReadOptions): Promise<Ensemble | null> {
  const configured = serverPaths.config?.member.ensemble
  if (configured !== undefined && configured.servers.size > 0) return configured
  for (const snapshot of snapshotFilesIn(start.listings.snapshots)) {
    const found = await configIn(snapshot, work)
    if (found !== null) return found
  }
  return null
}
