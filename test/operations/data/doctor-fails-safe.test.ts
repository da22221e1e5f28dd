import { readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { describe, expect, test } from 'vitest'
import { isHarmless } from '../../../src/operations/data/doctor/checks/harmless.ts'
import { isHealthyResult } from '../../../src/operations/data/doctor/doctor.ts'
import { create, record } from '../../helpers/builders/log.ts'
import { run, zkops } from '../../helpers/cli/run.ts'
import { copyOf, doctor, withCode, withLogs } from '../../helpers/commands/data-doctor.ts'
import { FIXTURES } from '../../helpers/fixtures/fixtures.ts'
import { isolatedCopy } from '../../helpers/fixtures/volumes.ts'

test('a warning is a fault unless it is listed, and an error always is', () => {
  const harmless = (code: string, severity: 'info' | 'warning' | 'error') => isHarmless({ code, severity, message: '' })
  expect([harmless('data.future', 'info'), harmless('data.future', 'warning')]).toEqual([true, false])
  expect([harmless('data.no-logs', 'warning'), harmless('data.no-logs', 'error')]).toEqual([true, false])
})

test('a member with a digest mismatch is unhealthy, and is compared before it is resynced', async () => {
  const member = copyOf('3.8.6/ensemble/server.3')
  const zxid = member.log().zxidOf(-1) + 1n
  member.log().append(record({ ...create(zxid, '/other'), digest: { version: 2, value: 1n } }))
  const result = await doctor(member.dir, { peers: [copyOf('3.8.6/ensemble/server.2').dir] })
  expect([result.prediction.outcome, result.loss, isHealthyResult(result)]).toEqual(['serves', [], false])
  expect(result.remedies.map(({ command }) => command)).toEqual([
    expect.stringMatching(/^tar /),
    expect.stringMatching(/^zkops data compare .* --trees$/),
    expect.stringContaining('--remedy data.resync'),
  ])
})

describe('myid, with a configuration that was found nearby', () => {
  function member(): string {
    const { dir } = copyOf('3.8.6/ensemble/server.3')
    const servers = [1, 2, 3].map((id) => `server.${id}=zk${id}.example.org:2888:3888`)
    const lines = [`dataDir=${dir}`, 'clientPort=2181', 'initLimit=5', 'syncLimit=2', ...servers]
    writeFileSync(join(dir, 'zoo.cfg'), lines.join('\n'))
    return dir
  }

  test.each(['', '3 \n', '\uFEFF3\n'])('%j is refused as with an explicit configuration', async (text) => {
    const dir = member()
    writeFileSync(join(dir, 'myid'), text)
    const [found, given] = [await doctor(join(dir, 'version-2')), await doctor(join(dir, 'zoo.cfg'))]
    expect(found.evidence.config.status).toBe('inferred')
    expect(found.prediction).toMatchObject({ outcome: 'refuses', message: given.prediction.message })
    if (text === '') return
    await run('sh', ['-c', found.remedies[0]!.command])
    expect(isHealthyResult(await doctor(join(dir, 'version-2')))).toBe(true)
  })

  test('a missing myid is refused', async () => {
    const dir = member()
    expect((await doctor(join(dir, 'version-2'))).prediction.message).toBe('myid file is missing')
  })
})

test('a quota on the root in a log is a fault unless the release is known to ignore it', async () => {
  const { dir } = withLogs([create(1n, '/a'), create(2n, '/zookeeper/quota/zookeeper_limits')])
  const results = []
  for (const server of ['3.9.5', '3.9', undefined, '3.9.7']) results.push(await doctor(dir, { server }))
  expect(results.map(isHealthyResult)).toEqual([false, false, false, true])
  expect(results[0]).toMatchObject({ prediction: { reason: 'data.root-quota' }, remedies: [{ code: 'log.truncate' }] })
  expect(results[1]!.unknowns[0]!.why).toContain('with 3.9.0 to 3.9.6 the server refuses to start')
})

test('a compressed log that the start does not open is not an error', async () => {
  const victim = copyOf('3.8.6/standalone')
  const oldest = join(victim.version2, victim.logs[0]!)
  writeFileSync(`${oldest}.gz`, gzipSync(readFileSync(oldest)))
  rmSync(oldest)
  const result = await doctor(victim.dir)
  expect([result.prediction.outcome, isHealthyResult(result)]).toEqual(['serves', false])
  expect(withCode(result, 'log.stray-copy')).toMatchObject([{ severity: 'warning' }])
})

test('readers refuse an old log in dataDir next to a directory of newer logs', {
  tags: ['slow'],
}, async () => {
  const root = isolatedCopy(join(FIXTURES, '3.8.6/standalone'))
  renameSync(join(root, 'datalog/version-2/log.1'), join(root, 'data/version-2/log.1'))
  const data = join(root, 'data')
  expect((await doctor(data)).unknowns).toMatchObject([{ fact: 'dataLogDir' }])
  for (const command of ['log verify', 'snapshot show']) {
    const args = [...command.split(' '), data]
    const stderr = expect.stringContaining('the dataLogDir is unknown')
    expect(await zkops(args), command).toMatchObject({ exitCode: 5, stdout: '', stderr })
    expect((await zkops([...args, '--log-dir', data])).exitCode, command).toBeLessThan(2)
  }
})
