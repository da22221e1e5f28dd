/*
 * Advances sequence counters. The client API cannot set one, but each create adds 1 to the counter of the parent. A
 * multi therefore creates and deletes the same child many times: no read sees that child, and no failure leaves it
 * behind. A counter that ends too high is harmless, so after any failure the counters are simply read again.
 */

import { randomBytes } from 'node:crypto'
import { isTransient } from '../../net/client/errors.ts'
import type { MultiOp } from '../../net/client/types.ts'
import type { Check } from '../../support/change.ts'
import { isKind, ZkopsError } from '../../support/errors.ts'
import { plural } from '../../support/plural.ts'
import type { RateLimiter } from '../../support/rate-limit.ts'
import { childPath } from '../../support/znode-path.ts'
import { OPEN } from './acl.ts'
import { DELETED, DENIED } from './conditions.ts'
import type { Connection } from './connection.ts'
import type { Advance, CounterPlan } from './counter-plan.ts'
import { type Conflict, type LiveZnode, pathsOf } from './model.ts'
import { batchesOf, readStats } from './read.ts'
import { MAX_CONNECTION_FAILURES } from './send-batch.ts'
import { counterOf } from './sequence.ts'
import { record, type Tally, tally, tallyCheck, tallyText } from './tally.ts'
import { PACKET_SHARE } from './writer.ts'

/** The size of a pair in a request or a transaction, without the two copies of the parent's path. */
export const PAIR_BYTES = 96
/** A pair is one create and one delete. */
export const OPS_PER_PAIR = 2
const BATCH_PAIRS = 500

export interface CounterAdvancerOptions {
  readonly connection: Connection
  readonly rate: RateLimiter
  readonly packetBytes: number
  /** Receives the conflicts that arise while the plan is applied. */
  readonly conflicts: Tally<Conflict>
}

export class CounterAdvancer {
  /** The number of pairs that were or may have been applied. */
  written = 0
  private readonly options: CounterAdvancerOptions
  private readonly childName = `zkops-${randomBytes(3).toString('hex')}`
  /** The parents that are reported as conflicts. */
  private readonly skippedPaths = new Set<string>()
  private readonly overQuota = tally<string>()
  private batchBytes: number
  /** The number of connection failures since the last successful multi. */
  private failures = 0

  constructor(options: CounterAdvancerOptions) {
    this.options = options
    this.batchBytes = options.packetBytes / PACKET_SHARE
  }

  /** Throws `server.*`. */
  async advance(plan: CounterPlan, onProgress: (pairs: number) => void): Promise<void> {
    for await (const group of batchesOf(plan.read())) await this.advanceGroup(group, onProgress)
    if (this.overQuota.count === 0) return
    const message = `cannot advance the sequence counter of ${tallyText(this.overQuota)}: a hard quota allows no further znode`
    const hint = 'Raise the quota, or pass --accept sequence-counter to leave the counters too low.'
    throw new ZkopsError('server.quota-exceeded', message, { hint })
  }

  /**
   * Sends the pairs that a group of parents needs. After a connection failure, it starts over from the live counters.
   */
  private async advanceGroup(group: readonly Advance[], onProgress: (pairs: number) => void): Promise<void> {
    const { connection, rate } = this.options
    for (;;) {
      let pairsInFlight = 0
      try {
        for (const ops of this.multis(await this.remaining(group))) {
          await rate.take(ops.length)
          connection.signal.throwIfAborted()
          pairsInFlight = ops.length / OPS_PER_PAIR
          // The pairs are counted in advance, because a multi whose reply is lost may have been applied.
          this.written += pairsInFlight
          await connection.session().multi(ops)
          this.failures = 0
          pairsInFlight = 0
          onProgress(this.written)
        }
        return
      } catch (error) {
        connection.signal.throwIfAborted()
        if (isTransient(error)) {
          await this.recover(error, group[0]!)
          continue
        }
        this.written -= pairsInFlight
        if (!isKind(error, 'server')) throw error
        return this.isolateRejected(group, error, onProgress)
      }
    }
  }

  /** A multi fails as a whole, so each parent is tried alone to find those that the server rejects. */
  private async isolateRejected(
    group: readonly Advance[],
    error: ZkopsError,
    onProgress: (pairs: number) => void,
  ): Promise<void> {
    if (group.length === 1) return this.reject(group[0]!, error)
    for (const advance of group) await this.advanceGroup([advance], onProgress)
  }

