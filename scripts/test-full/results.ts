/* The stored results of the full tier: the latest one of each test file, in the format of Vitest's JSON reporter. */
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join, relative } from 'node:path'

export const DEFERRED = 'The file is left for the next part.'
const DIRECTORY = 'tmp/full-run'

export interface TestResult {
  readonly fullName: string
  readonly status: 'passed' | 'failed' | 'skipped'
  readonly duration: number
  readonly failureMessages: readonly string[]
}

export interface FileResult {
  readonly name: string
  /** An interrupted file has no verdict. Its result only keeps the time that was too short for it. */
  readonly status: 'passed' | 'failed' | 'interrupted'
  /** The errors outside of tests, such as those of hooks. */
  readonly message: string
  readonly startTime: number
  readonly endTime: number
  readonly assertionResults: readonly TestResult[]
  /** The name of the sources that the file ran on. */
  readonly sources: string
  /** The result counts as long as the file's inputs have this hash. */
  readonly inputs: string
  /** The start time of the part that ran the file. */
  readonly part: number
  /** True if an earlier attempt on the same inputs failed. */
  readonly failedBefore: boolean
}

const pathOf = (file: string): string => join(DIRECTORY, `${encodeURIComponent(relative('.', file))}.json`)

export function readResult(file: string): FileResult | undefined {
  const path = pathOf(file)
  return existsSync(path) ? JSON.parse(readFileSync(path, 'utf8')) : undefined
}

export function writeResult(result: FileResult): void {
  const path = pathOf(result.name)
  mkdirSync(DIRECTORY, { recursive: true })
  writeFileSync(`${path}.new`, JSON.stringify(result))
  renameSync(`${path}.new`, path)
}
