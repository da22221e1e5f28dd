/*
 * The changing commands on ensembles that others installed, while a client writes. The seed selects for each job
 * an address, or an inventory of only the hosts and `exec`.
 * ZKOPS_TEST_PACKAGE selects the zkops. The full tier runs every job on every layout; select one with -t 'debian: restore'.
 */
import { posix } from 'node:path'
import { expect, test } from 'vitest'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { damageLog } from '../../helpers/hosts/damage.ts'
import { deployLayout, type LayoutEnsemble } from '../../helpers/hosts/deployments/deploy-layout.ts'
import { LAYOUTS, type LayoutName, SITE_FLAG } from '../../helpers/hosts/deployments/layouts.ts'
import { heapOf, type Services, servicesOf } from '../../helpers/hosts/deployments/services.ts'
import { operatorShell } from '../../helpers/hosts/empty-hosts.ts'
import { type Route, routeOf, sshAddress } from '../../helpers/hosts/route.ts'
import { describeOnHosts } from '../../helpers/hosts/suite.ts'
import { startWitness, type Witness } from '../../helpers/hosts/witness.ts'
import { SEED } from '../../helpers/runner/sample.ts'

interface Scene {
  readonly ensemble: LayoutEnsemble
  readonly witness: Witness
  /** What a confirmation calls the ensemble. */
  readonly name: string
  /** Runs a command line as the operator, and expects its exit code. A zkops command gets the target of the route. */
  readonly type: (line: string, exitCode?: number) => Promise<string>
}

interface Job {
  readonly reconfig?: boolean
  /** The servers that have a new process afterwards. The others keep theirs. */
  readonly started: readonly number[]
  /** Default: as deployed. */
  readonly heap?: string
  run(scene: Scene): Promise<unknown>
}

function damage({ ensemble, type }: Scene): Promise<void> {
  const { dataDir, dataLogDir = dataDir } = ensemble.layout.settings
  return damageLog(ensemble.host(1), String(dataLogDir), type)
}

async function repair({ ensemble, type }: Scene): Promise<void> {
  await type('zkops data repair --member 1 --execute')
  expect(await ensemble.mode(1)).toBe('follower')
  expect(JSON.parse(await type('zkops data doctor --member 1 --json || :')).prediction.outcome).toBe('serves')
}

async function crashAndRepair(scene: Scene): Promise<void> {
  const { ensemble } = scene
  await damage(scene)
  const [server] = (await servicesOf(ensemble.host(1))).servers
  await ensemble.host(1).must(`kill -KILL ${server!.pid}`)
  await ensemble.serving(2, 3)
  await repair(scene)
}

/** The restore keeps every write from before the backup, and drops every later one. */
async function restore({ ensemble, witness, name, type }: Scene): Promise<void> {
  const earlier = witness.names()
  await type('zkops backup create --repo backups')
  expect(await witness.writes(60_000)).toBe(true)
  const later = witness.names().at(-1)
  await type(`zkops backup restore --repo backups --install --execute --confirm ${name}`)
  for (const id of ensemble.ids) {
    const { lost } = await witness.read(id)
    expect(lost).toContain(later)
    expect(lost.filter((name) => earlier.includes(name))).toEqual([])
  }
  // A server refuses the sessions that have seen a later transaction.
  witness.reconnectWith({})
  witness.forget()
}

async function add({ ensemble, witness, type }: Scene, login = ''): Promise<void> {
  const joiner = await ensemble.addHost(4)
  await type(`zkops reconfig add server.4=zk4 --install --execute ${login}`)
  witness.writeThrough(4)
  for (const id of [...ensemble.ids, 4]) expect((await witness.read(id)).voters).toEqual([1, 2, 3, 4])
  const { unit } = ensemble.layout
  if (unit !== undefined) await joiner.must(`systemctl is-enabled ${unit}`)
}

/** With reconfig, a server writes beside its configuration. Where it may not, the administrator must allow that first. */
async function enableAndAdd(scene: Scene): Promise<void> {
  const { ensemble, type } = scene
  const { user, config } = ensemble.layout
  const directory = posix.dirname(config)
  const login = '--auth-user super --password-file super.password'
  const enable = `zkops reconfig enable --settle 1s --execute ${login}`
  await type('umask 077; head -c 24 /dev/urandom | base64 >super.password')
  if ((await ensemble.host(1).run(`runuser -u ${user} -- test -w ${directory}`)).exitCode !== 0) {
    expect(await type(enable, 5)).toContain('refused.config-read-only')
    await ensemble.onHosts(ensemble.ids, `chown -R ${user} ${directory}/`)
  }
  await type(enable)
  await add(scene, login)
}

