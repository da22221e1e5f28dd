import { expect, test } from 'vitest'
import { rootStartRefusal } from '../../../src/change/restart/start-refusal.ts'
import { releaseOf } from '../../../src/config/release.ts'
import { compareLaunch, launchOf } from '../../../src/ensemble/restart/launch.ts'
import { launchCheck } from '../../../src/operations/reconfig/checks/joiner-checks.ts'
import { append, stop, surveyedMember } from '../../helpers/builders/preflight-member.ts'
import { rollView } from '../../helpers/builders/roll-view.ts'

const BUFFER = '-Djute.maxbuffer=4194304'
const SUPER = '-Dzookeeper.DigestAuthenticationProvider.superDigest=super:c2VjcmV0'
const OPTIONS = { release: releaseOf('3.9'), votes: true }

function running(id, flags, { uid = 113, setting = undefined, ...survey } = {}) {
  const member = surveyedMember(id)
  if (setting !== undefined) append(member, setting)
  Object.assign(member.survey, { flags, flagsComplete: true, ...survey })
  member.survey.process.uid = uid
  return member
}

function stopped(writer) {
  const member = surveyedMember(1)
  for (const file of [...member.survey.dataDir.dataFiles, ...member.survey.dataLogDir.dataFiles]) file.uid = writer
  stop(member)
  return member
}

const EDITED = { launchers: [{ path: '/conf/java.env', status: 'read', content: '', modifiedMs: 200_000 }] }
const answers = ({ user, flags }) => `${user?.answer} ${flags?.answer}`

test.each([
  ['the same flags', running(1, [BUFFER]), running(1, [BUFFER, '-Xmx2g']), 'yes yes'],
  ['root', running(1, []), running(1, [], { uid: 0 }), 'no yes'],
  ['another user', running(1, []), running(1, [], { uid: 114 }), 'no yes'],
  ['its own user after root', running(1, [], { uid: 0 }), running(1, []), 'undefined yes'],
  ['a lost flag', running(1, [BUFFER, SUPER]), running(1, [BUFFER]), 'yes no'],
  ['a new flag', running(1, []), running(1, [BUFFER]), 'yes yes'],
  ['another log directory', running(1, ['-Dzookeeper.log.dir=/a']), running(1, []), 'yes yes'],
  ['a flag that was removed from its launcher', running(1, [BUFFER], EDITED), running(1, []), 'yes yes'],
  [
    'a lost flag that its edited launcher still has',
    running(1, [BUFFER], { ...EDITED, launcherFlags: [BUFFER] }),
    running(1, []),
    'yes no',
  ],
  ['a value from an unknown file', running(1, [BUFFER]), running(1, ['-Djute.maxbuffer=1']), 'yes unknown'],
  [
    'a value that its launcher does not have',
    running(1, [BUFFER]),
    running(1, ['-Djute.maxbuffer=1'], { launcherFlags: [BUFFER] }),
    'yes no',
  ],
  ['a hidden environment', running(1, [BUFFER]), running(1, [], { flagsComplete: false }), 'yes unknown'],
  ['a hidden process', running(1, [BUFFER]), stopped(113), 'unknown unknown'],
  ['root, after a crash', stopped(113), running(1, [], { uid: 0 }), 'no undefined'],
  ['no flag of its launcher, after a crash', stopped(113), running(1, [], { launcherFlags: [BUFFER] }), 'yes no'],
  ['root, as it always has', stopped(0), running(1, [], { uid: 0 }), 'undefined undefined'],
])('a member that returns with %s', (_, before, after, expected) => {
  expect(answers(compareLaunch(launchOf(before.survey), after, [], OPTIONS))).toBe(expected)
})

test('a member that was stopped is compared with its peers', () => {
  const peers = [running(2, [BUFFER]), running(3, [BUFFER])]
  const compare = (after) => compareLaunch(launchOf(stopped(0).survey), after, peers, OPTIONS)
  expect(answers(compare(running(1, [BUFFER])))).toBe('yes yes')
  expect(compare(running(1, [], { uid: 0 }))).toEqual({
    user: { answer: 'no', why: 'it runs as root, unlike servers 2, 3' },
    flags: { answer: 'no', why: `it runs without ${BUFFER}, unlike servers 2, 3` },
  })
})

test('a new definition of a container may drop a flag', () => {
  expect(launchOf(running(1, [BUFFER]).survey, true).flags).toEqual({})
})

test('neither the journal nor a message has a secret', () => {
  const before = launchOf(running(1, [SUPER]).survey)
  const texts = [
    before,
    compareLaunch(before, running(1, []), [], OPTIONS),
    launchCheck(running(4, []), [running(1, [SUPER])], []),
  ]
  for (const text of texts.map((value) => JSON.stringify(value))) expect(text).toMatch(/superDigest(?!.*c2VjcmV0)/)
})

test.each([
  ['is like the members', running(4, [BUFFER], { uid: 998 }), [[BUFFER], [BUFFER]], 'passed'],
  ['spells the limit differently', running(4, ['-Djute.maxbuffer=0x400000']), [[BUFFER]], 'passed'],
  ['lacks the limit', running(4, []), [[BUFFER], [BUFFER]], 'refused'],
  ['has a limit of its own', running(4, [BUFFER]), [[], []], 'refused'],
  ['has another superuser', running(4, [`${SUPER}x`]), [[SUPER]], 'refused'],
  ['is like one member during a roll', running(4, []), [[BUFFER], []], 'passed'],
  ['has a setting in zoo.cfg', running(4, [], { setting: 'skipACL=yes' }), [['-Dzookeeper.skipACL=yes']], 'passed'],
  [
    'has its own ports and first start',
    running(4, ['-Dzookeeper.admin.serverPort=1', '-Dzookeeper.db.autocreate=false']),
    [[]],
    'passed',
  ],
  ['runs as root', running(4, [], { uid: 0 }), [[]], 'refused'],
  ['hides its environment', running(4, [], { flagsComplete: false }), [[BUFFER]], 'not checked'],
  ['has no exec', { ...running(4, []), survey: undefined }, [[BUFFER]], 'not checked'],
])('a joiner that %s', (_, joiner, memberFlags, expected) => {
  const members = memberFlags.map((flags, i) => running(i + 1, flags))
  expect(launchCheck(joiner, members, []).result).toBe(expected)
  expect(launchCheck(joiner, members, ['user', 'jvm-flags']).result).toBe(expected === 'refused' ? 'warned' : expected)
})

test.each([
  ['/opt/zookeeper/bin/zkServer.sh restart', 0, 113, true],
  ['ZOOCFGDIR=/conf zkServer.sh restart', 0, 113, true],
  ['sudo -u zookeeper /opt/zookeeper/bin/zkServer.sh restart', 0, 113, false],
  ['systemctl restart zookeeper', 0, 113, false],
  ['zkServer.sh restart', 113, 113, false],
  ['zkServer.sh restart', 0, 0, false],
])('"%s" as uid %i, for a server of uid %i', (command, callerUid, uid, isRefused) => {
  const actions = { executor: () => ({ commands: [{ verb: 'restart', where: 'member', command }] }) }
  const [member] = rollView({ states: 'FLF' }).members
  for (const { survey } of [running(1, [], { uid }), stopped(uid)]) {
    const refusalWith = (accept) => rootStartRefusal(member, { ...survey, callerUid }, { actions, accept })
    expect(refusalWith([])?.why.endsWith(`sudo -n -u '#113' ${command}`) ?? false).toBe(isRefused)
    expect(refusalWith(['user'])).toBeNull()
  }
})
