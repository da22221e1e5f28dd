/* config fmt: formats configuration files (config/format.ts), and keeps a backup next to each changed file. */

import {
  backupFileName,
  type FileDiff,
  type PlannedFiles,
  redactedLines,
  restoreCommand,
  writeDraft,
} from '../../change/files/write.ts'
import { readPipe } from '../../config/files/load.ts'
import { isProblem } from '../../config/files/problem.ts'
import { configsAt, readConfig, requireSettings } from '../../config/files/read-member.ts'
import { readBytes } from '../../config/files/server-view.ts'
import { formatConfig } from '../../config/format.ts'
import { lastEntries, type PropertiesFile, parseProperties } from '../../config/java/properties.ts'
import { javaTrim } from '../../config/java/values.ts'
import { outputRefusal } from '../../datadir/output-refusal.ts'
import { LOSES_NOTHING, makePlan, reversibleStep } from '../../support/change.ts'
import { sha256 } from '../../support/sha256.ts'

interface Draft extends FileDiff {
  readonly properties: PropertiesFile
  readonly bytes: Uint8Array
  /** The name of the backup. */
  readonly keep: string
}

/** Throws `input.*` for an unreadable file. */
export function planFmt(paths: readonly string[]): PlannedFiles {
  const files = paths.flatMap((path) => configsAt(path).map(({ file }) => file))
  const drafts = files.map(draftOf).filter(({ properties, bytes }) => !Buffer.from(bytes).equals(properties.bytes))
  const undo = drafts.map(({ file, keep }) => restoreCommand(file, keep)).join(' && ')
  const plan = makePlan({
    kind: 'config fmt',
    base: { files: Object.fromEntries(drafts.map(({ file, properties }) => [file, sha256(properties.bytes)])) },
    steps: drafts.map(({ file, keep }) => reversibleStep('rewrite', file, `the old file is kept as ${keep}`)),
    loses: LOSES_NOTHING,
    undo: undo || 'Nothing is changed.',
  })
  const apply = async () => {
    for (const [i, draft] of drafts.entries()) await writeDraft({ ...draft, before: draft.properties.bytes }, i)
    const detail = `${drafts.length} files read back with the same keys and values`
    const verified = [{ check: 'settings', ok: drafts.every(hasSameSettings), detail }]
    return { stepsDone: drafts.length, verified, journal: null, undo }
  }
  const outputs = drafts.map(({ file, bytes }) => ({ path: file, bytes: bytes.length }))
  const reclaimedBytes = 0
  const isInPlace = true
  const refused = outputRefusal(outputs, reclaimedBytes, isInPlace)
  return { change: { plan, refused, findings: [], apply }, diffs: drafts }
}

/** The result of formatting standard input. */
export interface FormattedText {
  readonly text: string
  /** @description The encoding in which servers read the file, and which reproduces its bytes. */
  readonly encoding: 'latin1'
}

/** Throws `input.*` for unreadable input. */
export async function formatStdin(signal: AbortSignal): Promise<FormattedText> {
  const member = readConfig('-', await readPipe('-', signal))
  return { text: Buffer.from(formatConfig(member.properties)).toString('latin1'), encoding: 'latin1' }
}

function draftOf(file: string): Draft {
  const member = readConfig(file)
  requireSettings(member)
  const { properties } = member
  const bytes = formatConfig(properties)
  const keep = backupFileName(file, properties.bytes)
  return { file, properties, bytes, keep, before: redactedLines(properties.bytes), after: redactedLines(bytes) }
}

/** Verifies that the written file has the same settings as the old one. */
function hasSameSettings({ file, properties }: Draft): boolean {
  const currentBytes = readBytes(file)
  if (isProblem(currentBytes)) return false
  return serializedSettings(parseProperties(currentBytes)) === serializedSettings(properties)
}

function serializedSettings(properties: PropertiesFile): string {
  const entries = [...lastEntries(properties).values()]
  return JSON.stringify(entries.map(({ key, value }) => [javaTrim(key), javaTrim(value)]))
}
