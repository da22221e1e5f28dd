/* Checks the claims of zkops against the true history. A refusal is excused only where the evidence is ambiguous. */
import { ancestry, type Ensemble } from './ensemble.ts'
import { Evidence, restorableOn, type Sighting } from './evidence.ts'
import { fingerprint, isTxn, type Point } from './files.ts'
import type { Operator, Restored } from './operator.ts'

export type Tally = Record<'histories' | 'rewound' | 'cloned' | 'backups' | 'restores' | 'refusals', number>

type Claim = 'one branch' | 'stays restorable' | 'latest' | 'time' | 'age' | 'replayed' | 'not refused' | 'quiet'
type Event = 'rewind' | 'clone' | 'clock' | 'drift' | 'old member'

/** A purge or a snapshot sync can really leave transactions out. */
const GAP_WARNINGS = ['backup.gap', 'backup.undecided']

const hex = (zxid: bigint): string => `0x${zxid.toString(16)}`

function fail(claim: Claim, message: string): never {
  throw new Error(`${claim}: ${message}`)
}

export class Claims {
  readonly #ensemble: Ensemble
  readonly #operator: Operator
  readonly #tally: Tally
  readonly #evidence: Evidence
  readonly #events = new Set<Event>()
  /** The confirmed transactions that a successful backup had to store, and that have not expired. */
  #stored: Point[] = []
  /** The newest write since the last rewind that a successful backup of a serving member has read. */
  #newest: { readonly write: Point; readonly sighting: Sighting } | undefined
  /** The number of points that existed at the last rewind. */
  #rewoundAt = 0
  #rewoundMs = 0
  #expiredMs = 0
  #choice = 0

  constructor(ensemble: Ensemble, operator: Operator, tally: Tally) {
    this.#ensemble = ensemble
    this.#operator = operator
    this.#tally = tally
    this.#evidence = new Evidence(ensemble)
  }

  /** Changes which points are sampled. */
  vary(n: number): void {
    this.#choice += n
  }

  note(event: Event, action?: () => void): void {
    this.#events.add(event)
    action?.()
  }

  /** `action` makes the ensemble continue from other data. */
  rewind(action: () => void): void {
    this.note('rewind', action)
    this.#rewoundAt = this.#ensemble.world.points.length
    this.#rewoundMs = this.#ensemble.world.nowMs
    this.#newest = undefined
  }

