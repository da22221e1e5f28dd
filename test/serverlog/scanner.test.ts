import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { fromChunks } from '../../src/io/pieces.ts'
import { explain } from '../../src/operations/meta/explain.ts'
import { ADVICE } from '../../src/serverlog/advice/index.ts'
import { EventStore, MAX_EVENTS } from '../../src/serverlog/event-store.ts'
import type { LogEvent } from '../../src/serverlog/events.ts'
import { parseLine } from '../../src/serverlog/layout.ts'
import { scanLog, WINDOW_BYTES } from '../../src/serverlog/read.ts'
import { CLIENT_FAULTS } from '../../src/serverlog/rules/client.ts'
import { LITERALS, RULES } from '../../src/serverlog/rules/index.ts'
import { LiteralSearch, MIN_LITERAL_BYTES } from '../../src/serverlog/search.ts'

const SEED = { seed: 30, numRuns: 150 }

async function scan(text: string, store = new EventStore()): Promise<readonly LogEvent[]> {
  await scanLog('-', fromChunks([Buffer.from(text)].values()), { store, zone: undefined, year: 2026 })
  return store.all()
}

function line(second: number, message: string): string {
  const time = new Date(Date.UTC(2026, 0, 1) + 1000 * second).toISOString().slice(0, 19).replace('T', ' ')
  return `${time},000 [myid:1] - WARN  [main:Class@1] - ${message}\n`
}

test('non-breaking spaces give the same events, wherever a window ends', async () => {
  const message =
    'fsync-ing the write ahead log in SyncThread:1 took 2100ms which will adversely effect operation latency'
  for (const padding of [0, WINDOW_BYTES - 11, WINDOW_BYTES - 12]) {
    const log = `${'\n'.repeat(padding)}${line(1, message)}`
    const textsOf = async (text: string) => (await scan(text)).map((event) => [event.kind, event.line, event.text])
    expect(await textsOf(log.replaceAll(' ', '\u00a0'))).toEqual(await textsOf(log))
    expect(await textsOf(log)).not.toEqual([])
  }
})

