/* Compares a restarted member with what worked on it before. Pure. */
import { counterOf } from '../../formats/zxid.ts'
import { isLoginFailure } from '../../net/client/sasl/errors.ts'
import { hex64 } from '../../support/bigint.ts'
import type { ZkopsError } from '../../support/errors.ts'
import type { PortAnswer } from '../client-ports/check.ts'
import type { ClientPortKind } from '../client-ports/configured.ts'
import type { Launch } from './launch.ts'

/** The answer to the question whether the member works as it did before the restart. */
export type Comparison = { readonly answer: 'yes' } | { readonly answer: 'no' | 'unknown'; readonly why: string }

/** Journals store a baseline, so its zxids are hexadecimal strings. A missing field was not measured. */
export interface Baseline {
  /** Whether each client port worked. A port that the change removes or moves on purpose is omitted. */
  readonly ports?: Readonly<Partial<Record<ClientPortKind, boolean>>> | undefined
  /** Where the login worked: on the member `itself`, or, if it was not serving, on the `leader`. */
  readonly login?: 'itself' | 'leader' | null | undefined
  readonly data?: DataSample | undefined
  readonly launch?: Launch | undefined
  /** Whether all members had the same configuration version. */
  readonly hadSameVersion?: boolean | undefined
}

export interface DataSample {
  readonly zxid: string
  readonly znodes: number
  /** No transaction was applied during the sample, so the count belongs to the zxid. */
  readonly isExact: boolean
  /** Some znodes with children, by path. They are read only where no other voter has a copy. */
  readonly parents?: Readonly<Record<string, ParentStat>> | undefined
}

export interface ParentStat {
  readonly czxid: string
  readonly pzxid: string
  readonly cversion: number
  readonly numChildren: number
}

export const SAME: Comparison = { answer: 'yes' }
export const different = (why: string): Comparison => ({ answer: 'no', why })
export const unknown = (why: string): Comparison => ({ answer: 'unknown', why })

/** Every client port that worked before the restart must work again. */
export function comparePorts(before: NonNullable<Baseline['ports']>, after: readonly PortAnswer[]): Comparison {
  const failingPorts = after.filter((port) => port.answer !== 'yes')
  const brokenPort = failingPorts.find((port) => {
    const hasWorked = before[port.kind]
    // A port without a baseline was added or moved. It need not be reachable from here, but must not fail handshakes.
    if (hasWorked === undefined) return port.answer === 'no' && port.fault === 'handshake'
    return hasWorked && port.probe.outcome !== 'untested'
  })
  if (brokenPort !== undefined) return different(`its ${brokenPort.why}`)
  if (failingPorts[0] !== undefined) return unknown(failingPorts[0].why)

  const isComplete = after.length > 0 && Object.keys(before).every((kind) => after.some((port) => port.kind === kind))
  return isComplete ? SAME : unknown('not every client port could be tried')
}

/** `before` is where the login worked before the restart. `failure` is undefined if it works now. */
export function compareLogin(before: NonNullable<Baseline['login']>, failure: ZkopsError | undefined): Comparison {
  if (failure === undefined) return SAME
  // The client port of a member that was down may never have been reachable from here.
  if (before === 'leader' && !isLoginFailure(failure)) return unknown(failure.message)
  return different(`the login that worked before the restart fails: ${failure.message}`)
}

/**
 * One multi or one expired session can delete any number of znodes, so a lower count alone proves nothing. It is a loss
 * only if no transaction can explain it. `peers` are the present samples of the other members.
 */
export function compareData(before: DataSample, after: DataSample, peers: readonly DataSample[]): Comparison {
  const zxidBefore = BigInt(before.zxid)
  const zxidAfter = BigInt(after.zxid)
  // The first zxid of an epoch is not a transaction, so a member may report an earlier one for the same tree.
  if (zxidAfter < zxidBefore && counterOf(zxidBefore) > 0n) {
    return different(`its zxid went back from ${hex64(zxidBefore)} to ${hex64(zxidAfter)}`)
  }

  for (const [path, old] of Object.entries(before.parents ?? {})) {
    const now = after.parents?.[path]
    if (now !== undefined && hasLostChildren(old, now)) {
      return different(
        `${path} lacks children that no client deleted (it had ${old.numChildren}, and has ${now.numChildren})`,
      )
    }
  }

  if (after.znodes >= before.znodes) return SAME
  const dropText = `its znode count fell from ${before.znodes} to ${after.znodes}`
  const samplesAtSameZxid = [...peers, before].filter(
    ({ zxid, isExact }) => isExact && after.isExact && zxid === after.zxid,
  )
  if (samplesAtSameZxid.length === 0) {
    return unknown(`cannot tell, because ${dropText}, as it also does when clients delete znodes or sessions end`)
  }
  if (samplesAtSameZxid.some(({ znodes }) => znodes <= after.znodes)) return SAME
  return different(`${dropText}, although there are ${samplesAtSameZxid[0]!.znodes} at zxid ${hex64(zxidAfter)}`)
}

/**
 * Whether a znode lacks children that no client deleted. Every deletion of a child advances pzxid, and cversion only
 * grows, apart from its 32-bit overflow.
 */
function hasLostChildren(old: ParentStat, now: ParentStat): boolean {
  // Another czxid means that the znode was deleted and created again, so the two stats cannot be compared.
  if (now.czxid !== old.czxid) return false
  const hasNoDeletion = BigInt(now.pzxid) <= BigInt(old.pzxid)
  // `| 0` wraps the difference to 32 bits, so that an overflow still counts as growth.
  const hasLowerVersion = ((now.cversion - old.cversion) | 0) < 0
  return (now.numChildren < old.numChildren && hasNoDeletion) || hasLowerVersion
}
