/* A remedy that promotes, deletes or forces needs a precondition, which only a specific finding can know. */
import { expect, test } from 'vitest'
import { CLICKHOUSE_FINDINGS } from '../../src/apps/clickhouse/findings.ts'
import { APP_FINDINGS } from '../../src/apps/findings.ts'
import { PATRONI_FINDINGS } from '../../src/apps/patroni/findings.ts'
import { PULSAR_FINDINGS } from '../../src/apps/pulsar/findings.ts'
import { shell, sql } from '../../src/apps/quoting.ts'
import { SOLR_FINDINGS } from '../../src/apps/solr/findings.ts'

const DESTRUCTIVE =
  /\b[Dd]elete\b|DELETE|DROP|KILL|FORCE|zk rm|znode rm|decommission|autoSkip|reset-cursor|patronictl (failover|reinit|remove|resume)/

test('no general remedy promotes, deletes or forces', () => {
  const all = { ...APP_FINDINGS, ...CLICKHOUSE_FINDINGS, ...PATRONI_FINDINGS, ...PULSAR_FINDINGS, ...SOLR_FINDINGS }
  const advice = Object.values(all).map(({ remedy }) => remedy.replaceAll(/Do not [^.]*\./g, ''))
  expect(advice.filter((text) => DESTRUCTIVE.test(text))).toEqual([])
})

test('a value is quoted as one shell word or one SQL literal', () => {
  expect(shell`rm ${'/a'} ${"b'; touch X"}`).toBe(String.raw`rm /a 'b'\''; touch X'`)
  expect(sql`DROP ${"a\\'b"}`).toBe(String.raw`DROP 'a\\\'b'`)
})
