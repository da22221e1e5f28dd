/* Locks, elections and queues in synthetic trees, for the cases that the recorded applications do not have. */
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { parseContender, parseItem } from '../../src/apps/recipes/names.ts'
import { lockWaitQueue } from '../../src/apps/recipes/wait-queue.ts'
import { inspectKind } from '../../src/operations/inspect/inspect.ts'
import { inspectAll } from '../../src/operations/inspect/overview.ts'
import { curator, hex32, offline, owned, suffix, writeTree } from '../helpers/builders/app-trees.ts'

const read = (kind, tree, root?: string) => inspectKind(kind, offline(writeTree(tree), root))
const sessions = (list) => list.map(({ session }) => session)
const lines = ({ entries }) => entries.map(({ path, holders, waiters }) => [path, sessions(holders), sessions(waiters)])
const frame = (...items: string[]) =>
  Uint8Array.of(0, 1, 0, 1, ...items.flatMap((item) => [1, 0, 0, 0, item.length, ...Buffer.from(item)]), 2)

describe('locks', () => {
  test("finds ZooKeeper's WriteLock at the root, ordered by sequence and not by session", async () => {
    const tree = { [`/x-9-${suffix(1)}`]: owned(9n), [`/x--5-${suffix(2)}`]: owned(-5n) }
    expect(lines(await read('locks', tree))).toEqual([['/', [9n], [-5n]]])
  })

  test("a Curator writer's re-entrant read lock is held, with its own or the writer's number", async () => {
    const tree = {
      [`/new/${curator('__WRIT__', 1)}`]: owned(1n),
      [`/new/${curator('__READ__', 1)}`]: owned(1n),
      [`/old/${curator('__WRIT__', 1)}`]: owned(1n),
      [`/old/${curator('__READ__', 2)}`]: owned(2n),
      [`/old/${curator('__READ__', 3)}`]: owned(1n),
    }
    expect(lines(await read('locks', tree))).toEqual([
      ['/new', [1n, 1n], []],
      ['/old', [1n, 1n], [2n]],
    ])
  })

  test('a client keeps its earlier lease while it waits for another', async () => {
    const tree = { [`/s/leases/${curator('lease-', 0)}`]: owned(1n), [`/s/locks/${curator('lock-', 1)}`]: owned(1n) }
    expect(lines(await read('locks', tree))).toEqual([['/s', [1n], [1n]]])
  })

  test('the inner directories of a semaphore are not listed as locks, for any root', async () => {
    const tree = {
      [`/s/leases/${curator('lease-', 0)}`]: owned(1n),
      [`/s/locks/${curator('lock-', 1)}`]: owned(2n),
      '/k': '1',
      [`/k/${hex32(1)}`]: owned(3n),
      [`/k-__lock__/${hex32(2)}__lock__${suffix(1)}`]: owned(4n),
      [`/plain/locks/${curator('lock-', 1)}`]: owned(5n),
    }
    for (const root of ['/s/locks', '/s/leases', '/k-__lock__'])
      expect(lines(await read('locks', tree, root))).toEqual([])
    expect(lines(await read('locks', tree, '/k'))).toEqual([['/k', [3n], [4n]]])
    expect(lines(await read('locks', tree, '/plain'))).toEqual([['/plain/locks', [5n], []]])
  })

  test('reports a persistent kazoo lock, but ignores persistent look-alikes', async () => {
    const tree = {
      [`/a/${hex32(1)}__lock__${suffix(1)}`]: '',
      [`/b/lock-${suffix(1)}`]: '',
      [`/c/${hex32(1)}`]: owned(1n),
    }
    const result = await read('locks', tree)
    expect(lines(result)).toEqual([['/a', [null], []]])
    expect(result.findings).toMatchObject([{ code: 'recipe.persistent-contender', path: '/a' }])
  })

  test.each([
    [1_000, []],
    [1_800_000_000, ['warning']],
    [2_100_000_000, ['error']],
  ])('derives the headroom from a counter of %d', async (next, severities) => {
    const result = await read('locks', { '/l': { cversion: next }, [`/l/${curator('lock-', 1)}`]: owned(1n) })
    expect(result.entries[0].sequence).toEqual({ next, headroom: 2 ** 31 - 1 - next })
    expect(result.findings.map(({ severity }) => severity)).toEqual(severities)
  })

  test('after an overflow, the negative sequence number moves to the head of the wait queue', async () => {
    const tree = { [`/l/${hex32(1)}__lock__2147483647`]: owned(1n), [`/l/${hex32(2)}__lock__-2147483648`]: owned(2n) }
    const result = await read('locks', tree)
    expect(lines(result)).toEqual([['/l', [2n], [1n]]])
    expect(result.findings).toMatchObject([{ code: 'recipe.sequence-overflow', severity: 'error' }])
  })

  test('a wait queue of distinct sessions never has a writer and another holder', async () => {
    const property = fc.property(fc.array(fc.constantFrom('__READ__', '__WRIT__'), { minLength: 1 }), (tokens) => {
      const places = tokens.map((token, i) => ({ ...parseContender(curator(token, i)), session: BigInt(i), czxid: 0n }))
      const { holders, waiters } = lockWaitQueue(places.toReversed())
      expect([...holders, ...waiters]).toEqual(places)
      expect(holders.length === 1 || (holders.length > 1 && holders.every(({ mode }) => mode === 'shared'))).toBe(true)
    })
    await fc.assert(property, { seed: 1 })
  })

  test('a parsed sequence number is always the end of the name', async () => {
    const parts = fc.array(fc.constantFrom('queue-', 'qn-', 'lock-', 'n_', '|', '-', '00000', '1', '\n', hex32(1)))
    const property = fc.property(parts, (list) => {
      const name = list.join('')
      for (const parsed of [parseContender(name), parseItem(name)])
        expect(name.endsWith(parsed?.sequence ?? '')).toBe(true)
    })
    await fc.assert(property, { seed: 1, numRuns: 1000 })
  })
})

