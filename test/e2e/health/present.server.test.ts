/* What health check and diagnose say about client ports, lost data and a lost quorum, on real servers. */

import { once } from 'node:events'
import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connect } from 'node:tls'
import { afterAll, expect, test } from 'vitest'
import type { DiagnoseResult } from '../../../src/operations/diagnose/result.ts'
import { type CheckOptions, checkHealth, type HealthResult } from '../../../src/operations/health/check.ts'
import type { Finding } from '../../../src/support/finding.ts'
import { createCertificates, tlsProperties } from '../../helpers/certificates/client-tls.ts'
import { zkops } from '../../helpers/cli/run.ts'
import { findTarget } from '../../helpers/cli/target.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { fakeMember } from '../../helpers/mocks/fake-member.ts'
import { type EnsembleOptions, startEnsemble, type TestEnsemble } from '../../helpers/servers/ensemble.ts'
import { reservePorts } from '../../helpers/servers/ports.ts'

const directory = mkdtempSync(join(tmpdir(), 'zkops-present-'))
afterAll(() => rmSync(directory, { recursive: true }))
const certificates = await createCertificates(directory)
const tls = { ca: certificates.ca, cert: certificates.clientCert, key: certificates.clientKey }
const HOST = '127.0.0.1'
const EXEC = { exec: 'sh -c' }
const CHECKS = FULL ? 100 : 12
const PORT_RULES = ['client-port', 'auth-failures', 'rejected-connections']

type Fields = Readonly<Record<string, unknown>>

function inventoryOf(
  { status }: TestEnsemble,
  fields: Fields = {},
  ports: (id: number) => Fields = () => ({}),
): string {
  const servers = status.servers.map(({ id, clientPort, adminPort, config }) => ({
    id,
    host: HOST,
    config,
    ports: { client: clientPort, admin: adminPort, quorum: 1000 + id, election: 2000 + id, ...ports(id) },
  }))
  const file = join(mkdtempSync(join(directory, 'inventory-')), 'zkops.yaml')
  writeFileSync(file, JSON.stringify({ ensembles: { prod: { servers, ...fields } } }))
  return file
}

async function check(
  inventory: string,
  { timeoutMs = 20_000, ...options }: Partial<CheckOptions> & { timeoutMs?: number } = {},
): Promise<HealthResult> {
  const rules = { only: PORT_RULES, skip: [], warn: [], critical: [] }
  const run = { state: `${inventory}.state`, splayMs: 0, signal: new AbortController().signal }
  const live = await findTarget({ inventory, timeoutMs })
  return checkHealth({ live, server: undefined, local: undefined, ...rules, ...run, ...options })
}

async function diagnose(inventory: string, ...args: readonly string[]): Promise<readonly string[]> {
  const { stdout } = await zkops([
    'diagnose',
    ...args,
    '--inventory',
    inventory,
    '--state',
    `${inventory}.state`,
    '--json',
  ])
  // The test certificates last two days, and a busy machine is slow.
  return faults(JSON.parse(stdout) as DiagnoseResult).filter(
    (one) => !/expiry|latency|fsync|slow|disk| config\./.test(one),
  )
}

const faults = ({ findings }: { readonly findings: readonly Finding[] }): readonly string[] =>
  findings.filter(({ severity }) => severity !== 'info').map(({ severity, code }) => `${severity} ${code}`)

const usable = ({ members }: HealthResult): string =>
  members.flatMap(({ clientPorts = [] }) => clientPorts.map((port) => `${port.kind} ${port.usable}`)).join(', ')

interface SecuredServer extends TestEnsemble {
  readonly secure: number
  readonly keyStore: string
  /** The warnings and errors that the server has logged since its start. */
  warnings(): readonly string[]
}

async function startSecured(options: EnsembleOptions): Promise<SecuredServer> {
  const secure = (await reservePorts(1))[0]!
  const keyStore = join(directory, `${secure}.pem`)
  copyFileSync(certificates.server, keyStore)
  const own = { ...tlsProperties({ ...certificates, server: keyStore }, secure), secureClientPortAddress: HOST }
  const server = await startEnsemble({ members: 0, ...options, properties: { ...own, ...options.properties } })
  const log = (): string => readFileSync(server.status.servers[0]!.logFile, 'utf8')
  const { length } = log()
  return {
    ...server,
    secure,
    keyStore,
    warnings: () =>
      log()
        .slice(length)
        .match(/.*\b(WARN|ERROR)\b.*/g) ?? [],
  }
}

