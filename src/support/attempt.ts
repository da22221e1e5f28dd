/* Handlers for the failures that a caller expects. */
import { type ErrorCode, fileError, isCode, systemErrorCode, ZkopsError } from './errors.ts'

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

/** A rejection handler that yields undefined for a missing file, and converts other errors with `fileError`. */
export function ignoreMissing(file: string): (error: unknown) => Promise<undefined> {
  return (error) => (systemErrorCode(error) === 'ENOENT' ? Promise.resolve(undefined) : throwFileError(file)(error))
}

/** An error handler for optional evidence: yields null for a `ZkopsError`. Rethrows `interrupted` and other errors. */
export function nullOnFailure(error: unknown): null {
  if (!(error instanceof ZkopsError) || error.code === 'interrupted') throw error
  return null
}
