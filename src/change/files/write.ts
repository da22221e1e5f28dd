/* Writes generated files. A replaced file is kept beside the new one, and an identical file is not rewritten. */

import { existsSync } from 'node:fs'
import { stat } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { readBytes } from '../../config/files/server-view.ts'
import { redactConfigLines } from '../../config/shown-lines.ts'
import { outputRefusal } from '../../datadir/output-refusal.ts'
import { confirmedRename, confirmWritten } from '../../io/confirm.ts'
import { replaceFile } from '../../io/replace-file.ts'
import { type Change, LOSES_NOTHING, makePlan, refusedPreview, reversibleStep } from '../../support/change.ts'
import { isCode, systemErrorCode, writeFailure, ZkopsError } from '../../support/errors.ts'
import { realPathForWrite } from '../../support/owner/control.ts'
import { createFile, makeDirectories, ownerOfResult, removeFile, setAttributes } from '../../support/owner/fs.ts'
import { newFileDetail } from '../../support/plan-phrases.ts'
import { sha256 } from '../../support/sha256.ts'
import { quoted } from '../../support/shell-words.ts'

const HASH_CHARS = 8
const OWNER_AND_GROUP_BITS = 0o770

export interface FileDiff {
  readonly file: string
  /** All lines, without secrets. */
  readonly before: readonly string[]
  readonly after: readonly string[]
}

export interface PlannedFiles {
  readonly change: Change
  /** The diffs of existing files that will be replaced. */
  readonly diffs: readonly FileDiff[]
}

/**
 * Chooses the name under which the old content `before` is kept. If a file of that name has other content, a number is
 * appended, so that an edited backup is never overwritten.
 */
export function backupFileName(file: string, before: Uint8Array): string {
  const directory = dirname(realPathForWrite(file))
  const firstName = `${basename(file)}.before-${sha256(before).slice(0, HASH_CHARS)}`
  for (let copyNumber = 1; ; copyNumber++) {
    const name = copyNumber === 1 ? firstName : `${firstName}-${copyNumber}`
    if (!existsSync(join(directory, name)) || hasContent(join(directory, name), before)) return name
  }
}

/** The shell command that restores the old file. */
export function restoreCommand(file: string, backupName: string): string {
  return `mv ${quoted(join(dirname(file), backupName))} ${quoted(file)}`
}

/** `readBytes` returns the reason as a string if it cannot read the file. */
const wasRead = (result: Uint8Array | string): result is Uint8Array => typeof result !== 'string'

/** Whether the file currently has this content. A null content means that the file must not exist. */
function hasContent(file: string, content: Uint8Array | null): boolean {
  const result = readBytes(file)
  if (content === null) return result === 'missing'
  return wasRead(result) && Buffer.from(result).equals(content)
}

/** A planned write of one file. */
export interface Draft {
  readonly file: string
  readonly bytes: Uint8Array
  /** The current content, or null if the file does not exist. */
  readonly before: Uint8Array | null
  /** The name under which the old file is kept, or null if there is no old file. */
  readonly keep: string | null
  /** The mode of a new file (default: world-readable). */
  readonly mode?: number | undefined
  /** The content must not be world-readable, even if the file that it replaces is. */
  readonly secret?: boolean
}

/** Reads the file and plans its write. Returns undefined if it already has this content. Throws `input.unreadable`. */
export function draftOf(file: string, content: string | Buffer, mode?: number): Draft | undefined {
  const bytes = Buffer.from(content)
  const before = readBytes(file)
  if (before === 'missing') return { file, bytes, before: null, keep: null, mode }
  if (!wasRead(before)) {
    throw new ZkopsError('input.unreadable', `cannot replace ${file}: the existing file is unreadable`, { file })
  }
  if (bytes.equals(before)) return undefined
  return { file, bytes, before, keep: backupFileName(file, before) }
}

