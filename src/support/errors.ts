/* The error type of zkops, the conversion of system errors, and handlers for the failures that a caller expects. */

import type { BACKUP_ERRORS } from './codes/backup.ts'
import type { ENVIRONMENT_ERRORS, GENERAL_ERRORS, USAGE_ERRORS } from './codes/general.ts'
import type { INPUT_ERRORS } from './codes/input.ts'
import type { FILE_REFUSALS } from './codes/refused-files.ts'
import type { HISTORY_REFUSALS } from './codes/refused-history.ts'
import type { JOINER_REFUSALS } from './codes/refused-joiner.ts'
import type { RECONFIG_REFUSALS } from './codes/refused-reconfig.ts'
import type { ROLL_REFUSALS } from './codes/refused-roll.ts'
import type { ZNODE_REFUSALS } from './codes/refused-znode.ts'
import type { SERVER_ERRORS } from './codes/server.ts'
import type { STOPPED_ERRORS } from './codes/stopped.ts'

/**
 * The kind of a failure, which is the part of its code before the first dot. cli/exit-codes.ts maps it to an exit code:
 * usage 2, input 3, server and environment 4, refused 5, stopped 6, bug 70, interrupted 130.
 */
export type ErrorKind = 'usage' | 'input' | 'server' | 'environment' | 'refused' | 'stopped' | 'bug' | 'interrupted'

/** The codes declared in codes/. Only their types are imported, so no command loads the text. */
export type ErrorCode =
  | keyof typeof GENERAL_ERRORS
  | keyof typeof USAGE_ERRORS
  | keyof typeof ENVIRONMENT_ERRORS
  | keyof typeof INPUT_ERRORS
  | keyof typeof BACKUP_ERRORS
  | keyof typeof SERVER_ERRORS
  | keyof typeof STOPPED_ERRORS
  | keyof typeof FILE_REFUSALS
  | keyof typeof HISTORY_REFUSALS
  | keyof typeof JOINER_REFUSALS
  | keyof typeof ROLL_REFUSALS
  | keyof typeof ZNODE_REFUSALS
  | keyof typeof RECONFIG_REFUSALS

/** The names of the codes of one kind: `locked` for `refused.locked`. */
export type CodeName<Kind extends ErrorKind, Code = ErrorCode> = Code extends `${Kind}.${infer Name}` ? Name : never

/** One meaning of an ambiguous value, and the change to the command line that selects it. */
export interface Reading {
  /** A noun phrase. */
  readonly meaning: string
  readonly flags?: readonly string[]
  /** The unambiguous form of each typed number. */
  readonly spellings?: Readonly<Record<string, string>>
}

export interface ErrorDetails {
  /** One sentence that says what to do next. */
  readonly hint?: string | undefined
  /** The file that the message refers to. */
  readonly file?: string | undefined
  /** Byte position in `file` (after decompression). */
  readonly offset?: number | undefined
  readonly cause?: unknown
  /** The jute.maxbuffer with which the input may be readable. */
  readonly neededLimit?: number | undefined
  /** What the command line lacks. The CLI adds an example, and for `files` explains how to read a member's files. */
  readonly missing?: 'files' | 'argument' | undefined
  /** The hint is an example, so the CLI adds no other. */
  readonly hasExample?: boolean | undefined
  /** In place of a hint, the CLI prints the command for each. */
  readonly readings?: readonly Reading[] | undefined
}

/**
 * The only error type of zkops. An error stops the operation. A problem that can be collected instead is a Finding
 * (support/finding.ts).
 */
export class ZkopsError extends Error {
  readonly code: ErrorCode
  readonly hint: string | undefined
  readonly file: string | undefined
  readonly offset: number | undefined
  readonly neededLimit: number | undefined
  readonly missing: ErrorDetails['missing']
  readonly hasExample: boolean | undefined
  readonly readings: ErrorDetails['readings']

  /** `message`: one sentence that names the file, offset, server or key. */
  constructor(code: ErrorCode, message: string, details: ErrorDetails = {}) {
    super(message, details.cause === undefined ? undefined : { cause: details.cause })
    this.code = code
    this.hint = details.hint
    this.file = details.file
    this.offset = details.offset
    this.neededLimit = details.neededLimit
    this.missing = details.missing
    this.hasExample = details.hasExample
    this.readings = details.readings
  }

  override get name(): string {
    return 'ZkopsError'
  }
}

/** A command cannot begin, and the cause shows that the server is down. For a monitor, that is a verdict. */
export class ServerDownError extends ZkopsError {}

/** The kind of an error code: the part before the first dot. */
export function errorKind(code: ErrorCode): ErrorKind {
  return code.split('.', 1)[0] as ErrorKind
}

export function isCode(error: unknown, ...codes: readonly string[]): error is ZkopsError {
  return error instanceof ZkopsError && codes.includes(error.code)
}

export function isKind(error: unknown, kind: ErrorKind): error is ZkopsError {
  return error instanceof ZkopsError && errorKind(error.code) === kind
}

/** The `code` of a Node system error (`ENOENT`, `EPIPE`, …), or undefined. */
export function systemErrorCode(error: unknown): string | undefined {
  const code = (error as NodeJS.ErrnoException | null)?.code
  return typeof code === 'string' ? code : undefined
}

