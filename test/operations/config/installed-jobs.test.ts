/* The jobs of an existing ensemble. The facts of its hosts are made up; adopted-backups.hosts.test.ts reads real ones. */
import { expect, test } from 'vitest'
import { rejectProfileFlags } from '../../../src/cli/flags/generate.ts'
import { memberLine, newMembers } from '../../../src/config/profiles/members.ts'
import { releaseFor } from '../../../src/config/release.ts'
import { filesFor } from '../../../src/operations/config/generate/installed/placement.ts'
import { installSteps } from '../../../src/operations/config/generate/installed/steps.ts'
import { ZkopsError } from '../../../src/support/errors.ts'

const MEMBERS = newMembers(['1=zk1', '2=zk2', '3=zk3'].map(memberLine))
const ENSEMBLE = { name: 'zookeeper', members: MEMBERS, release: releaseFor('3.9') }
const BACKUPS = { extras: ['cron'], jobs: ['backup'], backup: { repo: '/srv/backups' } } as const

function host(id: number, { hasRepository = true } = {}) {
  return {
    server: { id, host: `zk${id}`, exec: 'ssh ops@{host} sudo -n sh -c {command}' },
    member: MEMBERS[id - 1],
    user: 'zk',
    isRoot: true,
    hasRepository,
    confName: 'kafka.cfg',
    paths: { confDir: '/opt/conf', dataDir: '/data', logDir: null },
    values: [],
    installed: { user: 'zk', jobSuffix: '' },
  }
}

const namesOf = (files) => files.map(({ name }) => name).sort()
const textOf = (files, name) => files.find((file) => file.name === name).text

test("a job runs as the server's user, and names its configuration", () => {
  const files = filesFor([host(1), host(2)], { ...BACKUPS, jobs: undefined }, ENSEMBLE)
  expect(textOf(files, '2/zkops-backup')).toContain(' zk zkops backup create /opt/conf/kafka.cfg --repo /srv/backups ')
  expect(textOf(files, '2/zkops-purge')).toContain(' zk zkops data purge --config /opt/conf/kafka.cfg ')
})

test('a member with autopurge gets a purge job only on request', () => {
  const purging = (id: number, value: string) => ({ ...host(id), values: [{ key: 'autopurge.purgeInterval', value }] })
  const hosts = [purging(1, '1'), purging(2, '0'), host(3)]
  const purgeJobs = (jobs?: readonly ['purge']) =>
    namesOf(filesFor(hosts, { extras: ['cron'], jobs }, ENSEMBLE)).filter((name) => name.endsWith('purge'))
  expect(purgeJobs()).toEqual(['2/zkops-purge', '3/zkops-purge'])
  expect(purgeJobs(['purge'])).toHaveLength(3)
})

const OPTIONS = { output: 'out', name: 'zookeeper' }
const HEALTH = { extras: ['cron'], jobs: ['health'] } as const
const ON_MEMBER = { ...ENSEMBLE, isOnMember: true }
const unreadMembers = (...ids: number[]) =>
  ids.map((id) => ({ server: host(id).server, error: new ZkopsError('stopped.command', `no route to zk${id}`) }))

test('each member with the repository takes backups and checks their age, and the named one expires them', () => {
  const hosts = [
    host(2, { hasRepository: false }),
    { ...host(1), installed: { user: 'other', jobSuffix: '' } },
    host(3, { hasRepository: false }),
  ]
  const files = filesFor(hosts, BACKUPS, ENSEMBLE)
  expect(namesOf(files)).toEqual([
    '1/zkops-backup',
    '1/zkops-backup-age-zookeeper',
    '2/zkops-backup',
    '2/zkops-backup-age-zookeeper',
    '2/zkops-backup-expire-zookeeper',
  ])
  expect(textOf(files, '1/zkops-backup-age-zookeeper')).toContain(' other zkops health check ')
  expect(installSteps(files, hosts, [], { ...BACKUPS, ...OPTIONS })).toEqual([
    expect.stringMatching(/^Take a first backup on zk2.*: ssh ops@zk2 .*install -d -m 700 -o zk \/srv\/backups && /),
    expect.stringMatching(/: tar -cC out\/2 \. \| ssh ops@zk2 /),
    expect.stringMatching(/: tar -cC out\/1 \. \| ssh ops@zk1 /),
    expect.stringContaining('To back up server 3 (zk3) too'),
  ])
})

test.each([
  [ENSEMBLE, ['cron/zkops-backup-host-zookeeper']],
  [ON_MEMBER, ['1/zkops-backup-host-zookeeper', '3/zkops-backup-host-zookeeper']],
])('the only member that takes backups is watched from other hosts: %#', (ensemble, names) => {
  const files = filesFor([host(2), host(1, { hasRepository: false })], BACKUPS, ensemble)
  expect(namesOf(files).filter((name) => !name.startsWith('2/'))).toEqual(names)
  expect(textOf(files, names[0])).toContain(' --member 2 ')
})

