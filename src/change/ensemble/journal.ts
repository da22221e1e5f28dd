/*
 * The journal of an ensemble change with several steps, which allows a resume after any crash:
 *
 *     zkops/journals/<time>-<kind>-<8 hex>.jsonl in XDG_STATE_HOME, mode 0600
 *     line 1 => {"zkopsJournal":1,"id","kind","ensemble","members":["host:port"],"inventory","route",
 *                "scopes","entered","address","flags","hasUndoCommand","startedAt","by","plan","data"}
 *     then   => {"at","event":"begin|done|failed|note","step","detail","evidence"}
 *             | {"at","event":"resume","by"} | {"at","event":"end","outcome","detail"}
 *
 * 1. The file is created atomically with its first line. Each later line is one write, synced before the work
 *    continues.
 * 2. A line torn by a crash is ignored when the journal is read, and truncated when it is opened for a resume.
 * 3. `begin` is written before a step changes anything. A step with `begin` but no `done` may or may not have taken
 *    effect, so the state must be checked before the step is repeated.
 *
 * The journal never contains passwords, because neither plans nor evidence do.
 */

import { randomBytes } from 'node:crypto'
import { open, readFile, truncate } from 'node:fs/promises'
import { join } from 'node:path'
import { isDiskFull } from '../../datadir/disk-full.ts'
import type { EnsembleName } from '../../ensemble/identity.ts'
import { putOwnFile } from '../../io/replace-file.ts'
import { createAppDirectory } from '../../support/app-directory.ts'
import { bigintAsHex } from '../../support/bigint.ts'
import type { Plan, PlanBase } from '../../support/change.ts'
import { systemErrorCode, throwFileError, ZkopsError } from '../../support/errors.ts'
import { stateDirectory } from '../../support/state-directory.ts'
import { isAuthorRunning, isFromOtherBoot, type JournalAuthor, journalAuthor } from './author.ts'

export const FORMAT_VERSION = 1
export const SUFFIX = '.jsonl'

export interface Journal<Kind extends string = string, Base extends PlanBase = PlanBase, Data = unknown>
  extends EnsembleName {
  readonly id: string
  /** The first word of the command: `reconfig`, `roll`. */
  readonly kind: Kind
  /** The target and login flags of the command that started the change. Journals of earlier releases lack them. */
  readonly flags?: string
  /** The plan's `undo` is a command, not a description. Journals of earlier releases lack this. */
  readonly hasUndoCommand?: boolean
  readonly startedAt: string
  readonly by: JournalAuthor
  /** In JSON form, with 64-bit values as `0x…` strings. */
  readonly plan: Plan<Base>
  /** The data that this kind of change needs for a resume. */
  readonly data: Data
  readonly file: string
  readonly entries: readonly JournalEntry[]
}

export type NewJournal<J extends Journal> = Pick<
  J,
  keyof EnsembleName | 'kind' | 'flags' | 'hasUndoCommand' | 'data'
> & {
  readonly plan: Plan
}

/** Selects the journals of one kind, with the types of its plan and data. */
export const filterByKind = <J extends Journal>(kind: J['kind'], journals: readonly Journal[]): readonly J[] =>
  journals.filter((journal): journal is J => journal.kind === kind)

export type Evidence = Readonly<Record<string, unknown>>

export interface StepEntry {
  readonly at: string
  /** `note` records additional information about a step. */
  readonly event: 'begin' | 'done' | 'failed' | 'note'
  /** The step's number in the plan. */
  readonly step: number
  readonly detail: string
  readonly evidence?: Evidence | undefined
}

export type JournalEntry =
  | StepEntry
  | { readonly at: string; readonly event: 'resume'; readonly by: JournalAuthor }
  | { readonly at: string; readonly event: 'end'; readonly outcome: JournalOutcome; readonly detail: string }

/** `aborted` means that the change was abandoned on purpose. Completed steps are not undone. */
export type JournalOutcome = 'done' | 'aborted'

/** The progress that the journal's entries show. */
export interface JournalProgress {
  /** The steps that are known to be complete. */
  readonly done: ReadonlySet<number>
  /** The step that was begun and has no recorded outcome, or null. */
  readonly open: number | null
  /** Null while the change is unfinished. */
  readonly outcome: JournalOutcome | null
}

