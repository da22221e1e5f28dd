/* The recorded changes that "znode undo" lists and chooses from. */
import { basename } from 'node:path'
import { progressOf } from '../../../change/ensemble/journal.ts'
import type { Connection } from '../../../change/znodes/connection.ts'
import { compareEnsemble, identityOf } from '../../../change/znodes/identity.ts'
import {
  changesDirectory,
  isUnfinished,
  type Records,
  readRecords,
  undoFileOf,
  undoneBy,
  type ZnodeJournal,
} from '../../../change/znodes/records.ts'
import { targetName } from '../../../ensemble/observe-target.ts'
import { prefixChroot } from '../../../ensemble/session.ts'
import { ZkopsError } from '../../../support/errors.ts'
import type { IsoTime } from '../../../support/json-types.ts'
import { isWithin } from '../../../support/znode-path.ts'

export interface RecordedChanges extends Records {
  readonly connection: Connection
  match(journal: ZnodeJournal): ReturnType<typeof compareEnsemble>
}

export async function recordedChanges(connection: Connection): Promise<RecordedChanges> {
  const identity = await identityOf(connection, '/')
  return {
    ...(await readRecords()),
    connection,
    match: ({ data }) => compareEnsemble(connection, identity, data.identity),
  }
}

const realPathOf = ({ data }: ZnodeJournal): string => prefixChroot(data.chroot, data.path)

/** With a chroot, only changes inside it count, so that tenants of one ensemble cannot undo each other's changes. */
async function isOnThisEnsemble({ connection, match }: RecordedChanges, journal: ZnodeJournal): Promise<boolean> {
  return isWithin(realPathOf(journal), connection.chroot ?? '/') && (await match(journal)) !== 'other'
}

/** An id starts with the date and the time, to the second. */
const TIMESTAMP_LENGTH = 15
const timestampOf = (id: string): string => id.slice(0, TIMESTAMP_LENGTH)

async function latestChange(recorded: RecordedChanges): Promise<ZnodeJournal | undefined> {
  const { journals } = recorded
  for (const journal of journals) {
    const { undoes } = journal.data
    const isFinishedUndo = undoes !== null && !isUnfinished(journal)
    if (isFinishedUndo || !(await isOnThisEnsemble(recorded, journal))) continue
    return journals.find(({ id }) => id === undoes) ?? journal
  }
  return undefined
}

/** Defaults to the latest change that is not an undo, or the change whose undo is unfinished. Throws `input.*`. */
export async function selectChange(recorded: RecordedChanges, requestedId: string | undefined): Promise<ZnodeJournal> {
  const { journals, unreadable, connection } = recorded
  const hint = `To list the recorded changes, run: zkops znode undo --list${connection.target.flags}`
  if (requestedId !== undefined) {
    const id = basename(requestedId).replace(/\.(jsonl|undo)$/, '')
    const requestedChange = journals.find((journal) => journal.id === id)
    if (requestedChange !== undefined) return requestedChange
    const damagedRecord = unreadable.find((journal) => journal.id === id)
    if (damagedRecord !== undefined) throw damagedRecord.error
    throw new ZkopsError('input.no-change', `change ${id} was not found in ${changesDirectory()}`, { hint })
  }

  const latest = await latestChange(recorded)
  // If the newest journal is unreadable, an older change must not be undone instead.
  const newerRecord = unreadable.find(({ id }) => latest === undefined || timestampOf(id) >= timestampOf(latest.id))
  if (newerRecord !== undefined) {
    const advice = 'This may be the latest change. Pass the id of the change to undo.'
    throw new ZkopsError(newerRecord.error.code, newerRecord.error.message, {
      file: newerRecord.error.file,
      hint: advice,
    })
  }
  if (latest !== undefined) return latest
  throw new ZkopsError(
    'input.no-change',
    `no change to ${targetName(connection.target)} is recorded in ${changesDirectory()}`,
    { hint },
  )
}

export interface ListedChange {
  readonly id: string
  /** @description The command that made the change, such as "znode create". */
  readonly kind: string
  /** @description Includes the chroot. */
  readonly path: string
  readonly ensemble: string
  /** @description Whether the change was made on the selected ensemble, and inside its chroot. */
  readonly selected: boolean
  readonly startedAt: IsoTime
  /** @description aborted: an undo was started before the change had finished. */
  readonly state: 'done' | 'unfinished' | 'aborted' | 'undone'
  readonly undoFile: string
}

export interface ChangeList {
  /** @description Newest first. */
  readonly recorded: readonly ListedChange[]
}

export async function listChanges(connection: Connection): Promise<ChangeList> {
  const records = await recordedChanges(connection)
  const recorded: ListedChange[] = []
  for (const journal of records.journals) {
    const { id, plan, ensemble, startedAt, file } = journal
    const state =
      undoneBy(journal, records.journals) === undefined ? (progressOf(journal).outcome ?? 'unfinished') : 'undone'
    const selected = await isOnThisEnsemble(records, journal)
    recorded.push({
      id,
      kind: plan.kind,
      path: realPathOf(journal),
      ensemble,
      selected,
      startedAt,
      state,
      undoFile: undoFileOf(file),
    })
  }
  return { recorded }
}