test.each(FULL ? ['3.5', '3.6', '3.8', '3.9', '3.10'] : ['3.9'])(
  'checks of a TLS port on %s are quiet until its key store breaks',
  async (zookeeper) => {
    await using server = await startSecured({ zookeeper, properties: { maxClientCnxns: 8 } })
    const { secure, warnings } = server
    const [anonymous, certified] = [inventoryOf(server), inventoryOf(server, { tls }, () => ({ secure }))]
    const expectQuiet = async (inventory: string): Promise<void> => {
      for (let i = 0; i < CHECKS; i++) {
        const result = await check(inventory)
        expect([result.findings, usable(result), result.members[0]!.zxid]).toEqual([[], 'plain yes, tls yes', 0n])
      }
    }
    await expectQuiet(certified)
    await check(
      inventoryOf(server, {}, () => ({ secure })),
      { only: ['certificate-expiry'], skip: ['client-port'] },
    )
    expect(warnings(), warnings()[0]).toEqual([])

    const otherMonitor = inventoryOf(server)
    await check(otherMonitor)
    await expectQuiet(anonymous)
    expect(faults(await check(otherMonitor))).toEqual([])
    expect(warnings().filter((line) => !line.includes('Unsuccessful handshake'))).toEqual([])
    expect(await diagnose(anonymous, server.status.servers[0]!.logFile)).toEqual([])

    const material = { ca: readFileSync(tls.ca), cert: readFileSync(tls.cert), key: readFileSync(tls.key) }
    const clients = Array.from({ length: 8 }, () =>
      connect({ host: HOST, port: secure, ...material }).on('error', () => {}),
    )
    await Promise.all(clients.map((client) => once(client, 'secureConnect')))
    const atLimit = async (): Promise<string> => usable(await check(anonymous))
    // Release 3.5 does not enforce the limit with Netty.
    if (zookeeper !== '3.5') await expect.poll(atLimit, { timeout: 8000 }).toBe('plain yes, tls unknown')

    const [closed] = await reservePorts(1)
    const withoutTlsPort = await check(inventoryOf(server, { tls }, () => ({ secure: closed })))
    expect([faults(withoutTlsPort), usable(withoutTlsPort)]).toEqual([
      ['error health.client-port'],
      'plain yes, tls no',
    ])

    rmSync(server.keyStore)
    const { findings } = await check(inventoryOf(server, EXEC), { only: ['next-start'] })
    expect(findings.map(({ message }) => message)).toContainEqual(
      expect.stringContaining('would fail every TLS handshake'),
    )
    writeFileSync(server.keyStore, 'no key')
    await server.kill()
    await server.start()
    for (const inventory of [anonymous, certified]) {
      const message = expect.stringContaining(`TLS client port ${HOST}:${secure} fails the TLS handshake`)
      expect((await check(inventory)).findings).toContainEqual(expect.objectContaining({ severity: 'error', message }))
    }
    expect(warnings()).toContainEqual(expect.stringContaining('Failed to initialize a channel'))
    expect(await diagnose(anonymous)).toEqual(['error health.client-port'])
  },
)

test.each(FULL ? ['none', 'want'] : ['none'])(
  'a TLS port that only zoo.cfg names logs nothing with clientAuth=%s',
  async (clientAuth) => {
    const properties = { 'ssl.clientAuth': clientAuth, '4lw.commands.whitelist': 'srvr' }
    await using server = await startSecured({ static: true, properties })
    expect(usable(await check(inventoryOf(server)))).toBe('plain yes')
    expect(usable(await check(inventoryOf(server, EXEC)))).toBe('plain yes, tls yes')
    expect(server.warnings()).toEqual([])
  },
)

