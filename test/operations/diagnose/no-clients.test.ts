import { expect, test } from 'vitest'
import { noClientsAdvice } from '../../../src/operations/diagnose/live/no-clients.ts'

const IDLE = { host: 'zk1', clientPort: 2181, isIdle: true }

const adviceFor = (members, kind = 'host', status = 'ok') =>
  noClientsAdvice({ members, checks: [{ code: 'health.client-port', status }] }, { source: { kind } })

test('an ensemble without clients gets a check from outside, unless zkops has made one', () => {
  expect(adviceFor([IDLE])).toContain('"zkops health check --connect zk1:2181"')
  expect(adviceFor([IDLE], 'inventory', 'unknown')).toBe(adviceFor([IDLE]))
  expect(adviceFor([IDLE], 'inventory')).toBeUndefined()
})

test.each([
  ['a client', [IDLE, { ...IDLE, isIdle: false }]],
  ['only a loopback address', [{ ...IDLE, host: '127.0.0.1' }]],
  ['no plaintext port', [{ ...IDLE, clientPort: null }]],
])('an ensemble with %s gets no such advice', (_, members) => {
  expect(adviceFor(members)).toBeUndefined()
})

test('an unready pod explains the lack of clients', () => {
  const checks = [{ code: 'health.pod-unready', status: 'warning' }]
  expect(noClientsAdvice({ members: [IDLE], checks }, { source: { kind: 'host' } })).toBeUndefined()
})