/** Each phrase completes a sentence that begins with the name of the file. */
const FILE_ERROR_PHRASES: Readonly<Record<string, string>> = {
  ENOENT: 'does not exist',
  ENOTDIR: 'is not a directory',
  EISDIR: 'is a directory',
  EACCES: 'cannot be opened: permission denied',
  EPERM: 'cannot be changed: operation not permitted',
  EROFS: 'is on a read-only file system',
  ENOSPC: 'cannot be written: no space left on device',
  EDQUOT: 'cannot be written: disk quota exceeded',
  EFBIG: 'cannot be written: file too large',
  EBUSY: 'cannot be replaced: it is a mount point or in use',
  EEXIST: 'already exists',
  EMFILE: 'cannot be opened: too many open files',
  ELOOP: 'cannot be opened: too many levels of symbolic links',
  ENAMETOOLONG: 'cannot be opened: the name is too long',
  EIO: 'cannot be read: input/output error',
}

/** Converts a file system error about `file` to an input error. Other errors are returned unchanged. */
export function fileError(error: unknown, file: string): unknown {
  const code = systemErrorCode(error)
  if (code === undefined || error instanceof ZkopsError) return error
  const description = FILE_ERROR_PHRASES[code]
  if (description === undefined) return error
  const isMissing = code === 'ENOENT' || code === 'ENOTDIR'
  return new ZkopsError(isMissing ? 'input.missing' : 'input.unreadable', `${file} ${description}`, {
    file,
    cause: error,
    hint: code === 'EACCES' ? 'Run the command as the owner of the file, or as root.' : undefined,
  })
}

const WRITE_FAILURE_REASONS: Readonly<Record<string, string>> = {
  ENOSPC: 'no space left on device',
  EDQUOT: 'disk quota exceeded',
  EFBIG: 'file too large',
  EACCES: 'permission denied',
  EPERM: 'operation not permitted',
  EROFS: 'read-only file system',
  ENOENT: 'no such file or directory',
  ENOTDIR: 'not a directory',
  EIO: 'input/output error',
}

/** Describes the code of a system error that a write has caused. */
export function writeFailure(code: string): string {
  return WRITE_FAILURE_REASONS[code] ?? code
}

/** The error that an operation throws when its AbortSignal fires. */
export function interrupted(): ZkopsError {
  return new ZkopsError('interrupted', 'Interrupted.')
}

/** The result of `action`, or undefined if it throws. */
export function attempt<T>(action: () => T): T | undefined {
  try {
    return action()
  } catch {
    return undefined
  }
}

/** The result of `action`, or undefined if it throws an error of the `expected` class. Other errors propagate. */
export function attemptUnless<T>(expected: new (...args: never[]) => Error, action: () => T): T | undefined {
  try {
    return action()
  } catch (error) {
    if (error instanceof expected) return undefined
    throw error
  }
}

/** The result of `action`, or undefined if it throws an error of this kind or with this code. */
export function unlessError<T>(expected: ErrorKind | ErrorCode, action: () => T): T | undefined {
  try {
    return action()
  } catch (error) {
    if (error instanceof ZkopsError && [error.code, errorKind(error.code)].includes(expected)) return undefined
    throw error
  }
}

/** Runs `action`, and converts its file system errors with `fileError`. */
export function withFileErrors<T>(file: string, action: () => T): T {
  try {
    return action()
  } catch (error) {
    throw fileError(error, file)
  }
}

/** A rejection handler that converts file system errors with `fileError`. */
export function throwFileError(file: string): (error: unknown) => Promise<never> {
  return (error) => Promise.reject(fileError(error, file))
}

/** A rejection handler that yields undefined for errors with one of these codes, and rethrows all others. */
export function ignoreCodes(...codes: readonly ErrorCode[]): (error: unknown) => Promise<undefined> {
  return (error) => (isCode(error, ...codes) ? Promise.resolve(undefined) : Promise.reject(error))
}

/** A rejection handler that yields undefined for errors of one of these kinds, and rethrows all others. */
export function ignoreKinds(...kinds: readonly ErrorKind[]): (error: unknown) => Promise<undefined> {
  return (error) => (kinds.some((kind) => isKind(error, kind)) ? Promise.resolve(undefined) : Promise.reject(error))
}

/** A rejection handler that yields undefined for a missing file, and converts other errors with `fileError`. */
export function ignoreMissing(file: string): (error: unknown) => Promise<undefined> {
  return (error) => (systemErrorCode(error) === 'ENOENT' ? Promise.resolve(undefined) : throwFileError(file)(error))
}

/** An error is fatal if it must end the command: an interruption, or anything but a `ZkopsError`, such as a bug. */
export function rethrowIfFatal(error: unknown): void {
  if (!(error instanceof ZkopsError) || error.code === 'interrupted') throw error
}

/** For work on one member or repository, where even an unexpected error must not end the command. Rethrows an abort. */
export function contained(error: unknown, signal: AbortSignal | undefined): ZkopsError {
  if (signal?.aborted || isCode(error, 'interrupted')) throw error
  if (error instanceof ZkopsError) return error
  return new ZkopsError('server.answer', `unexpected error: ${String(error)}`, { cause: error })
}

/** An error handler for optional evidence. */
export function nullUnlessFatal(error: unknown): null {
  rethrowIfFatal(error)
  return null
}
