import { chmodSync, existsSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { enableCommand } from '../../../src/ensemble/member-command.ts'
import { configDirectoryCommand } from '../../../src/ensemble/preflight/config-directory.ts'
import { judgeJobs } from '../../../src/operations/config/inventory/job-needs.ts'
import { additionSteps } from '../../../src/operations/reconfig/checks/addition-steps.ts'
import { superuserToCreate } from '../../../src/operations/reconfig/enable/login.ts'
import { withRecordedLogin } from '../../../src/operations/reconfig/enable/superuser.ts'
import { emptyPlan } from '../../../src/support/change.ts'
import { findTarget } from '../../helpers/cli/target.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'

function setUp() {
  const directory = scratchDirectory()
  const inventory = join(directory, 'zkops.yaml')
  writeFileSync(inventory, 'ensembles:\n  main:\n    servers: [{id: 1, host: zk01}]\n    exec: ssh {host}\n')
  const find = async (options = {}) => (await findTarget({ inventory, ...options })).target
  return { find, inventory, file: join(directory, 'main-super.password') }
}

const member = (key?) => ({ writable: false, file: new Map(), properties: new Map(key ? [[key, 'other']] : []) })
const rollThat = (apply) => ({ plan: emptyPlan('reconfig enable', {}), refused: null, findings: [], apply })

test('a new password is private and recorded before the first restart, and a second run reuses it', async () => {
  const { find, file } = setUp()
  const target = await find()
  const created = superuserToCreate({ members: [member()] }, target)
  const change = withRecordedLogin(rollThat(find), target, created)
  expect(change.plan.notes.join()).toMatch(/new password in the private file.*records the login/)
  expect(JSON.stringify(change.plan)).not.toContain(created.password)
  expect(existsSync(file)).toBe(false)

  expect((await change.apply()).auth).toMatchObject({ user: 'super', password: { file } })
  expect([readFileSync(file, 'utf8'), statSync(file).mode & 0o777]).toEqual([`${created.password}\n`, 0o600])
  expect(superuserToCreate({ members: [member()] }, target).password).toBe(created.password)
  chmodSync(file, 0o644)
  expect(() => superuserToCreate({ members: [member()] }, target)).toThrow(/not a private file/)
})

test.each(['DigestAuthenticationProvider.superDigest', 'superUser', 'X509AuthenticationProvider.superUser'])(
  'no superuser is created if one member has %s',
  async (key) => {
    expect(superuserToCreate({ members: [member(), member(key)] }, await setUp().find())).toBeUndefined()
  },
)

test.each([
  ['local', false, ' --auth-user super'],
  ['ssh', false, ' --auth-user super'],
  ['ssh', true, ''],
  ['docker', false, ''],
])('through %s, with sudo %s, the advice to enable reconfig adds "%s"', (scheme, sudo, flags) => {
  const source = { kind: 'host', address: { scheme }, sudo }
  expect(enableCommand({ auth: null, servers: [], source })).toBe(`zkops reconfig enable${flags}`)
})

test('a given login is recorded only with its password file', async () => {
  const { find, file } = setUp()
  const recorded = async (options) =>
    (await withRecordedLogin(rollThat(find), await find(options), undefined).apply()).auth
  writeFileSync(file, 'secret\n')
  expect(await recorded({ authUser: 'ops' })).toBeNull()
  expect(await recorded({ authUser: 'ops', passwordFile: file })).toMatchObject({ user: 'ops', password: { file } })
})

test('an addition lists only what is missing', async () => {
  const { find, inventory } = setUp()
  const target = await find()
  const ready = {
    target,
    members: target.servers.map(({ id, host }) => ({ id, host, clientPort: 2182 })),
    servers: ['server.2'],
    preparations: [],
    isEnabled: true,
    hasWriteAccess: true,
    hasRoot: true,
  }
  const commands = (state) =>
    additionSteps({ ...ready, ...state }).map((step) =>
      step.replace(/.*: /, '').replace(` --inventory ${inventory} --ensemble main`, ''),
    )
  const add = 'zkops reconfig add server.2=zk02 --install'
  expect(commands({})).toEqual([add])
  expect(commands({ hasWriteAccess: false, hasSuperuser: true })).toEqual([`${add} --auth-user super`])
  expect(commands({ isEnabled: false, hasWriteAccess: false, hasRoot: false })).toEqual([
    'zkops init ssh://zk01/clientPort=2182 --sudo',
    'zkops reconfig enable',
    add,
  ])
})

test.each([
  ['# by hand', 'Run: zkops reconfig enable'],
  ['# Ansible managed', 'Ansible manages zoo.cfg, so deploy new server lists with it. See: zkops help preflight'],
])('the advice for membership changes fits a zoo.cfg that begins with "%s" (mock survey)', async (comment, advice) => {
  const [server] = (await setUp().find()).servers
  const config = { status: 'read', path: '/etc/zookeeper/zoo.cfg', content: `${comment}\n` }
  const host = { files: { config }, flags: [], launcherFlags: [], launchers: [], dataDir: { dataFiles: [] } }
  const jobs = judgeJobs([{ server, host, supervisor: {} }], true, { enable: 'zkops reconfig enable' })
  expect(jobs.at(-1)!.lacks).toEqual([expect.stringContaining(advice)])
})

test('no job on a host is ready without evidence from that host', async () => {
  const [server] = (await setUp().find()).servers
  const jobs = judgeJobs([{ server, portProblem: undefined, host: 'ssh failed', supervisor: {} }], true, {})
  expect(jobs.map(({ lacks }) => lacks)).toEqual([[], ...Array(4).fill(['server 1: ssh failed'])])
})

test("the chown of the configuration directory names the server's user, if the owner of its data shows that name", () => {
  const configDir = { path: '/etc/zookeeper', owner: { uid: 0 }, writable: { answer: 'no' } }
  const commandWith = (owner) => configDirectoryCommand({ configDir, dataDir: { owner }, user: { uid: 999 } } as never)
  expect(commandWith({ uid: 999, user: 'zookeeper' })).toBe('chown zookeeper /etc/zookeeper')
  expect(commandWith({ uid: 0, user: 'root' })).toBe('chown 999 /etc/zookeeper')
})
