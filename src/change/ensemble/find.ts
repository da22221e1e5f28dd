/* Finds journals by ensemble, id or progress, and reports the unreadable ones that block a new change. */

import { readdir } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { type EnsembleName, isSameEnsemble } from '../../ensemble/identity.ts'
import type { FoundTarget } from '../../ensemble/inventory/target.ts'
import { appDirectoryError } from '../../support/app-directory.ts'
import { isKind, systemErrorCode, unlessError, ZkopsError } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import { LIMITS, readBounded } from '../../support/limits.ts'
import { JOURNAL_FINDINGS } from './findings.ts'
import {
  FORMAT_VERSION,
  filterByKind,
  type Journal,
  journalsDirectory,
  OWN_DIRECTORIES,
  progressOf,
  SUFFIX,
} from './journal.ts'
import { refuseOtherTarget } from './other-target.ts'
import { parseFields, readJournal } from './read-journal.ts'

async function listJournalFiles(directory: string): Promise<readonly string[]> {
  const names = await readdir(directory).catch((error) => {
    if (systemErrorCode(error) === 'ENOENT') return []
    throw appDirectoryError(error, directory)
  })
  const files = names.filter((name) => name.endsWith(SUFFIX) && !name.startsWith('.')).sort()
  return files.map((name) => join(directory, name))
}

/** The readable journals of this user, oldest first. */
export async function listJournals(directory: string = journalsDirectory()): Promise<readonly Journal[]> {
  const results = await Promise.allSettled((await listJournalFiles(directory)).map(readJournal))
  return results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []))
}

/** The journals of an ensemble, oldest first. */
export async function journalsOf(ensemble: EnsembleName): Promise<readonly Journal[]> {
  return (await listJournals()).filter((journal) => isSameEnsemble(journal, ensemble))
}

/** The unfinished journals of an ensemble, oldest first. Unreadable ones are skipped. */
export async function openJournals(ensemble: EnsembleName, directory?: string): Promise<readonly Journal[]> {
  const journals = await listJournals(directory)
  return journals.filter((journal) => isSameEnsemble(journal, ensemble) && progressOf(journal).outcome === null)
}

/** Throws `refused.other-target` if the same selection has left a change unfinished under another context. */
export async function requireSameTarget(ensemble: EnsembleName): Promise<void> {
  if (ensemble.scopes === undefined) return
  const directories = [journalsDirectory(), ...OWN_DIRECTORIES.map((own) => journalsDirectory(own))]
  for (const directory of directories) refuseOtherTarget((await listJournals(directory)).toReversed(), ensemble)
}

/**
 * Unfinished changes of any kind, oldest first. Throws `refused.journal` if an unreadable one may be unfinished, and
 * `refused.other-target`.
 */
export async function unfinishedJournals(ensemble: EnsembleName): Promise<readonly Journal[]> {
  await requireSameTarget(ensemble)
  const [unreadable] = await unreadableJournalFindings(ensemble)
  if (unreadable !== undefined) {
    throw new ZkopsError('refused.journal', unreadable.message, { file: unreadable.file, hint: unreadable.remedy })
  }
  return openJournals(ensemble)
}

/** Finds a journal by its file name, with or without the suffix. Throws `usage` if there is none. */
export async function findJournal(id: string): Promise<Journal> {
  const name = basename(id, SUFFIX)
  const match = (await listJournals()).find((journal) => journal.id === name)
  if (match !== undefined) return match
  throw new ZkopsError('usage', `journal ${id} was not found in ${journalsDirectory()}`)
}

export interface JournalOptions {
  readonly live: FoundTarget
  /** The id of a journal; undefined selects the newest unfinished one of the ensemble. */
  readonly journal: string | undefined
}

/**
 * Selects the change to resume or abort: the named one, or else the newest. Returns undefined if none is unfinished.
 * Throws `usage` if `id` does not name an unfinished change.
 */
export async function unfinishedChange<J extends Journal>(
  kind: J['kind'],
  ensemble: EnsembleName,
  id: string | undefined,
): Promise<J | undefined> {
  const candidates = filterByKind<J>(kind, await unfinishedJournals(ensemble))
  if (id === undefined) return candidates.at(-1)
  const requested = await findJournal(id)
  const match = candidates.find((journal) => journal.id === requested.id)
  if (match !== undefined) return match
  throw new ZkopsError('usage', `${requested.id} is not an unfinished ${kind} of ${ensemble.ensemble}`, {
    hint:
      candidates.length === 0
        ? `No ${kind} is unfinished.`
        : `Unfinished: ${candidates.map((journal) => journal.id).join(', ')}.`,
  })
}

/** The timestamp that begins the file name of every journal. */
const JOURNAL_NAME = /^\d{8}T\d{6}Z-/
const UNREADABLE_CODE = 'journal.unreadable'

/** Reports the unreadable journals that may record an unfinished change of the ensemble, and so block new ones. */
export async function unreadableJournalFindings(name: EnsembleName): Promise<readonly Finding[]> {
  const findings: Finding[] = []
  for (const file of await listJournalFiles(journalsDirectory())) {
    try {
      await readJournal(file)
    } catch (error) {
      if (!isKind(error, 'input')) throw error
      if (error.code === 'input.missing' || !mayBeUnfinished(file, name)) continue
      const message = `${error.message}, so a change of ${name.ensemble} may be unfinished`
      findings.push({
        code: UNREADABLE_CODE,
        severity: 'error',
        message,
        file,
        remedy: JOURNAL_FINDINGS[UNREADABLE_CODE].remedy,
      })
    }
  }
  return findings
}

/** Judges an unreadable journal by its first and last lines. In case of doubt, it counts as unfinished. */
function mayBeUnfinished(file: string, name: EnsembleName): boolean {
  const text = unlessError('input', () => readBounded(file, LIMITS.journal).toString()) ?? ''
  const lines = text.trimEnd().split('\n')
  const { zkopsJournal: version, ...head } = parseFields(lines[0]!)

  // A file with neither the header nor the name of a journal is not one.
  if (version === undefined && !JOURNAL_NAME.test(basename(file))) return false
  if (version === FORMAT_VERSION && parseFields(lines.at(-1)!).event === 'end') return false
  // If the header does not identify an ensemble, the journal may belong to this one.
  if (typeof head.ensemble !== 'string' || !Array.isArray(head.members)) return true
  return isSameEnsemble({ ...head, ensemble: head.ensemble, members: head.members }, name)
}
