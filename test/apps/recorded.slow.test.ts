/* zkops inspect, compared with what real applications answered at the same zxids. */
import { describe, expect, test } from 'vitest'
import { isRecord } from '../../src/support/is-record.ts'
import { expectValid } from '../helpers/assertions/schema.ts'
import { zkopsInProcess } from '../helpers/cli/in-process.ts'
import { type RecordedPoint, recordings } from '../helpers/fixtures/applications.ts'

type Entry = Readonly<Record<string, unknown>>

const RECORDINGS = recordings()
const ORDERED = new Set(['waiters', 'candidates', 'replicas'])
const IDENTITY = ['path', 'name', 'topic', 'partition', 'id', 'session', 'mode', 'port']
/** The answers of other applications are compared in test files of their own. */
const SUBCOMMANDS = ['locks', 'elections', 'queues', 'services', 'kafka', 'hbase', 'hdfs', 'yarn']

/** The findings that follow from an application's answer. */
const FINDINGS: Readonly<Record<string, (entry: Entry) => boolean>> = {
  'services.no-instances': ({ instances }) => (instances as readonly Entry[]).every(({ enabled }) => enabled === false),
  'kafka.offline': ({ offline }) => isFilled(offline),
  'kafka.under-replicated': ({ underReplicated }) => isFilled(underReplicated),
  'kafka.under-min-isr': ({ underMinIsr }) => isFilled(underMinIsr),
  'hdfs.no-active': ({ elected }) => elected === null,
  'hdfs.fencing': ({ elected, active }) => elected !== null && active === null,
}

function isFilled(list: unknown): boolean {
  return Array.isArray(list) && list.length > 0
}

/** Puts the lists whose order has no meaning into the order of `expected`. Nothing is added or dropped. */
function aligned(actual: unknown, expected: unknown, key = ''): unknown {
  if (isRecord(actual) && isRecord(expected)) {
    return Object.fromEntries(Object.entries(actual).map(([name, one]) => [name, aligned(one, expected[name], name)]))
  }
  if (!Array.isArray(actual) || !Array.isArray(expected) || ORDERED.has(key)) return actual
  const rest = [...actual]
  const matched = expected.flatMap((wanted) => {
    const index = rest.findIndex((one) => isSameEntry(one, wanted))
    return index === -1 ? [] : [aligned(rest.splice(index, 1)[0], wanted)]
  })
  return [...matched, ...rest]
}

function isSameEntry(actual: unknown, expected: unknown): boolean {
  if (!isRecord(actual) || !isRecord(expected)) return actual === expected
  return IDENTITY.every((field) => !(field in expected) || actual[field] === expected[field])
}

async function inspect(line: string, directory: string, ...flags: string[]) {
  const words = line.split(' ').filter((word) => word !== '')
  const { exitCode, stdout, stderr } = await zkopsInProcess(['inspect', ...words, directory, ...flags, '--json'])
  expect(exitCode, stderr).toBeLessThan(2)
  return { exitCode, result: JSON.parse(stdout) }
}

function entriesOf({ results }: RecordedPoint, command: string): readonly Entry[] {
  return Object.values(results[command] ?? {}).flat()
}

describe.each(Object.entries(RECORDINGS))('%s', (_application, { directory, moments }) => {
  const cases = moments.flatMap((moment) =>
    Object.keys(moment.results)
      .filter((line) => SUBCOMMANDS.includes(line.split(' ')[0]!))
      .map((line) => [line, moment.name, moment] as const),
  )

  test.each(cases)('inspect %s: %s', async (line, _name, moment) => {
    const { exitCode, result } = await inspect(line, directory, '--at', moment.at)
    const expected = { zxid: moment.at, ...moment.results[line] }
    expect(aligned(result, expected)).toMatchObject(expected)

    const findings = result.findings as readonly { code: string; severity: string; path: string }[]
    const due = Object.entries(FINDINGS)
      .filter(([code]) => code.startsWith(`${line}.`))
      .flatMap(([code, applies]) =>
        entriesOf(moment, line).flatMap((one) => (applies(one) ? [`${code} ${one.path}`] : [])),
      )
    const reported = findings.filter(({ code }) => code in FINDINGS).map(({ code, path }) => `${code} ${path}`)
    expect(reported.toSorted()).toEqual(due.toSorted())
    if (due.length === 0) expect(findings.filter(({ severity }) => severity === 'error')).toEqual([])
    expect(exitCode).toBe(findings.some(({ severity }) => severity !== 'info') ? 1 : 0)
    if (moment === moments.at(-1)) await expectValid(`inspect-${line.split(' ')[0]}`, result)
  })

  test.each(moments)('inspect detects these applications and no others: $name', async (moment) => {
    const { result } = await inspect('', directory, '--at', moment.at)
    const detected = (result.applications as readonly Entry[]).filter(({ kind }) => SUBCOMMANDS.includes(String(kind)))
    const expected = SUBCOMMANDS.flatMap((kind) => entriesOf(moment, kind).map(({ path }) => `${kind} ${path}`))
    expect(detected.map(({ kind, path }) => `${kind} ${path}`).toSorted()).toEqual(expected.toSorted())
  })
})
