import { mkdirSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'vitest'
import { findProgram } from '../../../src/sandbox/programs.ts'

/**
 * Declares a test that needs another program, which .ci/tools installs. Without the program, the test is skipped on a
 * developer's machine and fails in CI.
 */
export function testWith(program: string) {
  return test.runIf(shouldTestWith(program))
}

export const shouldTestWith = (program: string): boolean =>
  process.env.CI !== undefined || findProgram(program) !== undefined

/** Creates a directory that, as the whole PATH, provides only these programs. */
export function createPathDirectory(directory: string, programs: readonly string[]): string {
  mkdirSync(directory)
  for (const program of programs) symlinkSync(findProgram(program)!, join(directory, program))
  return directory
}
