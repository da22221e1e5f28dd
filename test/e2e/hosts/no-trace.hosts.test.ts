/*
 * A live command that only reads leaves no trace on the members or on the operator's machine, whether it runs to its end
 * or is killed. The commands come from the manifest. The servers are real, and the container runtime is a stand-in.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { ROOT } from '../../helpers/cli/run.ts'
import { FULL, seeded } from '../../helpers/fixtures/fixtures.ts'
import { CONTAINER_EXEC, deployContainers, shareSshConnections } from '../../helpers/hosts/containers.ts'
import type { HostEnsemble } from '../../helpers/hosts/ensemble.ts'
import { describeOnHosts } from '../../helpers/hosts/suite.ts'
import { changes, logReader, processesOf, stateOf } from '../../helpers/hosts/traces.ts'
import { within } from '../../helpers/hosts/until.ts'
import { SEED } from '../../helpers/runner/sample.ts'

/** The session of a killed client has to expire first. */
const SETTLE_MS = 60_000
/** Results are written here, and removed before the comparison. */
const OUTPUT = '/tmp/output'

const ROUTES = {
  container: { via: 'exec', exec: CONTAINER_EXEC },
  ssh: { via: 'exec', exec: 'ssh {host} sudo -n sh -c {command}' },
  direct: { via: 'direct', exec: undefined },
}

const EXCEPTIONS = {
  'health canary': 'writes znodes to test the ensemble',
  'maintenance start': 'stores a maintenance window',
  'maintenance end': 'stores the end of a maintenance window',
  'recover verify': 'needs the record of a recovery',
}

/** The arguments of the commands that need some, and the dry runs of changes that inspect the hosts. */
const ARGUMENTS = {
  'backup create': `--repo ${OUTPUT}/repository`,
  'config diff': 'zoo.cfg --live zk1:2181',
  'config lint': 'zoo.cfg --live zk1:2181',
  'config inventory init': '--connect zk1:2181 --inventory found.yaml --dry-run',
  diagnose: '--collect',
  'ensemble divergence': '--trees',
  'ensemble pipeline': '--interval 1s',
  'ensemble top': '--count 3 --interval 500ms',
  'health forecast': '--interval 1s',
  'reconfig remove': '3 --accept two-voters --dry-run',
  'roll config': '--set snapCount=50000 --dry-run',
  'roll restart': '--dry-run',
  'znode diff': 'live live --path /zookeeper',
  'znode export': `/zookeeper --output ${OUTPUT}/export.jsonl`,
  'znode get': '/zookeeper/config',
  'znode watch': '/zookeeper/config --count 1',
}
const NEED_EXEC = ['backup create', 'diagnose', 'ensemble logs', 'roll config']

function exitCodesOf(name: string, route: string): readonly number[] {
  // This ensemble has no certificate to examine.
  if (name === 'health certs') return [4]
  // The servers log to the host's journal, which cannot be read from inside the container.
  if (name === 'ensemble logs' && route === 'container') return [3]
  return [0, 1]
}

const { commands } = JSON.parse(readFileSync(join(ROOT, 'oclif.manifest.json'), 'utf8'))
const live = Object.entries(commands).flatMap(([id, { flags }]) => {
  const name = id.replaceAll(':', ' ')
  const onlyReads = 'ensemble' in flags && 'timeout' in flags && (!('execute' in flags) || name in ARGUMENTS)
  return onlyReads && !(name in EXCEPTIONS) ? [name] : []
})

/** Outside the full tier, each command takes one route, which the seed shifts. The views of `inspect` share their access. */
const cases = live
  .filter((name, i) => FULL || !name.startsWith('inspect ') || (i + SEED) % 6 === 0)
  .flatMap((name, i) => {
    const routes = Object.keys(ROUTES).filter((route) => route !== 'direct' || !NEED_EXEC.includes(name))
    return (FULL ? routes : [routes[(i + SEED) % routes.length]]).map((route) => [name, route])
  })

/** A server warns about each client that disappears without closing its session. */
const CLIENT_HAS_GONE = /EndOfStreamException|Connection reset|Broken pipe|CancelledKeyException|EofException/

