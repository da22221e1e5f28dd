import { uptime } from 'node:os'
import { expect, test } from 'vitest'
import { ownHolder } from '../../../src/change/ensemble/lock-znode.ts'
import { stopRefusal } from '../../../src/change/member/gates.ts'
import {
  forgetfulStartRefusal,
  joinRefusal,
  keeperRefusal,
  otherEnsembleRefusal,
  setAsideRefusal,
} from '../../../src/change/member/join-gates.ts'
import { leaseRefusal } from '../../../src/change/member/lease.ts'
import { withoutOutsiders } from '../../../src/change/member/outsiders.ts'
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
  ['-', { ...upFor(90), isPortOpen: true, files: { answer: 'unknown' } }, 'unknown-fact'],
  ['-', { ...upFor(90), isPortOpen: true, files: { answer: 'unknown' }, isInCrashLoop: true }, undefined],
  ['-L-', { ...upFor(1), isInCrashLoop: true }, 'degraded'],
  ['-?-', { ...upFor(1), isPortOpen: true }, 'degraded'],
  ['-?-', { ...upFor(1), isPortOpen: true, failsToLoad: true }, undefined],
  ['-?-', { ...upFor(3600), isPortOpen: true, failsToLoad: true }, 'degraded'],
  ['-L-', { ...upFor(1), failsToLoad: true }, 'degraded'],
])('the stop of server 1 of %s, case %#', (states, more, code) => {
  const view = rollView({ states, ...more })
  const usual = { survey: { state: 'absent' }, isPortOpen: false, files: { answer: 'yes' }, accept: [] }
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

test('the pid of a lease is looked up only within its boot and PID namespace', () => {
  const codeFor = (scope, ageMs = 0) => {
    const own = ownHolder('data repair')
    const lease = JSON.stringify({ ...own, startedAt: '1', scope: scope && { ...own.scope, ...scope } })
    const entries = new Map([['/data/zkops-undo/.lease', { mtimeMs: 0 }]])
    return leaseRefusal({ lease, entries, nowMs: ageMs }, '/data')?.code
  }
  expect([codeFor({ namespace: 'pid:[1]' }), codeFor({ boot: 'other' })]).toEqual(Array(2).fill('refused.busy'))
  // Earlier releases recorded no scope.
  expect([codeFor({}), codeFor(undefined)]).toEqual([undefined, undefined])
  expect(codeFor({ boot: 'earlier' }, 1000 * uptime() + 60_000)).toBeUndefined()
})

const ONLY_FIRST = membershipOf(['server.1=zk1:2888:3888'], 'conf')

/** A view in which server 1 runs with only its own entry. */
function splitView(states) {
  const first = rollView({ states })
  first.overview.members[0].answer.membership = states[0] === 'A' ? null : ONLY_FIRST
  return withoutOutsiders({ first }).first
}

test.each([
  ['LLF', {}, undefined],
  ['ALF', {}, undefined],
  ['LLF', unsaved(false), 'forgetful'],
  ['L?-', {}, 'degraded'],
])('the stop of server 1 outside the quorum of %s, case %#', (states, more, code) => {
  const view = splitView(states)
  expect(view.members.map(({ isOutsider }) => isOutsider)).toEqual([true, undefined, undefined])
  const request = { member: view.members[0], survey: {}, files: { answer: 'yes' }, accept: [], ...more }
  expect(stopRefusal(view, request)?.code).toBe(code && `refused.${code}`)
})

test.each(['LLF', 'LF?', 'A--', 'LJ'])('no member of %s with one server list is outside the quorum', (states) => {
  const observer = { first: rollView({ states }) }
  expect(withoutOutsiders(observer)).toBe(observer)
})

test('a history is set aside only for a quorum that has znodes', () => {
  const specs = [{ states: '?LF' }, { states: '??-' }, { states: '?LF', metrics: { 2: { znode_count: 5 } } }]
  const codes = specs.map(rollView).map((view) => setAsideRefusal(view, view.members[0])?.code)
  expect(codes).toEqual([undefined, 'refused.no-leader', 'refused.other-command'])
})

test.each([
  [{}, undefined],
  [{ kept: [] }, 'refused.no-help'],
  [{ accept: [] }, 'refused.no-spare'],
  [{ lost: ['/new'] }, 'refused.loss'],
])('the resync of all other members with %j gives %s', (more, code) => {
  expect(keeperRefusal({ keeper: 3, kept: ['/app'], lost: [], ...DOWNTIME, ...more })?.code).toBe(code)
})

test.each([
  [rollView({ states: '-LF' }), {}, undefined],
  [rollView({ states: '-' }), { list: null }, undefined],
  [rollView({ states: '-LF' }), { list: null }, 'refused.membership'],
  [rollView({ states: '-?-' }), { list: ONLY_FIRST }, 'refused.membership'],
  [rollView({ states: '-LF' }), { conflicts: ['/own'] }, 'refused.data-differs'],
  [splitView('LLF'), {}, 'refused.other-command'],
])('the start of a member that may not share the history, case %#', (view, more, code) => {
  expect(joinRefusal(view, { member: view.members[0], conflicts: [], ...more })?.code).toBe(code)
})
