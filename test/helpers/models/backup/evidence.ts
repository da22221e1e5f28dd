/* What the backed-up files show about the true history. Nothing here comes from zkops. */
import { ancestry, type Ensemble } from './ensemble.ts'
import { isTxn, type Point } from './files.ts'
import type { Volume } from './volume.ts'

const epochOf = ({ zxid }: Point): number => Number(zxid >> 32n)
const drifts = ({ operation }: Point): boolean => 'drifts' in operation && operation.drifts === true

/** The logged transactions that the volume's own snapshots lead to, since its last snapshot sync. */
export function restorableOn({ head, logs, snapshots }: Volume): Point[] {
  const logged = new Set(logs.flat())
  let [points, hasBase]: [Point[], boolean] = [[], false]
  for (const point of ancestry(head)) {
    if (isTxn(point) && !logged.has(point)) points = []
    if (drifts(point) || point.operation.kind === 'edit' || (isTxn(point) && !logged.has(point))) hasBase = false
    hasBase ||= snapshots.some((one) => one.point === point)
    if (hasBase && logged.has(point)) points.push(point)
  }
  return points
}

export interface Sighting {
  readonly directory: string
  /** The myid, which a clone shares with its original. */
  readonly member: number
  readonly volume: Volume
  readonly history: readonly Point[]
  readonly isComplete: boolean
}

export class Evidence {
  /** Every backup that was started, in order. */
  readonly sightings: Sighting[] = []
  readonly #ensemble: Ensemble

  constructor(ensemble: Ensemble) {
    this.#ensemble = ensemble
  }

  hasSeen(point: Point): boolean {
    return this.sightings.some(({ history }) => history.includes(point))
  }

  /** Whether complete backups of a majority, in the epoch of the transaction, have shown it. */
  showsCommit(point: Point, sightings = this.sightings): boolean {
    const showing = sightings.filter(
      ({ volume, history, isComplete }) =>
        isComplete &&
        restorableOn(volume).includes(point) &&
        epochOf(history.findLast(isTxn)!) === epochOf(point) &&
        volume.head.zxid === history.findLast(isTxn)!.zxid,
    )
    return new Set(showing.map(({ member }) => member)).size >= (this.#ensemble.isStandalone ? 1 : 2)
  }

  /** The backups of data that the ensemble does not continue. */
  strays(): Sighting[] {
    const live = new Set(ancestry(this.#ensemble.head))
    // After a rollback, a later election can use the number of an abandoned epoch again.
    const hasEpoch = ({ epoch, joinedMs = Infinity }: Volume): boolean =>
      [...live].some((point) => epochOf(point) === epoch && point.timeMs <= joinedMs)
    return this.sightings.filter(({ volume }) => !live.has(volume.head) || !hasEpoch(volume))
  }

  /**
   * Whether another history could be the live one. Proposals that no majority logged are no such history. A branch is
   * known to be abandoned once a directory that had it is backed up with a write of the live one, and stays as it is.
   */
  isAmbiguous(): boolean {
    const { head, world } = this.#ensemble
    const live = new Set(ancestry(head))
    const lostOf = ({ history }: Sighting): Point[] => history.filter((point) => !live.has(point))
    return this.strays().some((stray) => {
      const lost = lostOf(stray)
      // The files do not show who else logged a proposal, so only a later epoch can show that it was discarded.
      const isReused = lost.some(({ zxid }) => [...live].some((point) => isTxn(point) && point.zxid === zxid))
      if (lost.length > 0 && !isReused && !lost.some((point) => world.confirmed.has(point))) return false
      const first = this.sightings.findIndex(({ history }) => history.includes(stray.volume.head))
      // A directory that was seen only before a restore or an edit says nothing about the branch that began there.
      const witnesses = this.sightings.filter(
        (one) => one.isComplete && one.volume.marker === stray.volume.marker && lostOf(one).includes(lost.find(isTxn)!),
      )
      const move = this.sightings.findIndex(
        (one, i) =>
          one.isComplete &&
          live.has(one.volume.head) &&
          !stray.history.includes(one.volume.logs.at(-1)?.at(-1) ?? stray.volume.head) &&
          witnesses.some((witness) => witness.directory === one.directory && this.sightings.indexOf(witness) < i),
      )
      // The ensemble may also have come back to a branch that it had left.
      const isReturn = this.sightings
        .slice(0, first)
        .some((one) => one.history.some((point) => live.has(point) && !stray.history.includes(point)))
      return move < first || isReturn
    })
  }

  /**
   * Whether a write of the live history cannot be told from the last proposals of a deposed leader, or from the past of
   * a member that is further. Either needs a backup of other data with a higher zxid.
   */
  looksSuperseded(write: Point, sighting: Sighting): boolean {
    const at = this.sightings.indexOf(sighting)
    return this.strays().some((stray) => {
      const { head, epoch, logs } = stray.volume
      if (epoch <= epochOf(write) && head.zxid < write.zxid) return false
      const fork = stray.history.findLast((point) => isTxn(point) && sighting.history.includes(point))
      const showsFork =
        logs.flat().includes(fork!) &&
        restorableOn(sighting.volume).includes(fork!) &&
        restorableOn(stray.volume).includes(fork!)
      if (!showsFork || !stray.isComplete) return true
      if (this.#ensemble.isStandalone) return false
      const isEarlier = this.sightings.indexOf(stray) < at
      const isNew = !this.sightings.slice(0, at).some(({ history }) => history.includes(write))
      return isEarlier
        ? !(stray.member === sighting.member && isNew)
        : !this.showsCommit(write, this.sightings.slice(0, this.sightings.indexOf(stray)))
    })
  }
}
