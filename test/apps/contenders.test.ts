/* The events of a wait queue are the same whether only its front or all its contenders are evaluated. */
import { expect, test } from 'vitest'
import { electionTracker, lockTracker } from '../../src/apps/history/recipes.ts'
import { startReplay } from '../../src/apps/history/replay.ts'
import { OP } from '../../src/formats/txnlog/ops.ts'
import { OPEN_ACL, text, txn } from '../helpers/builders/log.ts'
import { seeded } from '../helpers/fixtures/fixtures.ts'

const CURATOR = `_c_${'0'.repeat(36)}-`
const KAZOO = 'a'.repeat(32)
const RECIPES = {
  'a mutex': [`/m/${CURATOR}lock-`, '/m/lock-'],
  'a read-write lock': [`/rw/${CURATOR}__READ__`, `/rw/${CURATOR}__WRIT__`, `/rw/${KAZOO}__rlock__`],
  "Curator's semaphore": [`/s/locks/${CURATOR}lock-`, '/s/locks/lock-', `/s/leases/${CURATOR}lease-`],
  "kazoo's semaphore": [`/k-__lock__/${KAZOO}__lock__`, `/k/${'b'.repeat(22)}`],
  'an election': [`/e/${CURATOR}latch-`],
}

/** Includes what recipes rarely do: old sequence numbers, repeated creates, and deletes by other sessions. */
function randomHistory(prefixes, random) {
  const below = (count) => Math.floor(random() * count)
  const paths = []
  const operation = (step) => {
    const roll = below(10)
    if (roll >= 5 && paths.length > 0) {
      const at = below(2) * below(paths.length)
      if (roll === 5) return [OP.setData, { kind: 'setData', path: paths[at], data: text(`id${step}`), version: 1 }]
      return [OP.delete, { kind: 'delete', path: paths.splice(at, 1)[0] }]
    }
    const sequence = String(roll === 0 ? below(step) : step).padStart(10, '0')
    const path = text(prefixes[below(prefixes.length)] + sequence)
    paths.push(path)
    return [OP.create, { kind: 'create', path, data: null, acl: OPEN_ACL, ephemeral: true, parentCversion: -1 }]
  }
  const record = (step) => {
    const roll = below(20)
    if (roll === 0) return [OP.closeSession, { kind: 'closeSession', paths: null, hasBody: false }]
    if (roll > 3) return operation(step)
    const ops = [step, step, step].map(operation).map(([type, body]) => ({ type, body }))
    return [OP.multi, { kind: 'multi', ops }]
  }
  return Array.from({ length: 100 }, (_, i) => txn(BigInt(i + 1), ...record(i), { session: BigInt(1 + below(4)) }))
}

function eventsOf(txns, hasWaitQueue) {
  const events = []
  const trackers = [lockTracker(), electionTracker(undefined)].map((tracker) => ({ ...tracker, hasWaitQueue }))
  const replay = startReplay(trackers, (event) => events.push(event))
  replay.apply(txn(0n, OP.create, { kind: 'create', path: text('/k-__lock__'), data: null, ephemeral: false }))
  for (const one of txns) replay.apply(one)
  return events
}

test.each(Object.entries(RECIPES))('%s', (_, prefixes) => {
  for (let seed = 1; seed <= 4; seed++) {
    const txns = randomHistory(prefixes, seeded(seed))
    const expected = eventsOf(txns, false)
    expect(expected.length).toBeGreaterThan(20)
    expect(eventsOf(txns, true)).toEqual(expected)
  }
})

test('a handover evaluates a few contenders, however many wait', () => {
  const tracker = lockTracker()
  let mostNodes = 0
  const occupants = (group, nodes) => {
    mostNodes = Math.max(mostNodes, nodes.length)
    return tracker.occupants(group, nodes)
  }
  const replay = startReplay([{ ...tracker, occupants }], () => {})
  const paths = Array.from({ length: 200 }, (_, i) => text(`/m/lock-${String(i).padStart(10, '0')}`))
  for (const path of paths) replay.apply(txn(1n, OP.create, { kind: 'create', path, data: null, ephemeral: true }))
  for (const path of paths) replay.apply(txn(2n, OP.delete, { kind: 'delete', path }))
  expect(mostNodes).toBe(2)
})
