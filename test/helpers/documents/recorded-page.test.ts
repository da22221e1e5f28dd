import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { scratchDirectory } from '../fixtures/volumes.ts'
import { staleReason } from './compare.ts'
import { RecordedPage } from './recorded-page.ts'

describe('the comparison', () => {
  test.each([
    ['a time', 'since 2026-12-27T20:45:03Z', 'since 2031-01-02T03:04:05Z'],
    ['an undo id', 'undo 2026-12-27T20-44-49-542Z-data-repair', 'undo 2031-01-02T03-04-05-006Z-data-repair'],
    ['a journal id', 'undo 20270102T062310Z-znode-d842f335', 'undo 20310304T000000Z-znode-1234567d'],
    ['skipped checks', '1 check passed (--verbose)', '7 checks passed; not checked: votes; set exec (--verbose)'],
    ['the leader and its uptime', 'leader 3 for 850 ms', 'leader 1 for 2 min'],
    ['an address', 'at 127.0.0.1:2181', 'at 192.0.2.10:23382'],
    ['zxids and sizes', 'log.f0 ends at 0xf9, 9 B, 7%', 'log.100000001 ends at 0x10000000a, 1.5 MiB, 93%'],
    ['a table row', '1  zk1:2181  leading    3.9.7  0  12', '1  zk1:2181    following  3.10.0  25  1,200'],
    ['the order of a roll', '1. restart  server 1 (zk1)', '1. restart  server 2 (zk2)'],
    ['a warning of a slow machine', 'prod: OK: up\nid  host', 'prod: WARNING: up\nwarning: slow\nid  host'],
    ['a slow canary', 'OK: 3 of 3 members passed', 'WARNING: 3 of 3 members passed, 1 of them too slowly'],
    ['omitted lines', 'a\n…\nd\n…', 'a\nb\nc\nd'],
    ['an omission in a line', 'undo with: rm …', 'undo with: rm -r members'],
  ])('ignores %s', (_, shown, printed) => {
    expect(staleReason(shown.split('\n'), printed)).toBeUndefined()
  })

  test.each([
    ['another word', 'loses: nothing', 'loses: everything'],
    ['another count of voters', '3 of 3 voters synced', '2 of 3 voters synced'],
    ['another setting', 'initLimit=20', 'initLimit=10'],
    ['a critical verdict', 'prod: OK', 'prod: CRITICAL'],
    ['a member that is down', '1  following', '1  down'],
    ['a new column', 'id  host', 'id  host  role'],
    ['another order', 'stop\n…\nstart', 'start\nstop'],
    ['a line that is printed only once', 'stop\nstop', 'stop'],
    ['other text beside an omission', 'undo with: rm …', 'undo with: mv a b'],
    ['text that matches only as a pattern', 'a.c', 'abc'],
    ['no output', 'done', ''],
  ])('rejects %s', (_, shown, printed) => {
    expect(staleReason(shown.split('\n'), printed)).toMatch(/missing or out of order/)
  })

  test('accepts a bare command only if it prints nothing', () => {
    expect([staleReason([], ''), staleReason([], 'done\n')]).toEqual([undefined, 'the page shows no output'])
  })
})

describe('a page', () => {
  function pageWith(text: string, records: boolean) {
    const file = join(scratchDirectory(), 'page.md')
    writeFileSync(file, text)
    return { page: new RecordedPage(file, records), read: () => readFileSync(file, 'utf8') }
  }

  test('reports stale output with its line, and stays unchanged', () => {
    const text = 'Text\n\n    $ zkops ls \\\n        /app\n    old\n'
    const { page, read } = pageWith(text, false)
    expect(page.compare('zkops ls /app', 'new\n')).toMatch(/page\.md:5: .*: old\n/)
    expect(page.compare('zkops ls /app', 'old\n')).toContain('no further example')
    expect(read()).toBe(text)
  })

  test('records missing and stale output, and keeps what still matches', () => {
    const { page, read } = pageWith('1. Step\n\n       $ a\n       $ a\n       old\n\n```\n$ b\nx\n…\n$ c\n```\n', true)
    page.compare('a', 'first\n\n  second\n')
    page.compare('a', 'new\n')
    page.compare('b', 'x\ny\n')
    page.compare('c', 'z\n')
    expect(read()).toBe(
      '1. Step\n\n       $ a\n       first\n\n         second\n       $ a\n       new\n\n```\n$ b\nx\n…\n$ c\nz\n```\n',
    )
  })

  test('lists the examples that a host test has yet to compare', () => {
    const { page } = pageWith('<!-- not run: on hosts -->\n\n    $ a\n    $ b\n\nText\n\n    $ c\n', false)
    page.compare('a', '')
    expect(page.pending()).toEqual(['b'])
  })
})
