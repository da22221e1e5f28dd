/* The jobs of an existing ensemble. The facts of its hosts are made up; adopted-backups.hosts.test.ts reads real ones. */
import { expect, test } from 'vitest'
import { rejectProfileFlags } from '../../../src/cli/flags/generate.ts'
import { memberLine, newMembers } from '../../../src/config/profiles/members.ts'
import { releaseFor } from '../../../src/config/release.ts'
import { filesFor } from '../../../src/operations/config/generate/installed/plan.ts'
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

test('the named member gets the jobs of the ensemble, and the others need the directory of the repository', () => {
  const hosts = [host(2, { hasRepository: false }), host(1), host(3, { hasRepository: false })]
  const files = filesFor(hosts, BACKUPS, ENSEMBLE)
  expect(namesOf(files)).toEqual([
    '1/zkops-backup',
    '2/zkops-backup',
    '2/zkops-backup-age-zookeeper',
    '2/zkops-backup-expire-zookeeper',
  ])
  expect(installSteps(files, hosts, [], { ...BACKUPS, output: 'out', name: 'zookeeper' })).toEqual([
    expect.stringMatching(/^Take a first backup on zk2.*: ssh ops@zk2 .*install -d -m 700 -o zk \/srv\/backups && /),
    expect.stringMatching(/: tar -cC out\/2 \. \| ssh ops@zk2 /),
    expect.stringMatching(/: tar -cC out\/1 \. \| ssh ops@zk1 /),
    expect.stringContaining('To back up server 3 (zk3) too'),
  ])
})

test('a member that was not read gets no jobs, but is still checked', () => {
  const hosts = [host(1), host(2)]
  const files = filesFor(hosts, { extras: ['cron'], jobs: ['health'] }, ENSEMBLE)
  expect(namesOf(files)).toEqual(['1/zkops-disk', '1/zkops-health-zookeeper', '2/zkops-disk'])
  expect(textOf(files, '1/zkops-health-zookeeper')).toContain('zk1:2181,zk2:2181,zk3:2181')
  const unread = [{ server: host(3).server, error: new ZkopsError('stopped.command', 'no route to zk3') }]
  expect(installSteps(files, hosts, unread, { output: 'out', name: 'zookeeper' }).at(-1)).toContain(
    'No jobs were written for server 3 (zk3): no route to zk3',
  )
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
