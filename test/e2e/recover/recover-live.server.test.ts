/*
 * docs/recover.md on real servers: a majority is lost for good, and new members go on with what the better survivor has.
 * The dead come back at last, with more transactions than that.
 */
import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect, test } from 'vitest'
import { withSession } from '../../../src/net/client/session.ts'
import { zkops } from '../../helpers/cli/run.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { scenarioReleases } from '../../helpers/runner/sample.ts'
import { startEnsemble, type TestEnsemble } from '../../helpers/servers/ensemble.ts'

/** Of three members one is left, of five two that differ. */
const CASES = [
  { zookeeper: '3.9.7', members: 5, raised: true },
  { zookeeper: '3.5.10', members: 5, raised: true },
  // why the epoch has to be raised
  { zookeeper: '3.9.7', members: 5, raised: false },
  ...scenarioReleases(['3.4.14', '3.5.10', '3.8.6', '3.9.7', '3.10.0']).map((zookeeper) => ({
    zookeeper,
    members: 3,
    raised: true,
  })),
  ...['3.5.10', '3.9.7'].map((zookeeper) => ({ zookeeper, members: 3, raised: true, static: true })),
]

type Server = TestEnsemble['status']['servers'][number]

const SAMPLE = [{ zookeeper: '3.9.7', members: 3, raised: true }]

test.each(FULL ? CASES : SAMPLE)('recovers %j', { timeout: 400_000 }, async (one) => {
  const { zookeeper, members, raised } = one
  const folder = mkdtempSync(join(tmpdir(), 'zkops-recover-'))
  // With AdminServers, the new members start only if recover has given each its own port.
  await using ensemble = await startEnsemble({
    zookeeper,
    members,
    static: 'static' in one,
    adminServer: members === 3,
  })
  const servers = ensemble.status.servers
  const server = (id: number) => servers.find((one) => one.id === id)!
  const connectOf = (ids: readonly number[]) => ids.map((id) => `127.0.0.1:${server(id).clientPort}`).join(',')
  const survivors = members === 5 ? [1, 2] : [1]
  const dead = servers.map(({ id }) => id).filter((id) => !survivors.includes(id))
  const rebuilt = [1, 2, 3]
  const returning = dead.filter((id) => !rebuilt.includes(id))

  // when a survivor leads, those behind it have an epoch more than is meant here
  const leading = servers.find(({ state }) => state === 'leading')!.id
  if (survivors.includes(leading)) {
    await ensemble.stop(leading)
    await ensemble.start(leading)
  }
  const kept = ['all']
  await write(connectOf(servers.map(({ id }) => id)), '/all')
  await logged(server(1), '/all')
  await ensemble.stop(1)
  if (members === 5) {
    kept.push('without-1')
    await write(connectOf([2, 3, 4, 5]), '/without-1')
    await logged(server(2), '/without-1')
    await ensemble.stop(2)
  }
  // another epoch, which no survivor knows
  await ensemble.stop(...dead)
  await ensemble.start(...dead)
  await write(connectOf(dead), '/only-the-dead')
  await ensemble.kill(...dead)

  const best = server(survivors.at(-1)!)
  const inventory = join(folder, 'zkops.yaml')
  writeFileSync(inventory, inventoryOf(rebuilt.map(server), zookeeper))
  const output = join(folder, 'recovered')
  const args = [
    ...['recover', 'apply', ...survivors.map((id) => server(id).dataDir)],
    ...survivors.flatMap((id) => ['--log-dir', server(id).logDir]),
    ...['--from', best.config, '--inventory', inventory, '--output', output],
    ...['--execute', '--confirm', output, '--json'],
  ]
  const { exitCode, stdout, stderr } = await zkops(args)
  expect(exitCode, `${stdout}${stderr}`).toBe(0)
  const applied = JSON.parse(stdout)
  const zxid = BigInt(applied.plan.base.zxid)
  expect(applied).toMatchObject({
    outcome: 'done',
    plan: {
      base: { truth: best.dataDir, lost: zookeeper.startsWith('3.4') ? expect.anything() : dead },
      loses: { firstZxid: `0x${(zxid + 1n).toString(16)}`, lastZxid: null },
    },
  })
  expect(applied.findings.map(({ code }: { code: string }) => code)).toContain('recover.unknown-loss')
  const files = await zkops(['recover', 'verify', output, '--zookeeper', zookeeper])
  expect(files, files.stdout).toMatchObject({ exitCode: 0, stderr: '' })

  for (const id of rebuilt) rebuild(server(id), join(output, String(id)), raised)
  await ensemble.start(...rebuilt)
  for (const id of rebuilt) await isRebuilt(connectOf([id]), kept)
  const verified = await zkops(['recover', 'verify', output, '--connect', connectOf(rebuilt), '--json'])
  if (raised) expect(verified.exitCode, verified.stdout + verified.stderr).toBe(0)
  const checks = new Map(
    JSON.parse(verified.stdout).verified.map((one: { check: string; ok: boolean }) => [one.check, one.ok]),
  )
  expect(checks.get('new members only')).toBe(zookeeper.startsWith('3.4') ? null : true)
  expect(checks.get('POST6 files on disk')).toBe(true)
  expect(checks.get('raised epoch')).toBe(raised)
  expect(checks.get('POST2 a write, and a read at another member')).toBe(true)

  if (returning.length === 0) return rmSync(folder, { recursive: true })
  await ensemble.start(...returning)
  for (const id of rebuilt) await isRebuilt(connectOf([id]), kept)
  if (!raised) {
    // the same epoch twice, with different transactions: they keep what only they have, and serve it
    const served = [...(await rootOf(connectOf([4]))), ...(await rootOf(connectOf([5])))]
    expect(served).toContain('only-the-dead')
    return rmSync(folder, { recursive: true })
  }
  // they take configuration and tree of the new members over, and lose what only they had
  for (const id of returning) await isRebuilt(connectOf([id]), kept)
  await write(connectOf(rebuilt), '/afterwards')
  for (const id of returning) expect(await rootOf(connectOf([id]))).toContain('afterwards')
  rmSync(folder, { recursive: true })
})

