/*
 * The full tier, in parts that resume: npm run test:full -- [--minutes N] [--shard I/N] [--reuse] [--summary] [FILES]
 * test/README.md describes the options and the exit codes.
 */
import { relative } from 'node:path'
import { parseArgs } from 'node:util'
import { createVitest, type TestSpecification } from 'vitest/node'
import { Part } from './part.ts'
import { type FileResult, readResult } from './results.ts'
import { filesOfShard, parseShard } from './shard.ts'
import { currentSources } from './sources.ts'
import { summarize } from './summary.ts'

const { values, positionals: filters } = parseArgs({
  allowPositionals: true,
  options: {
    minutes: { type: 'string', default: '30' },
    reuse: { type: 'boolean', default: false },
    shard: { type: 'string' },
    summary: { type: 'boolean', default: false },
  },
})

function fail(message: string): never {
  console.error(message)
  process.exit(2)
}

const minutes = Number(values.minutes)
if (!(minutes > 0 && minutes <= 10_000))
  fail(`invalid --minutes "${values.minutes}": expected a number above 0, up to 10000`)
const shard =
  parseShard(values.shard ?? '1/1') ??
  fail(`invalid --shard "${values.shard}": expected I/N with I from 1 to N, such as 2/4`)

process.env.ZKOPS_TEST_FULL = '1'
process.env.NODE_ENV ??= 'test'
const sources = currentSources()
const part = new Part(minutes * 60_000, sources)
const vitest = await createVitest('test', { watch: false, reporters: [part] })
const matching = await vitest.globTestSpecifications(filters)
if (matching.length === 0) fail(`no test file matches "${filters.join(' ')}"`)
if (shard.count > matching.length)
  fail(`invalid --shard "${values.shard}": more shards than test files (${matching.length})`)
const duplicate = matching.find((file, i) => matching.findIndex(({ moduleId }) => moduleId === file.moduleId) < i)
if (duplicate !== undefined)
  fail(`${relative('.', duplicate.moduleId)} is in two projects, but only one result per file can be stored`)
const files = filesOfShard(matching, shard)

const isOutdated = (result: FileResult | undefined): boolean =>
  result !== undefined && result.inputs !== sources.inputsOf(result.name)

/** Returns the result of a file if it counts for this run. */
function resultOf({ moduleId }: TestSpecification): FileResult | undefined {
  const result = readResult(moduleId)
  return result?.status !== 'interrupted' && (values.reuse || !isOutdated(result)) ? result : undefined
}

const pending = (): TestSpecification[] => files.filter((file) => resultOf(file) === undefined)

const outdated = pending().filter(({ moduleId }) => isOutdated(readResult(moduleId)))
if (outdated.length > 0 && filters.length === 0 && !values.reuse)
  console.log(
    `The results of ${outdated.length} files are from other sources and do not count. Pass --reuse to keep them.`,
  )

let incomplete: TestSpecification[] = []
if (!values.summary) {
  const start = Date.now()
  // Failed files come last, so that they cannot use up every part.
  const failed = files.filter((file) => resultOf(file)?.status === 'failed')
  await vitest.standalone()
  await part.run(vitest, filters.length > 0 ? [files] : [pending(), failed])
  // An earlier result does not stand in for a named file that this part did not reach.
  if (filters.length > 0) incomplete = files.filter((file) => (resultOf(file)?.endTime ?? 0) < start)
}
await vitest.close()

const remaining = new Set([...pending(), ...incomplete])
const results = files.flatMap((file) => (remaining.has(file) ? [] : (resultOf(file) ?? [])))
const names = [...remaining].map(({ moduleId }) => relative('.', moduleId))
const status = summarize(results, names, sources, values.shard)
const sourcesNow = currentSources()
if (files.some(({ moduleId }) => sourcesNow.inputsOf(moduleId) !== sources.inputsOf(moduleId)))
  console.log('The sources changed during this part.')
if (part.broken) console.log('An error occurred outside of the test files; see above.')
process.exitCode = status === 0 && part.broken ? 1 : status
await vitest.exit()
