/* Checks the output that a page shows. With ZKOPS_RECORD=1, it replaces output that is missing or stale. */
import { writeFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { expect } from 'vitest'
import { ROOT } from '../cli/run.ts'
import { staleReason } from './compare.ts'
import { codeBlocks, readPage, type ShownOutput } from './examples.ts'

export class RecordedPage {
  readonly #page: string
  readonly #records: boolean
  /** How often each command has been compared. A page may show one several times, such as refused and then applied. */
  readonly #runs = new Map<string, number>()

  constructor(page: string, records = process.env.ZKOPS_RECORD === '1') {
    this.#page = page
    this.#records = records
  }

  /** Compares `printed` with the next example of `command`, and returns the problem, if any. */
  compare(command: string, printed: string): string | undefined {
    const run = this.#runs.get(command) ?? 0
    const shown = this.#outputsOf(command)[run]
    if (shown === undefined) return `${this.#page} has no further example of: ${command}`
    this.#runs.set(command, run + 1)

    const reason = staleReason(shown.lines, printed)
    if (reason === undefined) return undefined
    if (!this.#records) {
      return `${this.#page}:${shown.start + 1}: ${reason}\nZKOPS_RECORD=1 records this output:\n$ ${command}\n${printed}`
    }
    this.#replace(shown, printed)
    return undefined
  }

  /** Fails the test for stale output, but lets it continue, so that one run reports all examples. */
  expectOutput(command: string, printed: string): void {
    expect.soft(this.compare(command, printed)).toBeUndefined()
  }

  /** The commands with output that the documents test does not run, and that have not been compared yet. */
  pending(): readonly string[] {
    return codeBlocks(readPage(this.#page))
      .filter(({ marks }) => marks['not run'] !== undefined)
      .flatMap(({ examples }) => examples.map(({ command }) => command))
      .filter((command) => this.#outputsOf(command).length > (this.#runs.get(command) ?? 0))
  }

  /** Reads the page again, because a recording moves the lines after it. */
  #outputsOf(command: string): readonly ShownOutput[] {
    return codeBlocks(readPage(this.#page))
      .flatMap(({ examples }) => examples)
      .filter((example) => example.command === command)
      .flatMap(({ output }) => output ?? [])
  }

  #replace({ lines, start, indent }: ShownOutput, printed: string): void {
    const printedLines = printed.trim() === '' ? [] : printed.trimEnd().split('\n')
    const pageLines = readPage(this.#page).split('\n')
    pageLines.splice(start, lines.length, ...printedLines.map((line) => `${indent}${line}`.trimEnd()))
    writeFileSync(resolve(ROOT, this.#page), pageLines.join('\n'))
  }
}
