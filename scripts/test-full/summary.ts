/* One summary of all parts of the full tier, as text and as tmp/full-run.json. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { relative } from 'node:path'
import type { FileResult, TestResult } from './results.ts'
import type { Sources } from './sources.ts'

export function duration(milliseconds: number): string {
  const seconds = Math.round(milliseconds / 1000)
  return seconds < 60 ? `${seconds} s` : `${Math.floor(seconds / 60)} min ${seconds % 60} s`
}

/** Adds up the time from the start of each part to its last result, so a killed part counts too. */
function elapsed(results: readonly FileResult[]): { parts: number; milliseconds: number } {
  const times = new Map<number, number>()
  for (const { part, endTime } of results) times.set(part, Math.max(times.get(part) ?? 0, endTime - part))
  return { parts: times.size, milliseconds: [...times.values()].reduce((a, b) => a + b, 0) }
}

function printList(title: string, lines: readonly string[]): void {
  if (lines.length > 0) console.log(`\n== ${title}\n${lines.join('\n')}`)
}

/** Prints the summary, writes the report and returns the exit code. */
export function summarize(
  results: readonly FileResult[],
  remaining: readonly string[],
  sources: Sources,
  shard: string | undefined,
): number {
  const nameOf = (file: FileResult): string => relative('.', file.name)
  const testsWith = (status: TestResult['status']): string[] =>
    results.flatMap((file) =>
      file.assertionResults.filter((test) => test.status === status).map((test) => `${nameOf(file)}: ${test.fullName}`),
    )
  const passed = testsWith('passed')
  const skipped = testsWith('skipped')
  const fileErrors = results.filter((file) => file.status === 'failed' && file.message !== '')
  const failed = [
    ...testsWith('failed'),
    ...fileErrors.map((file) => `${nameOf(file)}: ${file.message.split('\n')[0]}`),
  ]
  const reused = results.filter((file) => file.inputs !== sources.inputsOf(file.name))
  const { parts, milliseconds } = elapsed(results)

  printList('skipped', skipped)
  printList(
    'passed after a failure',
    results.filter((file) => file.status === 'passed' && file.failedBefore).map(nameOf),
  )
  printList('failed', failed)
  console.log(`\nsources: ${sources.name}`)
  if (shard !== undefined) console.log(`shard:   ${shard}`)
  for (const other of new Set(reused.map((file) => file.sources)))
    console.log(`reused:  ${reused.filter((file) => file.sources === other).length} files from sources ${other}`)
  console.log(`time:    ${duration(milliseconds)} in ${parts} ${parts === 1 ? 'part' : 'parts'}`)
  console.log(`files:   ${results.length} done, ${remaining.length} remaining`)
  console.log(`tests:   ${passed.length} passed, ${failed.length} failed, ${skipped.length} skipped`)
  const command = shard === undefined ? 'npm run test:full' : `npm run test:full -- --shard ${shard}`
  if (remaining.length > 0) console.log(`Run "${command}" again to continue.`)

  const report = {
    success: failed.length === 0 && remaining.length === 0,
    numTotalTests: passed.length + failed.length + skipped.length,
    numPassedTests: passed.length,
    numFailedTests: failed.length,
    numPendingTests: skipped.length,
    sources: sources.name,
    shard,
    parts,
    milliseconds,
    remaining,
    testResults: results,
  }
  mkdirSync('tmp', { recursive: true })
  writeFileSync('tmp/full-run.json', JSON.stringify(report))
  if (remaining.length > 0) return 3
  return report.success ? 0 : 1
}