  backedUp(
    source: Pick<Sighting, 'directory' | 'member' | 'volume'>,
    failure: string | undefined,
    isServing: boolean,
  ): void {
    const { points, confirmed } = this.#ensemble.world
    const { volume } = source
    const sighting = { ...source, history: ancestry(volume.head), isComplete: failure === undefined }
    this.#evidence.sightings.push(sighting)
    this.#tally.backups++
    if (failure === 'killed' || (failure === 'backup.digest' && this.#events.has('drift'))) return
    if (failure !== undefined) fail('not refused', `a backup failed with ${failure}`)
    const restorable = restorableOn(volume).filter((point) => confirmed.has(point))
    this.#stored = [...new Set([...this.#stored, ...restorable.filter((point) => this.#isKept(point))])]
    // Without logs, only a stat shows a write.
    const last = sighting.history.findLast(isTxn)!
    const write =
      restorable.includes(last) || [...last.znodes.values()].some(({ mzxid }) => mzxid === last.zxid) ? last : undefined
    const since = Math.max(this.#rewoundAt, points.indexOf(this.#newest?.write ?? points[0]!) + 1)
    if (isServing && write !== undefined && points.indexOf(write) >= since) this.#newest = { write, sighting }
  }

  async expire(keepForMs: number, writesLeft: number | undefined): Promise<void> {
    await this.#operator.expire(keepForMs, writesLeft)
    this.#expiredMs = Math.max(this.#expiredMs, Date.now() - keepForMs)
    this.#stored = this.#stored.filter((point) => this.#isKept(point))
  }

  async restore(n: number): Promise<void> {
    const [wanted] = n % 2 === 0 ? [] : this.#pick(this.#stored)
    const restored = await this.#operator.restore({ zxid: wanted?.zxid }, this.#ensemble.volumes.length)
    const head = this.#identify(restored)
    if (head === undefined || typeof restored === 'string' || !head.znodes.has('/app')) return
    this.rewind(() => this.#ensemble.deploy(head, restored.marker, restored.acceptedEpoch))
  }

  async check(): Promise<void> {
    const [operator, events] = [this.#operator, this.#events]
    this.#tally.histories++
    if (events.has('rewind')) this.#tally.rewound++
    if (events.has('clone')) this.#tally.cloned++
    await this.#checkAge()
    const timelines = await operator.list()
    if (timelines.length === 0)
      return this.#stored.length > 0 ? fail('stays restorable', 'nothing is listed') : undefined
    // The backup of a member with proposals that the ensemble has dropped looks like that of the original of a clone.
    const expected = [...GAP_WARNINGS, ...(this.#evidence.strays().length > 0 ? ['backup.discarded'] : [])]
    const [warning] = [...operator.warnings].filter((code) => !expected.includes(code))
    if (warning !== undefined && [...events].every((event) => event === 'clock')) fail('quiet', warning)
    await this.#checkLatest()
    const tips = this.#stored.filter((one) => !this.#stored.some(({ previous }) => previous === one))
    for (const point of new Set([...tips.slice(-2), ...this.#pick(this.#stored)])) {
      await this.#checkStored(
        point,
        timelines.map(({ timeline }) => timeline),
      )
    }
    for (const point of this.#pick(this.#stored)) await this.#checkTime(point)
    // Any listed point is on one branch, and so is a discarded one that is restored on request.
    const spans = timelines.flatMap(({ timeline, ranges, discarded }) =>
      [...ranges, ...discarded].map((span) => ({ timeline, ...span, isDiscarded: discarded.includes(span) })),
    )
    for (const { timeline, fromZxid, toZxid, isDiscarded } of this.#pick(spans)) {
      const inside = this.#ensemble.world.points.filter((one) => fromZxid <= one.zxid && one.zxid <= toZxid)
      for (const { zxid } of this.#pick(inside)) {
        this.#identify(await operator.tree({ zxid }, timeline, isDiscarded), isDiscarded)
      }
    }
    const status = events.has('drift') ? await operator.status() : undefined
    if (status !== undefined && (await operator.tree({ zxid: status.zxid }, status.timeline)) === 'refused.digest') {
      fail('replayed', `the status covers ${hex(status.zxid)}, which fails its digests`)
    }
    if (this.#choice % 4 === 0 && this.#newest !== undefined && !events.has('drift')) {
      const [error] = await operator.verify()
      if (error !== undefined) fail('not refused', `verify reports ${error}`)
    }
  }

  /** The expiry can go only by the times in the logs, and these are in order only if no clock was wrong. */
  #isKept(point: Point): boolean {
    return this.#expiredMs === 0 || (point.timeMs > this.#expiredMs && point.timeMs <= this.#ensemble.world.nowMs)
  }

  #pick<T>(items: readonly T[]): T[] {
    return items.length === 0 ? [] : [items[(this.#choice = (this.#choice * 7 + 3) % 1009) % items.length]!]
  }

  /**
   * The point of the model that a restore has produced, or undefined if it was refused. `--accept-loss` also accepts a
   * digest mismatch, so the tree may then lack the znodes that no log explains.
   */
  #identify(restored: Restored | string, acceptLoss = false): Point | undefined {
    this.#tally[typeof restored === 'string' ? 'refusals' : 'restores']++
    if (typeof restored === 'string') return undefined
    const tree = fingerprint(restored)
    const equal = this.#ensemble.world.points.filter(
      (one) =>
        one.zxid === restored.zxid && (fingerprint(one) === tree || (acceptLoss && lacksOnlyGhosts(restored, one))),
    )
    const point = equal.findLast(({ sessions }) => sessions.toSorted().join() === restored.sessions.toSorted().join())
    return point ?? equal.at(-1) ?? fail('one branch', `the tree at ${hex(restored.zxid)} never existed:\n${tree}`)
  }

  #mayAsk(refusal: string): boolean {
    if (refusal === 'refused.digest') return this.#events.has('drift')
    return (
      refusal === 'refused.timeline' &&
      (this.#events.has('clone') ||
        this.#events.has('old member') ||
        (this.#events.has('rewind') && this.#evidence.isAmbiguous()))
    )
  }

  async #checkLatest(): Promise<void> {
    const targets = [
      {},
      ...(this.#events.has('clock') && !this.#events.has('rewind') && !this.#events.has('clone')
        ? [{ timeMs: Date.now() }]
        : []),
    ]
    for (const target of targets) {
      const restored = await this.#operator.tree(target)
      const latest = this.#identify(restored)
      if (this.#newest === undefined) return
      const { write, sighting } = this.#newest
      if ('timeMs' in target && (latest === undefined || write.timeMs > Date.now() || sighting.member < 0)) return
      if (latest === undefined) {
        if (!this.#mayAsk(restored as string)) fail('not refused', `latest is refused with ${restored}`)
      } else if (
        !ancestry(latest).some((one) => isSame(one, write)) &&
        !this.#evidence.looksSuperseded(write, sighting)
      ) {
        fail('timeMs' in target ? 'time' : 'latest', `${hex(latest.zxid)} does not contain ${hex(write.zxid)}`)
      }
    }
  }

  /** A confirmed write needs --accept-loss only if it has been lost, and no backups of a majority have shown it. */
  async #checkStored(point: Point, timelines: readonly number[]): Promise<void> {
    const isSure = this.#evidence.showsCommit(point)
    const results: string[] = []
    for (const acceptLoss of isSure ? [false] : [false, true]) {
      for (const timeline of [undefined, ...(timelines.length > 1 ? timelines : [])]) {
        const restored = await this.#operator.tree({ zxid: point.zxid }, timeline, acceptLoss)
        const found = this.#identify(restored, acceptLoss)
        if (found !== undefined && isSame(found, point)) return
        results.push(found === undefined ? String(restored) : 'another branch')
      }
    }
    fail('stays restorable', `${hex(point.zxid)} was confirmed: ${results.join(', ')}`)
  }

  async #checkTime(point: Point): Promise<void> {
    if (this.#events.has('clock')) return
    const restored = await this.#operator.tree({ timeMs: point.timeMs })
    const found = this.#identify(restored)
    if (found === undefined) {
      // The time is certain if the next transaction of the branch is stored too, and nothing rivals the branch.
      const isCertain = this.#stored.some(({ previous }) => previous === point) && this.#evidence.showsCommit(point)
      if (isCertain && !this.#mayAsk(restored as string))
        fail('not refused', `the time of ${hex(point.zxid)} is refused with ${restored}`)
    } else if (
      fingerprint(found) !== fingerprint(point) &&
      !(this.#events.has('clone') && !this.#evidence.showsCommit(point))
    ) {
      fail('time', `the time of ${hex(point.zxid)} selects ${hex(found.zxid)}`)
    }
  }

  async #checkAge(): Promise<void> {
    const { head, serving, volumes, world } = this.#ensemble
    const missing = ancestry(head).find((point) => isTxn(point) && !this.#evidence.hasSeen(point))
    const zxids = [head.zxid, ...serving.slice(1).map((member) => volumes[member]!.head.zxid)]
    // A health check sees only the zxids of the members. They say nothing if they are those of another branch, or
    // those of an epoch without transactions. An age also needs clocks that agree, and only one ensemble.
    const newest = zxids.find((zxid) => (zxid & 0xffff_ffffn) > 0n)
    const isReused = world.points.filter(({ zxid }) => zxid === newest).length > 1
    if (
      missing === undefined ||
      newest === undefined ||
      isReused ||
      this.#events.has('clock') ||
      this.#events.has('clone')
    )
      return
    // An older branch that has come back looks like a continuation of the stored one, so it counts from its return.
    const hasReturned = this.#evidence.sightings.some(({ history }) =>
      history.some(({ zxid, timeMs }) => zxid <= missing.zxid && timeMs > missing.timeMs),
    )
    const missingMs = world.nowMs - (hasReturned ? this.#rewoundMs : missing.timeMs)
    if (!(await this.#operator.alerts(zxids, missingMs - 1)))
      fail('age', `${hex(missing.zxid)} has been missing for ${missingMs} ms`)
  }
}

function lacksOnlyGhosts(restored: Restored, point: Point): boolean {
  const kept = [...point.znodes].filter(([path]) => !path.startsWith('/ghost-') || restored.znodes.has(path))
  return fingerprint({ ...point, znodes: new Map(kept) }) === fingerprint(restored)
}

const isSame = (a: Point, b: Point): boolean => a === b || (a.zxid === b.zxid && fingerprint(a) === fingerprint(b))
