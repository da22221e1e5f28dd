import { expect, test } from 'vitest'
import { releaseOf } from '../../../src/config/release.ts'
import { judgeMember, nextStartFor } from '../../../src/ensemble/preflight/judge.ts'
import { adoptsMembership } from '../../../src/ensemble/preflight/membership.ts'
import * as given from '../../helpers/builders/preflight-member.ts'

const { append, BASE, DENIED, deploy, edit, file, list, listing, move, names, stop, storeDynamic, UNKNOWN_ACCESS } =
  given

function answersAfter(...changes) {
  const member = given.surveyedMember()
  for (const change of changes) change(member)
  const peers = [2, 3].map((id) => given.surveyedMember(id))
  peers[0].answer.state = 'leading'
  // host-risks.test.ts and proof.test.ts have the cases of these questions.
  return judgeMember(member, peers).filter(({ question }) => !['boot', 'memory', 'volume', 'start'].includes(question))
}

/** The faults (`~` if the member still starts), unknowns (`?`) and warnings (`!`) of a member with these changes. */
const judged = (...changes) =>
  answersAfter(...changes)
    .flatMap((one) => {
      if (one.answer === 'no') return `${one.fault}${one.starts ? '~' : ''}`
      return one.answer === 'unknown' ? `${one.question}?` : one.warning === undefined ? [] : `${one.question}!`
    })
    .join(' ')

/** A change that assigns `value` to a property of the member, such as `survey.dataDir.myid`. */
const set = (path, value) => (member) => {
  const keys = path.split('.')
  keys.slice(0, -1).reduce((object, key) => object[key], member)[keys.at(-1)] = value
}
const runsWith = (flags) => (m) => {
  m.survey.flags = flags
  m.nextCommand.flags = flags
}
const config = (text) => (m) => deploy(m, text)
const line = (text) => (m) => append(m, text)
const replace = (from, to) => (m) => edit(m, from, to)
const dynamic =
  (...ids) =>
  (m) =>
    storeDynamic(m, ...ids)
const moved =
  (key, ...files) =>
  (m) =>
    move(m, key, ...files)
const deny = (path) => (m) => Object.assign(m.survey.paths.get(path), { readable: DENIED })
const release = (name) => (m) => {
  m.release = releaseOf(name)
  m.answer.version = name
}
const snapshots = (...all) => set('survey.dataDir.dataFiles', names(...all))
const logs = (...all) => set('survey.dataLogDir.dataFiles', names(...all))
const zxid = (value) => set('answer.zxid', value)
const epoch = (name, content) => set(`survey.files.${name}Epoch.content`, content)
const flags = (text) => (m) => given.setFlags(m, text)
const unreported = (m) => m.answer.settings.clear()
const noOpenLog = set('survey.process.logDirectory', undefined)
const standalone = set('answer.state', 'standalone')
const observer = set('votes', false)
const readOnly = set('survey.configDir.writable', DENIED)
const votingView = set('expected', list([1, 2, 3], 'voting-view', ''))
const joins = set('expected', list([2, 3, 4], 'conf', '100'))
const TLS = 'ssl.quorum.keyStore.location=/key.pem\nssl.quorum.trustStore.location=/trust.pem'
const jaas = (value) => runsWith([`-Djava.security.auth.login.config=${value}`])
const noMyid = set('survey.dataDir.myid', undefined)
const ALL_UNKNOWN = 'access? config? membership? launcher? disk? data-directory? data-files?'
const SWAPPED = [
  snapshots('log.1'),
  logs('snapshot.0'),
  set('survey.process.logDirectory', '/data'),
  (m) => m.answer.settings.set('dataDir', '/logs/version-2').set('dataLogDir', '/data/version-2'),
]
const many = Array.from({ length: 21 }, (_, i) => i + 1)

