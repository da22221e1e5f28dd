import { expect, test } from 'vitest'
import type { MemberHealth } from '../../../src/ensemble/member-status.ts'
import type { EnsembleStatus } from '../../../src/operations/ensemble/status.ts'
import { createStyle } from '../../../src/render/common/style.ts'
import { ensembleSentence } from '../../../src/render/ensemble/sentence.ts'
import { ensembleStatusText, latencyText } from '../../../src/render/ensemble/status.ts'

test.each([
  [0, '0 ms'],
  [0.03, '0.03 ms'],
  [3.8333, '3.83 ms'],
  [12.46, '12.5 ms'],
  [340, '340 ms'],
  [999.6, '1000 ms'],
  [12_345.6, '12346 ms'],
])('formats a latency of %d as %s', (ms, text) => expect(latencyText(ms)).toBe(text))

function sentence(
  states: readonly MemberHealth['state'][],
  serving: number,
  hasQuorum: boolean,
  unseenVoters = 0,
): string {
  const members = states.map(
    (state) => ({ state, via: ['down', 'unknown'].includes(state) ? null : '4lw' }) as MemberHealth,
  )
  const quorum = { voters: 3, needed: 2, serving, canLose: Math.max(0, serving - 2) }
  return ensembleSentence({
    quorum,
    unseenVoters,
    moreVoters: false,
    hasQuorum,
    standalone: false,
    leader: 2,
    leaderUptimeMs: null,
    members,
  })
}

test('does not report quorum loss because of members in an unknown state', () => {
  expect(sentence(['following', 'leading', 'following'], 3, true)).toBe('3 of 3 voters synced; can lose 1; leader 2')
  expect(sentence(['looking', 'down', 'down'], 0, false)).toBe(
    '0 of 3 voters synced; quorum is lost: 2 are needed; no leader seen',
  )
  expect(sentence(['following', 'unknown', 'unknown'], 1, true, 2)).toBe(
    '1 of 3 voters synced, 2 not seen; no leader seen',
  )
  expect(sentence(['looking', 'unknown', 'unknown'], 0, false, 2)).toBe(
    '0 of 3 voters synced, 2 not seen; no leader seen',
  )
  expect(sentence(['looking', 'unknown', 'down'], 0, false, 1)).toContain('quorum is lost: 2 are needed')
  expect(sentence(['unknown', 'leading', 'unknown'], 3, true)).toBe('3 of 3 voters synced; can lose 1; leader 2')
  expect(sentence(['unknown', 'down', 'down'], 0, false)).toBe('no member responds')
})

test('a narrow terminal drops columns and names them', () => {
  const member = {
    id: 1,
    host: 'zk1.example.org',
    clientPort: 2181,
    role: 'participant',
    state: 'following',
    via: 'admin',
    version: '3.9.5',
    zxid: 0x100000020n,
    lag: 0,
    latencyMs: 7.62,
    outstanding: 0,
    connections: 12,
    znodes: 5,
    watches: 3,
    dataBytes: 238,
    uptimeMs: 120_000,
  }
  const quorum = { voters: 3, needed: 2, serving: 3, canLose: 1 }
  const whole = { quorum, unseenVoters: 0, hasQuorum: true, standalone: false, leader: 2, leaderUptimeMs: null }
  const status = { ensemble: 'prod', ...whole, members: [member], findings: [] } as unknown as EnsembleStatus
  const style = createStyle({ color: false, unicode: false })
  const lines = (width?: number) => ensembleStatusText(status, { style, width }).trimEnd().split('\n')
  expect(lines(80)).toEqual([
    'prod: 3 of 3 voters synced; can lose 1; no leader seen',
    'id  host                  state      version  lag  latency  waiting  clients',
    '1   zk1.example.org:2181  following  3.9.5    0    7.62 ms  0        12',
    'widen the terminal to see: role, zxid, znodes, watches, data, up, via',
  ])
  expect(lines()[1]).toMatch(/^id +host +role +state +version +zxid .* via$/)
  expect(lines()).toHaveLength(3)
  const literal = { ...status, members: [{ ...status.members[0]!, host: '::1' }] }
  expect(ensembleStatusText(literal, { style, width: undefined })).toContain(' [::1]:2181 ')
})
