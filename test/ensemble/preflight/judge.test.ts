import { describe, expect, test } from 'vitest'
import { releaseOf } from '../../../src/config/release.ts'
import { judgeMember } from '../../../src/ensemble/preflight/judge.ts'
import { assumedList, judgeRollout } from '../../../src/ensemble/preflight/rollout.ts'
import { addressChanges, listChange } from '../../../src/ensemble/preflight/server-lists.ts'
import { membershipOf } from '../../../src/net/observe/membership.ts'
import * as given from '../../helpers/surveyed-member.ts'

const { append, BASE, DENIED, deploy, edit, entries, file, list, listing, move, names, stop, storeDynamic, touch } =
  given

function answersAfter(...changes) {
  const member = given.surveyedMember()
  for (const change of changes) change(member)
  return judgeMember(member)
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
const release = (name) => set('release', releaseOf(name))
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
const ALL_UNKNOWN = 'access? config? membership? launcher? disk? data-directory? data-files?'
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
    'config.rejected disk? data-directory? data-files?',
  ],
  [
    'no myid and no data',
    [set('survey.files.myid.status', 'missing'), set('survey.dataDir.myid', undefined), snapshots()],
    'config? disk? data-directory? data-files?',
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
  ['an invalid heap size', [flags('-Xmx4gb')], 'config.jvm-flag-invalid'],
  [
    'the same on a stopped member',
    [set('survey.launchers.0.content', 'JVMFLAGS=-Xmx4gb'), stop],
    'config.jvm-flag-invalid',
  ],
  ['the same in a file that it has started with', [set('survey.launchers.0.content', 'JVMFLAGS=-Xmx4gb')], ''],
  ['a flag that only Java can judge', [flags('-XX:+UseConcMarkSweepGC')], 'launcher?'],
  ['a changed JAAS file', [(m) => touch(m, '/conf/jaas')], 'launcher?'],
  ['no launcher file', [set('survey.launchers', []), set('survey.flags', [])], ''],

  ['an empty data directory', [snapshots('currentEpoch'), logs()], 'empty-data'],
  ['no transaction yet', [snapshots(), logs(), zxid(2n ** 32n)], ''],
  ['no transaction yet on a follower', [snapshots(), logs(), zxid(0n)], ''],
  ['an empty observer', [snapshots(), logs(), observer], ''],
  ['an unreadable data directory', [set('survey.dataDir.dataFiles', undefined)], 'data-directory? data-files?'],
  ['an older copy of the snapshots', [moved('dataDir', 'snapshot.0')], 'moved-data'],
  ['an older copy of the logs', [moved('dataLogDir', 'log.100000001'), noOpenLog], 'moved-data'],
  ['the same, seen by the open log', [moved('dataLogDir', 'log.100000001'), unreported], 'moved-data'],
  ['the same, unseen', [moved('dataLogDir', 'log.100000001'), unreported, noOpenLog], 'data-directory?'],
  ['unreported directories in an unchanged file', [unreported, noOpenLog], ''],
  ['a link to the logs', [moved('dataLogDir', 'log.100000001', 'log.100000005')], ''],
  ['an empty dataLogDir', [moved('dataLogDir'), unreported, noOpenLog], 'moved-data'],
  ['an added dataLogDir', [snapshots('snapshot.0', 'log.1'), logs(), stop], 'launcher? moved-data data-rejected'],
  ['no log after a sync by snapshot', [logs(), zxid(0x1_0000_0003n), unreported, noOpenLog, line('')], ''],
  ['no log in a new epoch', [logs(), zxid(2n << 32n), epoch('current', '2'), epoch('accepted', '2')], ''],
  ['no log and no process', [logs(), set('survey.process', undefined)], 'launcher? data-directory?'],
  ['no log on a stopped member', [logs(), stop], 'launcher? data-directory?'],
  ['a directory that was not surveyed', [replace('/logs', '/other')], 'disk? data-directory? data-files?'],
  ['a relative directory', [replace('/logs', 'logs')], ''],

  ['logs without a snapshot', [snapshots(), release('3.5.10')], 'data-rejected'],
  ['the same on 3.4', [snapshots(), release('3.4.14')], ''],
  ['the same with snapshot.trust.empty', [snapshots(), line('snapshot.trust.empty=true')], ''],
  ['the same as a flag', [snapshots(), set('survey.launcherFlags', ['-Dzookeeper.snapshot.trust.empty=true'])], ''],
  ['a snapshot in dataLogDir', [logs('log.1', 'snapshot.0')], 'data-rejected'],
  ['the same before 3.4.12', [logs('log.1', 'snapshot.0'), release('3.4.10')], ''],
  ['the swapped directories of 3.4.11', [snapshots('log.1'), logs('snapshot.0'), release('3.4.11')], ''],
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
  ['the same during an election', [epoch('current', '0'), zxid(null)], ''],
  [
    'the same beside currentEpoch.tmp',
    [epoch('current', '0'), snapshots('snapshot.0', 'currentEpoch.tmp')],
    'data-files?',
  ],

  ...['dataDir', 'dataLogDir'].flatMap((key) => [
    [`a full ${key}`, [set(`survey.${key}.disk.freeBytes`, 2 ** 20 - 1)], 'disk'],
    [`no inodes in ${key}`, [set(`survey.${key}.disk.freeInodes`, 0)], 'disk'],
    [`less space than data in ${key}`, [set(`survey.${key}.disk.freeBytes`, 2 ** 20)], 'disk!'],
    [`a read-only version-2 in ${key}`, [set(`survey.${key}.store.writable`, DENIED)], 'disk'],
    [`a read-only ${key} around a writable version-2`, [set(`survey.${key}.writable`, DENIED)], ''],
  ]),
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
  ['the same on 3.4', [readOnly, line('reconfigEnabled=true'), release('3.4')], ''],
])('%s', (_, changes, expected) => {
  expect(judged(...changes)).toBe(expected)
})

