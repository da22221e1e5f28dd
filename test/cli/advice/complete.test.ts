import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { completeResult, completeText } from '../../../src/cli/advice/complete.ts'
import { programWords, selectorOfRejected } from '../../../src/cli/advice/invocation.ts'
import { onClientHost, onMemberHost, runOnHost, stepsOnMemberHost } from '../../../src/support/advice.ts'
import { namedSelection } from '../../../src/target/named-selection.ts'
import { RUNS } from '../../helpers/cli/invocation.ts'
import { printedProblems } from '../../helpers/cli/printed.ts'

const SSH = '--connect ssh://zk1 --sudo'

test('a printed command keeps the password file for sudo', () => {
  const run = { ...RUNS.address, argv: ['--sudo-password-file', 'sudo.pw'] }
  expect(completeText('zkops roll resume', run)).toBe(`zkops roll resume ${SSH} --sudo-password-file sudo.pw`)
})

test.each([
  ['inventory', 'Run: zkops roll resume', 'Run: zkops roll resume --ensemble prod'],
  ['address', 'Run "zkops health certs", then retry.', `Run "zkops health certs ${SSH}", then retry.`],
  ['address', 'Run zkops reconfig resume. It waits.', `Run zkops reconfig resume ${SSH}. It waits.`],
  ['address', 'zkops data repair --member 2 --plan 1', `zkops data repair ${SSH} --member 2 --plan 1`],
  ['address', 'zkops data doctor', `zkops data doctor ${SSH} --member ID`],
  ['address', 'zkops data compare', `zkops data compare ${SSH}`],
  ['address', "zkops znode get -- '/a b'", `zkops znode get ${SSH} -- '/a b'`],
  ['member', 'zkops data repair --member 1', 'zkops data repair --member 1'],
  ['member', 'zkops data repair --member 3', `zkops data repair ${SSH} --member 3`],
  ['port', 'zkops config joiner --id 4 --server zk4', 'zkops config joiner --id 4 --server zk4 --connect zk1:2181'],
  ['port', 'zkops ensemble status', 'zkops ensemble status --connect zk1:2181'],
])('by %s, %s', (route, text, expected) => {
  expect(completeText(text, RUNS[route])).toBe(expected)
})

test.each([
  'zkops help recover',
  'zkops data doctor /var/lib/zookeeper',
  'zkops roll resume --inventory /other.yaml',
  'zkops roll restart -c ssh://zk9',
  'zkops znode export /a --from /var/lib/zookeeper',
  'zkops cannot follow the server',
  'Run zkops diagnose on the logs of all members.',
  'Run zkops reconfig resume to continue.',
  'The parent is one that zkops znode du finds.',
  "0 * * * * zkops backup create, or 'zkops health check'",
])('%s is left as it is', (text) => {
  expect(completeText(text, RUNS.address)).toBe(text)
})

test.each([
  ['data:doctor', 'Run zkops data seed.', 'Run zkops data seed DIR.'],
  ['log:verify', 'zkops data repair --remedy data.resync', 'zkops data repair DIR --remedy data.resync'],
  ['data:seed', 'Run "zkops data repair data" to resume.', 'Run "zkops data repair data" to resume.'],
  ['data:doctor', 'zkops data purge --member 2', 'zkops data purge --member 2'],
  ['data:ls', 'Run "zkops log verify" for details.', 'Run "zkops log verify DIR" for details.'],
  ['data:ls', 'zkops data compare', 'zkops data compare'],
  ['log:dump', 'zkops log history', 'zkops log history ZNODE'],
  ['data:doctor', 'zkops health check', 'zkops health check'],
  ['explain', 'zkops data repair', 'zkops data repair'],
])('after %s without a target, %s', (command, text, expected) => {
  const invocation = { ...RUNS.member, command, selection: undefined }
  expect(completeResult({ remedy: text }, invocation)).toEqual({ remedy: expected })
})

test.each([
  ['data:repair', 'zkops data doctor', 'zkops data doctor DIR'],
  ['data:repair', 'zkops health check', 'zkops health check --connect zk1:2181'],
  ['health:check', 'zkops data doctor', 'zkops data doctor'],
])('after %s with a client port, %s', (command, text, expected) => {
  expect(completeText(text, { ...RUNS.port, command })).toBe(expected)
})

test.each([
  ['zkops data purge --member 2', 'zkops data purge --ensemble prod --hold --member 2'],
  ['zkops data repair --member 2 --hold', 'zkops data repair --ensemble prod --member 2 --hold'],
  ['zkops data doctor --member 2', 'zkops data doctor --ensemble prod --member 2'],
])('after a run with --hold, %s', (text, expected) => {
  expect(completeText(text, { ...RUNS.inventory, argv: ['--member', '2', '--hold'] })).toBe(expected)
})

