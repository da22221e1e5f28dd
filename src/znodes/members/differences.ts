/* Collects the confirmed differences: the evidence for the verdict, and a bounded sample for the report. */

import { aclSummary } from '../../change/znodes/acl.ts'
import { isFound, type LiveZnode, type ZnodeStat } from '../../change/znodes/model.ts'
import { record, type Tally, tally } from '../../change/znodes/tally.ts'
import { secretIn } from '../../formats/payload/secrets.ts'
import { dataValue } from '../../support/data-value.ts'
import { getOrInsert } from '../../support/group.ts'
import { sha256 } from '../../support/sha256.ts'
import { isWithin, parentPath } from '../../support/znode-path.ts'
import { hasExclusiveWrite, type TreeTally, treeTally } from '../../tree/verdict/znodes.ts'
import { type ConfirmedDifference, isUnreadableCopy, type Round, type ZnodePart } from './copies.ts'

export interface MemberCopy {
  readonly member: string
  readonly state: 'found' | 'missing' | 'unreadable'
  /**
   * @description The error with which the member fails to serve the znode.
   * @optional
   */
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
  readonly tally: TreeTally
  readonly znodes: Tally<DifferingZnode> = tally()
  readonly exclusive = new Map<string, ExclusiveWrites>()
  readonly #members: readonly string[]

  constructor(members: readonly string[]) {
    this.#members = members
    this.tally = treeTally(members)
  }

  add(
    path: string,
    round: Round,
    difference: ConfirmedDifference,
    ancestorPzxids: readonly (bigint | undefined)[],
  ): void {
    const { parts, copies } = difference
    this.tally.add(copies, ancestorPzxids)
    const secret = round.some((znode) => secretIn(Buffer.from(path), znode?.data) !== undefined)
    record(this.znodes, { path, parts, copies: this.#members.map((member, i) => copyOf(member, round[i], secret)) })
    for (const [i, copy] of copies.entries()) {
      if (copy == null || isUnreadableCopy(copy)) continue
      const isExclusive = copies.some(
        (other) => other !== undefined && !isUnreadableCopy(other) && hasExclusiveWrite(copy, other),
      )
      if (!isExclusive) continue
      const entry = getOrInsert(this.exclusive, this.#members[i]!, () => ({ znodes: tally<string>(), root: path }))
      record(entry.znodes, path)
      while (!isWithin(path, entry.root)) entry.root = parentPath(entry.root)
    }
  }
}

function copyOf(member: string, znode: LiveZnode | undefined, secret: boolean): MemberCopy {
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
  return { member, state: 'found', stat, acl: aclSummary(znode.acl), ...reportedValue(znode.data, secret) }
}

function reportedValue(data: LiveZnode['data'], secret: boolean): Pick<MemberCopy, 'data' | 'sha256' | 'redacted'> {
  if (data === undefined) return {}
  if (data === null) return { data }
  if (secret) return { redacted: true }
  if (data.length > MAX_REPORTED_VALUE_BYTES) return { sha256: sha256(data) }
  return { data: dataValue(data) }
}
