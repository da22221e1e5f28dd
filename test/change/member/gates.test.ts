import { expect, test } from 'vitest'
import { ownHolder } from '../../../src/change/ensemble/lock-znode.ts'
import { forgetfulStartRefusal, otherEnsembleRefusal, stopRefusal } from '../../../src/change/member/gates.ts'
import { leaseRefusal } from '../../../src/change/member/lease.ts'
import { membershipOf } from '../../../src/net/observe/membership.ts'
import { rollView } from '../../helpers/builders/roll-view.ts'

const unsaved = (isOnlyCopy) => ({ files: { answer: 'no', why: 'its log was deleted', isOnlyCopy } })
const upFor = (seconds) => ({ survey: { state: 'running', process: { startedAtMs: Date.now() - 1000 * seconds } } })
const DOWNTIME = { accept: ['downtime'] }

test.each([
  ['FLF', {}, undefined],
  ['LFF', {}, undefined],
  ['FLF-F', {}, undefined],
  ['FL-', {}, 'degraded'],
  ['FLS', {}, 'degraded'],
  ['FL-', DOWNTIME, 'degraded'],
  ['FL', {}, 'no-spare'],
  ['FL', DOWNTIME, undefined],
  ['A', {}, 'standalone'],
  ['A', DOWNTIME, undefined],
  ['A', { ...DOWNTIME, files: { answer: 'unknown', why: 'hidden' } }, 'unknown-fact'],
  ['A', { ...DOWNTIME, ...unsaved(true) }, 'forgetful'],
  ['FLF', unsaved(true), 'forgetful'],
  ['FLF', unsaved(false), undefined],
  ['?LF', unsaved(true), undefined],
  ['?--', unsaved(true), 'forgetful'],
  ['FLL', {}, 'two-leaders'],
  ['FLF', { synced: 1 }, 'not-synced'],
  ['OLF-', { observers: [1] }, undefined],
  ['--?', {}, undefined],
  ['--?', upFor(1), undefined],
  ['---', upFor(3600), 'degraded'],
  ['---', { survey: { state: 'unknown' }, isPortOpen: true }, 'degraded'],
  ['-L-', { survey: { state: 'unknown' } }, 'degraded'],
])('the stop of server 1 of %s, case %#', (states, more, code) => {
  const view = rollView({ states, ...more })
  const usual = { survey: { state: 'absent' }, isPortOpen: false, files: { answer: 'yes' }, accept: [], flags: '' }
  expect(stopRefusal(view, { ...usual, member: view.members[0], ...more })?.code).toBe(code && `refused.${code}`)
})

test('an emptied voter starts only while the others serve', () => {
  const codeFor = (states) => forgetfulStartRefusal(rollView({ states }), rollView({ states }).members[0])?.code
  expect(['-LF', '-?-', '-??'].map(codeFor)).toEqual([undefined, 'refused.no-leader', 'refused.no-leader'])
})

test('a host of another ensemble is refused, but not one with an outdated server list', () => {
  const codeFor = (...hosts) => {
    const list = membershipOf(
      hosts.map((host, i) => `server.${i + 1}=${host}:2888:3888`),
      'file',
    )
    return otherEnsembleRefusal(rollView({ states: '-LF' }), 1, list)?.code
  }
  expect(codeFor('0.0.0.0', 'test2', 'test3')).toBe('refused.wrong-member')
  expect(codeFor('zk1', 'old2', 'old3')).toBeUndefined()
})

test('a lease is refused until its process has ended or it has expired', () => {
  const codeFor = (holder, minutes = 0, lockedBy = undefined) => {
    const entries = new Map([['/data/zkops-undo/.lease', { mtimeMs: 0 }]])
    const lease = holder && JSON.stringify({ ...ownHolder('data repair'), ...holder })
    return leaseRefusal({ lease, entries, lockedBy, nowMs: minutes * 60_000 }, '/data')?.code
  }
  expect([codeFor({}), codeFor({ host: 'other' }, 14), codeFor(undefined, 0, '7')]).toEqual(
    Array(3).fill('refused.busy'),
  )
  expect([codeFor({ startedAt: '1' }), codeFor({ host: 'other' }, 16), codeFor('')]).toEqual(Array(3).fill(undefined))
})