test.each([
  ['Run "zkops znode set".', 'Run "zkops znode set ZNODE --ensemble prod".'],
  ['zkops znode cp /a', 'zkops znode cp /a TARGET --ensemble prod'],
  ['zkops roll upgrade', 'zkops roll upgrade --to VALUE --ensemble prod'],
  ['zkops log patch log.1 --from peer', 'zkops log patch log.1 --output DIR --from peer'],
  ['zkops reconfig role 4 observer', 'zkops reconfig role 4 observer --ensemble prod'],
  ['See "zkops roll upgrade --help".', 'See "zkops roll upgrade --help".'],
])('capitals show what a command lacks: %s', (text, expected) => {
  expect(completeText(text, RUNS.inventory)).toBe(expected)
  expect(completeText(expected, RUNS.inventory)).toBe(expected)
})

test('a manual step gets the target, and its configuration lines do not', () => {
  const step = { instruction: 'Verify the result: zkops reconfig enable', lines: ['zkops reconfig enable'] }
  expect(completeResult({ manual: [step] }, RUNS.port).manual).toEqual([
    { ...step, instruction: `${step.instruction} --connect zk1:2181` },
  ])
})

test('a command is about the member of its finding, or else about that of the run', () => {
  const result = { next: 'zkops data doctor', findings: [{ code: 'a', member: '3', remedy: 'zkops data doctor' }] }
  expect(completeResult(result, { ...RUNS.inventory, member: 2 })).toMatchObject({
    next: 'zkops data doctor --ensemble prod --member 2',
    findings: [{ remedy: 'zkops data doctor --ensemble prod --member 3' }],
  })
})

test.each([
  ['--ensemble=prod --member 1', 'zkops roll resume --ensemble prod'],
  ['--sudo -c ssh://zk1', `zkops roll resume ${SSH}`],
  ['/a -- --connect zk1', 'zkops roll resume'],
])('before the target of %s is resolved, the typed flags are kept', (line, expected) => {
  const selection = namedSelection(selectorOfRejected(line.split(' ')))
  expect(completeText('zkops roll resume', { ...RUNS.inventory, selection })).toBe(expected)
})

test('the warning for an accepted fault is completed, but a message that may quote a log is not', () => {
  const message = 'Run "zkops ensemble divergence"'
  const findings = ['reconfig.accepted', 'diagnose.unknown-error'].map((code) => ({ code, message }))
  expect(completeResult(findings, RUNS.inventory).map((finding) => finding.message)).toEqual([
    'Run "zkops ensemble divergence --ensemble prod"',
    message,
  ])
})

test('the text of users is never changed', () => {
  const text = 'run: zkops roll restart'
  const result = { data: text, path: text, window: { why: text }, children: [text] }
  expect(completeResult(result, RUNS.address)).toBe(result)
})

test.each([
  [{}, 'zkops'],
  [{ SUDO_COMMAND: '/bin/bash' }, 'zkops'],
  [{ SUDO_COMMAND: '/usr/bin/zkops doctor', PATH: '/usr/bin' }, 'sudo zkops'],
  [{ SUDO_COMMAND: '/usr/bin/zkops doctor', PATH: '/usr/bin', USER: 'zk' }, 'sudo -u zk zkops'],
  [{ SUDO_COMMAND: '/opt/bin/zkops doctor', PATH: '/usr/bin' }, 'sudo /opt/bin/zkops'],
  [{ SUDO_COMMAND: '/usr/bin/env PATH=/opt/bin zkops doctor' }, 'sudo env "PATH=$PATH" zkops'],
])('with %j, a command begins with %s', (environment, program) => {
  expect(programWords(environment)).toBe(program)
  expect(completeText('Run: zkops roll resume', { ...RUNS.member, program })).toBe(`Run: ${program} roll resume`)
})

test('sudo is not carried over to an address, because root has other ssh keys', () => {
  const run = { ...RUNS.member, program: 'sudo zkops' }
  expect(completeText('zkops data repair --member 2', run)).toBe(`zkops data repair ${SSH} --member 2`)
})

test.each([
  stepsOnMemberHost('run "zkops data doctor zoo.cfg". Start it once "zkops data doctor" exits with 0.', 'server 2'),
  stepsOnMemberHost('first run "zkops data repair ZOO_CFG --connect OTHER_MEMBER".'),
  `Free space with ${onMemberHost('zkops data purge')}.`,
  `Run ${onMemberHost('zkops log tail --follow', 'a member')}.`,
  `Run ${onMemberHost('zkops data doctor && zkops data ls', 'each member')}.`,
  `Run ${onClientHost('zkops health check --connect zk2:2181')}.`,
  `To see the changes, ${runOnHost('zkops config diff /etc/zoo.cfg --live zk2:2181', 'zk2')}`,
])('a command for another host gets neither the user nor the target: %s', (text) => {
  expect(completeText(text, { ...RUNS.inventory, program: 'sudo -u zkops zkops' })).toBe(text)
  expect(completeText(text, { ...RUNS.inventory, program: 'sudo /opt/bin/zkops' })).toBe(
    text.replaceAll('zkops ', 'sudo zkops '),
  )
})

