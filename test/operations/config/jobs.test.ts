/* The recipients and install steps of the generated jobs. test/e2e/hosts/jobs.hosts.test.ts runs them. */

import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import type { GenerateOptions } from '../../../src/operations/config/generate/generate.ts'
import { zkopsInProcess } from '../../helpers/cli/in-process.ts'
import { planWithInventory } from '../../helpers/commands/config-generate.ts'

let stage: string
beforeEach(() => {
  stage = mkdtempSync(join(tmpdir(), 'zkops-jobs-'))
  vi.stubEnv('XDG_CONFIG_HOME', stage)
})
afterEach(() => {
  vi.unstubAllEnvs()
  rmSync(stage, { recursive: true })
})

const plan = (options: Partial<GenerateOptions>) =>
  planWithInventory({
    profile: 'small',
    servers: ['1=zk1', '2=zk2', '3=zk3'],
    zookeeper: undefined,
    output: join(stage, 'out'),
    dataDir: '/var/lib/zookeeper',
    logDir: undefined,
    confDir: '/etc/zookeeper',
    zookeeperHome: '/opt/zookeeper',
    facts: {},
    set: [],
    detect: false,
    name: 'orders',
    extras: ['cron'],
    ...options,
  })

async function recipients(file: string, options: Partial<GenerateOptions> = {}) {
  await plan(options).change.apply()
  return readFileSync(join(stage, 'out', file), 'utf8').match(/^MAILTO=.*/gm)
}

test('every cron file has the recipients', { tags: ['slow'] }, async () => {
  const options = { extras: ['cron', 'prometheus'], mailTo: 'ops, on-call+zk@example.org' } as const
  for (const file of ['cron/zkops-health-orders', '2/zkops-purge', 'prometheus/zkops-metrics-orders']) {
    expect(await recipients(file, options)).toEqual(['MAILTO=ops,on-call+zk@example.org'])
  }
})

test('the recipient in an ejected template is kept unless --mail-to is given', { tags: ['slow'] }, async () => {
  mkdirSync(join(stage, 'zkops/templates/cron'), { recursive: true })
  writeFileSync(join(stage, 'zkops/templates/cron/zkops-health'), 'MAILTO=ops\n* * * * * zkops zkops health check\n')
  expect(await recipients('cron/zkops-health-orders')).toEqual(['MAILTO=ops'])
  expect(await recipients('cron/zkops-health-orders', { mailTo: 'admin' })).toEqual(['MAILTO=admin'])
})

test.each(['', 'a b', 'a\n* * * * * root id', '-oQ', 'a;b', '$(id)'])('the recipient %j is refused', (mailTo) => {
  expect(() => plan({ mailTo })).toThrow('invalid --mail-to')
})

test('a recipient without a cron job is refused', () => {
  expect(() => plan({ extras: ['timer'], mailTo: 'ops' })).toThrow('--mail-to requires')
})