  /**
   * Reads how many pairs each parent still needs. An unreadable or missing parent is recorded as a conflict, except for
   * a missing container or TTL znode (`expires`), which the server may remove at any time.
   */
  private async remaining(group: readonly Advance[]): Promise<{ path: string; pairs: number }[]> {
    const znodes = await readStats(this.options.connection, pathsOf(group))
    const parents: { path: string; pairs: number }[] = []
    for (const [index, advance] of group.entries()) {
      const { state, stat } = znodes[index]!
      if (stat !== undefined) parents.push({ path: advance.path, pairs: advance.wanted - counterOf(stat) })
      else if (state === 'denied') this.skip(advance, DENIED)
      else if (!advance.expires) this.skip(advance, DELETED)
    }
    return parents
  }

  /** Packs the pairs into multi requests, within the limits on operations and bytes. */
  private *multis(parents: readonly { path: string; pairs: number }[]): Generator<MultiOp[]> {
    const { connection, rate } = this.options
    const maxOps = Math.min(OPS_PER_PAIR * BATCH_PAIRS, rate.batchSize)
    let ops: MultiOp[] = []
    let bytes = 0
    for (const { path: parent, pairs } of parents) {
      const realParent = connection.real(parent)
      const path = childPath(realParent, this.childName)
      const pairBytes = PAIR_BYTES + OPS_PER_PAIR * Buffer.byteLength(realParent)
      for (let pairsLeft = pairs; pairsLeft > 0; pairsLeft--) {
        const isFull = ops.length + OPS_PER_PAIR > maxOps || bytes + pairBytes > this.batchBytes
        if (isFull && ops.length > 0) {
          yield ops
          ops = []
          bytes = 0
        }
        ops.push({ type: 'create', path, data: null, acl: OPEN }, { type: 'delete', path, version: -1 })
        bytes += pairBytes
      }
    }
    if (ops.length > 0) yield ops
  }

  private async recover(cause: ZkopsError, { path }: Advance): Promise<void> {
    this.failures++
    if (this.failures === MAX_CONNECTION_FAILURES) {
      const message = `the writes that advance the sequence counter of ${path} were not answered in ${this.failures} attempts`
      throw new ZkopsError(cause.code, message, { hint: 'Check that the ensemble is stable.', cause })
    }
    // A server also drops the connection when a request exceeds its jute.maxbuffer, so repeated failures shrink the
    // batches.
    if (this.failures > 1) this.batchBytes /= PACKET_SHARE
    await this.options.connection.recover()
  }

  /** Records why the server has rejected the writes to one parent. Rethrows an error that has no such explanation. */
  private reject(advance: Advance, error: ZkopsError): void {
    switch (error.code) {
      case 'server.quota-exceeded':
        return record(this.overQuota, advance.path)
      case 'server.no-auth':
        return this.skip(advance, DENIED)
      case 'server.no-children-for-ephemerals':
        return this.skip(advance, 'is now an ephemeral znode')
      case 'server.no-node':
        if (!advance.expires) this.skip(advance, DELETED)
        return
      default:
        throw error
    }
  }

  private skip({ path }: Advance, reason: string): void {
    if (!this.skippedPaths.has(path)) record(this.options.conflicts, { path, reason })
    this.skippedPaths.add(path)
  }

  /** Reads the counters back. This must precede the final ACLs, which may deny the caller access. */
  async verify(plan: CounterPlan): Promise<Check[]> {
    const { connection } = this.options
    const restored = tally<string>()
    const tooLow = tally<string>()
    const expired = tally<string>()
    const tallyFor = ({ wanted, expires }: Advance, { state, stat }: LiveZnode): Tally<string> => {
      if (state === 'missing' && expires) return expired
      return stat !== undefined && counterOf(stat) >= wanted ? restored : tooLow
    }

    await connection.recover()
    for await (const group of batchesOf(plan.read())) {
      const znodes = await readStats(connection, pathsOf(group))
      for (const [index, advance] of group.entries()) {
        if (!this.skippedPaths.has(advance.path)) record(tallyFor(advance, znodes[index]!), advance.path)
      }
    }
    const checkIfAny = tallyCheck('sequence counters')
    return [
      ...checkIfAny(restored, true, `${plural(restored.count, 'znode')} read back with at least the planned counter`),
      ...checkIfAny(expired, null, `the server has removed ${tallyText(expired)} as an empty container or TTL znode`),
      ...checkIfAny(
        tooLow,
        false,
        `the counter of ${tallyText(tooLow)} is too low; another client may have written since`,
      ),
    ]
  }
}
