/* The server list that the generated start.sh gives a pod. The other pods are mocks that answer the command conf. */
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { describe, expect, onTestFinished, test } from 'vitest'
import { rendered } from '../../../src/operations/config/generate/templates.ts'
import { parseMembership } from '../../../src/quorum/membership.ts'
import { judgeRollingChange } from '../../../src/quorum/rolling-change.ts'
import { run } from '../../helpers/cli/run.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { testWith } from '../../helpers/programs/required.ts'

const NOT_SERVING = 'This ZooKeeper instance is not currently serving requests\n'

/** Lists are written as for `quorum simulate`. `running` has the list of each mock that serves. */
async function podOf(id: number, running: Record<number, string> = {}) {
  const root = mkdtempSync(join(tmpdir(), 'zkops-pod-'))
  const [files, confDir, dataDir] = ['files', 'conf', 'data'].map((name) => join(root, name)) as [
    string,
    string,
    string,
  ]
  for (const directory of [files, confDir, join(dataDir, 'version-2')]) mkdirSync(directory, { recursive: true })
  const mocks = [1, 2, 3, 4, 5, 6, 7].map((peer) =>
    createServer((socket) =>
      socket.once('data', () =>
        socket.end(running[peer] ? `membership: \n${text(running[peer])}version=0` : NOT_SERVING),
      ),
    ).listen(0, '127.0.0.1'),
  )
  onTestFinished(() => {
    for (const mock of mocks) mock.close()
    rmSync(root, { recursive: true })
  })
  await Promise.all(mocks.map((mock) => once(mock, 'listening')))
  const entry = (word: string) => {
    if (word.includes('=')) return `${word}\n`
    const [peer, role = 'participant'] = word.split(':')
    const { port } = mocks[Number(peer) - 1]!.address() as AddressInfo
    return `server.${peer}=127.0.0.1:2888:3888:${role};0.0.0.0:${port}\n`
  }
  const text = (list: string): string => list.split(',').map(entry).join('')
  const script = rendered('container/start.sh', {
    confDir,
    dataDir,
    logDir: dataDir,
    confFiles: 'zoo.cfg zoo.cfg.dynamic',
  })
  const { port } = mocks[id - 1]!.address() as AddressInfo
  const probe = rendered('container/probe.sh', { confDir, clientHost: '127.0.0.1', clientPort: port })
  return {
    dataDir,
    /** Leaves the volume as a server that ran with this list does. */
    ranWith(list: string, name = 'zoo.cfg.dynamic') {
      writeFileSync(join(confDir, name), text(list))
      writeFileSync(join(confDir, 'zoo.cfg'), `dynamicConfigFile=${join(confDir, name)}\n`)
    },
    /** Returns the list that the server would read, "LIST, not ready", or "does not start". */
    async start(list: string, { reconfig = false, env = {} } = {}) {
      writeFileSync(
        join(files, 'zoo.cfg'),
        `reconfigEnabled=${reconfig}\ndynamicConfigFile=${confDir}/zoo.cfg.dynamic\n`,
      )
      writeFileSync(join(files, 'zoo.cfg.dynamic'), text(list))
      const pod = { FILES: files, POD_NAME: `zk-${id - 1}`, POD_IDS: '1 2 3 4', ...env }
      const { exitCode, stderr } = await run('sh', ['-c', script, 'start.sh', 'true'], { env: pod })
      if (exitCode !== 0) return stderr.includes('does not start: changing the voters') ? 'does not start' : stderr
      const file = /^dynamicConfigFile=(.*)$/m.exec(readFileSync(join(confDir, 'zoo.cfg'), 'utf8'))![1]!
      const words = readFileSync(file, 'utf8').trim().split('\n')
      const used = words.map((line) => line.replace(/^server\.(\d)=.*?(:observer|:participant).*/, '$1$2')).join()
      const { stdout } = await run('bash', ['-c', `PATH=; ${probe}`, 'probe.sh', 'ready'])
      return used.replaceAll(':participant', '') + (stdout.includes('keeps its previous') ? ', not ready' : '')
    },
  }
}

const [THREE, FOUR, FIVE] = ['1,2,3', '1,2,3,4', '1,2,3,4,5']
const all = (list: string) => Object.fromEntries(list.split(',').map((id) => [id, list]))