/** The commands that test the paths between the members, and the documented records that this leaves in their logs. */
const PROBING = /^(diagnose|health (check|network)|roll (config|restart)|reconfig remove)$/
const PORT_WAS_PROBED = /reading or writing challenge|Unexpected exception in LearnerHandler|\* GOODBYE /
/** A busy test machine causes these. */
const OVERLOAD = /fsync-ing the write ahead log|Detected pause in JVM/

describeOnHosts('a command that only reads', () => {
  let ensemble: HostEnsemble
  let readers: ReturnType<typeof logReader>[]
  const hosts = () => [...ensemble.ids.map(ensemble.host), ensemble.operator]
  const state = async () => (await Promise.all(hosts().map(stateOf))).flat()
  const warnings = async (...expected: readonly RegExp[]) =>
    (await Promise.all(readers.map((read) => read())))
      .flat()
      .filter((record) => ![OVERLOAD, ...expected].some((pattern) => pattern.test(record)))
  const tracesSince = async (before: readonly string[]) => {
    await ensemble.operator.must(`rm -rf ${OUTPUT} && install -d -o admin ${OUTPUT}`)
    await within(SETTLE_MS, async () => changes(before, await state()).length === 0)
    return changes(before, await state())
  }

  beforeAll(async () => {
    const properties = { '4lw.commands.whitelist': '*', maxSessionTimeout: 10_000 }
    ensemble = await deployContainers({ reconfig: true, properties, inventory: { timeout: '30s' } })
    await shareSshConnections(ensemble)
    await ensemble.operator.must(`install -d -o admin ${OUTPUT}`)
    const config = await ensemble.host(1).must('cd /etc/zookeeper && cat zoo.cfg zoo.cfg.dynamic.*0')
    await ensemble.operator.write('zoo.cfg', config.replace(/^dynamicConfigFile=.*/m, ''), 'admin')
    // The first session of each member creates a transaction log, and a member warns about that once.
    for (const id of ensemble.ids) await ensemble.zkops(`znode ls / --connect zk${id}:2181`)
    readers = ensemble.ids.map((id) => logReader(ensemble.host(id)))
  })
  afterAll(() => ensemble?.[Symbol.asyncDispose]())

  // The sample takes every sixth pair, because only one command of a pair is also killed.
  test.each(cases.filter((_, i) => FULL || (i + SEED) % 12 < 2))('leaves no trace: %s (%s)', async (name, route) => {
    const line = `${name} ${ARGUMENTS[name] ?? ''}`
    const index = cases.findIndex((one) => one[0] === name && one[1] === route)
    await ensemble.writeInventory(ROUTES[route])
    const expected = PROBING.test(name) ? [PORT_WAS_PROBED] : []
    await warnings()
    const before = await state()

    const started = performance.now()
    const { exitCode, stdout, stderr } = await ensemble.zkops(line)
    const tookMs = performance.now() - started
    expect(exitCodesOf(name, route), `${stdout}${stderr}`).toContain(exitCode)
    expect([...(await tracesSince(before)), ...(await warnings(...expected))]).toEqual([])

    if (!FULL && (index + SEED) % 2 === 1) return
    const random = seeded(SEED * 1000 + index)
    const running = ensemble.spawn(line)
    await sleep(tookMs * (0.4 + 0.5 * random()))
    const signal = random() < 0.7 ? 'SIGKILL' : 'SIGINT'
    running.kill(signal)
    await running.result
    const traces = [...(await tracesSince(before)), ...(await warnings(CLIENT_HAS_GONE, ...expected))]
    expect(traces, `after ${signal}`).toEqual([])
  })

  test.runIf(FULL)('leaves no process while the servers are frozen and their ports are blocked', async () => {
    await ensemble.writeInventory(ROUTES.container)
    const processes = async () => (await Promise.all(hosts().map(processesOf))).flat()
    const before = await processes()
    for (const id of ensemble.ids) await ensemble.host(id).block({ ports: [2888, 3888] })
    await ensemble.zkops('health network --timeout 2s')
    for (const id of ensemble.ids) await ensemble.host(id).must('kill -STOP $(cat /run/container/pid)')
    await Promise.all(['ensemble status', 'znode ls /'].map((line) => ensemble.zkops(`${line} --timeout 2s`)))
    await within(SETTLE_MS, async () => changes(before, await processes()).length === 0)
    expect(changes(before, await processes())).toEqual([])
  })
})
