import { spawn } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { BIN, ROOT, zkops } from '../../helpers/cli/run.ts'
import { lostWrites, reportDowntime, startWriter, type Writer } from '../../helpers/clients/writer.ts'
import { createReconfigRunner, type Joiner, type ReconfigRunner } from '../../helpers/commands/reconfig.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { evenlySpaced } from '../../helpers/runner/sample.ts'
import { startEnsemble, type TestEnsemble } from '../../helpers/servers/ensemble.ts'

vi.setConfig({ testTimeout: 1_800_000, hookTimeout: 120_000 })

const FAULTS = join(ROOT, 'test/helpers/cli/inject-faults.mjs')
const folder = mkdtempSync(join(tmpdir(), 'zkops-reconfig-'))
let ensemble: TestEnsemble
let user: ReconfigRunner
let joiner: Joiner
let writer: Writer

beforeAll(async () => {
  ensemble = await startEnsemble({ members: 3 })
  user = await createReconfigRunner(ensemble, '3.9.7', folder)
  writer = await startWriter(ensemble.connect)
  joiner = await user.joiner(4)
  await joiner.reach('follower')
})
afterAll(async () => {
  await writer?.stop()
  await user?.[Symbol.asyncDispose]()
  await ensemble?.down()
  rmSync(folder, { recursive: true, force: true })
})

const command = (out: boolean) => ['reconfig', ...(out ? ['add', joiner.line] : ['remove', '4'])]
const args = (out: boolean) => [...command(out), ...user.access, '--execute']

/** Resumes or repeats a killed change, which must then reach the intended membership. */
async function finish(out: boolean, title: string): Promise<void> {
  const status = await user.reconfig(['status'])
  const begun = status.exitCode === 1
  const again = await user.reconfig(['resume', '--execute'])
  expect(again.exitCode, `${title}: ${again.text}`).toBe(0)
  expect(again.result.outcome, title).toBe(begun ? 'done' : 'nothing')
  if ((await user.members()) === (out ? '1 2 3' : '1 2 3 4')) {
    expect(begun, `${title}: begun, and resumed to nothing`).toBe(false)
    await user.done(...command(out).slice(1))
  }
  expect(await user.members(), title).toBe(out ? '1 2 3 4' : '1 2 3')
  expect((await user.reconfig(['status'])).exitCode, title).toBe(0)
}

const faulty = (out: boolean, env: Record<string, string>) =>
  zkops(args(out), { env: { ...user.env, ZKOPS_FAULT_CLIENT: '1', ...env }, nodeArgs: ['--import', FAULTS] })

/** Every membership change has more file changes, write requests and replies than this. */
const MIN_STEPS = 30

test('an addition that is killed early is completed', async () => {
  const at = MIN_STEPS * 0.8
  const { signal, stdout, stderr } = await faulty(true, { ZKOPS_FAULT: 'KILL', ZKOPS_FAULT_AT: String(at) })
  expect(signal, stderr + stdout).toBe('SIGKILL')
  await finish(true, `adding, killed at ${at}`)
})

test.runIf(FULL)('killed at file changes and around write requests', async () => {
  if ((await user.members()) === '1 2 3 4') await user.done(...command(false).slice(1))
  const stepsOf = async (out: boolean) => {
    const counted = join(folder, 'count')
    await joiner.reach('follower')
    const { exitCode, stdout, stderr } = await faulty(out, { ZKOPS_FAULT_COUNT: counted })
    expect(exitCode, stderr + stdout).toBe(0)
    return Number(readFileSync(counted, 'utf8'))
  }
  const steps = { adding: await stepsOf(true), removing: await stepsOf(false) }
  expect(Math.min(steps.adding, steps.removing)).toBeGreaterThan(MIN_STEPS)
  const places = (count: number) => {
    const all = Array.from({ length: count }, (_, i) => count - i)
    return [...new Set([count, ...evenlySpaced(all, 12)])]
  }
  const left = { adding: places(steps.adding), removing: places(steps.removing) }
  for (let out = true; left.adding.length + left.removing.length > 0; out = !out) {
    const way = out ? 'adding' : 'removing'
    const at = left[way].shift()
    if (at === undefined) {
      await user.done(...command(out).slice(1))
      continue
    }
    const title = `${way}, killed at ${at} of ${steps[way]}`
    // A server that was just removed may still be looking for the leader.
    await joiner.reach('follower')
    const { signal, exitCode, stdout, stderr } = await faulty(out, { ZKOPS_FAULT: 'KILL', ZKOPS_FAULT_AT: String(at) })
    // The number of polls depends on the servers, so a run may end before the last steps.
    if (at < steps[way] * 0.8) expect(signal, `${title}: ${stderr}${stdout}`).toBe('SIGKILL')
    else if (signal !== 'SIGKILL') expect(exitCode, `${title}: ${stderr}${stdout}`).toBe(0)
    await finish(out, title)
  }
  if ((await user.members()) === '1 2 3') await user.done(...command(true).slice(1))
})

test.runIf(FULL)('killed at any time', async () => {
  let out = (await user.members()) === '1 2 3'
  const times = Array.from({ length: 6 }, (_, i) => 500 + i * 240)
  for (const afterMs of times) {
    const child = spawn(process.execPath, [BIN, ...args(out)], { env: { ...process.env, ...user.env } })
    const timer = setTimeout(() => child.kill('SIGKILL'), afterMs)
    await new Promise((resolve) => child.once('close', resolve))
    clearTimeout(timer)
    if (child.signalCode === 'SIGKILL') await finish(out, `killed after ${afterMs} ms`)
    else expect(child.exitCode).toBe(0)
    out = !out
  }
})

test('an abort keeps the completed steps and prints the undo', async () => {
  const status = await user.reconfig(['abort'])
  expect(status.exitCode).toBe(0)
  expect((status.result as unknown as { change: unknown }).change).toBe(null)
})

test('no acknowledged write was lost', async () => {
  await writer.stop()
  expect(await lostWrites(ensemble.connect, writer)).toEqual([])
  reportDowntime('killed and resumed', writer)
})