test('the health check is for a monitoring host, and covers a member that was not read', () => {
  const hosts = [host(1), host(2)]
  const files = filesFor(hosts, HEALTH, ENSEMBLE)
  expect(namesOf(files)).toEqual(['1/zkops-disk', '2/zkops-disk', 'cron/zkops-health-zookeeper'])
  expect(textOf(files, 'cron/zkops-health-zookeeper')).toContain('zk1:2181,zk2:2181,zk3:2181')
  expect(installSteps(files, hosts, unreadMembers(3), OPTIONS).slice(2)).toEqual([
    expect.stringContaining('job was written for server 3 (zk3): no route to zk3'),
    expect.stringContaining('on one monitoring host: sudo sh out/cron/install-job.sh zkops-health-zookeeper'),
  ])
})

test('on a member, every member gets the health check, even if it was not read', () => {
  const files = filesFor([host(1)], HEALTH, ON_MEMBER)
  expect(installSteps(files, [host(1)], unreadMembers(2, 3), OPTIONS)).toEqual([
    ...[1, 2, 3].map((id) => expect.stringMatching(`zk${id} .*install-job.sh .*zkops-health-zookeeper`)),
    expect.stringContaining('job was written for server 2 (zk2), server 3 (zk3)'),
  ])
})

test("without a plaintext port, every member checks with its own key stores, as the server's user", () => {
  const members = MEMBERS.map((member) => ({ ...member, line: { ...member.line, client: null } }))
  const hosts = members.map((member, i) => ({ ...host(i + 1), member, confName: `${member.id}.cfg` }))
  const files = filesFor(hosts, { ...HEALTH, extras: ['cron', 'timer'] }, { ...ENSEMBLE, members })
  expect(namesOf(files).filter((name) => !/^\d\//.test(name))).toEqual([])
  expect(textOf(files, '3/zkops-health-zookeeper')).toContain(
    '* zk zkops health check --connect local:///opt/conf/3.cfg ',
  )
  expect(textOf(files, '3/zkops-health-zookeeper.service')).toContain('\nUser=zk\n')
})

test.each([true, false])('the steps say so if no job can report the loss of the only host: %s', (isOnMember) => {
  const files = filesFor([host(1)], HEALTH, { ...ENSEMBLE, members: MEMBERS.slice(0, 1), isOnMember })
  const steps = installSteps(files, [host(1)], [], OPTIONS).join('\n')
  expect(steps.includes('none reports the loss of that host')).toBe(isOnMember)
})

test.each([
  [{ extras: ['nagios'], jobs: ['health'] }, '--jobs requires --with cron or timer'],
  [{ extras: ['cron'], jobs: ['backup'] }, '--jobs must include backup if --repo is passed'],
  [{ ...BACKUPS, jobs: ['purge'] }, '--jobs must include backup if --repo is passed'],
  [{ ...BACKUPS, extras: ['nagios'] }, '--repo requires --with cron'],
])('%j is a usage error', (request, message) => {
  expect(() => filesFor([host(1)], request, ENSEMBLE)).toThrow(message)
})

test.each([
  [['cron', 'compose'], [], '--with compose requires --profile'],
  [['cron'], ['repo', 'ram'], '--ram requires --profile'],
  [['cron'], ['install'], '--install requires --profile'],
])('--with %j and the flags %j need a profile', (extras, flags, message) => {
  expect(() => rejectProfileFlags(extras, flags)).toThrow(message)
})

const withQuorumTls = (id: number) => ({ ...host(id), values: [{ key: 'sslQuorum', value: 'true' }] })
const certificateJobs = (...args: Parameters<typeof filesFor>) =>
  namesOf(filesFor(...args)).filter((name) => name.includes('zkops-certs'))

test('the election ports get a daily check only if they are known to use TLS', () => {
  const probed = { ...ENSEMBLE, hasTlsElectionPort: true }
  expect(certificateJobs([host(1)], HEALTH, ENSEMBLE)).toEqual([])
  expect(certificateJobs([withQuorumTls(1)], BACKUPS, ENSEMBLE)).toEqual([])
  expect(certificateJobs([withQuorumTls(1)], HEALTH, ENSEMBLE)).toEqual(['cron/zkops-certs-zookeeper'])
  expect(certificateJobs([], { extras: ['nagios'] }, probed)).toEqual(['cron/zkops-certs-zookeeper'])
  expect(certificateJobs([withQuorumTls(1)], HEALTH, ON_MEMBER)).toHaveLength(3)
})

test("the check of the certificates gets the inventory's credentials, and only its own thresholds", () => {
  const inventory = {
    source: { kind: 'inventory' },
    servers: [{ ports: { secure: null } }],
    auth: null,
    tls: null,
    jaas: '/etc/ops.jaas',
    timeoutMs: null,
    thresholds: { 'disk-usage': { warn: 80 }, 'certificate-expiry': { warn: 3, critical: null } },
  }
  const files = filesFor([withQuorumTls(1)], HEALTH, { ...ENSEMBLE, inventory })
  expect(textOf(files, 'cron/zkops-certs-zookeeper')).toContain(
    ':2181 --jaas /etc/ops.jaas --warn-before 3d --critical-before 0d --quorum-tls --quiet\n',
  )
})
