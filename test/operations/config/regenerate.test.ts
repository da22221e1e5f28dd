/* What config generate keeps, writes and prints when the output directory already has a deployment. */
import { existsSync, writeFileSync } from 'node:fs'
import { hostname } from 'node:os'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { parse } from 'yaml'
import { readInventory } from '../../../src/ensemble/inventory/read.ts'
import { zkopsInProcess } from '../../helpers/cli/in-process.ts'
import { zkops } from '../../helpers/cli/run.ts'
import { firstReleaseTemplate, regenerator } from '../../helpers/commands/config-generate.ts'

const COMPOSE = { extras: ['compose'] } as const
const PODS = { extras: ['kubernetes'] } as const
const RECONFIG = { superuser: { user: 'super', password: 'secret', file: 'super.password' } }
const ADDRESS = '--connect ssh://zk1 --sudo'
const APPLY = 'kubectl apply -f out/kubernetes && kubectl rollout status statefulset orders'

test('the output for five members fits 24 lines, and --verbose lists every file', { tags: ['slow'] }, async () => {
  const { root } = regenerator()
  const generate = async (more: string): Promise<string> =>
    (await zkops(`config generate --profile small --server a,b,c,d,e --output out ${more}`.split(' '), { cwd: root }))
      .stdout
  expect((await generate('--dry-run --verbose')).match(/ write +out\/\d\/\w/g)).toHaveLength(40)
  const [first, second] = [await generate('--execute'), await generate('--execute --set syncLimit=6')]
  expect(first).toContain('40 files in out/1 to out/5')
  expect(second).toContain('zoo.cfg in out/1 to out/5\n-syncLimit=5\n+syncLimit=6\n')
  for (const text of [first, second]) expect(text.trimEnd().split('\n').length).toBeLessThanOrEqual(24)
})

test('--ensemble selects from the inventory that other commands find', async () => {
  const { root } = regenerator()
  writeFileSync(
    join(root, 'zkops.yaml'),
    'ensembles:\n  prod: {servers: [{id: 1, host: a}]}\n  test: {servers: [{id: 2, host: b}]}\n',
  )
  const args = 'config generate --profile small --ensemble test --output out --dry-run --verbose'.split(' ')
  expect((await zkopsInProcess(args, root)).stdout).toContain('out/2/zoo.cfg')
  expect((await zkopsInProcess([...args, '--server', 'c'], root)).exitCode).toBe(2)
})

test.each([{}, COMPOSE, PODS, { extras: ['cron', 'timer'] } as const])(
  'the same input again gives no step and no first-start advice with %j',
  async (options) => {
    const { generate } = regenerator(options)
    await generate('1')
    const { steps, plan, finding } = await generate('1')
    expect([steps, plan.steps, finding('generate.first-start')]).toEqual([[], [], undefined])
  },
)

