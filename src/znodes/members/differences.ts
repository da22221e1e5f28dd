/* Collects the confirmed differences: the evidence for the verdict, and a bounded sample for the report. */

import { aclSummary } from '../../change/znodes/acl.ts'
import { isFound, type LiveZnode, type ZnodeStat } from '../../change/znodes/model.ts'
import { record, type Tally, tally } from '../../change/znodes/tally.ts'
import { secretIn } from '../../formats/payload/secrets.ts'
import { dataValue } from '../../support/data-value.ts'
import { sha256 } from '../../support/sha256.ts'
import { commonAncestor } from '../../support/znode-path.ts'
import { hasExclusiveWrite, type TreeTally, treeTally } from '../../tree/verdict/znodes.ts'
import { type ConfirmedDifference, isUnreadableCopy, type Round, type ZnodePart } from './copies.ts'

export interface MemberCopy {
  readonly member: string
  readonly state: 'found' | 'missing' | 'unreadable'
  /** @description The error with which the member fails to serve the znode. */
  readonly error?: string
  readonly stat?: CopyStat
  /** @description Without password hashes. */
  readonly acl?: string
  /** @description Absent if the value is a known secret, unreadable or larger than 1 KiB. */
  readonly data?: { readonly encoding: 'utf8' | 'base64'; readonly value: string } | null
  /** @description SHA-256 of a value that is larger than 1 KiB. */
  readonly sha256?: string
  readonly redacted?: boolean
}

interface CopyStat extends Omit<ZnodeStat, 'ctime' | 'mtime'> {
  readonly ctime: Date
  readonly mtime: Date
}

export interface DifferingZnode {
  /** @description The path on the servers, including a chroot. */
  readonly path: string
  /**
   * @description The parts that differ. existence: a member lacks the znode, or its czxid, ctime or ephemeral owner
   * differs. children: cversion, pzxid or the number of children differs.
   */
  readonly parts: readonly ZnodePart[]
  readonly copies: readonly MemberCopy[]
}

/** The znodes for which one member has a write that another member lacks. */
export interface ExclusiveWrites {
  readonly znodes: Tally<string>
  /** The deepest znode whose subtree contains all of `znodes`. */
  root: string
}

const MAX_REPORTED_VALUE_BYTES = 1024

export class Differences {
  /** The number of differences between each pair of members, from which the verdict is derived. */
  readonly tally: TreeTally
  /** The number of differing znodes, and the first of them for the report. */
  readonly znodes: Tally<DifferingZnode> = tally()
  /** Keyed by the member that has the writes. */
  readonly exclusive = new Map<string, ExclusiveWrites>()
  readonly #members: readonly string[]

  constructor(members: readonly string[]) {
    this.#members = members
    this.tally = treeTally(members)
  }

  /**
   * Records one differing znode. `round` has the znode as each member returned it, and `ancestorPzxids` has the pzxid
   * of the nearest ancestor on each member. Both are in the order of the members.
   */
  add(
    path: string,
    round: Round,
    difference: ConfirmedDifference,
    ancestorPzxids: readonly (bigint | undefined)[],
  ): void {
    const { parts, copies } = difference
    this.tally.add(copies, ancestorPzxids)

    // If the value is a secret on any member, it is redacted for all of them.
    const isSecret = round.some((znode) => secretIn(Buffer.from(path), znode?.data) !== undefined)
    record(this.znodes, {
      path,
      parts,
      copies: this.#members.map((member, i) => reportedCopy(member, round[i], isSecret)),
    })

    // A copy is null if the member lacks the znode, and undefined if the member could not be read. Only an existing,
    // readable copy can have an exclusive write, but it is compared with the null copies too.
    for (const [i, copy] of copies.entries()) {
      if (copy == null || isUnreadableCopy(copy)) continue
      const isExclusive = copies.some(
        (other) => other !== undefined && !isUnreadableCopy(other) && hasExclusiveWrite(copy, other),
      )
      if (!isExclusive) continue
      const exclusiveWrites = this.exclusive.getOrInsertComputed(this.#members[i]!, () => ({
        znodes: tally<string>(),
        root: path,
      }))
      record(exclusiveWrites.znodes, path)
      exclusiveWrites.root = commonAncestor([exclusiveWrites.root, path])
    }
  }
}

function reportedCopy(member: string, znode: LiveZnode | undefined, isSecret: boolean): MemberCopy {
  if (znode === undefined || !isFound(znode)) {
    const state = znode?.state === 'missing' ? 'missing' : 'unreadable'
    return znode?.fault ? { member, state, error: znode.fault } : { member, state }
  }
  const { ctime, mtime, ephemeralOwner } = znode.stat
  const stat = {
    ...znode.stat,
    ctime: new Date(Number(ctime)),
    mtime: new Date(Number(mtime)),
    ephemeralOwner: BigInt.asUintN(64, ephemeralOwner),
  }
  return { member, state: 'found', stat, acl: aclSummary(znode.acl), ...reportedValue(znode.data, isSecret) }
}

/** An unreadable value (undefined) is left out, a secret is redacted, and a large value is replaced by its hash. */
function reportedValue(data: LiveZnode['data'], isSecret: boolean): Pick<MemberCopy, 'data' | 'sha256' | 'redacted'> {
  if (data === undefined) return {}
  if (data === null) return { data }
  if (isSecret) return { redacted: true }
  if (data.length > MAX_REPORTED_VALUE_BYTES) return { sha256: sha256(data) }
  return { data: dataValue(data) }
}
