/*
 * A model of members whose trees can differ. Each member applies the leader's transactions to its own tree, and syncs by
 * zxid alone, as ZooKeeper does. Nothing here shares code with zkops.
 */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { crc32 } from 'node:zlib'
import { writeOldFile } from '../../builders/log.ts'
import { apply, logBytes, type Operation, ORIGIN, type Point, snapshotBytes } from '../backup/files.ts'

/** Servers record a digest every 128 transactions. A shorter interval keeps the histories small. */
const DIGEST_INTERVAL = 8n

/** A member's tree, and the transactions that have led to it. */
export interface Tree extends Point {
  readonly applied: readonly Point[]
}

export interface Disk {
  readonly snapshots: readonly Tree[]
  readonly logs: readonly (readonly Point[])[]
  readonly epoch: number
}

export interface Member {
  readonly id: number
  disk: Disk
  tree: Tree
  running: boolean
  isLogOpen: boolean
  digests: Map<bigint, number>
  mismatches: number
}

const FRESH: Tree = { ...ORIGIN, applied: [] }
export const EMPTY: Disk = { snapshots: [], logs: [], epoch: 0 }

/** Equal for equal trees. Releases without digests do not keep pzxid equal, even on healthy members. */
export function contentOf({ znodes }: Point, digests: boolean): string {
  const ignored = digests ? {} : { pzxid: 0n }
  return [...znodes]
    .map(([path, znode]) => `${path} ${Object.values({ ...znode, ...ignored })}`)
    .sort()
    .join('\n')
}

/** DataTree.processTxn: a transaction on a missing znode is ignored, and versions come from the record. */
function replay(tree: Tree, txn: Point): Tree {
  const { operation, zxid, timeMs, session } = txn
  const applied = [...tree.applied, txn]
  const path = 'path' in operation ? operation.path : undefined
  const isIgnored = path !== undefined && operation.kind !== 'create' && !tree.znodes.has(path)
  const parent = path?.slice(0, path.lastIndexOf('/')) ?? ''
  if (!tree.znodes.has(parent)) return { ...tree, zxid, operation, applied }
  const next =
    isIgnored && operation.kind === 'set' ? { ...tree, zxid, operation } : apply(tree, zxid, timeMs, session, operation)
  const znodes = new Map(next.znodes)
  if (path !== undefined && operation.kind !== 'delete' && !isIgnored) {
    const { data, version } = txn.znodes.get(path)!
    znodes.set(path, { ...znodes.get(path)!, data, version })
  }
  if (operation.kind === 'create')
    znodes.set(parent, { ...znodes.get(parent)!, cversion: txn.znodes.get(parent)!.cversion })
  // A closeSession record lists its ephemeral znodes, and their parents change even on a member that lacks them.
  for (const [name, { owner }] of operation.kind === 'close' ? txn.previous!.znodes : []) {
    const above = name.slice(0, name.lastIndexOf('/'))
    if (owner === session && znodes.has(above)) znodes.set(above, { ...znodes.get(above)!, pzxid: zxid })
  }
  return { ...next, znodes, applied }
}

export class Ensemble {
  readonly members: Member[]
  readonly acknowledged: Point[] = []
  leader: Member | undefined
  #nowMs: number
  #zxid = 0n

  constructor(size: number, startMs: number) {
    this.#nowMs = startMs
    this.members = Array.from({ length: size }, (_, i) => {
      return {
        id: i + 1,
        disk: EMPTY,
        tree: FRESH,
        running: false,
        isLogOpen: false,
        digests: new Map(),
        mismatches: 0,
      }
    })
  }

  get running(): Member[] {
    return this.members.filter(({ running }) => running)
  }

  start(...members: Member[]): void {
    const stopped = members.filter(({ running }) => !running)
    for (const member of stopped) {
      this.load(member)
      member.running = true
      if (this.leader !== undefined) this.#sync(member)
    }
    if (this.leader === undefined) this.#elect()
  }

