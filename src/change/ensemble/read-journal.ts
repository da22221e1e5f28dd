/* Reads and validates a journal: a header line, followed by one line for each entry. journal.ts has the format. */

import { attempt, ZkopsError } from '../../support/errors.ts'
import { LIMITS, readBounded } from '../../support/limits.ts'
import { FORMAT_VERSION, type Journal } from './journal.ts'

/** Throws `input.missing`, or `input.journal` if the file is not a valid journal. */
export async function readJournal(file: string): Promise<Journal> {
  const text = readBounded(file, LIMITS.journal).toString()
  // The text after the last line feed is empty or torn.
  const lines = text.split('\n').slice(0, -1)
  const [firstLineFields, ...entries] = lines.map(parseFields)
  const { zkopsJournal: formatVersion, ...head } = firstLineFields ?? {}
  if (formatVersion !== FORMAT_VERSION) {
    const problem =
      typeof formatVersion === 'number'
        ? `was written by another version of zkops (journal format ${formatVersion}; this version reads format ${FORMAT_VERSION})`
        : 'is not a zkops journal'
    throw new ZkopsError('input.journal', `${file} ${problem}`, { file })
  }
  const validityByLine = [isHeader(head), ...entries.map(isEntry)]
  const damagedIndex = validityByLine.indexOf(false)
  if (damagedIndex !== -1) {
    throw new ZkopsError('input.journal', `${file} is damaged in line ${damagedIndex + 1}`, { file })
  }
  return { ...head, file, entries } as unknown as Journal
}

type Fields = Readonly<Record<string, unknown>>

/** Returns an empty record for a value that is not an object. */
const asFields = (value: unknown): Fields => (typeof value === 'object' ? { ...value } : {})

const areStrings = (values: readonly unknown[]): boolean => values.every((value) => typeof value === 'string')

/** Parses a line of a journal. Returns an empty record if the line is not valid JSON. */
export function parseFields(line: string): Fields {
  return attempt(() => asFields(JSON.parse(line))) ?? {}
}

function isHeader({ id, kind, ensemble, members, startedAt, by, plan }: Fields): boolean {
  if (!Array.isArray(members) || !Array.isArray(asFields(plan).steps)) return false
  return areStrings([id, kind, ensemble, startedAt, ...members]) && isAuthor(asFields(by))
}

function isAuthor({ user, host, pid, startedAt }: Fields): boolean {
  return areStrings([user, host, startedAt]) && Number.isInteger(pid)
}

function isEntry({ at, event, by, outcome, step, detail }: Fields): boolean {
  if (event === 'resume') return areStrings([at]) && isAuthor(asFields(by))
  if (!areStrings([at, detail])) return false
  if (event === 'end') return outcome === 'done' || outcome === 'aborted'
  return ['begin', 'done', 'failed', 'note'].includes(event as string) && Number.isInteger(step)
}