const JOBS = {
  restart: { started: [1, 2, 3], run: ({ type }) => type('zkops roll restart --settle 1s --execute') },
  heap: {
    started: [1, 2, 3],
    heap: '128m',
    run: ({ type }) => type('zkops roll config --heap 128m --settle 1s --execute'),
  },
  'repair of a running member': { started: [1], run: (scene) => damage(scene).then(() => repair(scene)) },
  'repair of a crashed member': { started: [1], run: crashAndRepair },
  restore: { started: [1, 2, 3], run: restore },
  addition: { started: [4], reconfig: true, run: add },
  'first addition': { started: [1, 2, 3, 4], run: enableAndAdd },
} satisfies Record<string, Job>

type Cell = readonly [LayoutName, keyof typeof JOBS]

/** Outside the full tier, heap.hosts.test.ts and install-peers.hosts.test.ts cover the other kinds of job. */
const SAMPLE: readonly Cell[] = [['confluent', 'repair of a running member']]
const ALL = Object.keys(LAYOUTS).flatMap((layout) => Object.keys(JOBS).map((job) => [layout, job] as Cell))

/** Every unit that ran before runs, and only the server's own unit and its dependents may have been restarted. */
function expectUnits({ layout }: LayoutEnsemble, before: Services, after: Services): void {
  expect(Object.keys(after.units)).toEqual(expect.arrayContaining(Object.keys(before.units)))
  const mayRestart = [layout.unit, ...layout.dependents]
  const others = Object.entries(before.units).filter(([unit]) => !mayRestart.includes(unit))
  expect(after.units).toMatchObject(Object.fromEntries(others))
}

function expectServer({ layout }: LayoutEnsemble, { servers }: Services, heap = '192m'): void {
  const { user, group, unit } = layout
  expect(servers).toMatchObject([{ user, group, ...(unit === undefined ? {} : { unit }) }])
  expect(servers[0]!.words).toContain(SITE_FLAG)
  expect(heapOf(servers[0]!)).toBe(heap)
}

/** The address has to replace the inventory, so a zkops.yaml that nothing can read takes its place. */
async function operatorOf({ operator }: LayoutEnsemble, { via, entry }: Route): Promise<Pick<Scene, 'name' | 'type'>> {
  const { type } = operatorShell(operator)
  if (via === 'inventory') return { name: 'prod', type }
  await operator.write('zkops.yaml', 'not an inventory', 'admin')
  const withAddress = (line: string): string => line.replace(/^zkops \w+ \w+/, `$& ${sshAddress(entry)}`)
  return { name: `zk${entry}`, type: (line, exitCode) => type(withAddress(line), exitCode) }
}

const CELLS = (FULL ? ALL : SAMPLE).map(([name, jobName], i) => {
  const route = routeOf(SEED + i, 3, ['inventory', 'address'])
  return [name, jobName, route.via, route] as const
})

describeOnHosts('with only the hosts and exec, or an address', () => {
  test.each(CELLS)('%s: %s, by %s', async (name, jobName, _, route) => {
    const job: Job = JOBS[jobName]
    await using ensemble = await deployLayout(name, { reconfig: job.reconfig ?? false })
    const witness = await startWitness(ensemble.network, ensemble.ids)
    const before = new Map<number, Services>()
    for (const id of ensemble.ids) before.set(id, await servicesOf(ensemble.host(id)))

    await job.run({ ensemble, witness, ...(await operatorOf(ensemble, route)) })

    for (const id of new Set([...ensemble.ids, ...job.started])) {
      const after = await servicesOf(ensemble.host(id))
      const earlier = before.get(id)
      if (earlier !== undefined) expectUnits(ensemble, earlier, after)
      expectServer(ensemble, after, job.heap)
      const isNew = after.servers[0]!.pid !== earlier?.servers[0]?.pid
      expect(isNew, `server ${id} has a new process`).toBe(job.started.includes(id))
      expect(await witness.writes(120_000, id), `server ${id} accepts writes`).toBe(true)
      expect((await witness.read(id)).lost).toEqual([])
    }
  })
})