export interface OpenJournal {
  readonly file: string
  /** Throws `stopped.journal` if the entry cannot be written, in which case the change must not continue. */
  step(event: StepEntry['event'], step: number, detail: string, evidence?: Evidence): Promise<void>
  end(outcome: JournalOutcome, detail: string): Promise<void>
}

/** The directories of the changes that are continued by the same command, and not by a resume. */
export const OWN_DIRECTORIES = ['installs', 'members', 'holds'] as const

export const journalsDirectory = (own?: (typeof OWN_DIRECTORIES)[number]): string =>
  join(stateDirectory('journals'), own ?? '')

/** Throws `stopped.output` if the file cannot be written. */
export async function createJournal(head: NewJournal<Journal>, directory = journalsDirectory()): Promise<OpenJournal> {
  await createAppDirectory(directory)
  const startedAt = new Date().toISOString()
  const compactTime = startedAt.replaceAll(/[-:]/g, '').replace(/\.\d+/, '')
  const id = `${compactTime}-${head.kind}-${randomBytes(4).toString('hex')}`
  const file = join(directory, `${id}${SUFFIX}`)
  const header: Omit<Journal, 'file' | 'entries'> = { id, ...head, startedAt, by: journalAuthor() }
  await putOwnFile(file, Buffer.from(toJsonLine({ zkopsJournal: FORMAT_VERSION, ...header })), 0o600)
  return createAppender(file)
}

/** Opens a journal for a resume, and truncates a torn last line. Throws `input.*`, `stopped.journal`. */
export async function resumeJournal({ file }: Journal): Promise<OpenJournal> {
  const bytes = await readFile(file).catch(throwFileError(file))
  const intactBytes = bytes.lastIndexOf('\n') + 1
  if (intactBytes < bytes.length) await truncate(file, intactBytes)
  await append(file, { at: now(), event: 'resume', by: journalAuthor() })
  return createAppender(file)
}

/** Ends the journals of all runs of a change that is now complete. */
export async function completeJournals(journals: readonly Journal[], detail: string): Promise<void> {
  for (const journal of journals) {
    const writer = await resumeJournal(journal)
    await writer.end('done', detail)
  }
}

function createAppender(file: string): OpenJournal {
  return {
    file,
    step: (event, step, detail, evidence) => append(file, { at: now(), event, step, detail, evidence }),
    end: (outcome, detail) => append(file, { at: now(), event: 'end', outcome, detail }),
  }
}

async function append(file: string, entry: JournalEntry): Promise<void> {
  try {
    // The file is never recreated, because a change whose journal was removed must not continue.
    await using handle = await open(file, 'r+')
    const { size } = await handle.stat()
    await handle.write(toJsonLine(entry), size)
    await handle.sync()
  } catch (error) {
    const code = systemErrorCode(error)
    if (code === undefined) throw error
    const advice = isDiskFull(error) ? 'Free disk space' : 'Make the file writable'
    throw new ZkopsError('stopped.journal', `cannot write the journal ${file} (${code})`, {
      file,
      cause: error,
      hint: `No step runs without a journal. ${advice}, then run "zkops roll resume" or "zkops reconfig resume".`,
    })
  }
}

const now = (): string => new Date().toISOString()

function toJsonLine(value: unknown): string {
  return `${JSON.stringify(value, bigintAsHex)}\n`
}

export function progressOf({ entries }: Journal): JournalProgress {
  const done = new Set<number>()
  let openStep: number | null = null
  let outcome: JournalOutcome | null = null
  for (const entry of entries) {
    if (entry.event === 'end') outcome = entry.outcome
    if (!('step' in entry) || entry.event === 'note') continue
    openStep = entry.event === 'begin' ? entry.step : null
    if (entry.event === 'done') done.add(entry.step)
  }
  return { done, open: openStep, outcome }
}

/** The process that last resumed the change, or else the one that started it. */
export function lastAuthor({ by, entries }: Journal): JournalAuthor {
  return entries.findLast((entry) => entry.event === 'resume')?.by ?? by
}

/** Whether the process that last wrote the journal is still running. Undefined if it cannot be seen. */
export function isInProgress(journal: Journal): boolean | undefined {
  const last = lastAuthor(journal)
  // A journal is a local file, so an author from another boot ran before this machine restarted, and has ended.
  return isFromOtherBoot(last) ? false : isAuthorRunning(last)
}