/** Throws `stopped.*`, or `refused.changed` if the file was modified concurrently and nothing has been written yet. */
export async function writeDraft(
  { file, bytes, before, keep, mode, secret }: Draft,
  filesWritten: number,
): Promise<void> {
  if (!hasContent(file, before)) {
    throw new ZkopsError(
      filesWritten === 0 ? 'refused.changed' : 'stopped.changed',
      `${file} was modified after it was read`,
      {
        file,
        hint: 'Run the command again.',
      },
    )
  }
  try {
    if (keep !== null) {
      // The replacement inherits the mode of the old file, so access for other users is removed first.
      if (secret) await setAttributes(realPathForWrite(file), { mode: (await stat(file)).mode & OWNER_AND_GROUP_BITS })
      return await replaceFile(file, bytes, keep)
    }
    await makeDirectories(dirname(file))
    await writeNewFile(file, bytes, mode ?? defaultMode(file, secret))
  } catch (error) {
    // A refusal would claim that nothing was written, so after the first file it is reported as a stop.
    if (filesWritten > 0 && isCode(error, 'refused.target-exists')) {
      throw new ZkopsError('stopped.changed', error.message, { file, hint: 'Run the command again.' })
    }
    const code = systemErrorCode(error)
    if (code === undefined || error instanceof ZkopsError) throw error
    throw new ZkopsError('stopped.output', `cannot write ${file}: ${writeFailure(code)}`, {
      file,
      cause: error,
      hint: 'Fix the cause and run the command again. Files that were already written are kept.',
    })
  }
}

function defaultMode(file: string, secret: boolean | undefined): number {
  if (file.endsWith('.sh')) return secret ? 0o700 : 0o755
  return secret ? 0o600 : 0o644
}

/** The file gets its name only when it is complete, because a server would start from a truncated zoo.cfg. */
async function writeNewFile(file: string, bytes: Uint8Array, mode: number): Promise<void> {
  const temporary = join(dirname(file), `.${basename(file)}.zkops-new`)
  await removeFile(temporary)
  const handle = await createFile(temporary, mode, ownerOfResult(mode))
  try {
    await handle.writeFile(bytes)
    await handle.sync()
    await confirmWritten(temporary, bytes.length)
    await confirmedRename(temporary, file)
  } finally {
    await handle.close()
    await removeFile(temporary)
  }
}

/** The shell command that undoes the write. */
function undoCommandFor({ file, keep }: Draft): string {
  return keep === null ? `rm ${quoted(file)}` : restoreCommand(file, keep)
}

/** `output` is the directory that contains all the files. */
export function createWriteChange(
  kind: string,
  drafts: readonly Draft[],
  base: Readonly<Record<string, unknown>>,
  output: string,
  findings: Change['findings'],
): Change {
  const undo = undoText(drafts, output)
  const plan = makePlan({
    kind,
    base,
    steps: drafts.map(({ file, bytes, keep }) =>
      keep === null
        ? reversibleStep('write', file, newFileDetail(bytes.length))
        : reversibleStep('replace', file, `the old file is kept as ${keep}`),
    ),
    loses: LOSES_NOTHING,
    undo,
  })
  const apply = async () => {
    for (const [i, draft] of drafts.entries()) await writeDraft(draft, i)
    const detail = `${drafts.length} files were read back and match`
    const verified = [{ check: 'files', ok: drafts.every(({ file, bytes }) => hasContent(file, bytes)), detail }]
    return { stepsDone: drafts.length, verified, journal: null, undo }
  }
  const refused = outputRefusal(drafts.map(({ file, bytes }) => ({ path: file, bytes: bytes.length })))
  return refused === null ? { plan, refused, findings, apply } : refusedPreview(plan, refused, findings)
}

function undoText(drafts: readonly Draft[], output: string): string {
  if (drafts.length === 0) return 'Nothing is changed.'
  return existsSync(output) ? drafts.map(undoCommandFor).join(' && ') : `rm -r ${quoted(output)}`
}

/** The diff of a replaced file. Empty for a new file. */
export function diffOf({ file, bytes, before }: Draft): readonly FileDiff[] {
  return before === null ? [] : [{ file, before: redactedLines(before), after: redactedLines(bytes) }]
}

export function redactedLines(bytes: Uint8Array): readonly string[] {
  return redactConfigLines(Buffer.from(bytes).toString('utf8').replace(/\n$/, '').split('\n'))
}