describe('hosts', () => {
  test('a changed value uses roll config, with --accept downtime for a single member', async () => {
    const { generate } = regenerator()
    await generate('1')
    expect((await generate('1', { set: ['syncLimit=6'] })).commands).toEqual([
      `zkops roll config out ${ADDRESS} --accept downtime`,
    ])
  })

  test.each([
    ['zk7,zk8,zk9', 'zk7,zk8,zk9', {}, 'ssh://zk7'],
    ['1=a 2=b 3=c 4=d', '2=b 3=c 4=d', {}, 'ssh://b'],
    ['old,b,c', 'new,b,c', {}, 'ssh://b'],
    ['1=a 2=b 3=c 4=d', '1=a 2=b 3=c', RECONFIG, 'ssh://a'],
    ['1=a:2889:3889;2182', '1=a:2889:3889;2182', {}, 'ssh://a/clientPort=2182'],
    ['1=[2001:db8::1]', '1=[2001:db8::1]', {}, "'ssh://[2001:db8::1]'"],
    ['localhost', 'localhost', {}, 'local://'],
  ])('after --server %s and then %s, every command names the ensemble', async (from, to, options, address) => {
    const { generate } = regenerator()
    await generate('', { servers: from.split(' ') })
    const { commands } = await generate('', { servers: to.split(' '), set: ['syncLimit=6'], ...options })
    const ownCommands = commands.filter((command) => command.startsWith('zkops '))
    expect(ownCommands[0]).toContain(` --connect ${address} --sudo`)
    expect(ownCommands.filter((command) => !command.includes(' --connect '))).toEqual([])
  })

  test('a command names the default ensemble of an inventory that has several', async () => {
    const { root, generate } = regenerator()
    const inventory = join(root, 'two.yaml')
    const entry = (host: string): string => `{servers: [{id: 1, host: ${host}}]}`
    writeFileSync(inventory, `default: staging\nensembles: {prod: ${entry('zk1')}, staging: ${entry('zk7')}}\n`)
    await generate('', { inventory })
    const { commands } = await generate('', { inventory, set: ['syncLimit=6'] })
    expect(commands).toEqual([expect.stringContaining('two.yaml --ensemble staging ')])
  })

  test('on a member, the health check is installed on every member', async () => {
    const { generate } = regenerator({ extras: ['cron'] })
    const { commands } = await generate('', { servers: [`zk1,${hostname()},zk3`] })
    expect(commands.filter((command) => command.includes('zkops-health'))).toEqual([
      expect.stringMatching(/^sudo sh out\/cron\//),
      expect.stringContaining('ssh -t zk1 '),
      expect.stringContaining('ssh -t zk3 '),
    ])
  })

  test('JVM flags are copied before a restart, and a release is upgraded', { tags: ['slow'] }, async () => {
    const { generate } = regenerator({ zookeeper: '3.8' })
    const set = ['jute.maxbuffer=2000000']
    await generate('123')
    expect((await generate('123', { set })).commands).toEqual([
      ...[1, 2, 3].map((id) => expect.stringContaining(`-m 640 ${id}/java.env /conf'`)),
      `zkops roll restart ${ADDRESS}`,
    ])
    expect((await generate('123', { set, zookeeper: '3.9' })).commands).toContain(
      `zkops roll upgrade --to 3.9 ${ADDRESS}`,
    )
  })

  test('with reconfig, a member leaves before it stops, and addresses change live', { tags: ['slow'] }, async () => {
    const { generate } = regenerator(RECONFIG)
    const login = '--connect zk1:2181 --auth-user super --password-file super.password'
    await generate('1234')
    expect((await generate('123')).commands).toEqual([
      `zkops reconfig remove 4 ${login}`,
      "ssh -t zk4 'sudo systemctl disable --now zookeeper.service'",
      "Delete server.4 from this ensemble's zkops.yaml, if it has one.",
    ])
    expect((await generate('', { servers: ['zk1,zk2,zk3:2889:3889'] })).commands).toEqual([
      `zkops reconfig address 3 --spec 'zk3:2889:3889:participant;2181' ${login}`,
    ])
  })
})

describe('Compose', () => {
  const ports = (text: string): string[] => text.match(/(?<=127\.0\.0\.1:\$\{ZK_PORT_\d+:-)\d+/g)!

  test('the jobs are generated for the engine, because the host does not resolve the members', async () => {
    const { generate } = regenerator({ extras: ['compose', 'cron'] })
    const { steps } = await generate('1')
    expect(steps.at(-1)).toMatch(/: zkops config generate --inventory out.zkops.yaml .*--with cron --output out.jobs$/)
    expect(steps.join()).not.toContain('install-job.sh')
  })

  test('ports follow from the ids, and those in use are kept', { tags: ['slow'] }, async () => {
    const { generate, read, edit } = regenerator(COMPOSE)
    await generate('235')
    expect(ports(read('compose/compose.yaml'))).toEqual(['2182', '2183', '2185'])
    edit('compose/compose.yaml', (text) => text.replace(/\$\{ZK_PORT_5.*?\}/, '2181'))
    await generate('1235')
    expect(ports(read('compose/compose.yaml'))).toEqual(['2184', '2182', '2183', '2181'])
  })

  test('a setting that changes no service definition still gets a rolling restart', async () => {
    const { generate } = regenerator(COMPOSE)
    await generate('1')
    expect((await generate('1', { set: ['syncLimit=6'] })).commands).toEqual([
      expect.stringMatching(/^zkops roll restart --inventory out\/zkops.yaml .* --force-recreate orders-\{id\}'/),
    ])
  })

  test('an ejected service keeps its container names, and its persistent INITIALIZE is reported', async () => {
    const { generate, eject, read } = regenerator(COMPOSE)
    eject('compose/service.yaml', firstReleaseTemplate)
    expect((await generate('1')).finding('generate.first-start')?.severity).toBe('warning')
    expect(read('zkops.yaml')).toContain('exec: docker exec -i orders-orders-{id}-1 sh -c\n')
  })
})

describe('Kubernetes', () => {
  const spec = (text: string) => parse(text).spec

  test('a larger profile keeps the immutable fields, and warns once about the claims', { tags: ['slow'] }, async () => {
    const { generate, read, edit } = regenerator(PODS)
    await generate('1')
    edit('kubernetes/statefulset.yaml', (text) =>
      text.replace('accessModes', 'storageClassName: fast\n        accessModes'),
    )
    const before = spec(read('kubernetes/statefulset.yaml'))
    const larger = await generate('1', { profile: 'medium' })
    const after = spec(read('kubernetes/statefulset.yaml'))
    expect(after.volumeClaimTemplates).toEqual(before.volumeClaimTemplates)
    expect(after.template.spec.containers[0].resources.limits.memory).toBe('5120Mi')
    expect(larger.commands).toEqual([APPLY])
    expect(larger.finding('generate.immutable-fields')).toMatchObject({
      severity: 'warning',
      remedy: expect.stringMatching(/patch pvc data-orders-0 .*"40Gi".*patch pvc log-orders-0 .*"64Gi"/),
    })
    const again = await generate('1', { profile: 'medium' })
    expect([again.plan.steps, again.finding('generate.immutable-fields')?.severity]).toEqual([[], 'info'])
  })

  test('an ejected ConfigMap with another layout still gets the steps of an update', { tags: ['slow'] }, async () => {
    const { generate, eject } = regenerator(PODS)
    eject('kubernetes/configmap.yaml', (text) =>
      text.replace('ConfigMap\n', 'Secret\n').replace('\ndata:', '\notherData:'),
    )
    await generate('1')
    expect((await generate('1', { set: ['syncLimit=6'] })).commands).toEqual([APPLY])
  })

  test('a static list and a larger heap are not rolled out together', async () => {
    const { generate } = regenerator(PODS)
    await generate('123')
    expect((await generate('1234', { profile: 'medium' })).refused?.why).toContain('in separate runs')
  })

  test('a removed pod stops before the rolling update begins', { tags: ['slow'] }, async () => {
    const { generate } = regenerator(PODS)
    await generate('1234')
    expect((await generate('123')).commands.slice(-3, -1)).toEqual([expect.stringContaining('--replicas=3 &&'), APPLY])
  })
})

test.each([
  ['dev', 'small', COMPOSE],
  ['small', 'dev', PODS],
])('from %s to %s, the log volume cannot be added or removed with %j', async (profile, next, options) => {
  const { generate } = regenerator(options)
  await generate('1', { profile })
  expect((await generate('1', { profile: next })).refused?.code).toBe('refused.unsafe')
  expect((await generate('1', { profile: next, acceptUnsafe: true })).refused).toBeNull()
})

describe('zkops.yaml', () => {
  test('has the names, namespace and directories of the manifests', async () => {
    const { generate, eject, output } = regenerator(PODS)
    eject('kubernetes/statefulset.yaml', (text) =>
      text.replace('  labels:', '  namespace: data\n  labels:').replace('- name: zookeeper', '- name: server'),
    )
    await generate('25')
    const inventory = readInventory(join(output, 'zkops.yaml'))
    expect(inventory.findings).toEqual([])
    expect(inventory.ensemble(null).servers[1]).toMatchObject({
      id: 5,
      host: 'orders-1.orders-headless',
      pod: 'orders-1',
      via: 'exec',
      logs: ['container'],
      config: '/conf/zoo.cfg',
      dataDir: '/data',
      exec: 'kubectl -n data exec -i {pod} -c server -- sh -c',
      restart: { command: 'kubectl -n data delete pod {pod}', where: 'here' },
    })
  })

  test('keeps edits and leaving members, and gets new ones', { tags: ['slow'] }, async () => {
    const { generate, read, edit } = regenerator({ ...PODS, ...RECONFIG })
    await generate('123')
    edit('zkops.yaml', (text) => `${text.replaceAll('kubectl', 'kubectl --context prod')}    timeout: 9s # slow link\n`)
    const edited = read('zkops.yaml')
    await generate('1234')
    await generate('123')
    expect(read('zkops.yaml').replace(/.*id: 4, host: orders-3\..*\n/, '')).toBe(edited)
    expect(read('zkops.yaml')).not.toBe(edited)
  })

  test('leaves an entry for hosts as it is, and the steps name the new one', async () => {
    const { generate, read, write } = regenerator({ extras: ['compose'] })
    const own = 'ensembles:\n  orders:\n    servers:\n      - {id: 1, host: zk1}\n    exec: ssh {host}\n'
    write('zkops.yaml', own)
    expect((await generate('1')).commands.at(-1)).toBe(
      'zkops health check --inventory out/zkops.yaml --ensemble orders-compose',
    )
    expect(read('zkops.yaml')).toContain(own)
    expect(parse(read('zkops.yaml')).default).toBe('orders')
  })

  test.each(['ensembles: [', '', 'ensembles:\n  orders: 7\n'])('%j is not lost', async (text) => {
    const { generate, read, write, output } = regenerator(COMPOSE)
    write('zkops.yaml', text)
    await generate('1')
    expect([read('zkops.yaml').startsWith(text), existsSync(join(output, 'compose'))]).toEqual([true, true])
  })
})

test('a machine that is too small for "small" is not advised to use a smaller profile', async () => {
  const { finding } = await regenerator().generate('1', { facts: { cores: 1 } })
  expect(finding('generate.small-machine')?.remedy).toMatch(/^Use a larger machine for production/)
})
