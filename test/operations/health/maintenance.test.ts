import { chownSync, mkdirSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Ajv2020 } from 'ajv/dist/2020.js'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { findSilence, maintenanceOf } from '../../../src/ensemble/state/find-window.ts'
import { endMaintenance, silenceHealth, startMaintenance } from '../../../src/ensemble/state/silence.ts'
import { writeHealthState } from '../../../src/ensemble/state/state.ts'
import { jsonText } from '../../../src/render/common/json.ts'
import { maintenanceText, scopeText } from '../../../src/render/health/maintenance.ts'
import { SCHEMAS } from '../../../src/schemas/index.ts'
import { findTarget } from '../../helpers/cli/target.ts'

let folder: string
let live: Parameters<typeof findTarget>[0] & { readonly state: string | undefined }
const valid = new Ajv2020({ strict: true, allowUnionTypes: true }).compile(await SCHEMAS['maintenance-start']!())

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'zkops-maintenance-'))
  vi.stubEnv('XDG_STATE_HOME', join(folder, 'state'))
  vi.stubEnv('ZKOPS_MAINTENANCE_DIR', join(folder, 'shared'))
  const inventory = join(folder, 'zkops.yaml')
  const server = (id: number) => `      - {id: ${id}, host: zk${id}, ports: {client: 2181}}\n`
  const ensemble = (name: string) => `  ${name}:\n    servers:\n${server(1)}`
  writeFileSync(inventory, `ensembles:\n${ensemble('prod')}${ensemble('test')}`)
  live = liveOf({ ensemble: 'prod', inventory })
})
afterEach(() => {
  vi.useRealTimers()
  vi.unstubAllEnvs()
  rmSync(folder, { recursive: true })
})

function liveOf(given: { ensemble?: string; inventory?: string; connect?: string; state?: string }) {
  const none = { authUser: undefined, authScheme: undefined, passwordFile: undefined, timeoutMs: undefined }
  const noTls = { tlsCa: undefined, tlsCert: undefined, tlsKey: undefined, tlsServername: undefined }
  const nothing = { ensemble: undefined, connect: undefined, config: undefined, inventory: undefined, state: undefined }
  return { ...none, ...noTls, ...nothing, ...given }
}
const resolved = async (options = live) => ({ live: await findTarget(options), state: options.state })
const start = async (why: string, forMs = 60_000) => startMaintenance({ ...(await resolved()), forMs, why })
const now = async (options = live) => (await maintenanceOf((await findTarget(options)).target, options.state))?.why

test('maintenance and silence share one window, and other ensembles are unaffected', async () => {
  const started = await start('new disks')
  expect(started).toMatchObject({ ensemble: 'prod', maintenance: { why: 'new disks' }, ended: null })
  expect(valid(JSON.parse(jsonText(started)))).toBe(true)
  expect(await now()).toBe('new disks')
  expect(await now({ ...live, ensemble: 'test' })).toBeUndefined()
  const options = { ...(await resolved()), forMs: undefined, why: undefined }
  expect(await silenceHealth({ ...options, end: false })).toMatchObject({ silence: { why: 'new disks' } })
  await silenceHealth({ ...options, end: true })
  expect(await now()).toBeUndefined()
})

test('shows the replaced or ended window, and ending without a window is not an error', async () => {
  await start('first \u001b[31m')
  const second = await start('second')
  expect(second).toMatchObject({ maintenance: { why: 'second' }, ended: { why: 'first \u001b[31m' } })
  expect(maintenanceText(second)).toMatch(/^prod is in maintenance until .*: second\nended: until .*: first .*\n$/)
  expect(maintenanceText(second)).not.toContain('\u001b')
  const ended = await endMaintenance(await resolved())
  expect(ended).toMatchObject({ maintenance: null, ended: { why: 'second' } })
  expect(valid(JSON.parse(jsonText(ended)))).toBe(true)
  expect(maintenanceText(ended)).toContain('prod is no longer in maintenance\nended: ')
  expect(maintenanceText(await endMaintenance(await resolved()))).toBe('prod was not in maintenance\n')
})