  stop(...members: Member[]): void {
    for (const member of members) member.running = false
    if (this.leader?.running && 2 * this.running.length > this.members.length) return
    this.leader = undefined
    this.#elect()
  }

  /** Commits a transaction that `choice` selects, if there is a quorum. */
  write(choice: number): void {
    if (this.leader === undefined) return
    const txn = this.#propose(choice)
    for (const member of this.running) this.#log(member, txn)
    this.acknowledged.push(txn)
  }

  /** The leader logs a proposal that reaches nobody, and crashes. */
  crashLeader(choice: number): void {
    if (this.leader === undefined) return
    this.#log(this.leader, this.#propose(choice))
    this.stop(this.leader)
  }

  snapshot(member: Member): void {
    const older = member.disk.snapshots.filter(({ zxid }) => zxid !== member.tree.zxid)
    member.disk = { ...member.disk, snapshots: [...older, member.tree] }
    member.isLogOpen = false
  }

  /** PurgeTxnLog keeps the newest snapshots, and the logs from the one that contains the oldest of them. */
  purge(member: Member, keep: number): void {
    const snapshots = member.disk.snapshots.slice(-keep)
    const first = member.disk.logs.findLastIndex((log) => log[0]!.zxid <= (snapshots[0]?.zxid ?? 0n))
    member.disk = { ...member.disk, snapshots, logs: member.disk.logs.slice(Math.max(0, first)) }
  }

  /** Restores the tree from the newest snapshot and the logs, as a start does. */
  load(member: Member): void {
    Object.assign(member, { tree: member.disk.snapshots.at(-1) ?? FRESH, digests: new Map(), mismatches: 0 })
    if (member.disk.snapshots.length === 0) this.snapshot(member)
    member.isLogOpen = false
    for (const txn of member.disk.logs.flat()) if (txn.zxid > member.tree.zxid) this.#apply(member, txn)
  }

  /** Writes the member's directory and returns its path. */
  save({ id, disk }: Member, root: string, digests: boolean): string {
    const directory = join(root, `m${id}`)
    const write = (name: string, bytes: Uint8Array) => writeOldFile(join(directory, 'version-2', name), bytes)
    mkdirSync(join(directory, 'version-2'), { recursive: true })
    writeFileSync(join(directory, 'myid'), `${id}\n`)
    if (disk.epoch > 0) for (const name of ['currentEpoch', 'acceptedEpoch']) write(name, Buffer.from(`${disk.epoch}`))
    for (const tree of disk.snapshots) write(`snapshot.${tree.zxid.toString(16)}`, snapshotBytes(tree, digests))
    for (const log of disk.logs) write(`log.${log[0]!.zxid.toString(16)}`, logBytes(log, digests))
    return directory
  }