test.each([
  [' --inventory /a.yaml --ensemble prod', ' --connect LEADER:PORT'],
  [' --connect local:///etc/b/zoo.cfg --sudo', ' --connect LEADER:PORT'],
  [' --connect localhost:2182', ' --connect LEADER:PORT'],
  [' --connect zk1:2281 --auth-user a --tls-ca ca.pem', ' --connect zk1:2281 --auth-user a --tls-ca FILE'],
])('on another host,%s becomes%s', (flags, expected) => {
  const textWith = (words) => `On its host, run "zkops data repair /zoo.cfg${words}".`
  const run = { ...RUNS.inventory, selection: { ...RUNS.inventory.selection, flags } }
  expect(completeText(`${textWith(flags)}\nzkops roll resume`, run)).toBe(
    `${textWith(expected)}\nzkops roll resume${flags}`,
  )
})

test('the next command of a finding that names its host gets no target', () => {
  const finding = { code: 'a', next: 'zkops health check', nextHost: '2', remedy: 'Run: zkops roll resume' }
  expect(completeResult(finding, RUNS.inventory)).toEqual({ ...finding, remedy: `${finding.remedy} --ensemble prod` })
})

test('completing a text twice changes nothing, and never removes a character', async () => {
  const pieces = fc.constantFrom(
    ...['zkops ', 'data repair', 'roll restart', 'znode get', ' --member 2', ' --yes', ' /a', " 'a b'", ' --'],
    ...[' to', ' run: ', '"', "'", '. ', '(', ')', '\n', ' '],
  )
  const property = fc.property(fc.array(pieces, { maxLength: 14 }), (words) => {
    const text = words.join('')
    const completed = completeText(text, RUNS.inventory)
    expect(completeText(completed, RUNS.inventory)).toBe(completed)
    expect(completed.replace(/ --ensemble prod| --member ID/g, '')).toBe(text)
  })
  await fc.assert(property, { seed: 1, numRuns: 2000 })
})

test.each([
  ['Run: zkops roll resume', /lacks the --connect/],
  ['Run "zkops roll resume --connect ssh://zk1".', /lacks the --sudo/],
  ['Run "zkops roll resume --connect ssh://zk9 --sudo".', /lacks the --connect/],
  [`(zkops data doctor ${SSH})`, /lacks the --member/],
  [`  zkops roll resume ${SSH} --force-it`, /unknown flag --force-it/],
  [`"zkops roll resume now ${SSH}"`, /too many arguments/],
  ['Set exec in zkops.yaml.', /names zkops\.yaml/],
])('the check of all tests rejects %s', (stderr, problem) => {
  const argv = `data repair ${SSH} --member 2`.split(' ')
  expect(printedProblems(argv, { stdout: '', stderr })[0]).toMatch(problem)
  expect(printedProblems(argv, { stdout: JSON.stringify({ hint: stderr }), stderr: '' })[0]).toMatch(problem)
})

test.each([
  ['Run: zkops roll restart --connect ssh://zk3 --sudo', /lacks the client port/],
  ['Run: zkops roll restart --connect ssh://zk3/clientPort=2181 --sudo', /lacks the client port/],
  ['On the host of server 2, run "sudo -u zkops zkops data doctor zoo.cfg".', /another host/],
  ['Run "zkops data purge --ensemble prod" on that host.', /another host/],
  ['Run "zkops log tail --connect ssh://zk1/clientPort=2182 --member 1 --follow" on a member.', /another host/],
  ['Run zkops diagnose --ensemble prod on the logs of all members.', /another host/],
  ['On every voter, run "zkops data doctor --ensemble prod --member 1".', /another host/],
])('after a run by client port, the check of all tests rejects %s', (stderr, problem) => {
  const argv = 'roll restart -c zk3:2182,zk1:2182'.split(' ')
  expect(printedProblems(argv, { stdout: '', stderr })[0]).toMatch(problem)
})

test('a command on backups does not get a client port, which it would reject', () => {
  const run = { ...RUNS.inventory, command: 'health:check', argv: ['--repo', 'backups'] }
  const selection = { ...run.selection!, flags: '--connect zk1:2181,zk2:2181' }
  expect(completeText('zkops backup ls', { ...run, selection })).toBe('zkops backup ls --repo backups')
})

test.each([
  ['zkops backup ls', "zkops backup ls --repo 's3://b/my zk' --s3-endpoint http://s3 --identity key"],
  ['zkops backup create --member 1', "zkops backup create --repo 's3://b/my zk' --s3-endpoint http://s3 --member 1"],
  ['zkops backup verify --repo other', 'zkops backup verify --repo other'],
  ['zkops backup ls --ensemble test', 'zkops backup ls --ensemble test'],
  ['zkops ensemble status', 'zkops ensemble status'],
])('after a run with --repo, "%s" becomes "%s"', (text, expected) => {
  const argv = ['--repo', 's3://b/my zk', '--s3-endpoint=http://s3', '--identity', 'key']
  expect(completeText(text, { ...RUNS.inventory, command: 'backup:verify', argv, selection: undefined })).toBe(expected)
})