function inventoryOf(servers: readonly Server[], zookeeper: string): string {
  const lines = servers.map(({ id, clientPort, adminPort, dataDir, logDir, config }) => {
    const [quorum, election] = peerPorts(config, id)
    const ports = `{client: ${clientPort}, quorum: ${quorum}, election: ${election}, admin: ${adminPort}}`
    const places = `dataDir: ${dataDir}, dataLogDir: ${logDir}, config: ${config}`
    return `      - {id: ${id}, host: 127.0.0.1, ports: ${ports}, ${places}}`
  })
  return `ensembles:\n  new:\n    zookeeper: "${zookeeper}"\n    servers:\n${lines.join('\n')}\n`
}

function peerPorts(config: string, id: number): readonly string[] {
  const file = existsSync(`${config}.dynamic`) ? `${config}.dynamic` : config
  return new RegExp(`^server\\.${id}=127.0.0.1:(\\d+):(\\d+)`, 'm').exec(readFileSync(file, 'utf8'))!.slice(1)
}

/** New files in the place of the old ones, as recover apply says it. */
function rebuild({ dataDir, logDir, config }: Server, made: string, raised: boolean): void {
  const folder = dirname(config)
  for (const place of [dataDir, logDir]) rmSync(place, { recursive: true })
  for (const name of readdirSync(folder)) if (name.startsWith('zoo.cfg')) rmSync(join(folder, name))
  mkdirSync(join(logDir, 'version-2'), { recursive: true })
  mkdirSync(dataDir)
  for (const name of readdirSync(made)) {
    const place = name === 'myid' || name === 'version-2' ? dataDir : folder
    cpSync(join(made, name), join(place, name), { recursive: true })
  }
  if (raised) return
  const epochs = join(dataDir, 'version-2')
  writeFileSync(join(epochs, 'acceptedEpoch'), readFileSync(join(epochs, 'currentEpoch')))
}

/** The old membership lies in the tree that was taken over, with a version; the new one wins all the same. */
async function isRebuilt(connect: string, kept: readonly string[]): Promise<void> {
  await withSession({ connect, timeoutMs: 60_000 }, async (session) => {
    const { names } = await session.children('/')
    expect([...names].filter((name) => name !== 'zkops').sort()).toEqual([...kept, 'zookeeper'])
    for (const name of kept) expect(String(await session.get(`/${name}`))).toBe('value 19')
  })
}

const rootOf = (connect: string) =>
  withSession({ connect, timeoutMs: 60_000 }, async (session) => {
    await session.sync('/')
    return (await session.children('/')).names
  })

async function write(connect: string, path: string): Promise<void> {
  await withSession({ connect, timeoutMs: 60_000 }, async (session) => {
    await session.create(path, null)
    for (let i = 0; i < 20; i++) await session.set(path, Buffer.from(`value ${i}`))
  })
}

/** A quorum acknowledges a write without this server, so wait until its own log has the last value. */
async function logged({ logDir }: Server, path: string): Promise<void> {
  const args = ['log', 'dump', logDir, '--type', 'setData', '--path', path, '--format', 'jsonl']
  const records = async () => (await zkops(args)).stdout.trim().split('\n').length
  await expect.poll(records, { timeout: 60_000, interval: 200 }).toBe(20)
}
