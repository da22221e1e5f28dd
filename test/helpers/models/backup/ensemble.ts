/* A model of a standalone server or of three voters and possibly an observer. It keeps the tree after every transaction of every branch. */
import { createHash } from 'node:crypto'
import { apply, isTxn, type Operation, ORIGIN, type Point } from './files.ts'
import { EMPTY_VOLUME, logged, purged, truncated, type Volume, withSnapshot } from './volume.ts'

const START_MS = 1_760_000_000_000
const ROLLBACK_MS = 120_000

export function ancestry(point: Point): Point[] {
  const points: Point[] = []
  for (let one: Point | undefined = point; one !== undefined; one = one.previous) points.push(one)
  return points.reverse()
}

const OBSERVER = 3

/** The state that an ensemble and its clones share. */
export class World {
  readonly points: Point[] = [ORIGIN]
  /** The transactions that a majority has logged. */
  readonly confirmed = new Set<Point>()
  nowMs = START_MS
}

export class Ensemble {
  readonly world: World
  readonly isStandalone: boolean
  volumes: Volume[]
  serving: number[]
  /** The last committed point of the branch that the ensemble follows. */
  head = ORIGIN
  /** How far the leader's clock is ahead. */
  skewMs = 0
  #copies: readonly Volume[]

  /** With `volumes`, it is a clone that starts from them. */
  constructor(world: World, members: number, volumes?: readonly Volume[]) {
    this.world = world
    this.isStandalone = members === 1
    this.serving = Array.from({ length: members }, (_, member) => member)
    this.volumes = this.serving.map((member) => ({ ...(volumes?.[member] ?? EMPTY_VOLUME), isLogOpen: false }))
    this.elect()
    if (volumes === undefined) {
      this.write(0)
      this.#commit(this.#next(this.head, this.head.sessions[0]!, { kind: 'create', path: '/app', ephemeral: false }))
    }
    this.#copies = [...this.volumes]
  }

