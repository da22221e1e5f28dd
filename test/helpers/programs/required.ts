import { mkdirSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'vitest'
import { findProgram } from '../../../src/sandbox/programs.ts'

/**
 * A test that another program judges; .ci/tools installs all of them. Where one is missing the test is left out on a
 * developer's machine, and fails in the gate.
 */
export function testWith(program: string) {
  return test.runIf(shouldTestWith(program))
}

export const shouldTestWith = (program: string): boolean =>
  process.env.CI !== undefined || findProgram(program) !== undefined

/** Makes a folder to be the PATH of a machine that has these programs and no others. */
export function createPathDirectory(folder: string, programs: readonly string[]): string {
  mkdirSync(folder)
  for (const program of programs) symlinkSync(findProgram(program)!, join(folder, program))
  return folder
}
