/*
 * Planned work is stored in the ensemble, so that a health check on any host can tell it from a fault.
 *
 *   /zkops/lock           `restart` is the latest restart that the holder has begun. It vanishes with a dead roll.
 *   /zkops/planned-work   the latest maintenance windows and completed restarts, for a check that runs afterwards
 */

import { isWindow, type MaintenanceWindow } from '../../ensemble/maintenance-window.ts'
import type { Session } from '../../net/client/session.ts'
import { attempt, ignoreCodes, isCode } from '../../support/errors.ts'
import { LOCK_PATH } from './lock-znode.ts'
import { createOwnZnode, OWN_ROOT } from './own-znodes.ts'

export const PLANNED_WORK_PATH = `${OWN_ROOT}/planned-work`

/** `until` is the deadline of a restart in progress, and the end of a completed one. */
export interface PlannedRestart extends MaintenanceWindow {
  readonly server: number
  /** Present if the restart causes an election: the epoch before it, and after it once it is complete. */
  readonly election?: { readonly fromEpoch: number; readonly toEpoch?: number } | undefined
}

/** Both lists are in the order in which their entries began. */
interface StoredWork {
  readonly windows: readonly MaintenanceWindow[]
  readonly restarts: readonly PlannedRestart[]
}

export interface PlannedWork extends StoredWork {
  /** The latest restart of the roll that holds the lock, if there is one. `restarts` has it too. */
  readonly roll: PlannedRestart | null
}

const MAX_WINDOWS = 10
const MAX_RESTARTS = 50
const MAX_ATTEMPTS = 5

/** Throws `server.*`. */
export async function readPlannedWork(session: Session): Promise<PlannedWork> {
  const read = async (path: string) => objectOf(await session.get(path).catch(ignoreCodes('server.no-node')))
  // The lock is read first. A restart that is completed in between is then in both znodes, instead of in neither.
  const { restart } = await read(LOCK_PATH)
  const { windows, restarts } = storedWorkOf(await read(PLANNED_WORK_PATH))
  if (!isRestart(restart)) return { windows, restarts, roll: null }
  const isComplete = restarts.some(({ from }) => from === restart.from)
  return { windows, restarts: isComplete ? restarts : [...restarts, restart], roll: restart }
}

/** Does nothing unless the session holds the lock. Throws `server.*`. */
export async function announceRestart(session: Session, restart: PlannedRestart): Promise<void> {
  const { data, stat } = await session.read(LOCK_PATH)
  if (BigInt.asUintN(64, stat.ephemeralOwner) !== session.id) return
  await session.set(LOCK_PATH, Buffer.from(JSON.stringify({ ...objectOf(data), restart })), stat.version)
}

/**
 * Replaces the stored work by the result of `change`, unless that is null. After a lost reply, `change` is applied to its
 * own result. Throws `server.*`.
 */
export async function updatePlannedWork(
  session: Session,
  change: (stored: StoredWork) => StoredWork | null,
): Promise<void> {
  for (let tries = 1; ; tries++) {
    try {
      return await tryUpdate(session, change)
    } catch (error) {
      const isRace = isCode(error, 'server.bad-version', 'server.node-exists', 'server.no-node')
      if (tries === MAX_ATTEMPTS || !(isRace || isCode(error, 'server.outcome-unknown'))) throw error
    }
  }
}

async function tryUpdate(session: Session, change: (stored: StoredWork) => StoredWork | null): Promise<void> {
  const znode = await session.read(PLANNED_WORK_PATH).catch(ignoreCodes('server.no-node'))
  const stored = objectOf(znode?.data)
  const work = change(storedWorkOf(stored))
  if (work === null) return
  const latestWork = { windows: work.windows.slice(-MAX_WINDOWS), restarts: work.restarts.slice(-MAX_RESTARTS) }
  const data = Buffer.from(JSON.stringify({ ...stored, ...latestWork }))
  if (znode == null) await createOwnZnode(session, PLANNED_WORK_PATH, data, 'persistent')
  else await session.set(PLANNED_WORK_PATH, data, znode.stat.version)
}

type Fields = Readonly<Record<string, unknown>>

/** Other clients can write these znodes, so what is not understood excuses nothing. */
const objectOf = (data: Buffer | null | undefined): Fields => ({ ...attempt(() => JSON.parse(String(data))) })

const storedWorkOf = ({ windows, restarts }: Fields): StoredWork => ({
  windows: Array.isArray(windows) ? windows.filter(isWindow) : [],
  restarts: Array.isArray(restarts) ? restarts.filter(isRestart) : [],
})

const isRestart = (value: unknown): value is PlannedRestart =>
  isWindow(value) && 'server' in value && typeof value.server === 'number'
