/* The recorded changes that "znode undo" lists and chooses from. */
import { basename } from 'node:path'
import { progressOf } from '../../../change/ensemble/journal.ts'
import { refuseOtherUndo } from '../../../change/ensemble/other-target.ts'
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
import { ensembleName } from '../../../ensemble/identity.ts'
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
    match: (journal) => compareEnsemble(connection, identity, journal),
  }
}

const realPathOf = ({ data }: ZnodeJournal): string => prefixChroot(data.chroot, data.path)

/** With a chroot, only changes inside it count, so that tenants of one ensemble cannot undo each other's changes. */
async function isOnThisEnsemble({ connection, match }: RecordedChanges, journal: ZnodeJournal): Promise<boolean> {
  return isWithin(realPathOf(journal), connection.chroot ?? '/') && (await match(journal)) !== 'other'
}

const isFinishedUndo = (journal: ZnodeJournal): boolean => journal.data.undoes !== null && !isUnfinished(journal)

/** An id starts with the date and the time, to the second. */
const TIMESTAMP_LENGTH = 15
const timestampOf = (id: string): string => id.slice(0, TIMESTAMP_LENGTH)

/**
 * Defaults to the latest change that is not an undo, or the change whose undo is unfinished. Throws `input.*`
 * and `refused.other-target`.
 */
export async function selectChange(recorded: RecordedChanges, requestedId: string | undefined): Promise<ZnodeJournal> {
  if (requestedId !== undefined) return requestedChange(recorded, requestedId)

  const { journals } = recorded
  const undoable = journals.filter(
    (journal) => journal.scopes && !isFinishedUndo(journal) && undoneBy(journal, journals) === undefined,
  )
  refuseOtherUndo(undoable, ensembleName(recorded.connection.target))
  const latest = await latestChange(recorded)
  checkNoNewerUnreadable(recorded, latest)
  if (latest !== undefined) return latest
  const { connection } = recorded
  throw noChangeError(`no change to ${targetName(connection.target)} is recorded in ${changesDirectory()}`)
}

/** A change is named by its id, or by the path of its journal or undo file. */
function requestedChange({ journals, unreadable }: RecordedChanges, idOrFile: string): ZnodeJournal {
  const id = basename(idOrFile).replace(/\.(jsonl|undo)$/, '')
  const change = journals.find((journal) => journal.id === id)
  if (change !== undefined) return change

  const damagedRecord = unreadable.find((journal) => journal.id === id)
  if (damagedRecord !== undefined) throw damagedRecord.error
  throw noChangeError(`change ${id} was not found in ${changesDirectory()}`)
}

async function latestChange(recorded: RecordedChanges): Promise<ZnodeJournal | undefined> {
  const { journals: newestFirst } = recorded
  for (const journal of newestFirst) {
    if (isFinishedUndo(journal) || !(await isOnThisEnsemble(recorded, journal))) continue

    const partlyUndoneChange = newestFirst.find(({ id }) => id === journal.data.undoes)
    return partlyUndoneChange ?? journal
  }
  return undefined
}

/** If the newest journal is unreadable, an older change must not be undone instead. */
function checkNoNewerUnreadable({ unreadable }: RecordedChanges, latest: ZnodeJournal | undefined): void {
  const newerRecord = unreadable.find(({ id }) => latest === undefined || timestampOf(id) >= timestampOf(latest.id))
  if (newerRecord === undefined) return
  const { code, message, file } = newerRecord.error
  throw new ZkopsError(code, message, {
    file,
    hint: 'This may be the latest change. Pass the id of the change to undo.',
  })
}

function noChangeError(message: string): ZkopsError {
  const hint = 'To list the recorded changes, run: zkops znode undo --list'
  return new ZkopsError('input.no-change', message, { hint })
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
  /** @description aborted: an undo began to write before the change had finished. */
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
    const state = stateOf(journal, records)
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

function stateOf(journal: ZnodeJournal, { journals }: Records): ListedChange['state'] {
  if (undoneBy(journal, journals) !== undefined) return 'undone'
  return progressOf(journal).outcome ?? 'unfinished'
}