test.each([
  ['a healthy member', [], ''],
  ['a stopped member', [stop], 'launcher?'],
  ['an invalid value', [line('tickTime=2s')], 'config.rejected'],
  ['a file that the change repairs', [config(BASE), set('newConfig', Buffer.from(listing(1, 2, 3)))], ''],
  ['no myid', [set('survey.files.myid.status', 'missing')], 'config.rejected'],
  [
    'no myid beside data',
    [set('survey.files.myid.status', 'missing'), set('survey.dataDir.myid', undefined)],
    'config.rejected data-directory?',
  ],
  [
    'no myid and no data',
    [set('survey.files.myid.status', 'missing'), set('survey.dataDir.myid', undefined), snapshots()],
    'config? data-rejected data-rejected',
  ],
  ['a standalone server without myid', [standalone, config(BASE), set('survey.files.myid.status', 'missing')], ''],
  ['an invalid myid', [set('survey.files.myid.content', 'one')], 'config.rejected'],
  ['an unreadable myid', [set('survey.files.myid.status', 'denied')], 'config?'],
  ['a third-party class', [line('metricsProvider.className=x.Y')], 'config?'],
  ['a missing dynamic file', [dynamic(), set('survey.files.dynamic.status', 'missing')], 'config.rejected membership?'],
  [
    'the same without a process',
    [dynamic(), set('survey.files.dynamic.status', 'missing'), stop],
    'config? membership? launcher?',
  ],
  ['an unreadable dynamic file', [dynamic(), set('survey.files.dynamic', undefined)], 'config? membership?'],
  ['another dynamic file', [dynamic(1, 2, 3), replace('/conf/dyn', '/conf/other')], 'config? membership?'],
  ['a relative dynamic file', [dynamic(1, 2, 3), replace('/conf/dyn', 'dyn')], ''],
  [
    'an invalid proposal',
    [dynamic(1, 2, 3), set('survey.files.next', file('/conf/zoo.cfg.dynamic.next', 'server.1=x'))],
    'config.rejected',
  ],
  ['the files of another server', [config(BASE), set('survey.dataDir.myid', 7)], ALL_UNKNOWN],
  ['a guessed file', [config(BASE), deny('/conf/zoo.cfg'), set('survey.configSource', 'guessed')], ALL_UNKNOWN],
  ['no zoo.cfg', [set('survey.files.config', undefined)], ALL_UNKNOWN],
  ['an unsurveyed myid', [set('survey.files.myid', undefined)], 'config?'],
  ['a standalone server that becomes a member', [standalone, set('survey.files.myid.status', 'missing')], ''],
  [
    'no data directories',
    [set('survey.dataDir', undefined), set('survey.dataLogDir', undefined)],
    'disk? data-directory? data-files?',
  ],
  [
    'no myid and no data directory',
    [set('survey.files.myid.status', 'missing'), noMyid, set('survey.dataDir', undefined)],
    'config? disk? data-directory? data-files?',
  ],
  [
    'no myid and no listing',
    [set('survey.files.myid.status', 'missing'), noMyid, set('survey.dataDir.dataFiles', undefined)],
    'config? disk? data-directory? data-files?',
  ],
  ['no dataDir', [replace(/data.*\n/g, '')], 'config.rejected disk? data-directory? data-files?'],
  [
    'a client address that may be that of its entry',
    [replace('zk1:2888:3888', 'zk1:2888:3888;192.0.2.9:2181'), line('clientPortAddress=zk1')],
    'config?',
  ],
  [
    'several addresses',
    [replace('zk1:2888:3888', 'zk1:2888:3888|zk1b:2888:3888'), set('expected', null)],
    'config? membership?',
  ],
  [
    'the same with their flag',
    [
      replace('zk1:2888:3888', 'zk1:2888:3888|zk1b:2888:3888'),
      set('expected', null),
      runsWith(['-Dzookeeper.multiAddress.enabled=true']),
    ],
    'membership?',
  ],
  ['no access', [set('survey', undefined)], ALL_UNKNOWN],

  ['a wildcard for itself', [replace('zk1', '0.0.0.0')], ''],
  ['another host', [replace('zk2', 'zk9')], ''],
  ['another port', [replace('zk2:2888', 'zk2:2889')], 'membership~'],
  ['another port than in the voting view', [votingView, replace('zk2:2888', 'zk2:2889')], 'membership~'],
  ['no entries', [config(BASE)], 'membership'],
  ['only its own entry', [config(listing(1))], 'membership'],
  ['only its own entry, and no reported list', [config(listing(1)), set('expected', null)], 'membership'],
  [
    'the same on 3.4',
    [config(listing(1)), set('expected', null), release('3.4'), line('standaloneEnabled=false')],
    'membership',
  ],
  ['an ensemble of one', [config(listing(1)), line('standaloneEnabled=false'), set('expected', list([1]))], ''],
  ['no entry of its own', [config(listing(2, 3, 4))], 'membership'],
  ['more entries', [config(listing(1, 2, 3, 4))], 'membership~'],
  [
    'more entries before the first start with reconfig',
    [config(listing(1, 2, 3, 4)), line('reconfigEnabled=true')],
    'membership~',
  ],
  [
    'more entries than in the inventory',
    [dynamic(1, 2, 3, 4), set('expected', list([1, 2, 3], 'file', ''))],
    'membership~',
  ],
  ['a list that no server reports', [set('expected', null)], 'membership?'],
  ['groups beside a voting view', [votingView, line('group.1=1:2:3')], 'membership?'],
  [
    'an observer without its entry',
    [votingView, set('expected', list([2, 3], 'voting-view')), set('answer.state', 'observing'), config(listing(2, 3))],
    'membership',
  ],
  [
    'groups that are reported',
    [line('group.1=1:2:3'), set('expected', { ...list([1, 2, 3]), groups: new Map([[1n, [1n, 2n, 3n]]]) })],
    '',
  ],
  ['a voting view', [votingView], ''],
  ['an observer that joins', [dynamic(2, 3, 4), joins, set('answer.state', 'observing')], ''],
  ['a joiner beside a voting view', [dynamic(2, 3, 4), set('expected', list([2, 3, 4], 'voting-view'))], ''],
  ['the same if it is stopped', [dynamic(2, 3, 4), set('expected', list([2, 3, 4], 'voting-view')), stop], 'launcher?'],
  ['a joiner without entries', [config(BASE), joins], 'membership'],
  [
    'more entries on 3.4, which ignores reconfigEnabled',
    [config(listing(1, 2, 3, 4)), line('reconfigEnabled=true'), votingView, release('3.4')],
    'membership~',
  ],
  ['a current dynamic file', [dynamic(1, 2, 3)], ''],
  ['an outdated list whose quorums overlap', [dynamic(1, 2, 3, 4)], 'membership!'],
  ['an outdated list with a quorum of its own', [dynamic(1, 2, 4)], 'membership~'],
  ['a dynamic file with only itself', [dynamic(1)], 'membership'],
  ['too many voters to compare', [dynamic(...many)], 'membership?'],
  ['a waiting joiner', [dynamic(2, 3, 4), joins], ''],
  ['a joiner that lists only itself', [dynamic(1), joins], 'membership'],

  ...['/conf/zoo.cfg', '/data/myid', '/conf/jaas'].map((path) => [
    `a private ${path}`,
    [deny(path)],
    'config.rejected',
  ]),
  [
    'a zoo.cfg that nobody can read',
    [deny('/conf/zoo.cfg'), set('survey.files.config.status', 'denied')],
    ALL_UNKNOWN.replace('access?', 'config.rejected'),
  ],
  ['a private key store', [line(`${TLS}\nportUnification=true`), deny('/key.pem')], 'config.rejected'],
  ['a private store that is not used', [line(TLS), deny('/key.pem')], ''],
  ['the same on 3.4', [line(`${TLS}\nsslQuorum=true`), deny('/key.pem'), release('3.4')], ''],
  ...['secureClientPort=2281', 'client.portUnification=true', 'snapCount=100'].flatMap((setting, i) => {
    const lines = line(`${setting}\nssl.keyStore.location=/key.pem`)
    return [
      [`a private client store with ${setting}`, [lines, deny('/key.pem')], i < 2 ? 'config.rejected' : ''],
      [
        `a missing client store with ${setting}`,
        [lines, set('survey.absent', ['/key.pem'])],
        i < 2 ? 'config.rejected' : '',
      ],
    ]
  }),
  ['TLS without stores in zoo.cfg', [line('sslQuorum=true')], ''],
  ...['=/conf/jaas', 'file:/conf/jaas', '=file:///conf/jaas'].map((value) => [
    `a private JAAS file ${value}`,
    [jaas(value), deny('/conf/jaas')],
    'config.rejected',
  ]),
  ['a JAAS file that was not found', [jaas('/conf/other')], 'access?'],
  ['a private zoo.cfg of a server without myid', [noMyid, deny('/conf/zoo.cfg')], 'config.rejected data-directory?'],
  ['a zoo.cfg of unknown mode', [set('survey.paths', new Map())], 'access? data-directory?'],
  [
    'a myid of unknown mode',
    [(m) => Object.assign(m.survey.paths.get('/data/myid'), { readable: UNKNOWN_ACCESS })],
    'access?',
  ],
  ['a missing myid of no mode', [standalone, set('survey.files.myid', file('/data/none', '', 'missing'))], ''],
  [
    'an invalid heap size beside an unchanged file',
    [flags('-Xmx4gb'), (m) => m.survey.launchers.push(file('/conf/zookeeper-env.sh', 'ZOO_LOG_DIR=/log'))],
    'config.jvm-flag-invalid',
  ],
  [
    'the same in a file that is not read',
    [(m) => m.survey.launchers.unshift(file('/etc/other', 'JVMFLAGS=-Xmx4gb')), stop],
    'launcher?',
  ],
  ['an invalid heap size', [flags('-Xmx4gb')], 'config.jvm-flag-invalid'],
  [
    'the same on a stopped member',
    [set('survey.launchers.0.content', 'JVMFLAGS=-Xmx4gb'), stop],
    'config.jvm-flag-invalid',
  ],
  ['the same in a file that it has started with', [set('survey.launchers.0.content', 'JVMFLAGS=-Xmx4gb')], ''],
  ['a flag that only Java can judge', [flags('-XX:+UseConcMarkSweepGC')], 'launcher?'],
  ['a deleted zoo.cfg', [set('survey.lostConfig', '/conf/zoo.cfg')], 'config.rejected'],
  ['a lost flag', [set('nextCommand.flags', [])], 'jvm-flags~'],
  ['no launcher', [set('nextCommand', undefined)], 'launcher?'],

  ['an empty data directory', [snapshots('currentEpoch'), logs()], 'empty-data'],
  ['the same with old copies of files', [snapshots('old.snapshot.1'), logs()], 'empty-data'],
  ['a myid only in dataLogDir', [noMyid, set('survey.dataLogDir.myid', 1)], 'data-directory?'],
  ['no transaction yet', [snapshots(), logs(), zxid(2n ** 32n)], ''],
  ['no transaction yet on a follower', [snapshots(), logs(), zxid(0n)], ''],
  ['an empty observer', [snapshots(), logs(), observer], ''],
  ['an unreadable data directory', [set('survey.dataDir.dataFiles', undefined)], 'disk? data-directory? data-files?'],
  ['an older copy of the snapshots', [moved('dataDir', 'snapshot.0')], 'moved-data'],
  ['an older copy of the logs', [moved('dataLogDir', 'log.100000001'), noOpenLog], 'moved-data'],
  ['the same, seen by the open log', [moved('dataLogDir', 'log.100000001'), unreported], 'moved-data'],
  ['the same, unseen', [moved('dataLogDir', 'log.100000001'), unreported, noOpenLog], 'data-directory?'],
  ['unreported directories in an unchanged file', [unreported, noOpenLog], ''],
  [
    'a new dataLogDir that cannot be listed',
    [moved('dataLogDir'), set('survey.dataLogDir.dataFiles', undefined)],
    'disk? data-directory? data-files?',
  ],
  [
    'an old dataLogDir that cannot be listed',
    [set('survey.dataLogDir.dataFiles', undefined), moved('dataLogDir', 'log.1')],
    'data-directory?',
  ],
  [
    'an old dataLogDir that was not surveyed',
    [moved('dataLogDir', 'log.1'), (m) => m.survey.directories.splice(1, 1)],
    'data-directory?',
  ],
  ['directories in use that were surveyed by another name', [line(''), (m) => m.survey.directories.pop()], ''],
  ['a running server that does not answer', [line(''), set('answer', null), noOpenLog], 'data-directory?'],
  [
    'an answer without a process',
    [line(''), unreported, set('survey.process', undefined), set('survey.state', 'absent')],
    'launcher? data-directory?',
  ],
  ['an open log in a changed file', [line(''), unreported], ''],
  ['a link to the logs', [moved('dataLogDir', 'log.100000001', 'log.100000005')], ''],
  ['an empty dataLogDir', [moved('dataLogDir'), unreported, noOpenLog], 'moved-data'],
  ['an added dataLogDir', [snapshots('snapshot.0', 'log.1'), logs(), stop], 'launcher? moved-data data-rejected'],
  ['no log after a sync by snapshot', [logs(), zxid(0x1_0000_0003n), unreported, noOpenLog, line('')], ''],
  ['no log in a new epoch', [logs(), zxid(2n << 32n), epoch('current', '2'), epoch('accepted', '2')], ''],
  ['no log after a compressed snapshot', [snapshots('snapshot.100000009.gz'), logs()], ''],
  ['a log with a suffix', [logs('log.100000001.copy')], ''],
  ['the same in dataDir', [snapshots('snapshot.0', 'log.1.copy'), logs(), stop], 'launcher? moved-data data-rejected'],
  ['no log and no process', [logs(), set('survey.process', undefined)], 'launcher? data-directory?'],
  ['no log on a stopped member', [logs(), stop], 'launcher? data-directory?'],
  ['a directory that was not surveyed', [replace('/logs', '/other')], 'disk? data-directory? data-files?'],
  [
    'a relative directory',
    [
      replace('/logs', 'logs'),
      set('survey.dataLogDir.path', '/srv/logs'),
      unreported,
      set('survey.process.logDirectory', '/srv/logs'),
    ],
    '',
  ],

  ['logs without a snapshot', [snapshots(), release('3.5.10')], 'data-rejected data-rejected'],
  ['the same before an upgrade from 3.4', [snapshots(), set('answer.version', '3.4.14')], 'data-rejected'],
  ['the same on 3.4', [snapshots(), release('3.4.14')], ''],
  ['the same with snapshot.trust.empty', [snapshots(), line('snapshot.trust.empty=true')], ''],
  ['the same as a flag', [snapshots(), set('survey.launcherFlags', ['-Dzookeeper.snapshot.trust.empty=true'])], ''],
  ['a snapshot in dataLogDir', [logs('log.1', 'snapshot.0')], 'data-rejected'],
  ['the same before 3.4.12', [logs('log.1', 'snapshot.0'), release('3.4.10')], ''],
  ['the swapped directories of 3.4.11', [...SWAPPED, release('3.4.11')], 'data-files?'],
  ['the same before an upgrade', [...SWAPPED, release('3.4.14')], 'moved-data data-rejected'],
  ['a standalone server of 3.4.11, which does not swap them', [standalone, release('3.4.11')], ''],
  ['a log of unknown mode', [set('survey.dataLogDir.dataFiles.0.readable', UNKNOWN_ACCESS)], 'data-files?'],
  ['a stopped member without a snapshot', [snapshots(), release('3.4.14'), stop], 'launcher?'],
  ['the same on 3.5', [snapshots(), release('3.5.10'), stop], 'launcher? data-rejected'],
  ['the same with an unknown release', [snapshots(), set('isReleaseUnknown', true), stop], 'launcher? data-files?'],
  ['the same while it runs', [snapshots(), set('isReleaseUnknown', true)], 'data-rejected data-rejected'],
  ['a private log', [set('survey.dataLogDir.dataFiles.0.readable', DENIED)], 'data-rejected'],
  [
    'a private log that is not needed',
    [logs('log.1', 'log.100000003'), set('survey.dataLogDir.dataFiles.0.readable', DENIED)],
    '',
  ],
  ['a private snapshot after a readable one', [set('survey.dataDir.dataFiles.1.readable', DENIED)], ''],
  [
    'only a private snapshot',
    [snapshots('snapshot.0'), set('survey.dataDir.dataFiles.0.readable', DENIED)],
    'data-rejected',
  ],
  ['an empty epoch file', [epoch('accepted', '')], 'data-rejected'],
  ['the same on a standalone server', [epoch('accepted', ''), standalone], ''],
  ['an epoch behind the zxid', [epoch('current', '0')], 'data-rejected'],
  ['an epoch behind the snapshot', [epoch('current', '0'), stop], 'launcher? data-rejected'],
  ['the same during an election', [epoch('current', '0'), zxid(null)], 'data-directory?'],
  [
    'the same beside currentEpoch.tmp',
    [epoch('current', '0'), snapshots('snapshot.0', 'currentEpoch.tmp')],
    'data-files?',
  ],

  ...['dataDir', 'dataLogDir'].flatMap((key) => [
    [`a full ${key}`, [set(`survey.${key}.disk.freeBytes`, 2 ** 20 - 1)], 'disk'],
    [`no inodes in ${key}`, [set(`survey.${key}.disk.freeInodes`, 0)], 'disk'],
    [`less space than data in ${key}`, [set(`survey.${key}.disk.freeBytes`, 2 ** 20)], 'disk!'],
    [`as much space as data in ${key}`, [set(`survey.${key}.disk.freeBytes`, 2 ** 24)], ''],
    [`unreported space in ${key}`, [set(`survey.${key}.disk`, undefined)], 'disk?'],
    [`a version-2 of unknown mode in ${key}`, [set(`survey.${key}.store.writable`, UNKNOWN_ACCESS)], 'disk?'],
    [`a read-only version-2 in ${key}`, [set(`survey.${key}.store.writable`, DENIED)], 'disk'],
    [`a read-only ${key} around a writable version-2`, [set(`survey.${key}.writable`, DENIED)], ''],
  ]),
  ['an output file of another user', [set('survey.outputFile', { path: '/logs/zk.out', writable: DENIED })], 'disk'],
  [
    'an output file of unknown mode',
    [set('survey.outputFile', { path: '/logs/zk.out', writable: UNKNOWN_ACCESS })],
    '',
  ],
  ['a read-only directory that it does not write to', [readOnly], ''],
  ['the same with a dynamic file', [readOnly, dynamic(1, 2, 3)], ''],
  [
    'a read-only directory in a reconfig',
    [readOnly, dynamic(1, 2, 3), set('storesMembership', true)],
    'config-read-only~',
  ],
  [
    'a read-only directory at the first start with reconfig',
    [readOnly, line('reconfigEnabled=true')],
    'config-read-only',
  ],
  [
    'a directory of unknown mode in a reconfig',
    [set('survey.configDir.writable', UNKNOWN_ACCESS), set('storesMembership', true)],
    'config-directory?',
  ],
  [
    'an unsurveyed directory in a reconfig',
    [set('survey.configDir', undefined), set('storesMembership', true)],
    'config-directory?',
  ],
  ['a read-only directory on 3.4', [readOnly, line('reconfigEnabled=true'), release('3.4')], ''],
])('%s', (_, changes, expected) => {
  expect(judged(...changes)).toBe(expected)
})

test.each([
  [dynamic(1), 'so server 1 could elect a leader beside servers 2, 3'],
  [config(BASE), 'would start standalone and accept writes of its own, because /conf/zoo.cfg has no server.N entries'],
  [set('survey.dataDir.store.writable', DENIED), 'cannot write to /data/version-2: it belongs to root'],
  [set('survey.dataDir.disk.freeInodes', 0), 'is full (no free inodes)'],
  [set('survey.dataDir.disk.freeBytes', 5), 'is full (5 bytes free)'],
  [flags('-Xmx4gb'), '/conf/java.env:1: invalid size'],
])('the answer names the cause: %#', (change, text) => {
  expect(JSON.stringify(answersAfter(change))).toContain(text)
})

test('a member with reconfigEnabled adopts a membership that no server reports', () => {
  const member = given.surveyedMember(1, `${listing(1, 2, 3)}reconfigEnabled=true`)
  expect(adoptsMembership(nextStartFor(member), null, member.release)).toBe(true)
})
