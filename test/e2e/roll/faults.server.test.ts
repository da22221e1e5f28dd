import { spawn } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { BIN, ROOT, zkops } from '../../helpers/cli/run.ts'
import { type Load, startLoad } from '../../helpers/clients/load.ts'
import { pids, roll } from '../../helpers/commands/roll.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { evenlySpaced } from '../../helpers/runner/sample.ts'
import { startEnsemble, type TestEnsemble } from '../../helpers/servers/ensemble.ts'

vi.setConfig({ testTimeout: 3_600_000, hookTimeout: 120_000 })

const FAULTS = join(ROOT, 'test/helpers/cli/inject-faults.mjs')
const folder = mkdtempSync(join(tmpdir(), 'zkops-roll-faults-'))
let ensemble: TestEnsemble
let load: Load

beforeAll(async () => {
  ensemble = await startEnsemble({ members: 3 })
  load = await startLoad(ensemble.connect)
})
afterAll(async () => {
  await load?.lost()
  await ensemble?.down()
  rmSync(folder, { recursive: true, force: true })
})

const args = () => ['roll', 'restart', '--settle', '50ms', '--execute', '--connect', ensemble.connect]

/** Resumes a killed roll. Finished members keep their process, and every member ends with a new one. */
async function finish(title: string, before: readonly (number | null)[]): Promise<void> {
  const status = await roll(ensemble, ['status'])
  const begun = status.exitCode === 1
  const steps = status.result.changes!.flatMap((change) => change.steps)
  const between = await pids(ensemble)
  const done = steps.filter(({ state }) => state === 'done').length
  const again = await roll(ensemble, ['resume', '--execute'])
  expect(again.exitCode, `${title}: ${again.text}`).toBe(0)
  expect(again.result.outcome, title).toBe(begun ? 'done' : 'nothing')
  const after = await pids(ensemble)
  const fresh = after.filter((pid, i) => pid !== null && pid !== before[i]).length
  // Without a journal, the roll had either not begun or already ended.
  expect(begun ? [3] : [0, 3], `${title}: ${again.text}`).toContain(fresh)
  const kept = after.filter((pid, i) => pid === between[i] && pid !== before[i]).length
  if (begun) expect(kept, title).toBeGreaterThanOrEqual(done)
  expect((await roll(ensemble, ['status'])).exitCode, title).toBe(0)
}

const faulty = (env: Record<string, string>) => zkops(args(), { env, nodeArgs: ['--import', FAULTS] })

/** Every roll makes more changes to files than this. */
const MIN_STEPS = 15

async function killPoints(): Promise<readonly number[]> {
  const counted = join(folder, 'count')
  const plain = await faulty({ ZKOPS_FAULT_COUNT: counted })
  expect(plain.exitCode, plain.stderr + plain.stdout).toBe(0)
  const steps = Number(readFileSync(counted, 'utf8'))
  expect(steps).toBeGreaterThan(MIN_STEPS)
  const all = Array.from({ length: steps }, (_, i) => i + 1)
  return evenlySpaced(all, 10)
}

// Outside the full tier, tls-live.server.test.ts kills and resumes a roll.
test.runIf(FULL)('killed at any change to a file', async () => {
  for (const at of await killPoints()) {
    const before = await pids(ensemble)
    const { signal } = await faulty({ ZKOPS_FAULT: 'KILL', ZKOPS_FAULT_AT: String(at) })
    expect(signal, `killed at ${at}`).toBe('SIGKILL')
    await finish(`killed at ${at}`, before)
  }
})

test.skipIf(!FULL)('killed at any time', async () => {
  const times = Array.from({ length: 30 }, (_, i) => 700 + i * 250)
  for (const afterMs of evenlySpaced(times, 5)) {
    const before = await pids(ensemble)
    const child = spawn(process.execPath, [BIN, ...args()], { env: { ...process.env, NODE_ENV: undefined } })
    const timer = setTimeout(() => child.kill('SIGKILL'), afterMs)
    await new Promise((resolve) => child.once('close', resolve))
    clearTimeout(timer)
    await finish(`killed after ${afterMs} ms`, before)
  }
})

test.runIf(FULL)('a resume during an election waits for the leader', async () => {
  const before = await pids(ensemble)
  const child = spawn(process.execPath, [BIN, ...args().with(3, '5m')], { stdio: 'ignore' })
  const closed = new Promise((resolve) => child.once('close', resolve))
  const steps = async () => (await roll(ensemble, ['status'])).result.changes!.flatMap((change) => change.steps)
  await expect
    .poll(steps, { timeout: 60_000, interval: 500 })
    .toContainEqual(expect.objectContaining({ state: 'done' }))
  child.kill('SIGKILL')
  await closed
  const others = (await pids(ensemble)).flatMap((pid, i) => (pid === before[i] ? [i + 1] : []))
  await ensemble.kill(...others)
  const resume = () => roll(ensemble, ['resume', '--dry-run'])
  expect((await resume()).result.refused?.code).toBe('refused.no-leader')
  const [again] = await Promise.all([resume(), ensemble.start(...others)])
  expect(again.exitCode, again.text).toBe(0)
  expect((await roll(ensemble, ['abort'])).exitCode).toBe(0)
})

test.runIf(FULL)('no acknowledged write was lost', async () => {
  expect(await load.lost()).toBe(0)
})
