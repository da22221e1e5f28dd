import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { withSession } from '../../../src/net/client/session.ts'
import { expectValid } from '../../helpers/assertions/schema.ts'
import { zkops } from '../../helpers/cli/run.ts'
import { health, healthUntil, SKIP_LOAD_RULES, statesOf } from '../../helpers/commands/health-check.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { startEnsemble, type TestEnsemble } from '../../helpers/servers/ensemble.ts'

/* One real ensemble of three voters and an observer through a bad night, each step with verdict, exit code and text. */

let ensemble: TestEnsemble
let folder: string
beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'zkops-health-'))
  ensemble = await startEnsemble({ members: 3, observers: 1, adminServer: true, properties: { syncLimit: 30 } })
  await write('/before')
})
afterAll(async () => {
  await ensemble.down()
  rmSync(folder, { recursive: true })
})

/** Transactions, so that zxids are those of real ones. */
async function write(path: string): Promise<void> {
  await withSession({ connect: ensemble.connect, timeoutMs: 60_000 }, async (session) => {
    await session.create(path, null)
    for (let i = 0; i < 20; i++) await session.set(path, Buffer.from(`value ${i}`))
  })
}

const server = (id: number) => ensemble.status.servers.find((one) => one.id === id)!
const at = (id: number) => `127.0.0.1:${server(id).clientPort}`
const inFolder = (name: string) => join(folder, name)
const text = (...args: string[]) => zkops(['health', 'check', ...args, '--timeout', '5s'])

function writeInventory(): string {
  const lines = ensemble.status.servers.map(({ id, role, clientPort, adminPort }) => {
    const zone = id === 3 || id === 4 ? 'west' : 'east'
    return `      - {id: ${id}, host: 127.0.0.1, role: ${role}, zone: ${zone}, ports: {client: ${clientPort}, admin: ${adminPort}}}`
  })
  writeFileSync(inFolder('zkops.yaml'), `ensembles:\n  prod:\n    servers:\n${lines.join('\n')}\n`)
  return inFolder('zkops.yaml')
}

test('healthy: discovers all members from one address and reports no fault', async () => {
  const verdict = await health(['--connect', at(2)])
  expect(verdict).toMatchObject({ exitCode: 0, status: 'ok', codes: [] })
  expect(verdict.members.map(({ id, via }) => [id, via])).toEqual([1, 2, 3, 4].map((id) => [id, '4lw']))
  expect(verdict.result.quorum).toEqual({ voters: 3, needed: 2, serving: 3, canLose: 1 })
  const { exitCode, stdout } = await text('--connect', at(1))
  expect(exitCode).toBe(0)
  expect(stdout).toMatch(/: OK: 3 of 3 voters synced; can lose 1; leader \d for/)
  const quiet = await text('--connect', at(1), '--quiet')
  expect({ ...quiet, stderr: '' }).toMatchObject({ exitCode: 0, stdout: '' })
})

test('healthy: uses the inventory and the AdminServers, and names the zone that holds the majority', async () => {
  const inventory = writeInventory()
  const state = inFolder('inventory.json')
  // the next source starts after a third of it
  const patient = ['--timeout', '30s']
  const verdict = await health(['--inventory', inventory, '--state', state, ...SKIP_LOAD_RULES, ...patient])
  expect(verdict.members.map(({ via }) => via)).toEqual(['admin', 'admin', 'admin', 'admin'])
  expect(verdict).toMatchObject({ exitCode: 1, status: 'warning', codes: ['health.domain-majority'] })
  // the first answers of an AdminServer are slow on a busy machine
  const args = [...SKIP_LOAD_RULES, 'domain-majority', ...patient]
  const again = await health(['--inventory', inventory, '--state', state, ...args])
  expect(again).toMatchObject({ exitCode: 0, status: 'ok', codes: [] })
})

test('checks the disks of local members only with --local', async () => {
  const limits = ['--warn', 'disk-usage=0', '--critical', 'disk-usage=off', '--only', 'disk-usage']
  const verdict = await health(['--connect', at(1), '--local', ...limits])
  expect(new Set(verdict.codes)).toEqual(new Set([1, 2, 3, 4].map((id) => `health.disk-usage ${id}`)))
  expect(verdict.result.findings[0]!.message).toMatch(/^the disk of \/.*\/version-2 is [\d.]+% full$/)
  expect((await health(['--connect', at(1), ...limits])).codes).toEqual([])
})

test('leaves no session, and no transaction', async () => {
  // After a slow write, which a busy machine can cause, the check would time a session.
  const args = ['--connect', at(1), '--warn', 'update-latency=1m', '--critical', 'update-latency=off']
  const before = (await health(args)).result.members.map(({ zxid }) => zxid)
  for (let i = 0; i < 3; i++) await health(args)
  const { result } = await health(args)
  expect(result.members.map(({ zxid }) => zxid)).toEqual(before)
})

test('the state file reveals a zxid rollback, a leader change and a counter increase', async () => {
  const state = inFolder('state.json')
  const args = ['--connect', at(1), '--state', state]
  expect(await health(args)).toMatchObject({ status: 'ok', codes: [] })
  const left = JSON.parse(readFileSync(state, 'utf8'))
  left.members['2'].highestZxid = '0x100000fff'
  left.leader = left.leader === 1 ? 2 : 1
  left.members['3'].metrics.looking_count -= 1
  writeFileSync(state, JSON.stringify(left))
  const verdict = await health(args)
  expect(verdict).toMatchObject({ exitCode: 1, status: 'critical' })
  expect([...verdict.codes].sort()).toEqual(['health.elections 3', 'health.leader-changed', 'health.zxid-back 2'])
  // the clock was put back: no rate is negative, nothing falls over
  const future = JSON.parse(readFileSync(state, 'utf8'))
  writeFileSync(state, JSON.stringify({ ...future, at: new Date(Date.now() + 86_400_000).toISOString() }))
  expect((await health(args)).codes).toEqual(['health.zxid-back 2'])
})