test('the window file is world-readable, and an unreadable one is reported', async () => {
  const state = join(folder, 'check.json')
  live = liveOf({ connect: '127.0.0.1:1', state })
  await start('by root')
  const { target } = await findTarget(live)
  expect(statSync(`${state}.silence`).mode & 0o777).toBe(0o644)
  expect(await findSilence(target, state)).toMatchObject({ silence: { why: 'by root' }, problem: null })
  rmSync(`${state}.silence`)
  expect(await findSilence(target, state)).toEqual({ silence: null, expired: [], problem: null })
  mkdirSync(`${state}.silence`)
  expect(await findSilence(target, state)).toMatchObject({ problem: expect.stringContaining('EISDIR') })
})

test.skipIf(process.getuid?.() !== 0)('a state file from root gets the owner of its directory', async () => {
  chownSync(folder, 65534, 65534)
  const nothing = { target: 'prod', at: '', leader: null, leaderChanges: [], voters: 3, members: {}, places: {} }
  await writeHealthState(join(folder, 'check.json'), { ...nothing, breaches: {} })
  expect(statSync(join(folder, 'check.json'))).toMatchObject({ uid: 65534, gid: 65534 })
})

test('a window expires automatically', async () => {
  await start('short', 60_000)
  vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + 61_000 })
  expect(await now()).toBeUndefined()
  expect(await endMaintenance(await resolved())).toMatchObject({ ended: null })
})

test('refuses a missing reason, more than seven days, and servers without a state file', async () => {
  await expect(start(' ')).rejects.toMatchObject({ code: 'usage' })
  await expect(start('x', 8 * 86_400_000)).rejects.toMatchObject({ code: 'usage' })
  live = liveOf({ connect: '127.0.0.1:1' })
  await expect(start('x')).rejects.toMatchObject({ code: 'usage' })
  expect(await now()).toBeUndefined()
  live = liveOf({ connect: '127.0.0.1:1', state: join(folder, 'check.json') })
  await start('with a state')
  expect(await now()).toBe('with a state')
})

test('a private window names the checks that it applies to', async () => {
  expect(scopeText((await start('private')).scope)).toMatch(
    /only checks that use the state file .*prod\.json\n.*--shared/,
  )
  vi.stubEnv('XDG_STATE_HOME', join(folder, 'cron'))
  expect(await now()).toBeUndefined()
})

test('a shared window applies to other users by address, and can be extended and ended without --shared', async () => {
  await start('private', 3_600_000)
  const started = await startMaintenance({ ...(await resolved()), shared: true, forMs: 60_000, why: 'shared' })
  expect(started).toMatchObject({ ended: { why: 'private' }, scope: { shared: true, addresses: ['zk1:2181'] } })
  expect(valid(JSON.parse(jsonText(started)))).toBe(true)
  expect([join(folder, 'shared'), started.file].map((path) => statSync(path).mode & 0o777)).toEqual([0o755, 0o644])
  const cron = liveOf({ connect: 'zk2:2181,ZK1:2181', state: join(folder, 'cron.json') })
  expect([await now(), await now(cron), await now(liveOf({ connect: 'zk1:2182' }))]).toEqual([
    'shared',
    'shared',
    undefined,
  ])
  await start('extended')
  expect(await now(cron)).toBe('extended')
  await endMaintenance(await resolved())
  expect(await now(cron)).toBeUndefined()
})

test('a shared window that cannot be written is an error', async () => {
  writeFileSync(join(folder, 'shared'), '')
  await expect(startMaintenance({ ...(await resolved()), shared: true, forMs: 1000, why: 'x' })).rejects.toThrow(
    /cannot write the maintenance window/,
  )
})
