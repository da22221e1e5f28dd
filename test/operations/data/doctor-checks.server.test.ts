/* The checks on limits, heap, replay order and earlier starts, compared with real servers. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { isHealthyResult } from '../../../src/operations/data/doctor/doctor.ts'
import { create } from '../../helpers/builders/log.ts'
import { BASE, node, snapshot } from '../../helpers/builders/snapshot.ts'
import {
  advisedFlag,
  copyOf,
  doctor,
  EXTENDED_TYPES,
  sessionOwning,
  withCode,
  withLogs,
} from '../../helpers/commands/data-doctor.ts'
import type { DamagedDirectory } from '../../helpers/damage/damaged-directory.ts'
import { FULL, recorded } from '../../helpers/fixtures/fixtures.ts'
import { type StartCase, startAll } from '../../helpers/oracles/server-start.ts'
import { startOn } from '../../helpers/oracles/zookeeper.ts'
import { reservePorts } from '../../helpers/servers/ports.ts'
import { startServer } from '../../helpers/servers/server.ts'

function standalone({ dir }: DamagedDirectory, ...flags: string[]): StartCase {
  return { name: dir, role: 'standalone', dataDir: dir, logDir: dir, flags }
}

test.each([
  ['-Djute.maxbuffer=0x1000000', true],
  ['-Djute.maxbuffer=04000000', false],
  ['-Djute.maxbuffer=4294967296', false],
  ['-Dzookeeper.jute.maxbuffer.extrasize=20000000', true],
  ['-Djute.maxbuffer.extrasize=20000000', false],
])('a record of 3 MB with %s: serves is %s', async (flag, serves) => {
  const victim = withLogs([create(1n, '/a', new Uint8Array(3e6))])
  const { prediction } = await doctor(victim.dir, { server: '3.9.7', jvmFlags: [flag] })
  const [real] = await startAll('3.9.7', [standalone(victim)], [flag])
  expect([prediction.outcome === 'serves', real!.serves]).toEqual([serves, serves])
})

test('a server logs a closeSession of the predicted size and then needs the advised limit', async () => {
  const victim = withLogs(sessionOwning(Array.from({ length: 2200 }, (_, i) => `/${i}`.padEnd(1000, 'x'))))
  const before = await doctor(victim.dir)
  const { bytes } = withCode(before, 'tree.session-near-limit')[0]!.evidence!
  const [clientPort] = await reservePorts(1)
  const config = join(victim.dir, 'zoo.cfg')
  const lines = [`dataDir=${victim.dir}`, `clientPort=${clientPort}`, 'clientPortAddress=127.0.0.1']
  writeFileSync(config, [...lines, 'tickTime=200', 'preAllocSize=64', 'admin.enableServer=false'].join('\n'))
  {
    await using server = await startServer({ version: '3.8.6', config, clientPort: clientPort! })
    await server.reach('standalone')
    await expect
      .poll(async () => withCode(await doctor(victim.dir), 'data.record-oversized'), { timeout: 30_000, interval: 500 })
      .toMatchObject([{ evidence: { type: 'closeSession', bytes } }])
  }
  expect((await startAll('3.8.6', [standalone(victim)]))[0]!.message).toContain(`Unreasonable length = ${bytes}`)
  expect(await startAll('3.8.6', [standalone(victim)], [advisedFlag(before)])).toMatchObject([{ serves: true }])
}, 180_000)

test.runIf(FULL)(
  'a tree fails to load in the largest heap reported as too small, and loads in the advised one',
  async () => {
    const victim = withLogs([create(2n, '/last')])
    const children = Array.from({ length: 150_000 }, (_, i) => node(`/${i}`, { data: null }))
    victim.write('snapshot.1', snapshot([...BASE, ...children]))
    const result = await doctor(victim.dir, { jvmFlags: ['-Xmx32m'] })
    expect(result.prediction.reason).toBe('data.heap')
    expect(withCode(result, 'data.heap')).toMatchObject([{ severity: 'error' }])
    expect(withCode(await doctor(victim.dir, { jvmFlags: ['-Xmx33m'] }), 'data.heap')).toMatchObject([
      { severity: 'warning' },
    ])
    await expect(startAll('3.8.6', [standalone(victim)], ['-Xmx32m', '-XX:+ExitOnOutOfMemoryError'])).rejects.toThrow(
      result.prediction.message,
    )
    const jvmFlags = ['-Xmx32m', advisedFlag(result)]
    expect(isHealthyResult(await doctor(victim.dir, { jvmFlags }))).toBe(true)
    expect(await startAll('3.8.6', [standalone(victim)], jvmFlags)).toMatchObject([{ serves: true }])
  },
  180_000,
)

test.each(FULL ? ['3.4.14', '3.5.10', '3.8.6'] : ['3.8.6'])(
  'swapping two adjacent records is a loss exactly if it changes the tree of %s',
  async (server) => {
    const intact = copyOf(`${recorded(server)}/standalone`)
    const records = intact.log().records()
    const swapped = records.slice(1).map(({ at, end }, i) => {
      const victim = copyOf(`${recorded(server)}/standalone`)
      const from = records[i]!.at
      victim
        .log()
        .edit((bytes) => void Buffer.concat([bytes.subarray(at, end), bytes.subarray(from, at)]).copy(bytes, from))
      return victim.dir
    })
    const predicted: boolean[] = []
    for (const dir of swapped) predicted.push((await doctor(dir, { server })).loss.length > 0)
    const started = await startOn(server, [intact.dir, ...swapped])
    const [expected, ...trees] = started.map(({ nodes }) => nodes.join())
    expect(predicted).toEqual(trees.map((tree) => tree !== expected))
    expect(predicted).toContain(true)
  },
  180_000,
)

test.each(FULL ? ['3.5.10', '3.8.6'] : ['3.8.6'])(
  'data that a start of %s lost is found afterwards',
  async (server) => {
    const [emptied, trusted, intact] = [1, 2, 3].map(() =>
      copyOf(`${recorded(server)}/standalone`).keepOldestSnapshot(),
    ) as [DamagedDirectory, DamagedDirectory, DamagedDirectory]
    for (const victim of [emptied, trusted]) victim.log(victim.logs.length - 1).remove()
    trusted.snapshot().remove()
    const cases = [standalone(emptied), standalone(trusted, 'zookeeper.snapshot.trust.empty=true'), standalone(intact)]
    const real = await startAll(server, cases, [EXTENDED_TYPES])
    for (const [i, { dataDir }] of cases.entries()) {
      const result = await doctor(dataDir, { server, checkHistory: true })
      const isIncomplete = real[i]!.nodes! < real[2]!.nodes!
      expect([result.loss, withCode(result, 'data.earlier-loss').length > 0, isHealthyResult(result)]).toEqual([
        [],
        isIncomplete,
        !isIncomplete,
      ])
    }
    expect(withCode(await doctor(emptied.dir, { server }), 'data.earlier-loss')).not.toEqual([])
  },
)