test('each job has one step, and containers have only the jobs of the ensemble', () => {
  const jobs = (options: Partial<GenerateOptions>) =>
    plan(options).next.flatMap((step) => /install-job\.sh ([^']*)/.exec(step)?.[1] ?? [])
  expect(jobs({ servers: ['1=zk1'], extras: ['cron', 'timer'] })).toEqual([
    'zkops-purge zkops-disk',
    'zkops-purge.timer zkops-disk.timer',
    'zkops-health-orders',
    'zkops-health-orders.timer',
  ])
  expect(jobs({ extras: ['kubernetes', 'cron'] })).toEqual(['zkops-health-orders'])
})

test("Debian's package is not given the Prometheus provider, which it lacks", () => {
  expect(() => plan({ extras: ['prometheus'], zookeeperHome: '/usr/share/zookeeper/' })).toThrow("Debian's package")
})

function inventoryWith(settings: string): Partial<GenerateOptions> {
  const inventory = join(stage, 'zkops.yaml')
  const ensemble = `{${settings}, ports: {secure: 2281}, servers: [{id: 1, host: zk1}]}`
  writeFileSync(inventory, `ensembles: {prod: ${ensemble}, staging: {connect: "zk9:2181"}}\n`)
  return { inventory, ensemble: 'prod' }
}

test('the checks keep the thresholds, timeout, logins and TLS settings of the inventory', {
  tags: ['slow'],
}, async () => {
  const thresholds = '{disk-usage: {warn: 80%, critical: null}, backup-age: {warn: 5m}, canary-read: {warn: 9}}'
  const logins =
    'auth: {user: ops, passwordEnv: SECRET}, jaas: /etc/jaas.conf, admin: {auth: {user: web, passwordFile: /etc/web}}'
  const options = inventoryWith(`thresholds: ${thresholds}, timeout: 20s, tls: {ca: ca.pem}, ${logins}`)
  await plan({
    ...options,
    extras: ['cron', 'timer', 'nagios', 'prometheus'],
    backup: { repo: '/backup' },
  }).change.apply()
  const read = (file: string): string => readFileSync(join(stage, 'out', file), 'utf8').replaceAll('", "', ' ')
  const limits = '--timeout 20000ms --warn disk-usage=80 --critical disk-usage=off --warn backup-age=5m'
  const credentials = `--auth-user ops --password-file /etc/zkops/orders.password --tls-ca ${stage}/ca.pem --jaas /etc/jaas.conf --admin-auth-user web --admin-password-file /etc/web`
  const jobs = ['health', 'backup-age'].flatMap((job) => [
    `cron/zkops-${job}-orders`,
    `timer/zkops-${job}-orders.service`,
  ])
  for (const file of [...jobs, 'prometheus/zkops-metrics-orders', 'nagios/zkops.cfg', 'nagios/icinga2.conf']) {
    expect(read(file), file).toContain(`${credentials} ${limits}`)
    expect(read(file), file).toContain('zk1:2281')
    expect(read(file), file).not.toMatch(/canary|backup-age=2h|DynamicUser|TimeoutStartSec=60$|timeout = 30s/m)
  }
  expect(read('1/zkops-disk')).toContain(`zoo.cfg ${limits} --local`)
})

test('a job reads a copy of a file whose path it would have to quote', async () => {
  await plan(inventoryWith('jaas: "/etc/my login"')).change.apply()
  expect(readFileSync(join(stage, 'out/cron/zkops-health-orders'), 'utf8')).toContain('--jaas /etc/zkops/orders.jaas ')
})

test('a job reads a copy of a personal file, which a step creates, and the disk check needs none', async () => {
  const { change, next } = plan(inventoryWith('jaas: /home/ops/jaas.conf'))
  await change.apply()
  expect(readFileSync(join(stage, 'out/cron/zkops-health-orders'), 'utf8')).toContain('--jaas /etc/zkops/orders.jaas ')
  expect(readFileSync(join(stage, 'out/1/zkops-disk'), 'utf8')).not.toContain('--jaas')
  expect(next).toContainEqual(expect.stringMatching(/install .* \/home\/ops\/jaas.conf \/etc\/zkops\/orders.jaas$/))
})

test('a login whose name a job would have to quote is left out with a warning', { tags: ['slow'] }, async () => {
  const { inventory, ensemble } = inventoryWith('auth: {user: "a;b", passwordFile: /p}')
  const flags = `--profile small --with cron --inventory ${inventory} --ensemble ${ensemble} --output ${stage}/out`
  expect(await zkopsInProcess(`config generate ${flags} --execute`.split(' '))).toMatchObject({
    exitCode: 2,
    stderr: expect.stringContaining('cannot log in as "a;b"'),
  })
})

test('a run that changes the data directories of the replaced files warns', { tags: ['slow'] }, async () => {
  const warns = (options: Partial<GenerateOptions>): boolean =>
    plan(options).change.findings.some(({ code }) => code === 'generate.moved-data')
  expect(warns({})).toBe(false)
  await plan({ dataDir: '/data' }).change.apply()
  expect([{ dataDir: '/data' }, {}, { dataDir: '/data', logDir: '/log' }].map(warns)).toEqual([false, true, true])
})

test('the jobs of one of several ensembles need a name', () => {
  const warns = (options: Partial<GenerateOptions>): boolean =>
    plan({ ...inventoryWith('timeout: 5s'), ...options }).change.findings.some(
      ({ code }) => code === 'generate.default-name',
    )
  expect([{ name: 'zookeeper' }, { name: 'prod' }, { name: 'zookeeper', extras: [] }].map(warns)).toEqual([
    true,
    false,
    false,
  ])
})