test('a client port that fails behind a working AdminServer, and the voters of an ensemble without a quorum', async () => {
  await using ensemble = await startEnsemble({ members: 3, adminServer: true })
  // A mock that never answers stands in for a firewall.
  await using silent = await fakeMember({ kind: 'silent' })
  const one = inventoryOf(ensemble, {}, (id) => (id === 1 ? { client: silent.port } : {}))
  expect(faults(await check(inventoryOf(ensemble)))).toEqual([])
  expect((await check(one, { timeoutMs: 3000 })).findings).toMatchObject([{ severity: 'warning', member: '1' }])

  const closed = await reservePorts(4)
  const allClosed = (fields?: Fields): string => inventoryOf(ensemble, fields, (id) => ({ client: closed[id] }))
  const critical = await check(allClosed())
  expect(faults(critical)).toEqual(Array(3).fill('error health.client-port'))
  expect(await diagnose(allClosed())).toContain('warning diagnose.client-port')
  const [, rule, setting] = /--skip (\S+) .*"(.*)"/.exec(critical.findings[0]!.remedy!)!
  const optedOut = allClosed((await import('yaml')).parse(setting!))
  for (const result of [await check(allClosed(), { skip: [rule!] }), await check(optedOut)])
    expect([faults(result), usable(result)]).toEqual([[], ''])
  expect(await diagnose(optedOut)).toEqual([])

  const { servers } = ensemble.status
  const removed = { ...servers[2]!, id: 4, clientPort: closed[0]!, adminPort: null }
  const stale = inventoryOf({ ...ensemble, status: { ...ensemble.status, servers: [...servers, removed] } }, EXEC)
  await ensemble.kill(2, 3)
  const messages = async (local?: boolean): Promise<readonly string[]> =>
    (await check(stale, { only: ['even-voters'], local })).findings.map(({ message }) => message)
  await expect
    .poll(() => messages(), { timeout: 60_000 })
    .toEqual(['quorum is lost: 0 of 3 voters are serving, 2 are needed'])
  expect(await messages(false)).toEqual([expect.stringContaining('3 are needed (counted from the inventory')])
})

test('diagnose reports lost data until it is back, and leaves the state file unchanged', async () => {
  await using server = await startEnsemble({ members: 0 })
  const inventory = inventoryOf(server, EXEC)
  const fill = async (): Promise<void> => {
    const { exitCode, stderr } = await zkops([
      'znode',
      'create',
      '/a/b/c/d/e/f',
      '--parents',
      '--execute',
      '--inventory',
      inventory,
    ])
    expect(exitCode, stderr).toBe(0)
  }
  await fill()
  await check(inventory, { only: [] })
  await server.kill()
  const { dataDir, logDir } = server.status.servers[0]!
  for (const path of [dataDir, logDir]) rmSync(join(path, 'version-2'), { recursive: true, force: true })
  await server.start()
  const loss = ['error health.zxid-back', 'error health.tree-shrank']
  const state = readFileSync(`${inventory}.state`)
  expect(await diagnose(inventory)).toEqual(loss)
  expect(readFileSync(`${inventory}.state`)).toEqual(state)
  await check(inventory, { only: [] })
  expect(await diagnose(inventory, '--collect')).toEqual(expect.arrayContaining(loss))
  await fill()
  expect(await diagnose(inventory)).not.toContain('error health.tree-shrank')
})

test.runIf(FULL)('a follower that crashes between all checks is reported even if no counter is lower', async () => {
  await using ensemble = await startEnsemble({ members: 3 })
  const inventory = inventoryOf(ensemble)
  const { id } = ensemble.status.servers.find(({ state }) => state === 'following')!
  await check(inventory, { only: ['restarted'] })
  for (let i = 0; i < 3; i++) {
    await ensemble.kill(id)
    await ensemble.start(id)
    const { findings } = await check(inventory, { only: ['restarted'] })
    expect(findings).toMatchObject([{ code: 'health.restarted', member: String(id) }])
  }
  expect((await check(inventory, { only: ['restarted'] })).findings).toEqual([])
})

test.runIf(FULL)('a generated job uses the TLS port, certificate and thresholds of the inventory', async () => {
  await using server = await startSecured({})
  const [inventory, output] = [join(directory, 'job.yaml'), join(directory, 'job')]
  const servers = [{ id: 1, host: HOST, ports: { secure: server.secure } }]
  const thresholds = { 'certificate-expiry': { critical: null } }
  writeFileSync(inventory, JSON.stringify({ ensembles: { prod: { tls, timeout: '20s', thresholds, servers } } }))
  await zkops(
    `config generate --profile dev --inventory ${inventory} --with cron --output ${output} --execute`.split(' '),
  )
  const [, line] = /zkops zkops (.*) --splay/.exec(readFileSync(`${output}/cron/zkops-health-zookeeper`, 'utf8'))!
  const { stdout } = await zkops(line!.replace('/var/lib/zkops', output).split(' '))
  expect(stdout).toMatch(/^new: health.certificate-expiry .*^warning health.certificate-expiry.* standalone /ms)
})
