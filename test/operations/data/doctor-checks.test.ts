import { readFileSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { describe, expect, test } from 'vitest'
import { heapFindings } from '../../../src/datadir/startup/heap.ts'
import { isHealthyResult } from '../../../src/operations/data/doctor/doctor.ts'
import { lintSnapshot } from '../../../src/operations/snapshot/lint/lint.ts'
import { noProgress } from '../../../src/support/progress.ts'
import { closeSession, create } from '../../helpers/builders/log.ts'
import { BASE, node, snapshot } from '../../helpers/builders/snapshot.ts'
import { zkops } from '../../helpers/cli/run.ts'
import {
  advisedFlag,
  copyOf,
  doctor,
  repair,
  sessionOwning,
  withCode,
  withLogs,
} from '../../helpers/commands/data-doctor.ts'
import { nodeOffsets, pathsIn } from '../../helpers/damage/damaged-directory.ts'
import { fixtureSources } from '../../helpers/damage/random-start.ts'

const NO_BLOCKS = { blocks: { digest: null, lastZxid: null } }

describe('length limit', () => {
  const jvmFlags = ['-Djute.maxbuffer=2000']
  const paths = (count: number): string[] => Array.from({ length: count }, (_, i) => `/${i}`.padEnd(96, 'x'))

  test('the advised value covers the longest record of all logs', async () => {
    const { dir } = withLogs(
      [create(1n, '/a', 'x'.repeat(5000)), create(2n, '/b', 'x'.repeat(30_000))],
      [create(3n, '/c', 'x'.repeat(90_000)), create(4n, '/d')],
    )
    const result = await doctor(dir, { jvmFlags })
    const flag = advisedFlag(result)
    expect(withCode(result, 'data.record-oversized').map(({ path }) => path)).toEqual(['/a', '/b', '/c'])
    for (const { remedy } of result.findings) expect(remedy).toContain(flag)
    expect((await doctor(dir, { jvmFlags: [flag], server: '3.5.5' })).prediction.lastZxid).toBe(4n)
  })

  test.each([
    'jute.maxbuffer=4M',
    'jute.maxbuffer=4294967296',
    'jute.maxbuffer.extrasize=9',
    'zookeeper.jute.maxbuffer=9',
  ])('%s is reported as ignored', async (flag) => {
    const result = await doctor(withLogs([create(1n, '/a')]).dir, { jvmFlags: [`-D${flag}`] })
    expect(withCode(result, 'data.property-ignored')).toMatchObject([{ key: flag.split('=')[0] }])
  })

  test.each([
    '-Djute.maxbuffer=1073741824',
    '-Dzookeeper.jute.maxbuffer.extrasize=0x7fffffff',
    '-Djute.maxbuffer=-5000',
  ])('the only remedy for %s is another value', { tags: ['slow'] }, async (flag) => {
    const { dir } = withLogs([create(1n, '/a')])
    const result = await doctor(dir, { server: '3.8.1', jvmFlags: [flag] })
    expect(result).toMatchObject({ prediction: { reason: 'data.limit-overflow' }, remedies: [{ code: null }] })
    expect(isHealthyResult(await doctor(dir, { server: '3.8.1', jvmFlags: [flag, advisedFlag(result)] }))).toBe(true)
  })

  test.each([
    [20, []],
    [39, ['warning']],
    [40, ['error']],
  ])('a session with %i ephemeral znodes gives %j in the doctor and in lint', async (count, severities) => {
    const { dir } = withLogs(sessionOwning(paths(count)))
    const result = await doctor(dir, { jvmFlags })
    const signal = new AbortController().signal
    const linted = await lintSnapshot({ location: dir, juteMaxbuffer: 2000, signal, progress: noProgress })
    for (const one of [result, linted]) {
      expect(withCode(one, 'tree.session-near-limit').map(({ severity }) => severity)).toEqual(severities)
    }
    expect(isHealthyResult(result)).toBe(severities.length === 0)
    expect((await doctor(dir, { jvmFlags, server: '3.5.10' })).findings).toEqual([])
  })

  test('an oversized closeSession is identified', async () => {
    const close = closeSession(52n, paths(50))
    const result = await doctor(withLogs([...sessionOwning(paths(50)), close]).dir, { jvmFlags })
    expect(withCode(result, 'data.record-oversized')).toMatchObject([
      { zxid: 52n, path: paths(1)[0], evidence: { type: 'closeSession', session: close.header.session } },
    ])
  })
})

test.each([
  [300_000, 48, ['error']],
  [300_000, 128, ['warning']],
  [300_000, 256, []],
  [300_000, null, []],
  [3_000_000, null, ['warning']],
])('%i znodes in a heap of %s MiB give %j', (znodes, mib, severities) => {
  const findings = heapFindings({ znodes, dataBytes: 25 * znodes, ephemerals: 0, watches: 0 }, mib && mib * 2 ** 20)
  expect(findings.map(({ severity }) => severity)).toEqual(severities)
})

describe('undefined ACL', () => {
  test('the znode is named, and an older snapshot repairs it', { tags: ['slow'] }, async () => {
    const victim = copyOf('3.8.6/standalone')
    const path = pathsIn(victim.snapshot().bytes).at(-1)!
    victim.snapshot().reseal((bytes) => void bytes.writeBigInt64BE(42n, nodeOffsets(bytes, path).aclAt))
    const result = await doctor(victim.dir)
    expect(withCode(result, 'data.acl-undefined')).toMatchObject([{ path, evidence: { aclId: 42n } }])
    expect(isHealthyResult(result)).toBe(false)
    await repair(victim.dir)
    expect(await doctor(victim.dir)).toMatchObject({ findings: [], prediction: { lastZxid: 0x73n } })
  })

  test('one repair quarantines every snapshot that makes the start fail', { tags: ['slow'] }, async () => {
    const victim = withLogs([create(1n, '/a'), create(2n, '/b'), create(3n, '/a/c')])
    for (const name of ['snapshot.1', 'snapshot.2'])
      victim.write(name, snapshot([...BASE, node('/a', { aclRef: 42n })], NO_BLOCKS))
    await repair(victim.dir)
    expect((await doctor(victim.dir)).prediction).toMatchObject({ snapshot: 'snapshot.0', lastZxid: 3n })
  })

  test('a snapshot that older files cannot replace is kept, and a refusal names the znode', async () => {
    const victim = withLogs([create(6n, '/a/b')])
    victim.write('snapshot.5', snapshot([...BASE, node('/a', { aclRef: 42n })], NO_BLOCKS))
    expect((await doctor(victim.dir, { server: '3.8.1' })).remedies).toEqual([])
    const refused = await doctor(victim.dir)
    expect(refused.prediction.reason).toBe('data.acl-missing')
    expect(withCode(refused, 'data.acl-undefined')).toMatchObject([{ path: '/a' }])
  })
})

test.each([false, true])(
  'the build for an older release works as printed (damage: %s)',
  { tags: ['slow'] },
  async (isDamaged) => {
    const victim = withLogs([create(1n, '/a'), create(2n, '/damaged'), create(3n, '/c')])
    rmSync(join(victim.version2, 'snapshot.0'))
    victim.write('snapshot.0.gz', gzipSync(snapshot(BASE, NO_BLOCKS)))
    const bytes = readFileSync(join(victim.version2, 'log.1'))
    if (isDamaged) victim.write('log.1', bytes.fill('x', bytes.indexOf('damaged'), bytes.indexOf('damaged') + 7))
    const [remedy] = (await doctor(victim.dir, { server: '3.5.10' })).remedies
    expect(remedy!.loses).toMatch(isDamaged ? /after 0x1\b/ : /^nothing$/)
    const output = `${victim.dir}-restored`
    await zkops([...remedy!.command.split(' ').slice(1), '--execute', ...(isDamaged ? ['--confirm', output] : [])])
    const { prediction } = await doctor(output, { server: '3.5.10' })
    expect(prediction).toMatchObject({ outcome: 'serves', lastZxid: isDamaged ? 1n : 3n })
  },
)

describe('records out of order', () => {
  test('only the transactions that fail are lost', async () => {
    const { dir } = withLogs([
      create(1n, '/x'),
      create(3n, '/a/b'),
      create(2n, '/a'),
      create(5n, '/z'),
      create(4n, '/y'),
    ])
    expect((await doctor(dir)).loss).toMatchObject([{ firstZxid: 3n, lastZxid: 3n, records: 1, path: '/a/b' }])
  })

  test('a creation without its parent is lost', async () => {
    expect((await doctor(withLogs([create(1n, '/a/b')]).dir)).loss).toMatchObject([{ firstZxid: 1n, records: 1 }])
  })

  test('a snapshot without a digest that lacks the parent is replaced by the older files', {
    tags: ['slow'],
  }, async () => {
    const victim = withLogs([create(1n, '/a'), create(2n, '/a/b')])
    victim.snapshot().copy('snapshot.1')
    expect((await doctor(victim.dir)).loss).toMatchObject([{ firstZxid: 2n }])
    await repair(victim.dir)
    expect(await doctor(victim.dir)).toMatchObject({ loss: [], prediction: { snapshot: 'snapshot.0', lastZxid: 2n } })
  })

  test.each(['3.5.10', '3.8.6', '3.9.5'])(
    'swapped logs of %s are renamed correctly',
    { tags: ['slow'] },
    async (server) => {
      const victim = copyOf(`${server}/standalone`).keepOldestSnapshot()
      const { prediction } = await doctor(victim.dir, { server })
      const [first, last] = [victim.log(victim.logs.length - 1).file, victim.log().file]
      renameSync(first, `${first}.tmp`)
      renameSync(last, first)
      renameSync(`${first}.tmp`, last)
      expect((await doctor(victim.dir, { server })).loss).not.toEqual([])
      await repair(victim.dir, { server })
      expect(await doctor(victim.dir, { server })).toMatchObject({ prediction, loss: [] })
    },
  )
})

describe('history', () => {
  test.each(fixtureSources('3.9.5'))(
    '$name lost nothing, also when old logs are deleted',
    { tags: ['slow'] },
    async ({ name }) => {
      const victim = copyOf(name)
      const options = { server: name.split('/')[0], checkHistory: true }
      for (;;) {
        const result = await doctor(victim.dir, options)
        expect(withCode(result, 'data.earlier-loss')).toEqual([])
        expect(withCode(result, 'data.history')).toHaveLength(1)
        if (victim.logs.length <= 2) break
        victim.log(2).remove()
      }
    },
  )

  test.each([
    ['is lost if its parent has not changed since', 1n, ['/a']],
    ['may have been deleted in the gap', 7n, []],
  ])('a znode that only an older snapshot has %s', async (_, pzxid, lost) => {
    const victim = withLogs([create(10n, '/zookeeper/x')])
    victim.write('snapshot.5', snapshot([...BASE, node('/a', { czxid: 3n })], NO_BLOCKS))
    victim.write('snapshot.9', snapshot([node('', { pzxid }), ...BASE.slice(1)], NO_BLOCKS))
    const result = await doctor(victim.dir, { checkHistory: true })
    expect(withCode(result, 'data.earlier-loss').map(({ path }) => path)).toEqual(lost)
    expect(withCode(result, 'data.history')[0]!.message).toContain('0x6 to 0x9')
  })

  test('records after damage whose zxids were used again are lost', async () => {
    const victim = withLogs([create(1n, '/a'), create(2n, '/b'), create(3n, '/c')], [create(2n, '/d')])
    const { at, end } = victim.log(1).record(1)
    victim.log(1).zero(at, end)
    victim.write('snapshot.2', snapshot([...BASE, node('/a'), node('/d', { czxid: 2n })], NO_BLOCKS))
    expect(withCode(await doctor(victim.dir, { checkHistory: true }), 'data.earlier-loss')).toMatchObject([
      { zxid: 3n },
    ])
  })
})