test('the observer is down: a warning, and nothing else', async () => {
  await ensemble.stop(4)
  const verdict = await health(['--connect', at(1)])
  expect(verdict).toMatchObject({ exitCode: 1, status: 'warning', codes: ['health.member-down 4'] })
  expect(verdict.result.quorum!.canLose).toBe(1)
  await ensemble.start(4)
})

test.runIf(FULL)('a follower hangs (SIGSTOP): it is down, and no further failure is tolerated', async () => {
  const follower = (await health(['--connect', at(1)])).members.find(({ state }) => state === 'following')!.id!
  const other = [1, 2, 3].find((id) => id !== follower)!
  await ensemble.pause(follower)
  const verdict = await health(['--connect', at(other), '--timeout', '5s'])
  expect(verdict).toMatchObject({ exitCode: 1, status: 'critical' })
  expect(verdict.codes).toEqual(['health.no-spare', `health.member-down ${follower}`])
  const { exitCode, stdout } = await text('--connect', at(other), '--format', 'nagios')
  expect(exitCode).toBe(2)
  expect(stdout).toMatch(/^ZOOKEEPER CRITICAL: 2 of 3 voters synced; can lose 0; leader \d .* \| 'voters'=3;/)
  const probe = await health(['--connect', at(other), '--member', String(other)])
  expect(probe).toMatchObject({ exitCode: 0, status: 'ok' })
  await ensemble.resume(follower)
  await healthUntil(['--connect', at(1)], ({ status }) => status === 'ok')
})

test('the leader is killed: the change is reported, and is expected in a maintenance window', async () => {
  const state = inFolder('kill.json')
  const { result } = await health(['--connect', at(4), '--state', state])
  const leader = result.leader!
  await write('/in-between')
  await health(['--connect', at(4), '--state', state])
  await ensemble.kill(leader)
  const args = ['--connect', at(4), '--state', state]
  const verdict = await healthUntil(
    ['--connect', at(4)],
    ({ result: now }) => now.leader !== null && now.hasQuorum === true,
  )
  expect(verdict.codes).toEqual(['health.no-spare', `health.member-down ${leader}`])
  const window = ['--connect', at(4), '--json']
  await expectValid(
    'maintenance-start',
    JSON.parse((await zkops(['maintenance', 'start', '--for', '10m', '--why', 'new kernel', ...window])).stdout),
  )
  const silenced = await health(args)
  expect(silenced).toMatchObject({ exitCode: 0, status: 'ok', codes: [] })
  expect(silenced.result.findings.map(({ message }) => message).join('\n')).toContain(
    'one more failure loses the quorum (expected: new kernel)',
  )
  const end = async () => JSON.parse((await zkops(['maintenance', 'end', ...window])).stdout)
  expect(await end()).toMatchObject({ changed: true, maintenance: null, ended: { why: 'new kernel' } })
  expect(await end()).toMatchObject({ changed: false, ended: null })
  expect((await health(args)).codes).toContain('health.no-spare')
  await ensemble.start(leader)
  const back = await healthUntil(args, ({ result: now }) => now.quorum!.serving === 3)
  // it lost nothing, and that is not told as a zxid that went back
  expect(back.codes.filter((code) => code.startsWith('health.zxid-back'))).toEqual([])
  await healthUntil(['--connect', at(4)], ({ status }) => status === 'ok')
})

test('quorum is lost: critical even in a maintenance window, and exit 4 if no member responds', async () => {
  const { result } = await health(['--connect', at(1)])
  const follower = [1, 2, 3].find((id) => id !== result.leader)!
  const state = inFolder('lost.json')
  const all = [1, 2, 3, 4].map(at).join(',')
  const args = ['--connect', all, '--state', state]
  expect(await health(args)).toMatchObject({ status: 'ok' })
  await zkops(['maintenance', 'start', '--connect', all, '--for', '1h', '--why', 'moving'])
  await ensemble.kill(result.leader!, follower)
  const left = [1, 2, 3].find((id) => id !== result.leader && id !== follower)!
  const verdict = await healthUntil(args, ({ codes }) => codes.includes('health.no-quorum'))
  expect(verdict).toMatchObject({ exitCode: 1, status: 'critical' })
  expect(verdict.codes).toContain('health.no-quorum')
  expect(statesOf(verdict)).toContain(`${left}:looking`)
  const { stdout } = await text(...args)
  expect(stdout).toContain('0 of 3 voters synced; quorum is lost: 2 are needed; no leader seen')
  await ensemble.kill(left, 4)
  const prom = inFolder('zk.prom')
  expect((await text('--connect', all)).exitCode).toBe(4)
  expect((await text('--connect', all, '--format', 'nagios')).exitCode).toBe(2)
  expect((await text('--connect', all, '--format', 'prometheus', '--output', prom)).exitCode).toBe(0)
  expect(readFileSync(prom, 'utf8')).toMatch(/zkops_check_success\{.*\} 0\n/)
  expect((await zkops(['ensemble', 'status', '--connect', all])).exitCode).toBe(4)
})