test.each([
  [dynamic(1), 'so server 1 could elect a leader beside servers 2, 3'],
  [config(BASE), 'would start standalone and accept writes of its own, because /conf/zoo.cfg has no server.N entries'],
  [set('survey.dataDir.store.writable', DENIED), 'cannot write to /data/version-2: it belongs to root'],
  [flags('-Xmx4gb'), '/conf/java.env:1: invalid size'],
  [(m) => touch(m, '/conf/jaas'), '/conf/jaas changed after the start'],
])('the answer names the cause: %#', (change, text) => {
  expect(JSON.stringify(answersAfter(change))).toContain(text)
})

test.each([
  ['zk9:2888', 'conf', 'server.2=zk9:2888:3888 instead of zk2:2888:3888'],
  ['zk9:2888', 'voting-view', 'server.2=zk9:2888:3888 instead of zk2:2888:3888'],
  ['zk9:2888', 'file', undefined],
  ['192.0.2.2:2888', 'conf', undefined],
  ['192.0.2.2:2889', 'conf', 'server.2=192.0.2.2:2889:3888 instead of zk2:2888:3888'],
  ['0.0.0.0:2888', 'conf', undefined],
])('a deployed %s beside a list from %s', (address, from, change) => {
  const deployed = membershipOf(
    entries([1, 2]).map((entry) => entry.replace('zk2:2888', address)),
    'file',
  )
  expect(listChange(deployed, list([1, 2], from), 'certain')).toBe(change)
  expect(addressChanges(deployed, list([1, 2], from, '100'), 'certain')).toEqual([])
})

describe('a deployed server list', () => {
  /** `files` has the list on the disk of each server, from server 1. */
  const verdict = (running, files, leader) => {
    const members = files.map((ids, i) => ({
      id: i + 1,
      running: running.includes(i + 1) ? list(running) : null,
      deployed: ids && list(ids, 'file'),
    }))
    const { rollout, unsafe } = judgeRollout(members, list(running), leader)
    return unsafe?.remedy.replace(/.*: /, '') ?? rollout?.order
  }
  const [three, four, five] = [3, 4, 5].map((length) => Array.from({ length }, (_, i) => i + 1))

  test.each([
    ['unchanged', three, [three, three, three], 2, undefined],
    ['on one member only', three, [four, three, three], 2, undefined],
    ['unreadable on one member', three, [four, undefined, four], 2, undefined],
    ['one more voter', three, [four, four, four, four], 2, [4, 3, 1, 2]],
    ['two more voters', three, [five, five, five], 2, '1,2,3,4 then 1,2,3,4,5'],
    ['without a follower', four, [three, three, three, four], 2, [3, 1, 2]],
    ['without the leader', four, [three, three, three, four], 4, [4, 3, 2, 1]],
  ])('%s', (_, running, files, leader, expected) => {
    expect(verdict(running, files, leader)).toEqual(expected)
  })

  test('needs no rollout for another host, but for another port', () => {
    const orderFor = (address) => {
      const deployed = membershipOf(
        entries(three).map((entry) => entry.replace('zk2:2888', address)),
        'file',
      )
      const members = three.map((id) => ({ id, running: list(three, 'voting-view'), deployed }))
      return judgeRollout(members, list(three, 'voting-view'), 2).rollout?.order
    }
    expect(['zk9:2888', 'zk2:2889'].map(orderFor)).toEqual([undefined, [3, 1, 2]])
  })

  test.each([
    ['a follower that uses another list goes first', [three, three, four], three, [3, 1, 2], false],
    [
      'a follower that is two voters behind',
      [four, four, [1, 2, 3, 5, 6], null],
      [1, 2, 3, 4, 7],
      [7, 4, 3, 1, 2],
      true,
    ],
  ])('%s', (_, running, ids, order, isUnsafe) => {
    const members = running.map((own, i) => ({ id: i + 1, running: own && list(own), deployed: list(ids, 'file') }))
    const { rollout, unsafe } = judgeRollout(members, list(running[1]), 2)
    expect([rollout.order.toSorted(), rollout.order.at(-1), unsafe !== undefined]).toEqual([
      order.toSorted(),
      2,
      isUnsafe,
    ])
  })

  test.each([
    [100_000, true],
    [0, false],
  ])('on 3.4, with two members that got their myid at %i ms, is unsafe: %s', (installedMs, expected) => {
    const members = five.map((id) => ({
      ...{ id, role: 'participant', running: null, deployed: list(five, 'file') },
      survey: {
        process: { startedAtMs: id > 3 ? 110_000 : 10_000 },
        files: { config: { modifiedMs: 100_000 }, myid: { modifiedMs: id > 3 ? installedMs : 0 } },
      },
    }))
    const { unsafe } = judgeRollout(members, assumedList(members, [list(five, 'file')]), 3)
    expect(unsafe !== undefined).toBe(expected)
  })
})