describe('without reconfig', () => {
  test.each<[string, number, string | null, Record<number, string>, string, string]>([
    ['a first start', 1, null, {}, FIVE, FIVE],
    ['a new pod in a safe step', 4, null, all(THREE), FOUR, FOUR],
    ['a new pod whose id only the ConfigMap has', 5, null, all(FOUR), FIVE, FIVE],
    ['an old pod in a safe step', 3, THREE, { ...all(THREE), 4: FOUR }, FOUR, FOUR],
    ['a new pod in an unsafe step', 4, null, all(THREE), FIVE, 'does not start'],
    ['an old pod in an unsafe step', 3, THREE, all(THREE), FIVE, `${THREE}, not ready`],
    ['the same while no pod serves', 3, THREE, {}, FIVE, `${THREE}, not ready`],
    ['the same while only the new pods answer', 3, THREE, { 4: FIVE, 5: FIVE }, FIVE, 'does not start'],
    ['the same after the new pods have started', 3, THREE, { 1: THREE, 4: FIVE, 5: FIVE }, FIVE, `${THREE}, not ready`],
    ['an unsafe removal', 3, FIVE, { 1: FIVE, 2: FIVE }, THREE, `${FIVE}, not ready`],
    ['a second step before the first is complete', 3, FOUR, { ...all(THREE), 4: FOUR }, FIVE, `${FOUR}, not ready`],
    ['the volume of a former member', 5, FIVE, all(THREE), FIVE, 'does not start'],
    ['a pod that missed two steps', 1, THREE, all(FIVE), FIVE, FIVE],
    ['an unchanged pod beside a misconfigured one', 1, THREE, { 2: THREE, 3: FIVE }, THREE, THREE],
    ['a pod that is about to be removed', 4, FOUR, all(FOUR), THREE, FOUR],
  ])('%s', async (_, id, previous, running, generated, expected) => {
    const pod = await podOf(id, running)
    if (previous !== null) pod.ranWith(previous)
    expect(await pod.start(generated)).toBe(expected)
  })

  testWith('busybox')("an unsafe step is also rejected with BusyBox's tools", async () => {
    const pod = await podOf(3)
    const tools = join(pod.dataDir, '../busybox')
    mkdirSync(tools)
    await run('busybox', ['--install', '-s', tools])
    pod.ranWith(THREE)
    const env = { PATH: `${tools}:${process.env.PATH}` }
    expect(await pod.start(FIVE, { env })).toBe(`${THREE}, not ready`)
    expect(await pod.start('1,2,3,4:observer,5:observer', { env })).toBe('1,2,3,4:observer,5:observer')
  })

  test('a pod keeps its server list across restarts until the new list is safe or accepted', async () => {
    const pod = await podOf(3)
    await pod.start(THREE)
    for (const ACCEPT_VOTERS of ['', FOUR]) {
      expect(await pod.start(FIVE, { env: { ACCEPT_VOTERS } })).toBe(`${THREE}, not ready`)
    }
    expect(await pod.start(THREE)).toBe(THREE)
    expect(await pod.start(FIVE, { env: { ACCEPT_VOTERS: FIVE } })).toBe(FIVE)
  })

  test('a list with which the server never joined a quorum can be corrected', async () => {
    const pod = await podOf(1)
    pod.ranWith(FIVE)
    writeFileSync(join(pod.dataDir, 'version-2/currentEpoch'), '0')
    expect(await pod.start(THREE)).toBe(THREE)
  })

  test('the script agrees with the quorum model on majorities, observers, groups and weights', {
    timeout: 300_000,
  }, async () => {
    const member = fc.record({ role: fc.nat(4), group: fc.nat(2), weight: fc.constantFrom(1, 1, 0, 2, 3) })
    const list = fc.tuple(fc.array(member, { minLength: 7, maxLength: 7 }), fc.boolean()).map(([members, grouped]) => {
      const present = members.map((one, i) => ({ ...one, id: i + 1 })).filter(({ id, role }) => id === 1 || role > 0)
      const voters = present.filter(({ id, role }) => id === 1 || role > 1)
      const servers = present.map((one) => (voters.includes(one) ? `${one.id}` : `${one.id}:observer`))
      const idsIn = (group: number) => voters.flatMap((one) => (one.group === group ? one.id : [])).join(':')
      const groups = [0, 1, 2].flatMap((group) => (idsIn(group) ? `group.${group}=${idsIn(group)}` : []))
      const weights = voters.map(({ id, weight }) => `weight.${id}=${id === 1 ? weight + 1 : weight}`)
      return [...servers, ...(grouped ? [...groups, ...weights] : [])].join()
    })
    const pod = await podOf(1)
    const agrees = fc.property(list, list, async (from, to) => {
      const { safe } = judgeRollingChange({
        from: parseMembership(from.split(',')),
        to: parseMembership(to.split(',')),
      })
      pod.ranWith(from)
      expect(await pod.start(to, { env: { POD_NAME: '', MEMBER_ID: '1' } })).toBe(safe ? to : `${from}, not ready`)
    })
    await fc.assert(agrees, FULL ? { numRuns: 400 } : { seed: 1, numRuns: 5 })
  })
})

describe('with reconfig', () => {
  const GROUPED = '1,2,3,group.1=1:2:3'
  test.each<[string, number, string | null, Record<number, string>, string]>([
    ['a first start', 1, null, {}, FIVE],
    ['a member keeps the list of the ensemble', 3, THREE, {}, THREE],
    ['a new pod lists the members and itself', 5, null, all(THREE), '1,2,3,5'],
    ['it restarts before it is added', 4, THREE, all(THREE), FOUR],
    ['the same while no pod serves', 4, THREE, {}, FOUR],
    ['it joins groups as an observer', 4, null, { 1: GROUPED }, `${GROUPED},4:observer`],
  ])('%s', async (_, id, previous, running, expected) => {
    const pod = await podOf(id, running)
    if (previous !== null) pod.ranWith(previous, 'zoo.cfg.dynamic.100000000')
    expect(await pod.start(FIVE, { reconfig: true })).toBe(expected)
  })
})
