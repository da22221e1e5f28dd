import { chmodSync, existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import { configKind } from '../../../src/operations/roll/config/config.ts'
import { configRequest } from '../../../src/operations/roll/config/request.ts'
import { prepareRoll } from '../../../src/operations/roll/prepare.ts'
import { restartKind } from '../../../src/operations/roll/restart.ts'
import { upgradeKind } from '../../../src/operations/roll/upgrade/upgrade.ts'
import type { RollKindOf, RollOptions } from '../../../src/operations/roll/work.ts'
import { writeState } from '../../../src/sandbox/state.ts'
import { noProgress } from '../../../src/support/progress.ts'
import { findTarget } from '../../helpers/cli/target.ts'
import { FakeEnsemble } from '../../helpers/mocks/fake-ensemble.ts'
import { useTestClock } from '../../helpers/runner/test-clock.ts'

useTestClock()

const folder = mkdtempSync(join(tmpdir(), 'zkops-roll-plan-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))

// Planning probes the executors, so these programs run their last argument on this machine.
for (const program of ['ssh', 'docker', 'kubectl']) {
  writeFileSync(join(folder, program), '#!/bin/sh\nfor last; do :; done\nexec sh -c "$last"\n', { mode: 0o755 })
}
beforeEach(() => void vi.stubEnv('PATH', `${folder}:${process.env.PATH}`))
afterEach(() => void vi.unstubAllEnvs())

mkdirSync(join(folder, 'version-2'))
writeFileSync(join(folder, 'version-2/snapshot.0'), '')

const context = { progress: noProgress, signal: new AbortController().signal }

const planOf = async (members: FakeEnsemble, kind: RollKindOf, options: Partial<RollOptions> = {}) => {
  const rest = { servers: undefined, exec: undefined, settleMs: undefined, waitMs: undefined }
  return prepareRoll({ live: await findTarget({ inventory: members.inventory }), ...rest, ...options }, context, kind)
}

const runs = (steps: readonly { readonly detail: string }[]) => steps.map(({ detail }) => detail.split('; runs: ')[1])

test.each([
  [
    'ssh',
    'exec: ssh {host}\nrestart: sudo systemctl restart zookeeper@{id}',
    "ssh 127.0.0.1 'sudo systemctl restart zookeeper@1'",
  ],
  [
    'docker',
    'exec: docker exec zk{id} sh -c\nstop: kill 1\nstart: {here: "docker start zk{id}"}',
    "docker exec zk1 sh -c 'kill 1' ; docker start zk1",
  ],
  ['kubectl', 'restart: {here: "kubectl delete pod zk-{id} --context {zone}"}', 'kubectl delete pod zk-1 --context z1'],
])('the plan quotes the exact commands: %s', async (_, fields, command) => {
  await using members = await FakeEnsemble.start(fields)
  const { plan, refused } = await planOf(members, restartKind)
  expect(refused).toBeNull()
  expect(plan.steps.map(({ target }) => target)).toEqual([1, 3, 2].map((id) => `server ${id} (127.0.0.1)`))
  expect(runs(plan.steps)).toEqual([1, 3, 2].map((id) => command.replaceAll(/(zk-?|@|z)1\b/g, `$1${id}`)))
})

test('an explicit command takes precedence, and nothing is planned without a command', async () => {
  await using members = await FakeEnsemble.start('timeout: 2s')
  await expect(planOf(members, restartKind)).rejects.toMatchObject({
    code: 'usage',
    message: expect.stringContaining('server'),
  })
  const { plan } = await planOf(members, restartKind, { exec: 'ssh {host} restart {id}', servers: [3] })
  expect(runs(plan.steps)).toEqual(['ssh 127.0.0.1 restart 3'])
  await expect(planOf(members, restartKind, { exec: 'true', servers: [7] })).rejects.toMatchObject({ code: 'usage' })
})

test.each([
  ['3.9.5', ['3.8.6', '3.8.6', '3.8.6'], undefined, 3],
  ['3.9', ['3.9.4', '3.8.6', '3.9.5'], undefined, 1],
  ['3.9.3', ['3.8.6', '3.8.6', '3.8.6'], 'refused.upgrade-release', 0],
  ['3.9.5', ['3.4.14', '3.4.14', '3.4.14'], 'refused.upgrade-path', 0],
  ['3.8.6', ['3.9.5', '3.8.6', '3.8.6'], 'refused.downgrade', 0],
  ['3.8.4', ['3.8.6', '3.8.6', '3.8.6'], undefined, 3],
  ['3.5', ['3.10.0', '3.10.0', '3.10.0'], 'refused.downgrade', 0],
  ['3.5', ['3.9.5-SNAPSHOT', '3.9.5-SNAPSHOT', '3.9.5-SNAPSHOT'], 'refused.downgrade', 0],
  ['3.9.5', ['3.9.5-SNAPSHOT', '3.9.5', '3.9.5'], undefined, 1],
  ['3.11', ['3.10.0', '3.11.0-SNAPSHOT', '3.10.0'], undefined, 2],
  ['3.10', ['3.9.5', '3.10.0', '3.9.5'], 'refused.java-version', 0],
  ['3.9.5', ['3.3.6', '3.3.6', '3.3.6'], 'refused.unknown-release', 0],
])('to %s from %j: %s', async (to, versions, code, steps) => {
  await using members = await FakeEnsemble.start('exec: ssh {host}\nrestart: sudo upgrade-zookeeper {to}', versions)
  const { plan, refused, findings } = await planOf(members, upgradeKind(to, noProgress), { to })
  expect(refused?.code).toBe(code)
  expect(plan.steps.length).toBe(steps)
  if (steps > 0) expect(runs(plan.steps)[0]).toMatch(new RegExp(`sudo upgrade-zookeeper ${to}'$`))
  if (to === '3.11') expect(findings.map((finding) => finding.code)).toContain('roll.unknown-release')
  if (steps === 3) expect(findings.map((finding) => finding.code)).toContain('roll.data-not-seen')
})

test('the data of remote members is one finding, with the command for each', async () => {
  await using members = await FakeEnsemble.start('exec: ssh {host}\nrestart: upgrade\nconfig: /none/{id}.cfg')
  const { findings } = await planOf(members, upgradeKind('3.9.5', noProgress), { to: '3.9.5', servers: [1, 3] })
  expect(findings.filter(({ code }) => code === 'roll.data-not-seen')).toMatchObject([
    {
      message: expect.stringContaining('servers 1, 3'),
      remedy: expect.stringMatching(/doctor --member 1 --zookeeper 3\.9\.5; .*doctor --member 3 /),
    },
  ])
})

test('a plan fetches no release for the servers of a sandbox', async () => {
  await using members = await FakeEnsemble.start('timeout: 2s')
  const dir = join(folder, 'sandbox')
  vi.stubEnv('XDG_STATE_HOME', join(folder, 'state'))
  vi.stubEnv('ZKOPS_CACHE', join(folder, 'cache'))
  const servers = members.ports.map((clientPort, i) => ({
    id: i + 1,
    role: 'participant' as const,
    clientPort,
    adminPort: null,
    quorumPort: 1,
    electionPort: 2,
  }))
  for (const { id } of servers) {
    const own = join(dir, `server.${id}`)
    mkdirSync(join(own, 'data'), { recursive: true })
    writeFileSync(join(own, 'zoo.cfg'), `dataDir=${own}/data\nclientPort=1\n`)
  }
  const files = { dir, location: dir, classPath: [], jvmFlags: [], properties: [] }
  await writeState({ name: 'own', zookeeper: '3.8.6', createdAt: '2026', servers, ...files })
  const { plan } = await planOf(members, upgradeKind('3.9.3', noProgress), { to: '3.9.3' })
  vi.unstubAllEnvs()
  expect(plan.kind).toBe('roll upgrade')
  expect(existsSync(join(folder, 'cache'))).toBe(false)
})

test('a change of the client port in use is refused, because the roll would lose the member', async () => {
  const directory = mkdtempSync(join(folder, 'ports-'))
  await using members = await FakeEnsemble.start(`restart: 'true'\nconfig: ${directory}/{id}.cfg`)
  const servers = [1, 2, 3].map((id) => `server.${id}=zk${id}:2888:3888\n`).join('')
  for (const [i, port] of members.ports.entries())
    writeFileSync(
      join(directory, `${i + 1}.cfg`),
      `dataDir=${folder}\nclientPort=${port}\ninitLimit=10\nsyncLimit=5\n${servers}`,
    )
  const { refused } = await planOf(
    members,
    configKind(configRequest({ path: undefined, set: ['clientPort=2182'] }), () => {}),
  )
  expect(refused?.why).toContain('cannot follow server 1 to another client port')
})

test.each([
  ['ssl.keyStore.password=hunter2', '644', '755', true],
  ['ssl.keyStore.password=hunter2', '640', '755', false],
  ['ssl.keyStore.password=hunter2', '644', '750', false],
  ['snapCount=50000', '644', '755', false],
])(
  '%s in a file of mode %s and a directory of mode %s needs protection: %s',
  async (setting, mode, directoryMode, needsProtection) => {
    // All users can enter /tmp, which may not be true of the temporary directory of the tests.
    const directory = mkdtempSync('/tmp/zkops-modes-')
    onTestFinished(() => rmSync(directory, { recursive: true }))
    chmodSync(directory, directoryMode)
    await using members = await FakeEnsemble.start(`restart: 'true'\nconfig: ${directory}/{id}.cfg`)
    const servers = [1, 2, 3].map((id) => `server.${id}=zk${id}:2888:3888\n`).join('')
    for (const [i, port] of members.ports.entries()) {
      const file = join(directory, `${i + 1}.cfg`)
      writeFileSync(file, `dataDir=${folder}\nclientPort=${port}\ninitLimit=10\nsyncLimit=5\n${servers}`)
      chmodSync(file, mode)
    }
    const { plan, refused } = await planOf(
      members,
      configKind(configRequest({ path: undefined, set: [setting, 'admin.enableServer=false'] }), () => {}),
    )
    // Whether the user of a mock can be guessed depends on the user who runs the test.
    const isProtected = refused?.code === 'refused.secret-readable' || plan.steps[0].detail.includes('to other users')
    expect(isProtected).toBe(needsProtection)
    expect(JSON.stringify([plan.steps, refused])).not.toContain('hunter2')
  },
)

test.each([
  [['server.4=zk4:2888:3888'], 'refused.membership'],
  [['sslQuorum=true'], 'refused.tls'],
  [['quorum.auth.enableSasl=true', 'quorum.auth.learnerRequireSasl=true'], 'refused.config'],
  [['tickTime=fast'], 'refused.config'],
  [['dataDir=/new/disk'], 'refused.forgetful'],
  [['dataLogDir=/new/disk'], 'refused.forgetful'],
])('a file with %j is refused', async (set, code) => {
  const config = join(mkdtempSync(join(folder, 'config-')), 'zoo.cfg')
  const servers = [1, 2, 3].map((id) => `server.${id}=zk${id}:2888:3888`)
  writeFileSync(
    config,
    `tickTime=2000\ndataDir=${folder}\nclientPort=2181\ninitLimit=10\nsyncLimit=5\n${servers.join('\n')}\n`,
  )
  writeFileSync(join(folder, 'myid'), '1\n')
  mkdirSync(join(folder, 'version-2'), { recursive: true })
  writeFileSync(join(folder, 'version-2/snapshot.100000005'), Buffer.alloc(1024))
  await using members = await FakeEnsemble.start(`restart: 'true'\nconfig: ${config}`)
  const { refused } = await planOf(
    members,
    configKind(configRequest({ path: undefined, set }), () => {}),
  )
  expect(refused?.code).toBe(code)
})

test('a new settings file leaves the membership unchanged', async () => {
  const place = mkdtempSync(join(folder, 'config-'))
  const [config, file] = [join(place, 'zoo.cfg'), join(place, 'new.cfg')]
  writeFileSync(join(place, 'members'), [1, 2, 3].map((id) => `server.${id}=zk${id}:2888:3888;2181\n`).join(''))
  const base = `dataDir=${folder}\ninitLimit=10\nsyncLimit=5`
  writeFileSync(config, `${base}\nsnapCount=7\ndynamicConfigFile=${place}/members\n`)
  writeFileSync(file, `${base}\nsnapCount=9\ndynamicConfigFile=${place}/stale\n`)
  await using members = await FakeEnsemble.start(`restart: 'true'\nconfig: ${config}`)
  const changes = async (path: string | undefined, set: readonly string[]) => {
    let lines: readonly string[] = []
    const kind = configKind(configRequest({ path, set }), ([diff]) => {
      lines = diff!.lines.map(({ sign, text }) => `${sign}${text}`)
    })
    const { refused } = await planOf(members, kind, { servers: [1] })
    return { lines, code: refused?.code }
  }
  expect(await changes(file, [])).toEqual({ lines: ['-snapCount=7', '+snapCount=9'], code: undefined })
  expect(await changes(undefined, ['dynamicConfigFile='])).toMatchObject({ code: 'refused.membership' })
})

test('a changed secret is shown as changed, without its value', async () => {
  const config = join(mkdtempSync(join(folder, 'config-')), 'zoo.cfg')
  writeFileSync(config, `dataDir=${folder}\nclientPort=2181\nssl.keyStore.password=old-secret\n`)
  await using members = await FakeEnsemble.start(`restart: 'true'\nconfig: ${config}`)
  const wanted = configRequest({ path: undefined, set: ['ssl.keyStore.password=new-secret', 'snapCount=7'] })
  let shown = ''
  const { plan } = await planOf(
    members,
    configKind(wanted, (diffs) => {
      shown = JSON.stringify(diffs)
    }),
    { servers: [2] },
  )
  expect(shown).toContain('ssl.keyStore.password=(hidden) (old)')
  expect(shown).toContain('snapCount=7')
  const all = shown + JSON.stringify(plan, (_, value) => (typeof value === 'bigint' ? String(value) : value))
  expect(all).not.toMatch(/(old|new)-secret/)
})
