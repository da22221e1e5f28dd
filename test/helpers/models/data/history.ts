/* Seeded histories of an ensemble: ordinary operation, with at most one fault. */
import type { Point } from '../backup/files.ts'
import { EMPTY, Ensemble, type Member } from './ensemble.ts'

const START_MS = 1_760_000_000_000

type Random = (below: number) => number

function seeded(seed: number): Random {
  let state = seed
  return (below) => {
    state = (state + 0x6d2b79f5) | 0
    let mixed = Math.imul(state ^ (state >>> 15), state | 1)
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61)
    return ((mixed ^ (mixed >>> 14)) >>> 0) % below
  }
}

const pick = <T>(items: readonly T[], random: Random): T => items[random(items.length)]!

function write(ensemble: Ensemble, count: number, random: Random): void {
  for (let i = 0; i < count; i++) ensemble.write(random(1 << 16))
}

/** Writes, snapshots, purges, restarts, lag and crashes. None of them loses an acknowledged write. */
function operate(ensemble: Ensemble, steps: number, random: Random): void {
  const { members } = ensemble
  const hasSpare = (): boolean => 2 * (ensemble.running.length - 1) > members.length
  for (let step = 0; step < steps; step++) {
    const member = pick(members, random)
    const kind = random(12)
    if (kind < 4) write(ensemble, 1 + random(14), random)
    else if (kind < 6) {
      // Members roll their logs at different points, and autopurge follows.
      for (const one of ensemble.running) {
        write(ensemble, random(4), random)
        ensemble.snapshot(one)
        if (kind === 5) ensemble.purge(one, 1 + random(2))
      }
    } else if (kind === 6) ensemble.purge(member, 1 + random(3))
    else if (kind === 7 && hasSpare()) ensemble.stop(member)
    else if (kind === 8 && hasSpare()) ensemble.crashLeader(random(1 << 16))
    else if (kind === 9) {
      ensemble.stop(member)
      ensemble.start(member)
    } else if (kind > 9) ensemble.start(...members)
  }
}

/** Replaces a write that the member will replay at its next start. */
function editLog(ensemble: Ensemble, random: Random, edit: (txn: Point) => Point[]): void {
  ensemble.start(...ensemble.members)
  write(ensemble, 6 + random(10), random)
  const member = pick(ensemble.members, random)
  const records = member.disk.logs.flat().slice(0, -1)
  const writes = records.filter(
    ({ zxid, operation }) => zxid > member.disk.snapshots.at(-1)!.zxid && 'path' in operation,
  )
  const target = writes[random(Math.max(1, writes.length))]
  // The member leaves first, so that an election does not change its files.
  const { disk } = member
  ensemble.stop(member)
  const logs = disk.logs.map((log) => log.flatMap((txn) => (txn === target ? edit(txn) : [txn])))
  member.disk = { ...disk, logs: logs.filter((log) => log.length > 0) }
  ensemble.start(member)
}

function altered(txn: Point): Point[] {
  const { path } = txn.operation as { path: string }
  const znode = txn.znodes.get(path)
  return [znode === undefined ? txn : { ...txn, znodes: new Map(txn.znodes).set(path, { ...znode, data: 'altered' }) }]
}

function otherServer(size: number, random: Random): Ensemble {
  const other = new Ensemble(size, START_MS - 86_400_000)
  other.start(...other.members)
  write(other, 5 + random(30), random)
  return other
}

/** A member lags while the others commit, and one of those then loses its files or comes back from an old copy. */
function forget(ensemble: Ensemble, random: Random, keepsCopy: boolean): void {
  ensemble.start(...ensemble.members)
  const first = random(ensemble.members.length)
  const [forgetful, ...others] = [...ensemble.members.slice(first), ...ensemble.members.slice(0, first)] as [
    Member,
    ...Member[],
  ]
  const copy = keepsCopy ? forgetful.disk : EMPTY
  write(ensemble, random(10), random)
  const lagging = random(2) === 0 ? others.slice(0, others.length / 2) : []
  ensemble.stop(...lagging)
  write(ensemble, 1 + random(20), random)
  ensemble.stop(...(lagging.length > 0 ? ensemble.members : [forgetful]))
  forgetful.disk = copy
  if (random(3) > 0) ensemble.start(forgetful, ...lagging)
}

const FAULTS = {
  healthy: () => {},
  lost: (ensemble: Ensemble, random: Random) => editLog(ensemble, random, () => []),
  altered: (ensemble: Ensemble, random: Random) => editLog(ensemble, random, altered),
  wiped: (ensemble: Ensemble, random: Random) => forget(ensemble, random, false),
  stale: (ensemble: Ensemble, random: Random) => forget(ensemble, random, true),
  foreign(ensemble: Ensemble, random: Random) {
    ensemble.start(...ensemble.members)
    write(ensemble, 35, random)
    const member = pick(ensemble.members, random)
    ensemble.stop(member)
    member.disk = otherServer(3, random).members[0]!.disk
    if (random(3) > 0) ensemble.start(member)
  },
  standalone(ensemble: Ensemble, random: Random) {
    const standalone = otherServer(1, random)
    const member = pick(ensemble.members, random)
    member.disk = standalone.members[0]!.disk
    ensemble.acknowledged.push(...standalone.acknowledged)
    ensemble.start(...ensemble.members.filter((one) => one !== member || random(4) === 0))
  },
}

export type Kind = keyof typeof FAULTS
export const KINDS = Object.keys(FAULTS) as Kind[]

export interface History {
  readonly kind: Kind
  readonly ensemble: Ensemble
  /** Whether the files have digests, as from 3.6 on. */
  readonly digests: boolean
  readonly random: Random
}

export function generateHistory(seed: number): History {
  const random = seeded(seed)
  const kind = pick(['healthy', ...KINDS] as const, random)
  const ensemble = new Ensemble(random(6) === 0 ? 5 : 3, START_MS)
  if (kind !== 'standalone') {
    ensemble.start(...ensemble.members)
    write(ensemble, 4 + random(10), random)
    operate(ensemble, random(10), random)
  }
  FAULTS[kind](ensemble, random)
  write(ensemble, random(3), random)
  operate(ensemble, random(3) === 0 ? 0 : random(12), random)
  for (const member of ensemble.members) if (!member.running && member.disk !== EMPTY) ensemble.load(member)
  return { kind, ensemble, digests: random(4) > 0, random }
}

/** Usually, all members start and serve for a while, and one of them restarts, which shortens its list of digests. */
export function resume({ ensemble, random }: History): void {
  if (random(4) === 0) return
  ensemble.start(...ensemble.members)
  write(ensemble, random(20), random)
  if (random(2) === 0) return
  const member = pick(ensemble.running, random)
  ensemble.snapshot(member)
  ensemble.stop(member)
  ensemble.start(member)
  write(ensemble, random(20), random)
}

/** The tree that a start of the member would load. */
export function treeOf(member: Member): Member['tree'] | undefined {
  return member.disk === EMPTY ? undefined : member.tree
}
