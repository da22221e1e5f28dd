/* The disk of one member in the model. It is written out only when zkops is about to read it. */
import { mkdirSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { isTxn, logBytes, ORIGIN, type Point, snapshotBytes } from './files.ts'

export interface Snapshot {
  /** The zxid in its name. It is before that of `point` if the snapshot is fuzzy. */
  readonly zxid: bigint
  readonly point: Point
  readonly writtenMs: number
}

/** Immutable, so that a copy of a volume is just a reference. */
export interface Volume {
  readonly head: Point
  readonly logs: readonly (readonly Point[])[]
  readonly snapshots: readonly Snapshot[]
  /** Whether the next transaction is appended to the last log. */
  readonly isLogOpen: boolean
  readonly epoch: number
  readonly acceptedEpoch: number
  /** When the member joined its epoch. */
  readonly joinedMs?: number
  /** The file that `backup restore` leaves in the directory. */
  readonly marker?: Buffer
}

export const EMPTY_VOLUME: Volume = {
  head: ORIGIN,
  logs: [],
  isLogOpen: false,
  epoch: 0,
  acceptedEpoch: 0,
  snapshots: [{ zxid: 0n, point: ORIGIN, writtenMs: 1000 }],
}

export function logged(volume: Volume, point: Point): Volume {
  if (!isTxn(point)) return volume
  const { logs, isLogOpen } = volume
  const grown = isLogOpen ? logs.with(-1, [...logs.at(-1)!, point]) : [...logs, [point]]
  return { ...volume, head: point, logs: grown, isLogOpen: true }
}

export function withSnapshot(volume: Volume, snapshot: Snapshot): Volume {
  const others = volume.snapshots.filter(({ zxid }) => zxid !== snapshot.zxid)
  return { ...volume, snapshots: [...others, snapshot].sort((a, b) => Number(a.zxid - b.zxid)) }
}

/** Keeps three snapshots and the logs from the one that contains the oldest of them, as PurgeTxnLog does. */
export function purged(volume: Volume): Volume {
  const snapshots = volume.snapshots.slice(-3)
  const first = volume.logs.findLastIndex(([point]) => point!.zxid <= snapshots[0]!.zxid)
  return { ...volume, snapshots, logs: volume.logs.slice(Math.max(0, first)) }
}

export function truncated(volume: Volume, head: Point): Volume {
  const logs = volume.logs.map((log) => log.filter(({ zxid }) => zxid <= head.zxid)).filter((log) => log.length > 0)
  return { ...volume, head, logs, isLogOpen: false }
}

export class Disk {
  readonly directory: string
  readonly #digests: boolean
  readonly #myid: number | undefined
  #written = new Map<string, unknown>()

  constructor(directory: string, digests: boolean, myid?: number) {
    this.#myid = myid
    this.directory = directory
    this.#digests = digests
  }

  /** Files are rewritten in place, so that nothing but their content shows a rollback. */
  write({ logs, snapshots, epoch, acceptedEpoch, joinedMs, marker }: Volume): string {
    if (this.#written.size === 0) mkdirSync(join(this.directory, 'version-2'), { recursive: true })
    const wanted = new Map<string, unknown>()
    const put = (name: string, content: unknown, bytes: () => Buffer | string, timeMs?: number): void => {
      wanted.set(name, content)
      if (this.#written.get(name) === content) return
      writeFileSync(join(this.directory, name), bytes())
      if (timeMs !== undefined) utimesSync(join(this.directory, name), timeMs / 1000, timeMs / 1000)
    }
    for (const log of logs) put(`version-2/log.${log[0]!.zxid.toString(16)}`, log, () => logBytes(log, this.#digests))
    for (const one of snapshots) {
      put(
        `version-2/snapshot.${one.zxid.toString(16)}`,
        one,
        () => snapshotBytes(one.point, this.#digests),
        one.writtenMs,
      )
    }
    if (acceptedEpoch > 0) {
      put('version-2/currentEpoch', `${epoch} ${joinedMs}`, () => String(epoch), joinedMs)
      put('version-2/acceptedEpoch', acceptedEpoch, () => String(acceptedEpoch))
    }
    if (this.#myid !== undefined) put('myid', this.#myid, () => String(this.#myid))
    if (marker !== undefined) put('zkops-restore.json', marker, () => marker)
    for (const name of this.#written.keys()) if (!wanted.has(name)) rmSync(join(this.directory, name))
    this.#written = wanted
    return this.directory
  }
}
