import { isCode } from '../../../support/errors.ts'
import { BatchRefused } from '../errors.ts'

/** After throttling, the batch size doubles once this many consecutive batches have succeeded. */
const BATCHES_BEFORE_GROWTH = 2
/**
 * A long list is read in parts, this many at a time. Parts are formed only when they are sent, so that a new batch size
 * applies immediately.
 */
const PARTS_IN_FLIGHT = 4
/** At size 1, this many ordinary requests count as one part. */
const SINGLE_REQUESTS_PER_PART = 16
/** The number of successful batches before a size that the server has rejected is tried again. Each rejection doubles it. */
const INITIAL_LIMIT_BACKOFF = 16

interface BatchRead<Op, Result> {
  /** Sends the operations as one multiRead. */
  together(ops: readonly Op[]): Promise<readonly Result[]>
  /** Sends each operation as an ordinary request. */
  singly(ops: readonly Op[]): Promise<readonly Result[]>
  /** Whether an operation failed for a reason other than the state of its znode. */
  isFailure(result: Result): boolean
}

/**
 * Sends the operations of a multiRead in batches that the server accepts. Its limits (multiRead.maxOps and
 * multiRead.maxResponseBytes) cannot be queried, so each rejection halves the batch size, down to single requests.
 */
export class Batches {
  /** The current batch size. It is unlimited until the first rejection, and 1 means ordinary requests. */
  #size = Number.POSITIVE_INFINITY
  /** The batch size after the last rejection that was not caused by overload. */
  #limit = Number.POSITIVE_INFINITY
  /** The server logs each such rejection, so larger batches are retried with increasing backoff. */
  #limitBackoff = INITIAL_LIMIT_BACKOFF
  #successCount = 0

  /** Returns one result per operation, in order. */
  async read<Op, Result>(ops: readonly Op[], reader: BatchRead<Op, Result>): Promise<readonly Result[]> {
    if (ops.length <= this.#size) return this.#readPart(ops, reader)
    const parts: (readonly Result[])[] = []
    let nextOpIndex = 0

    const readRemainingParts = async (): Promise<void> => {
      while (nextOpIndex < ops.length) {
        const length = this.#size === 1 ? SINGLE_REQUESTS_PER_PART : this.#size
        const part = ops.slice(nextOpIndex, nextOpIndex + length)
        nextOpIndex += length
        // The position is reserved first, because parts can finish in any order.
        const index = parts.length
        parts.push([])
        parts[index] = await this.#readPart(part, reader)
      }
    }
    await Promise.all(Array.from({ length: PARTS_IN_FLIGHT }, readRemainingParts))
    return parts.flat()
  }

  /** Reads one batch. If the server rejects it, each half is read separately. */
  async #readPart<Op, Result>(ops: readonly Op[], reader: BatchRead<Op, Result>): Promise<readonly Result[]> {
    const sizeAtStart = this.#size
    let results: readonly Result[]
    try {
      results = await (sizeAtStart === 1 ? reader.singly(ops) : reader.together(ops))
    } catch (error) {
      if (isCode(error, 'server.unimplemented') && sizeAtStart > 1) return reader.singly(ops)
      if (!(error instanceof BatchRefused)) throw error
      const half = Math.ceil(ops.length / 2)
      if (ops.length === 1) return reader.singly(ops)
      this.#shrink(half, error)
      return [...(await this.read(ops.slice(0, half), reader)), ...(await this.read(ops.slice(half), reader))]
    }

    // Only a full batch of the current size shows that the server accepts this size.
    if (ops.length >= sizeAtStart && sizeAtStart === this.#size) this.#grow()
    if (sizeAtStart === 1 || !results.some(reader.isFailure)) return results
    // Operations that have failed within the batch are retried as ordinary requests.
    return Promise.all(
      results.map(async (result, i) => {
        if (!reader.isFailure(result)) return result
        const [retriedResult] = await reader.singly([ops[i]!])
        return retriedResult!
      }),
    )
  }

  #shrink(newSize: number, error: BatchRefused): void {
    if (newSize >= this.#size) return
    this.#size = newSize
    this.#successCount = 0
    // Throttling is temporary, so it does not lower the limit.
    if (error.code === 'server.throttled') return
    this.#limit = newSize
    this.#limitBackoff *= 2
  }

  /**
   * Counts a successful batch, and doubles the size after enough of them: soon below the limit, and rarely beyond it.
   */
  #grow(): void {
    this.#successCount++
    const isBelowLimit = this.#size < this.#limit
    if (this.#successCount < (isBelowLimit ? BATCHES_BEFORE_GROWTH : this.#limitBackoff)) return
    this.#size = isBelowLimit ? Math.min(this.#limit, this.#size * 2) : this.#size * 2
    this.#successCount = 0
  }
}