test('every rule has a searchable literal and declared codes', async () => {
  expect(LITERALS.filter((literal) => literal.length < MIN_LITERAL_BYTES || /["/<>&\\]/.test(literal))).toEqual([])
  for (const code of new Set([
    ...RULES.flatMap(({ code, startCode, alternatives = [] }) => [code ?? [], startCode ?? [], alternatives].flat()),
    ...ADVICE.flatMap(({ code, codes }) => [code ?? [], codes].flat()),
    ...CLIENT_FAULTS.map(({ code }) => code),
  ])) {
    expect((await explain(code)).code).toBe(code)
  }
})

test('the search finds what indexOf finds, at every alignment', { tags: ['slow'] }, async () => {
  const piece = fc.oneof(
    fc.constantFrom(...LITERALS),
    fc.constantFrom(...LITERALS).map((literal) => literal.slice(0, -1)),
    fc.string(),
  )
  await fc.assert(
    fc.property(fc.array(piece, { maxLength: 30 }), (pieces) => {
      const text = pieces.join('')
      const words = new Int32Array(Math.ceil(text.length / 4))
      const bytes = new Uint8Array(words.buffer, 0, text.length)
      bytes.set(Buffer.from(text, 'latin1'))
      const found = new Set<string>()
      new LiteralSearch(LITERALS, words).scan(words, bytes, 0, text.length, (literal) => found.add(LITERALS[literal]!))
      expect([...found].sort()).toEqual(LITERALS.filter((literal) => text.includes(literal)).sort())
    }),
    SEED,
  )
})

test('a record is one event with its line number, wherever a window ends in it', { tags: ['slow'] }, async () => {
  const record = `${line(1, 'Cannot open channel to 3 at election address zk3:3888')}java.net.UnknownHostException: zk3\n\tat a.B.c(B.java:1)\n`
  const filler = `${'x'.repeat(1023)}\n`
  for (const kibibytes of [WINDOW_BYTES / 1024 - 17, WINDOW_BYTES / 1024 - 1]) {
    for (let shift = 840; shift < 1030; shift += 5) {
      const events = await scan(`${filler.repeat(kibibytes)}${'y'.repeat(shift)}\n${record}${filler.repeat(40)}`)
      expect(events).toMatchObject([{ kind: 'peer-unresolved', peer: 3, line: kibibytes + 3, count: 1 }])
    }
  }
})

test('arbitrary mixtures of messages, wrappers and bytes give valid events', { tags: ['slow'] }, async () => {
  const fragments = [
    '\n',
    '\n\tat ',
    '{"log":"',
    '"}',
    line(0, '').trim(),
    '[myid:7]',
    '9999-99-99 99:99:99,999 ',
    'Caused by: ',
    '\0',
    '[pod/a/b] ',
    '\r',
    '> (a+[ ',
    'ERROR ',
    'java.io.IOException: ',
    'ClientCnxn ',
  ]
  const piece = fc.oneof(fc.constantFrom(...LITERALS), fc.constantFrom(...fragments), fc.string({ unit: 'binary' }))
  await fc.assert(
    fc.property(fc.array(piece, { maxLength: 60 }), async (pieces) => {
      const text = pieces.join('')
      for (const event of await scan(text)) {
        expect(event.line).toBeLessThanOrEqual(text.split(/\r\n?|\n/).length)
        expect(Number.isNaN(event.time) || new Date(event.time).getUTCFullYear() < 10_000).toBe(true)
      }
    }),
    SEED,
  )
})

test('repeats are merged without losing their count', { tags: ['slow'] }, async () => {
  const events = await scan(
    Array.from({ length: 20_000 }, (_, i) => line(i * 7, `Too many connections from /10.0.0.1 - max is 60`)).join(''),
  )
  expect(events.length).toBeLessThanOrEqual(500)
  expect(events.reduce((sum, { count }) => sum + count, 0)).toBe(20_000)
})

test('above the limit, the oldest changes of state are dropped and counted', { tags: ['slow'] }, async () => {
  const store = new EventStore()
  const events = await scan(Array.from({ length: MAX_EVENTS + 10 }, (_, i) => line(i, 'LOOKING')).join(''), store)
  expect(events.length).toBeLessThan(MAX_EVENTS)
  expect(events.length + store.dropped).toBe(MAX_EVENTS + 10)
  expect(events.at(-1)!.line).toBe(MAX_EVENTS + 10)
})

test.each([
  ['2026-01-02T02:04:05.700000000Z 2026-01-02 03:04:05,678 [myid:1] - INFO x', '', 3_600_000],
  ['2026-01-02T03:04:05+05:30 zk1 java[7]: [2026-01-02 03:04:05,678] INFO x', 'zk1 java[7]', 19_800_000],
  ['Fri 2026-01-02 03:04:05 UTC zk1 java[7]: 2026-01-02 03:04:05,678 INFO x', 'zk1 java[7]', 0],
  ['Jan  2 03:04:05 zk1 zookeeper: 2026-01-02 03:04:05,678 INFO x', 'zk1 zookeeper', Number.NaN],
  ['zk1_1  | 2026-01-02 03:04:05,678 INFO x', 'zk1_1', Number.NaN],
  ['2026-01-02T03:04:05,678 [myid:1] - INFO x', '', Number.NaN],
  ['2026-01-02T03:04:05.678-0800 [main] INFO x', '', -28_800_000],
  ['zookeeper.log:17:2026-01-02 03:04:05,678 INFO x', '', Number.NaN],
  ['INFO  [2026-01-02 03:04:05.678] x', '', Number.NaN],
])('the time, zone and origin of %s', (raw, tag, offset) => {
  expect(parseLine(raw, () => 2026)).toMatchObject({ tag, offset, clock: Date.parse('2026-01-02T03:04:05.678Z') })
})

test.each([
  ['Dec 25', '2019-12-25', 'Dec 26', '2019-12-26'],
  ['Dec 31', '2019-12-31', 'Jan  1', '2020-01-01'],
  ['Jan  1', '2020-01-01', 'Dec 31', '2019-12-31'],
])(
  'after %s of %s, a syslog line of %s is dated %s, regardless of the file time',
  async (day, date, otherDay, expected) => {
    const events = await scan(
      `${day} 03:04:05 zk1 java[7]: ${date} 03:04:05,678 [myid:1] - INFO  [main:Class@1] - LOOKING\n` +
        `${otherDay} 03:04:05 zk2 java[8]: LEADING\n`,
    )
    expect(events.find(({ kind }) => kind === 'leading')?.time).toBe(Date.parse(`${expected}T03:04:05Z`))
  },
)
