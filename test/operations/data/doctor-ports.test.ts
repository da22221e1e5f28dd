import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { loadMember } from '../../../src/config/files/load.ts'
import { listeningPorts } from '../../../src/config/listening-ports.ts'
import { effectiveOf } from '../../../src/config/member.ts'
import { PROMETHEUS_PROVIDER } from '../../../src/config/prometheus.ts'
import { releaseOf } from '../../../src/config/release.ts'
import { judgePorts } from '../../../src/operations/data/doctor/host/ports.ts'
import { zkops } from '../../helpers/cli/run.ts'
import { writeMember, writes, zxid } from '../../helpers/commands/backup.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'
import { reservePorts } from '../../helpers/servers/ports.ts'

const MEMBER = 'server.1=10.0.0.1:2888:3888;2181'
const METRICS = `metricsProvider.className=${PROMETHEUS_PROVIDER}`

test.each([
  ['3.9', 'clientPort=2181', '0.0.0.0:2181', 'exits'],
  ['3.9', 'clientPort=2181', '127.0.0.1:8080', 'exits'],
  ['3.10', 'clientPort=2181', '127.0.0.1:8080', 'free'],
  ['3.4', 'clientPort=2181', '127.0.0.1:8080', 'free'],
  ['3.9', 'clientPort=2181\nadmin.enableServer=false', '127.0.0.1:8080', 'free'],
  ['3.9', 'clientPort=2181\nclientPortAddress=10.0.0.1', '10.0.0.2:2181', 'free'],
  ['3.9', 'clientPort=2181\nclientPortAddress=zk1', '10.0.0.2:2181', 'unknown'],
  ['3.9', 'secureClientPort=2281', '10.0.0.2:2281', 'exits'],
  ['3.9', `clientPort=2181\n${METRICS}`, '0.0.0.0:7000', 'exits'],
  ['3.9', 'clientPort=2181\nmetricsProvider.httpPort=7000', '0.0.0.0:7000', 'free'],
  ['3.9', MEMBER, '0.0.0.0:2181', 'exits'],
  ['3.9', MEMBER, '10.0.0.1:3888', 'exits'],
  ['3.9', MEMBER, '10.0.0.2:3888', 'free'],
  ['3.9', `${MEMBER}\nquorumListenOnAllIPs=true`, '10.0.0.2:3888', 'exits'],
  ['3.9', MEMBER, '10.0.0.1:2888', 'error'],
  ['3.9', MEMBER, '0.0.0.0:8080', 'warning'],
])('%s with %j and a listener on %s: %s', (name, settings, listener, expected) => {
  const release = releaseOf(name)!
  const { member } = loadMember('/nowhere/zoo.cfg', Buffer.from(`dataDir=/data\n${settings}\n`))
  const entry = member.ensemble.servers.get(1n)
  const [host = '', port] = listener.split(':')
  const { ports, findings, preventsStart } = judgePorts({
    wanted: listeningPorts((key) => effectiveOf(member, key, release), entry, release),
    listeners: [{ host, port: Number(port) }],
    isMember: entry !== undefined,
    config: member.file,
  })
  const withoutFinding = ports.unchecked === null ? 'free' : 'unknown'
  expect(preventsStart ? 'exits' : (findings[0]?.severity ?? withoutFinding)).toBe(expected)
})

async function standaloneBesideListener() {
  const listener = createServer().listen(0, '127.0.0.1')
  onTestFinished(() => void listener.close())
  await once(listener, 'listening')
  const admin = (listener.address() as AddressInfo).port
  const [client] = await reservePorts(1)
  const cwd = scratchDirectory()
  writeMember(join(cwd, 'data'), { logs: [writes(0, 1, 3)], snapshots: [[zxid(0, 0), []]] })
  const configure = (more = ''): void =>
    writeFileSync(
      join(cwd, 'zoo.cfg'),
      `dataDir=${cwd}/data\nclientPort=${client}\nadmin.serverPort=${admin}\n${more}\n`,
    )
  configure()
  const run = (line: string) => zkops([...line.split(' '), '--zookeeper', '3.9'], { cwd })
  return { cwd, admin, client, listener, configure, run }
}

test('the doctor and the repair name a port that is in use', { tags: ['slow'], timeout: 120_000 }, async () => {
  const { cwd, admin, client, listener, run } = await standaloneBesideListener()
  const server = { id: 1, host: '127.0.0.1', ports: { client, admin: null }, config: join(cwd, 'zoo.cfg') }
  writeFileSync(join(cwd, 'zkops.yaml'), JSON.stringify({ ensembles: { prod: { exec: 'sh -c', servers: [server] } } }))
  const problem = `the AdminServer port ${admin} is in use`
  for (const [line, exitCode, text] of [
    ['data doctor data', 1, `${problem} by `],
    ['data doctor --config zoo.cfg', 1, 'the server refuses to start: its files load, but a port is in use'],
    ['data doctor --ensemble prod --member 1', 1, problem],
    ['data repair data --dry-run', 5, problem],
  ] as const) {
    expect(await run(line), line).toMatchObject({ exitCode, stdout: expect.stringContaining(text) })
  }
  await once(listener.close(), 'close')
  for (const line of ['data doctor data', 'data doctor --ensemble prod --member 1']) {
    expect(await run(line), line).toMatchObject({
      exitCode: 0,
      stdout: expect.stringContaining(`ports free: ${client}, ${admin}`),
    })
  }
})

test('away from the host, they claim only the files and lead to diagnose', { tags: ['slow'] }, async () => {
  const { configure, run } = await standaloneBesideListener()
  for (const setting of ['clientPortAddress=192.0.2.1', 'dataDir=/nowhere/data']) {
    configure(setting)
    const doctor = await run('data doctor data')
    expect(doctor.stdout).toMatch(/^the files load.*ports not checked .*zkops diagnose LOG/ms)
    const repair = await run('data repair data --dry-run')
    expect(repair.stdout).toMatch(/ports were not checked.*zkops diagnose LOG/s)
    expect([doctor.exitCode, repair.exitCode]).toEqual([0, 0])
  }
})
