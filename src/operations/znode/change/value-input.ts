/* Reads the value for "znode create" and "znode set". */
import { isUtf8 } from 'node:buffer'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { temporaryDirectory } from '../../../io/temporary-directory.ts'
import { ZkopsError } from '../../../support/errors.ts'
import { LIMITS, readBounded, readBoundedInput } from '../../../support/limits.ts'
import { baseName } from '../../../support/znode-path.ts'

const NEWLINE = 0x0a
const MAX_FILE_NAME_LENGTH = 100

/** The flags that supply a value. */
export interface ValueSource {
  /** `-` is standard input. */
  readonly argument: string | undefined
  /** The value of --data, which is always literal. */
  readonly data?: string | undefined
  readonly file: string | undefined
  readonly null: boolean
  readonly edit?: boolean
}

/** Returns null for --null, and undefined if no value is given or it is to be edited. Throws `usage` and `input.*`. */
export async function readValue(source: ValueSource, signal: AbortSignal): Promise<Uint8Array | null | undefined> {
  const { argument, file } = source
  const text = argument ?? source.data
  const specified = {
    DATA: argument !== undefined,
    '--data': source.data !== undefined,
    '--file': file !== undefined,
    '--null': source.null,
    '--edit': source.edit,
  }
  const givenSources = Object.entries(specified).flatMap(([name, isGiven]) => (isGiven ? name : []))
  if (givenSources.length > 1) {
    throw new ZkopsError('usage', `${givenSources.join(' and ')} cannot be combined: pass one source of data`)
  }

  if (source.null) return null
  if (file !== undefined || argument === '-') return readInput(file ?? '-', signal)
  // Node replaces the bytes of an argument that are not UTF-8 with U+FFFD, so such a value is already corrupt.
  if (text?.includes('\ufffd')) {
    throw new ZkopsError('usage', 'invalid DATA: expected UTF-8 text', { hint: 'Pass binary data with --file.' })
  }
  return text === undefined ? undefined : Buffer.from(text)
}

async function readInput(file: string, signal: AbortSignal): Promise<Uint8Array> {
  const data = await readBoundedInput(file, LIMITS.znodeValue, signal)
  if (data.length === 0) throw emptyValueError(file === '-' ? 'standard input' : file)
  return data
}

/** A command that failed leaves its pipe or file empty, so only an argument can ask for an empty value. */
export function emptyValueError(source: string): ZkopsError {
  return new ZkopsError('usage', `missing value: ${source} is empty`, {
    hint: "Pass a value. To store an empty one, pass '' as the value to set, put or create.",
  })
}

/** Returns the value as the editor has saved it. Throws `usage` for binary data, and `refused` if the editor fails. */
export async function editValue(path: string, value: Uint8Array | null): Promise<Uint8Array | null> {
  const before = Buffer.from(value ?? [])
  if (!isUtf8(before) || before.includes(0)) {
    throw new ZkopsError('usage', `cannot edit ${path}: its value is binary`, {
      hint: 'Save it with "zkops znode get", change the file, and pass it with --file.',
    })
  }

  const editor = process.env.EDITOR || process.env.VISUAL || 'vi'
  await using temporary = await temporaryDirectory('zkops-edit-')
  const name = baseName(path).replaceAll(/[^\w.-]/g, '_')
  const file = join(temporary.directory, name.slice(0, MAX_FILE_NAME_LENGTH) || 'root')
  await writeFile(file, before, { mode: 0o600 })

  // EDITOR may contain arguments, so a shell runs it. The editor draws on stderr, because stdout carries the result.
  const child = spawn('/bin/sh', ['-c', `${editor} "$1"`, 'sh', file], { stdio: [0, 2, 2] })
  const [code, signal] = await once(child, 'exit')
  if (code !== 0) {
    throw new ZkopsError('refused', `the editor "${editor}" failed (${signal ?? `exit code ${code}`})`, {
      hint: 'No changes were made. Set EDITOR to a program that waits until the file is saved.',
    })
  }

  const saved = readBounded(file, LIMITS.znodeValue)
  // Most editors append a final newline, which would break values such as numbers and addresses. It is removed unless
  // the old value had one.
  const after = saved.at(-1) === NEWLINE && before.at(-1) !== NEWLINE ? saved.subarray(0, -1) : saved
  // An unchanged value is returned as it was, so that null data stays null.
  return after.equals(before) ? value : after
}
