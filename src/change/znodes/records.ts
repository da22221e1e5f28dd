/* The recorded znode changes of this user: a journal and an undo file each, in zkops/znode-changes. */
import { readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { appDirectoryError } from '../../support/app-directory.ts'
import type { PlanBase } from '../../support/change.ts'
import { isKind, systemErrorCode, type ZkopsError } from '../../support/errors.ts'
import { stateDirectory } from '../../support/state-directory.ts'
import { type Journal, progressOf, SUFFIX } from '../ensemble/journal.ts'
import { readJournal } from '../ensemble/read-journal.ts'
import type { EnsembleIdentity } from './identity.ts'
import { type LoggedBatch, readUndoFile } from './read-undo-file.ts'

export interface ZnodeChangeData {
  /** A hash of the request. Repeating the request resumes the change if it is unfinished. */
  readonly request: string
  readonly path: string
  readonly chroot: string | null
  /** The id of the change that this one undoes. */
  readonly undoes: string | null
  readonly identity: EnsembleIdentity
}

export type ZnodeJournal = Journal<'znode', PlanBase, ZnodeChangeData>

export const changesDirectory = (): string => stateDirectory('znode-changes')

export const undoFileOf = (journalFile: string): string => `${journalFile.slice(0, -SUFFIX.length)}.undo`

export interface Records {
  /** Sorted by last activity, newest first. */
  readonly journals: readonly ZnodeJournal[]
  readonly unreadable: readonly { readonly id: string; readonly error: ZkopsError }[]
}

/** `newest` limits the number of files that are read. */
export async function readRecords(newest?: number): Promise<Records> {
  const directory = changesDirectory()
  const names = await readdir(directory).catch((error) => {
    if (systemErrorCode(error) === 'ENOENT' || systemErrorCode(error) === 'ENOTDIR') return []
    throw appDirectoryError(error, directory)
  })
  const journals: ZnodeJournal[] = []
  const unreadable: Records['unreadable'][number][] = []
  const files = names.filter((name) => name.endsWith(SUFFIX) && !name.startsWith('.')).sort()
  for (const name of files.reverse().slice(0, newest)) {
    try {
      const journal = (await readJournal(join(directory, name))) as ZnodeJournal
      if (journal.kind === 'znode' && journal.data?.identity !== undefined) journals.push(journal)
    } catch (error) {
      if (!isKind(error, 'input')) throw error
      if (error.code !== 'input.missing') unreadable.push({ id: name.slice(0, -SUFFIX.length), error })
    }
  }
  return { journals: journals.sort((a, b) => lastActivityTime(b).localeCompare(lastActivityTime(a))), unreadable }
}

/** The end entry does not count, because an undo writes it for the change that it replaces. */
function lastActivityTime({ entries, startedAt }: ZnodeJournal): string {
  return entries.findLast(({ event }) => event !== 'end')?.at ?? startedAt
}

export const isUnfinished = (journal: ZnodeJournal): boolean => progressOf(journal).outcome === null

/** The undo that has reverted the whole change, unless that undo was reverted itself. */
export function undoneBy(journal: ZnodeJournal, all: readonly ZnodeJournal[]): ZnodeJournal | undefined {
  return all.find(
    (undo) =>
      undo.data.undoes === journal.id &&
      undo.plan.base.complete === true &&
      progressOf(undo).outcome === 'done' &&
      undoneBy(undo, all) === undefined,
  )
}

/** Throws `input.undo-file` if the file is damaged, or shorter than its journal says. */
export function loggedBatches(journal: ZnodeJournal, signal: AbortSignal): AsyncGenerator<LoggedBatch> {
  const sizes = journal.entries.map((entry) => ('evidence' in entry ? Number(entry.evidence?.undoBytes ?? 0) : 0))
  return readUndoFile(undoFileOf(journal.file), Math.max(0, ...sizes), signal)
}

export async function removeRecord(journalFile: string): Promise<void> {
  await rm(journalFile, { force: true })
  await rm(undoFileOf(journalFile), { force: true })
}
