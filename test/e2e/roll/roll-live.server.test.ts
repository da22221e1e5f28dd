import { appendFileSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { takeLock } from '../../../src/change/ensemble/lock-znode.ts'
import { withSession } from '../../../src/net/client/session.ts'
import { startLoad } from '../../helpers/clients/load.ts'
import { idOfState, pids, roll } from '../../helpers/commands/roll.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { startEnsemble, type TestEnsemble } from '../../helpers/servers/ensemble.ts'

vi.setConfig({ testTimeout: 180_000, hookTimeout: 120_000 })

let ensemble: TestEnsemble
const folder = mkdtempSync(join(tmpdir(), 'zkops-roll-'))
beforeAll(async () => {
  ensemble = await startEnsemble({ members: 3 })
})
afterAll(async () => {
  await ensemble?.down()
  rmSync(folder, { recursive: true, force: true })
})

const serverOf = (id: number) => ensemble.status.servers.find((server) => server.id === id)!

test('a restart under load loses no write, and the leader is last', async () => {
  const leader = await idOfState(ensemble, 'leading')
  const plan = await roll(ensemble, ['restart', '--dry-run'])
  expect(plan.exitCode, plan.text).toBe(0)
  expect(plan.result.plan.steps.at(-1)).toMatchObject({
    target: `server ${leader} (127.0.0.1)`,
    detail: expect.stringMatching(
      new RegExp(`leader, so last; runs: zkops sandbox stop \\S+ ${leader} ; zkops sandbox start \\S+ ${leader}$`),
    ),
  })
  const before = await pids(ensemble)
  const load = await startLoad(ensemble.connect)
  const { exitCode, text, result } = await roll(ensemble, ['restart', '--settle', '500ms', '--execute'])
  expect(exitCode, text).toBe(0)
  expect(result.outcome).toBe('done')
  expect(result.members!.map(({ state }) => state)).toEqual(['following', 'following', 'leading'])
  expect(result.members!.at(-1)!.id).toBe(leader)
  expect(
    result.verified!.filter(({ ok }) => ok !== true),
    text,
  ).toEqual([])
  const after = await pids(ensemble)
  expect(after.every((pid, i) => pid !== null && pid !== before[i])).toBe(true)
  expect(await load.lost()).toBe(0)
  // told, not judged: the machine may be busy
  console.log(
    `roll of 3: ${result.timing!.totalMs} ms, ${result.timing!.waitedShare * 100} % waiting; ${load.acknowledged} writes, longest gap ${Math.round(load.longestGapMs)} ms`,
  )
  expect(result.timing!.waitedShare).toBeGreaterThan(0)
})

test('a change from another machine blocks a roll', async () => {
  const before = await pids(ensemble)
  await withSession({ connect: ensemble.connect, timeoutMs: 10_000 }, async (session) => {
    await takeLock(session, 'reconfig add')
    const { exitCode, text, result } = await roll(ensemble, ['restart', '--execute'])
    expect([exitCode, result.error?.code], text).toEqual([5, 'refused.locked'])
    expect(text).toContain('reconfig add')
  })
  expect(await pids(ensemble)).toEqual(before)
  expect((await roll(ensemble, ['status'])).exitCode).toBe(0)
})

test('a member that is down causes a refusal, and is started first', async () => {
  const id = await idOfState(ensemble, 'following')
  await ensemble.kill(id)
  const all = await roll(ensemble, ['restart', '--execute'])
  expect([all.exitCode, all.result.refused?.code, all.result.outcome], all.text).toEqual([
    5,
    'refused.degraded',
    'refused',
  ])
  const other = (await ensemble.observe()).servers.find((one) => one.id !== id && one.state === 'following')
  const others = await roll(ensemble, ['restart', '--member', String(other?.id ?? 1), '--execute'])
  expect([others.exitCode, others.result.refused?.code]).toEqual([5, 'refused.degraded'])

  // its disk is gone: it would vote without its memory
  const { dataDir, logDir } = serverOf(id)
  for (const one of [dataDir, logDir]) renameSync(join(one, 'version-2'), join(one, 'elsewhere'))
  const empty = await roll(ensemble, ['restart', '--member', String(id), '--execute'])
  expect([empty.exitCode, empty.result.refused?.code], empty.text).toEqual([5, 'refused.forgetful'])
  for (const one of [dataDir, logDir]) renameSync(join(one, 'elsewhere'), join(one, 'version-2'))

  const back = await roll(ensemble, ['restart', '--member', `server.${id}`, '--execute'])
  expect([back.exitCode, back.result.outcome], back.text).toEqual([0, 'done'])
  expect(back.result.members).toMatchObject([{ id, state: 'down' }])
})

test.runIf(FULL)('stops if a member does not come back, and resume skips the finished members', async () => {
  const id = await idOfState(ensemble, 'following')
  const config = serverOf(id).config
  const good = readFileSync(config)
  appendFileSync(config, 'serverCnxnFactory=no.such.Factory\n')
  const stopped = await roll(ensemble, ['restart', '--settle', '100ms', '--wait', '30s', '--execute'])
  expect([stopped.exitCode, stopped.result.outcome, stopped.result.stopped?.code], stopped.text).toEqual([
    6,
    'stopped',
    'stopped.not-back',
  ])
  expect(stopped.result.stopped?.why).toBe(`server ${id} exited during startup`)
  expect(stopped.result.verified).toMatchObject([{ check: 'the ensemble has a quorum', ok: true }])
  const status = await roll(ensemble, ['status'])
  expect([status.exitCode, status.result.changes!.length]).toEqual([1, 1])
  expect(status.result.changes![0]!.failure).toBe(`server ${id} exited during startup`)
  const done = status.result.changes![0]!.steps.filter(({ state }) => state === 'done').length
  expect(done).toBe(stopped.result.stepsDone)

  writeFileSync(config, good)
  const before = await pids(ensemble)
  const resumed = await roll(ensemble, ['resume', '--execute'])
  expect([resumed.exitCode, resumed.result.outcome], resumed.text).toEqual([0, 'done'])
  expect(resumed.result.members!.length).toBe(3 - done)
  const after = await pids(ensemble)
  expect(after.filter((pid, i) => pid === before[i]).length).toBe(done)
  expect((await roll(ensemble, ['status'])).exitCode).toBe(0)
  expect((await roll(ensemble, ['resume', '--execute'])).result.outcome).toBe('nothing')
})

test.runIf(FULL)(
  'new settings are shown, installed and in effect, and a wrong file stops at the first member',
  async () => {
    const args = ['config', '--set', 'maxClientCnxns=77', '--set', 'snapCount=5000', '--settle', '100ms']
    const { exitCode, text, result } = await roll(ensemble, [...args, '--execute'])
    expect([exitCode, result.outcome], text).toEqual([0, 'done'])
    expect(result.files!.map(({ lines }) => lines.map(({ text: line }) => line))).toEqual(
      [1, 2, 3].map(() => ['maxClientCnxns=77', 'snapCount=5000']),
    )
    expect(result.verified, text).toEqual(
      expect.arrayContaining([
        expect.objectContaining({ check: 'maxClientCnxns', ok: true }),
        expect.objectContaining({ check: 'snapCount', ok: null }),
      ]),
    )
    const again = await roll(ensemble, [...args, '--execute'])
    expect(again.result.outcome, again.text).toBe('nothing')

    const refused = await roll(ensemble, ['config', '--set', 'tickTime=fast', '--execute'])
    expect([refused.exitCode, refused.result.refused?.code], refused.text).toEqual([5, 'refused.config'])
    const before = await pids(ensemble)
    const wrong = await roll(ensemble, [
      'config',
      '--set',
      'serverCnxnFactory=no.such.Factory',
      '--no-rollback',
      '--accept',
      'config.unknown-class',
      '--wait',
      '30s',
      '--execute',
    ])
    expect([wrong.exitCode, wrong.result.stepsDone, wrong.result.stopped?.code], wrong.text).toEqual([
      6,
      0,
      'stopped.not-back',
    ])
    expect((await pids(ensemble)).filter((pid, i) => pid === before[i]).length).toBe(2)
    // the way back is the same command with the files of before
    const undo = wrong.result.undo!.split(' ').slice(2)
    const back = await roll(ensemble, [...undo, '--settle', '100ms', '--execute'], { access: [] })
    expect([back.exitCode, back.result.outcome], back.text).toEqual([0, 'done'])
    for (const { config } of ensemble.status.servers) expect(readFileSync(config, 'utf8')).not.toContain('no.such')
  },
)
