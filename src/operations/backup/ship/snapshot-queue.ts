/* Stores snapshots in the background, so that a large one does not delay the transactions. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { SnapshotEntry } from '../../../backup/format.ts'
import type { Finding } from '../../../support/finding.ts'
import type { Listing, SourceFile } from '../source/source.ts'
import type { Shipper } from './shipper.ts'

/** A snapshot that is still incomplete after this time is treated as damaged. */
const WRITE_TIMEOUT_MS = 120_000

export class SnapshotQueue {
  readonly #shipper: Shipper
  readonly #signal: AbortSignal
  /** When each snapshot first failed its checks. */
  readonly #failedMs = new Map<string, number>()
  readonly #abandoned = new Set<string>()
  #waiting: SourceFile[] = []
  #running: Promise<void> | undefined
  #entries: SnapshotEntry[] = []
  #findings: Finding[] = []
  #failure: { readonly error: unknown } | undefined

  constructor(shipper: Shipper, signal: AbortSignal) {
    this.#shipper = shipper
    this.#signal = signal
  }

  get isIdle(): boolean {
    return this.#running === undefined && this.#entries.length === 0
  }

  /** Replaces the waiting snapshots, so that the newest comes first if the server writes them faster than they are stored. */
  start(listing: Listing): void {
    this.#waiting = this.#shipper.newSnapshots(listing).filter(({ name }) => !this.#abandoned.has(name))
    if (this.#waiting.length === 0) return
    this.#running ??= this.#run()
      .catch((error) => {
        this.#failure = { error }
      })
      .finally(() => {
        this.#running = undefined
      })
  }

  /** Waits for the queue for at most `waitMs`, and returns what has been stored since the last call. */
  async collect(
    waitMs: number,
  ): Promise<{ readonly entries: readonly SnapshotEntry[]; readonly findings: readonly Finding[] }> {
    if (this.#running !== undefined) await Promise.race([this.#running, sleep(waitMs, undefined, { ref: false })])
    if (this.#failure !== undefined) throw this.#failure.error
    return { entries: this.#entries.splice(0), findings: this.#findings.splice(0) }
  }

  async settled(): Promise<void> {
    await this.#running
  }

  async #run(): Promise<void> {
    for (let file = this.#waiting.shift(); file !== undefined && !this.#signal.aborted; file = this.#waiting.shift()) {
      const outcome = await this.#shipper.storeSnapshot(file, this.#signal)
      if (outcome === undefined) continue
      const isDamageFinding = 'code' in outcome
      if (!isDamageFinding) {
        this.#entries.push(outcome)
      } else if (!this.#failedMs.has(file.name)) {
        this.#failedMs.set(file.name, Date.now())
      } else if (Date.now() - this.#failedMs.get(file.name)! > WRITE_TIMEOUT_MS) {
        this.#abandoned.add(file.name)
        this.#findings.push(outcome)
      }
    }
  }
}