describe('elections', () => {
  const leaders = ({ entries }) => entries.map(({ path, leader }) => [path, leader?.session ?? null])

  test("recognizes ZooKeeper's recipe and the master-worker pattern", async () => {
    const result = await read('elections', {
      '/master': owned(1n, 'm'),
      '/workers/w1': owned(2n),
      [`/e/n_${suffix(4)}`]: owned(4n),
      [`/e/n_${suffix(3)}`]: owned(3n),
      '/orphans/workers/w1': owned(5n),
      '/orphans/tasks': '',
      '/settings/master': 'db-1',
      '/settings/workers': '4',
      '/group/workers/w1': owned(6n),
    })
    expect(leaders(result)).toEqual([
      ['/', 1n],
      ['/e', 3n],
      ['/orphans', null],
    ])
    expect(sessions(result.entries[0].workers)).toEqual([2n])
    expect(result.findings).toMatchObject([{ code: 'elections.no-master', path: '/orphans' }])
  })

  test('a mutex or an unrecognized wait queue is an election only at exactly --root', async () => {
    const tree = { [`/a/l/${curator('lock-', 1)}`]: owned(1n), [`/a/u/member${suffix(1)}`]: owned(2n) }
    expect(leaders(await read('elections', tree, '/a'))).toEqual([])
    expect(leaders(await read('elections', tree, '/a/l'))).toEqual([['/a/l', 1n]])
    expect((await read('elections', tree, '/a/u')).entries).toMatchObject([{ confidence: 'weak' }])
  })
})

describe('queues', () => {
  const heads = ({ entries }) => entries.map(({ path, items, taken, head }) => [path, items, taken, head?.value])

  test('orders a delay queue by due time and an id queue by sequence', async () => {
    const result = await read('queues', {
      [`/delay/queue-|1A2036D677C|${suffix(0)}`]: frame('late'),
      [`/delay/queue-|1A2036D677B|${suffix(1)}`]: frame('early'),
      [`/id/queue-|z|${suffix(0)}`]: frame('first'),
      [`/id/queue-|a|${suffix(1)}`]: frame('second'),
    })
    expect(heads(result)).toEqual([
      ['/delay', 2, 0, 'early'],
      ['/id', 2, 0, 'first'],
    ])
    expect(result.entries[0].headDue).toEqual(new Date(0x1a2036d677b))
  })

  test("counts Curator's item locks for the queue with the most similar path", async () => {
    const result = await read('queues', {
      [`/mail/queue-${suffix(0)}`]: frame('a', 'b'),
      [`/mail/queue-${suffix(1)}`]: frame('c'),
      [`/jobs/queue-${suffix(0)}`]: frame('d'),
      [`/locks/mail/queue-${suffix(0)}`]: owned(1n),
    })
    expect(heads(result)).toEqual([
      ['/jobs', 1, 0, 'd'],
      ['/mail', 3, 2, 'c'],
    ])
  })

  test('a damaged frame is a finding, and the other items are still counted', async () => {
    const tree = { [`/q/queue-${suffix(0)}`]: frame('lost').subarray(0, 8), [`/q/queue-${suffix(1)}`]: frame('kept') }
    const result = await read('queues', tree)
    expect(heads(result)).toEqual([['/q', 1, 0, 'kept']])
    expect(result).toMatchObject({ complete: false, findings: [{ code: 'inspect.unparsable' }] })
  })

  test("only the values show that a queue is Curator's, in the overview too", async () => {
    const tree = {
      [`/framed/queue-${suffix(0)}`]: frame('a'),
      [`/keyed/queue-|id|${suffix(0)}`]: 'raw',
      [`/plain/queue-${suffix(0)}`]: 'raw',
      '/timed/queue-1700000000123456789': 'raw',
    }
    const expected = ['Curator queue', 'generic queue', 'generic queue', 'generic queue']
    const [details, overview] = [await read('queues', tree), await inspectAll(offline(writeTree(tree)))]
    expect(details.entries.map(({ recipe }) => recipe)).toEqual(expected)
    expect(overview).toMatchObject({ entries: expected.map((type) => ({ type })), findings: [] })
  })

  test('an unframed item needs a number that the server assigned', async () => {
    const tree = { [`/own/queue-${suffix(7)}`]: 'raw', '/dated/queue-1700000000': 'raw' }
    expect(heads(await read('queues', tree))).toEqual([['/own', 1, 0, 'raw']])
  })
})