  get #voters(): number[] {
    return this.serving.filter((member) => member !== OBSERVER)
  }

  clone(isFromCopies: boolean): Ensemble {
    return new Ensemble(this.world, this.volumes.length, isFromCopies ? this.#copies : this.volumes)
  }

  /** The servers' tree departs from their logs, as after the restore command of the AdminServer. */
  drift(): void {
    if (this.head.sessions.length === 0) this.write(0)
    this.#commit(this.#next(this.head, this.head.sessions.at(-1)!, { kind: 'set', path: '/app', drifts: true }))
  }

  /** Deploys the output of `snapshot build` to every member. */
  edit(empties: boolean): void {
    const head = apply(this.head, this.head.zxid, (this.world.nowMs += 1000), 0n, { kind: 'edit', empties })
    this.world.points.push(head)
    const body = JSON.stringify({ version: 1, id: String(head.timeMs), zxid: `0x${head.zxid.toString(16)}` })
    const marker = Buffer.from(`${body.slice(0, -1)},"sha256":"${createHash('sha256').update(body).digest('hex')}"}\n`)
    this.deploy(
      head,
      marker,
      this.isStandalone ? 0 : Math.max(...this.volumes.map((one) => one.acceptedEpoch)) + 65_536,
    )
  }

  /** Starts every member from one snapshot. */
  deploy(head: Point, marker: Buffer, acceptedEpoch: number): void {
    const snapshots = [{ zxid: head.zxid, point: head, writtenMs: this.world.nowMs }]
    const volume = { ...EMPTY_VOLUME, head, marker, epoch: Number(head.zxid >> 32n), acceptedEpoch, snapshots }
    this.#startFrom(new Map(this.volumes.map((_, member) => [member, volume])))
  }

  /** Commits one transaction, which `choice` selects. */
  write(choice: number): void {
    this.#commit(this.#proposal(this.head, choice))
  }

  snapshot(member: number, isFuzzy: boolean): void {
    if (!this.serving.includes(member)) return
    const volume = this.volumes[member]!
    const { head } = volume
    const named = isFuzzy && volume.isLogOpen && isTxn(head.previous!) ? head.previous! : head
    const snapshot = { zxid: named.zxid, point: head, writtenMs: this.world.nowMs }
    this.volumes[member] = { ...withSnapshot(volume, snapshot), isLogOpen: false }
  }

  purge(member: number): void {
    this.volumes[member] = purged(this.volumes[member]!)
  }

  /** The serving members restart. The one with the newest data leads, and commits everything in its log. */
  elect(): void {
    this.world.nowMs += 3000
    const volumes = this.#voters.map((member) => this.volumes[member]!)
    const best = volumes.reduce((a, b) =>
      b.epoch > a.epoch || (b.epoch === a.epoch && b.head.zxid > a.head.zxid) ? b : a,
    )
    this.head = best.head
    for (const point of ancestry(this.head)) this.world.confirmed.add(point)
    this.snapshot(this.#voters[volumes.indexOf(best)]!, false)
    if (this.isStandalone) return
    const epoch = Math.max(...volumes.map(({ acceptedEpoch }) => acceptedEpoch)) + 1
    this.head = apply(this.head, BigInt(epoch) << 32n, this.world.nowMs, 0n, { kind: 'epoch' })
    this.world.points.push(this.head)
    for (const member of this.serving) this.#sync(member, false)
  }

  /** The member stops following, and falls behind. */
  leave(member: number): void {
    if (this.#voters.length === 3 || member === OBSERVER) this.serving = this.serving.filter((one) => one !== member)
  }

  join(member: number, bySnapshot: boolean): void {
    if (this.serving.includes(member)) return
    this.serving = [...this.serving, member].sort()
    this.volumes[member] = { ...this.volumes[member]!, isLogOpen: false }
    this.#sync(member, bySnapshot)
  }

  /** The leader logs a proposal that reaches nobody, and the other members elect a new one. */
  discard(member: number, choice: number): void {
    if (this.#voters.length < 3 || member === OBSERVER) return
    this.volumes[member] = logged(this.volumes[member]!, this.#proposal(this.head, choice))
    this.leave(member)
    this.elect()
  }

  wipe(member: number): void {
    this.leave(member)
    if (this.serving.includes(member)) return
    this.volumes[member] = EMPTY_VOLUME
    this.join(member, true)
  }

  copyVolumes(): void {
    this.#copies = [...this.volumes]
  }

  /** One member comes back from its copy. The ensemble loses nothing. */
  rollBackMember(member: number): void {
    this.leave(member)
    if (!this.serving.includes(member)) this.volumes[member] = this.#copies[member]!
  }

  /** All members but `spared` come back from their copies, and reuse zxids and epochs. */
  rollBack(spared?: number): void {
    const members = [...this.volumes.keys()].filter((member) => this.isStandalone || member !== spared)
    this.#startFrom(new Map(members.map((member) => [member, this.#copies[member]!])))
  }

  #startFrom(volumes: ReadonlyMap<number, Volume>): void {
    this.world.nowMs += ROLLBACK_MS
    for (const [member, volume] of volumes) this.volumes[member] = { ...volume, isLogOpen: false }
    this.serving = [...volumes.keys()]
    this.elect()
  }

  #sync(member: number, wantsSnapshot: boolean): void {
    const history = ancestry(this.head)
    const epoch = Number(this.head.zxid >> 32n)
    let volume = this.volumes[member]!
    const own = ancestry(volume.head)
    const common = own.findLast((point) => history.includes(point))!
    const missing = history.slice(history.indexOf(common) + 1)
    const next = missing.find(isTxn) ?? this.head
    // A server cannot undo a snapshot or tell reused zxids apart. The operator has to wipe such a member.
    const isAhead = volume.head !== common && volume.head.zxid >= (next.zxid >> 32n) << 32n
    const hasLaterSnapshot = volume.snapshots.some(({ point }) => point.zxid > common.zxid)
    const isEdited = [...missing, ...own.slice(own.indexOf(common) + 1)].some(
      ({ operation }) => operation.kind === 'edit',
    )
    const mustWipe = isEdited || volume.acceptedEpoch > epoch || isAhead || (hasLaterSnapshot && !wantsSnapshot)
    if (mustWipe) volume = EMPTY_VOLUME
    if (mustWipe || wantsSnapshot) {
      const snapshot = { zxid: this.head.zxid, point: this.head, writtenMs: this.world.nowMs }
      volume = { ...withSnapshot(volume, snapshot), head: this.head }
    } else {
      const last = own.findLast((point) => point.zxid <= common.zxid && point.operation.kind !== 'epoch') ?? ORIGIN
      const start = volume.snapshots.at(-1)!.point
      volume = missing.reduce(
        logged,
        volume.head === common ? volume : truncated(volume, start.zxid > last.zxid ? start : last),
      )
    }
    this.volumes[member] = { ...volume, epoch, acceptedEpoch: epoch, joinedMs: this.world.nowMs }
  }

  #commit(point: Point): void {
    this.head = point
    this.world.confirmed.add(point)
    for (const member of this.serving) this.volumes[member] = logged(this.volumes[member]!, point)
  }

  #next(previous: Point, session: bigint, operation: Operation): Point {
    const point = apply(previous, previous.zxid + 1n, (this.world.nowMs += 1000) + this.skewMs, session, operation)
    this.world.points.push(point)
    this.world.nowMs += 10
    return point
  }

  #proposal(previous: Point, choice: number): Point {
    const session = previous.sessions.at(-1)
    const kind = (
      ['open', 'create', 'create', 'set', 'delete', 'ephemeral', 'close', 'create', 'acl', 'multi'] as const
    )[choice % 10]!
    if (session === undefined || kind === 'open')
      return this.#next(previous, BigInt(this.world.nowMs) << 8n, { kind: 'open' })
    if (kind === 'close') return this.#next(previous, session, { kind })
    const children = [...previous.znodes.keys()].filter((path) => path.startsWith('/app/'))
    const child = children[choice % Math.max(1, children.length)]
    if (kind === 'set' || kind === 'acl' || (kind === 'delete' && child !== undefined)) {
      return this.#next(previous, session, { kind, path: child ?? '/app' })
    }
    // Sequential names repeat on every branch.
    const path = `/app/n-${previous.znodes.get('/app')!.cversion}`
    const create = { kind: 'create', path, ephemeral: kind === 'ephemeral' } as const
    return this.#next(
      previous,
      session,
      kind === 'multi' ? { kind, operations: [create, { kind: 'set', path: '/app' }] } : create,
    )
  }
}
