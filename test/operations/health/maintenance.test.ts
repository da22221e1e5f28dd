/* The refusals of maintenance windows, and the files of earlier releases. The e2e tests have those in the ensemble. */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { readPlannedWork } from '../../../src/change/ensemble/planned-work.ts'
import { windowFilesOf } from '../../../src/ensemble/state/window-files.ts'
import { endMaintenance, refuseIfEmptied, startMaintenance } from '../../../src/operations/health/maintenance.ts'
import { maintenanceText } from '../../../src/render/health/maintenance.ts'
import { writeWindowFile } from '../../helpers/builders/window-file.ts'
import { findTarget } from '../../helpers/cli/target.ts'
import { reservePorts } from '../../helpers/servers/ports.ts'
import { overview } from './rule-views.ts'

let folder: string
let connect: string
const context = { prompt: async () => '', signal: new AbortController().signal }

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'zkops-maintenance-'))
  vi.stubEnv('ZKOPS_MAINTENANCE_DIR', folder)
  connect = `127.0.0.1:${(await reservePorts(1))[0]}`
})
afterEach(() => {
  vi.unstubAllEnvs()
  rmSync(folder, { recursive: true })
})

const start = async (why: string, forMs = 60_000) =>
  startMaintenance(await findTarget({ connect }), { why, forMs }, context)

test('refuses a missing reason and more than seven days, and fails without a server', async () => {
  await expect(start(' ')).rejects.toMatchObject({ code: 'usage' })
  await expect(start('x', 8 * 86_400_000)).rejects.toMatchObject({ code: 'usage' })
  await expect(start('x')).rejects.toMatchObject({ code: 'server.refused' })
})

test('refuses to hide that a quorum has lost its data', () => {
  const empty = { metrics: { znode_count: 5, ephemerals_count: 0 } }
  const down = { answer: null }
  expect(() => refuseIfEmptied(overview({ members: { 1: empty, 2: empty, 3: down } }))).toThrow('only copy')
  refuseIfEmptied(overview({ members: { 1: empty, 2: empty, 3: empty } }))
  refuseIfEmptied(overview({ members: { 3: down } }))
})

test.each([null, 'junk', '[1]', '{"restart":{"server":1},"windows":[null,{"until":"2999"}],"restarts":7}'])(
  'a mock znode with %s excuses nothing',
  async (value) => {
    const session = { get: async () => value && Buffer.from(value) }
    expect(await readPlannedWork(session)).toEqual({ windows: [], restarts: [], roll: null })
  },
)

test('the reason is printed safely', () => {
  const window = { from: '', until: 'noon', by: 'ops', why: 'disks \u001b[31m' }
  expect(maintenanceText({ ensemble: 'prod', maintenance: window, ended: window })).not.toContain('\u001b')
})

test('a window file applies by its state file or its addresses, and an unreadable one is reported', async () => {
  const { target } = await findTarget({ connect })
  const state = join(folder, 'state/check.json')
  writeWindowFile(`${state}.silence`, { why: 'private' })
  writeWindowFile(join(folder, 'a.silence'), { why: 'shared', addresses: [connect] })
  writeWindowFile(join(folder, 'b.silence'), { why: 'other', addresses: ['zk1:2181'] })
  mkdirSync(join(folder, 'c.silence'))
  expect(windowFilesOf(target, state).map(({ window, problem }) => window?.why ?? problem)).toEqual([
    'private',
    'shared',
    expect.stringContaining('EISDIR'),
  ])
})

test('a window file is ended even if no server responds', async () => {
  const live = await findTarget({ connect })
  writeWindowFile(join(folder, 'a.silence'), { addresses: [connect] })
  await expect(endMaintenance(live, context)).rejects.toMatchObject({ code: 'server.refused' })
  expect(Date.parse(windowFilesOf(live.target, undefined)[0].window.until)).toBeLessThanOrEqual(Date.now())
})
