import { describe, expect, test } from 'vitest'
import { clockOffsets, logZone } from '../../../../src/operations/diagnose/collect/clocks.ts'
import { excerptsOf, type Period } from '../../../../src/operations/diagnose/collect/excerpt.ts'

const NOW = Date.parse('2026-07-01T12:00:00Z')
const HOUR = 3_600_000

describe('clock offsets', () => {
  const ahead = (ms: number, loginMs = 200) => ({ minMs: ms, maxMs: ms + loginMs })

  test('only the clock that differs is corrected', () => {
    expect(clockOffsets([ahead(-4), ahead(90_000), undefined, ahead(-9)])).toEqual([0, 90_000, null, 0])
  })

  test('the local clock is not the reference if most members agree with each other', () => {
    expect(clockOffsets([ahead(HOUR), ahead(HOUR - 7), ahead(HOUR - 5000)])).toEqual([0, 0, -5000])
  })

  test('delayed output is not mistaken for a clock offset', () => {
    expect(clockOffsets([ahead(0), ahead(-6000, 7000), ahead(0)])).toEqual([0, 0, 0])
  })
})

test.each([
  [['Asia/Shanghai'], ['/usr/share/zoneinfo/Etc/UTC'], '+0000', 'Asia/Shanghai'],
  [[undefined], ['../usr/share/zoneinfo/Europe/Berlin'], '+0200', 'Europe/Berlin'],
  [[undefined], ['Etc/UTC'], '-0330', '-03:30'],
  [[undefined], [], '', null],
])('the zone of a JVM with %j on a host with %j and %j is %s', (ofJvm, ofHost, offset, expected) => {
  expect(logZone(ofJvm, ofHost, offset, NOW)).toBe(expected)
})

describe('the excerpt of a log', () => {
  const record = (clock: string): string => `2026-07-01 ${clock}:00,000 [myid:1] - INFO  [main:A@1] - at ${clock}\n`
  const excerpts = (text: string, modifiedMs: number | undefined, period: Partial<Period> = {}) =>
    excerptsOf([{ source: '/a.log', name: 'a.log', text, isTruncated: false, modifiedMs }], {
      sinceMs: NOW - HOUR,
      nowMs: NOW,
      timeZone: 'UTC',
      keepsLastLines: false,
      ...period,
    })

  test('keeps output without a timestamp, in a named zone', () => {
    const text = 'Error: Could not create the Java Virtual Machine.\n'
    expect(excerpts(text, undefined, { timeZone: 'Europe/Berlin' })).toMatchObject([{ text }])
  })

  test("starts at the first record of the period, in the member's zone", () => {
    const text = `${record('12:30')}\tat old\n${record('13:31')}\tat new\n`
    expect(excerpts(text, undefined, { timeZone: 'Europe/Berlin' })).toMatchObject([
      { text: `${record('13:31')}\tat new\n` },
    ])
  })

  test("takes the zone from the time of the last write if the host's is not that of the log", () => {
    const text = `${record('03:00')}${record('04:50')}`
    expect(excerpts(text, NOW - 600_000)).toMatchObject([{ text: record('04:50'), timeZone: '-07:00' }])
  })

  test('keeps recent output without a time', () => {
    const failure = 'Error: Could not create the Java Virtual Machine.\n'
    expect(excerpts(`${record('01:07')}${failure}`, NOW)).toMatchObject([{ text: failure }])
  })

  test('keeps the end of an older log only for a server that is down', () => {
    const [text, modified] = [record('01:07'), Date.parse('2026-07-01T01:07:00Z')]
    expect(excerpts(text, modified)).toEqual([])
    expect(excerpts(text, modified, { keepsLastLines: true })).toMatchObject([{ text, isOlder: true }])
  })

  test('is empty for a transaction log', () => {
    expect(excerpts('ZKLG\0\0\0\x02data', NOW, { keepsLastLines: true })).toEqual([])
  })
})