  #elect(): void {
    if (2 * this.running.length <= this.members.length) return
    const leader = electionWinner(this.running)
    this.leader = leader
    this.snapshot(leader)
    const epoch = this.members.length === 1 ? 0 : Math.max(...this.running.map(({ disk }) => disk.epoch)) + 1
    this.#zxid = epoch === 0 ? leader.tree.zxid : BigInt(epoch) << 32n
    leader.disk = { ...leader.disk, epoch }
    for (const member of this.running) if (member !== leader) this.#sync(member)
  }

  /** LearnerHandler.syncFollower: DIFF if the leader's logs reach back to the member's zxid, otherwise TRUNC or SNAP. */
  #sync(member: Member): void {
    const leader = this.leader!
    // A member refuses a leader of a lower epoch, and stays out.
    if (member.disk.epoch > leader.disk.epoch) {
      member.running = false
      return
    }
    member.disk = { ...member.disk, epoch: leader.disk.epoch }
    const logged = new Set(leader.disk.logs.flat().map(({ zxid }) => zxid))
    const history = leader.tree.applied
    const missing = history.filter(({ zxid }) => zxid > member.tree.zxid)
    const known = history.findLast(({ zxid }) => zxid <= member.tree.zxid)?.zxid
    const canDiff = known !== undefined && logged.has(known) && missing.every(({ zxid }) => logged.has(zxid))
    if (canDiff && known < member.tree.zxid && member.disk.snapshots.at(-1)!.zxid <= known) {
      const logs = member.disk.logs.map((log) => log.filter(({ zxid }) => zxid <= known))
      member.disk = { ...member.disk, logs: logs.filter((log) => log.length > 0) }
      this.load(member)
    }
    if (member.tree.zxid === leader.tree.zxid) return
    if (canDiff && known === member.tree.zxid) for (const txn of missing) this.#log(member, txn)
    else {
      // A member that is ahead of its leader cannot join with its files, so the operator empties it.
      if (member.tree.zxid > leader.tree.zxid && member.tree.zxid >= this.#zxid) {
        member.running = false
        return
      }
      const zxid = member.tree.zxid > leader.tree.zxid ? this.#zxid : leader.tree.zxid
      Object.assign(member, { tree: { ...leader.tree, zxid }, digests: new Map() })
      this.snapshot(member)
    }
  }

  #log(member: Member, txn: Point): void {
    const { logs } = member.disk
    const appended = member.isLogOpen ? [...logs.slice(0, -1), [...logs.at(-1)!, txn]] : [...logs, [txn]]
    member.disk = { ...member.disk, logs: appended }
    member.isLogOpen = true
    this.#apply(member, txn)
  }

  #apply(member: Member, txn: Point): void {
    member.tree = replay(member.tree, txn)
    const digest = digestOf(member.tree)
    if (digest !== digestOf(txn)) member.mismatches++
    if (txn.zxid % DIGEST_INTERVAL === 0n) member.digests.set(txn.zxid, digest)
  }

  #propose(choice: number): Point {
    const { tree } = this.leader!
    const next = (session: bigint, operation: Operation): Point =>
      apply(tree, ++this.#zxid, (this.#nowMs += 1000), session, operation)
    const session = tree.sessions.at(-1)
    const kind = (['open', 'create', 'create', 'set', 'set', 'delete', 'ephemeral', 'close'] as const)[choice % 8]!
    if (session === undefined || kind === 'open') return next(BigInt(this.#nowMs) << 8n, { kind: 'open' })
    if (kind === 'close') return next(session, { kind })
    const parent = ['/app', '/queue'][(choice >> 3) % 2]!
    if (!tree.znodes.has(parent)) return next(session, { kind: 'create', path: parent, ephemeral: false })
    const children = [...tree.znodes.keys()].filter((path) => path.startsWith(`${parent}/`))
    const child = children[(choice >> 4) % Math.max(1, children.length)]
    if (kind === 'set' || (kind === 'delete' && child !== undefined))
      return next(session, { kind, path: child ?? parent })
    const path = `${parent}/n-${tree.znodes.get(parent)!.cversion}`
    return next(session, { kind: 'create', path, ephemeral: kind === 'ephemeral' })
  }
}

/** FastLeaderElection: the highest epoch, zxid and id. */
export function electionWinner(members: readonly Member[]): Member {
  return members.toSorted((a, b) => b.disk.epoch - a.disk.epoch || Number(b.tree.zxid - a.tree.zxid) || b.id - a.id)[0]!
}

const hashes = new WeakMap<object, number>()

/** Equal for equal trees. It is not ZooKeeper's algorithm, which only the files need. */
function digestOf({ znodes }: Point): number {
  let sum = 0
  for (const [path, znode] of znodes) {
    if (znode.mzxid === 0n && znode.pzxid === 0n) continue
    if (!hashes.has(znode)) hashes.set(znode, crc32(path + Object.values(znode).join()))
    sum += hashes.get(znode)!
  }
  return sum
}
