import { expect, test } from 'vitest'
import { permissionHint } from '../../../src/cli/advice/access.ts'
import { completeText } from '../../../src/cli/advice/complete.ts'
import { baseOfConnect } from '../../../src/config/inventory/build-target.ts'
import { parseConnect } from '../../../src/config/inventory/connect.ts'
import { hostAddressHint } from '../../../src/ensemble/all-hosts.ts'
import { GET_ROOT, NEEDS_HOSTS, NEEDS_ROOT, OMIT_SUDO, TO_CHECK_MORE } from '../../../src/support/advice.ts'
import { quoted } from '../../../src/support/shell-words.ts'
import { describeSelection } from '../../../src/target/selection.ts'
import { RUNS } from '../../helpers/cli/invocation.ts'

const hinted = (code, more) => permissionHint(code, '', { ...RUNS.member, ...more })?.replace(/.*run: /, '')

test('repeats a command with root only if it lacked root and that may help', () => {
  const history = { command: 'log:history', argv: ['--', '/a b'] }
  expect(hinted('input.unreadable', history)).toBe("zkops log history --sudo -- '/a b'")
  expect(hinted('input.unreadable', { command: 'log:tail', argv: ['-f'], takesSudo: false })).toBe(
    'sudo zkops log tail -f',
  )
  expect(hinted('input.unreadable', { lacksRoot: false })).toBeUndefined()
  expect(hinted('refused.loss', {})).toBeUndefined()
  expect(permissionHint('input.unreadable', NEEDS_ROOT, RUNS.member)).toBeUndefined()
})

test.each([
  ['inventory', [], /^Check that exec in \/etc\/zkops\.yaml reaches each member\.$/],
  ['address', [], /^Check that each member can be reached like the one in the address\.$/],
  ['port', ['-c', 'zk1:2181', '--yes'], /^Run: zkops roll restart --connect ssh:\/\/zk1\/clientPort=2181 --sudo$/],
  ['member', ['--member', '2', '--sudo'], /^Run: zkops roll restart --member 2 --connect ssh:\/\/zk1 --sudo$/],
  [
    'member',
    [],
    /^Run "zkops roll restart --member 1 --sudo" for this member alone, .*: zkops roll restart --connect ssh:\/\/zk1 --sudo$/,
  ],
])('a roll by %s with %j learns how to reach the hosts', (route, argv, advice) => {
  expect(completeText(NEEDS_HOSTS, { ...RUNS[route], command: 'roll:restart', argv })).toMatch(advice)
})

test('only an inventory that lacks an exec is told to set it', () => {
  const selection = { ...RUNS.inventory.selection, servers: [{ id: 1, exec: null }] }
  expect(completeText(NEEDS_HOSTS, { ...RUNS.inventory, selection })).toMatch(
    /^Set "exec: ssh .*" in \/etc\/zkops\.yaml\.$/,
  )
})

test.each([
  ['zk3:2182,zk1:2182', 'ssh://zk3/clientPort=2182'],
  ['zk1', 'ssh://zk1/clientPort=2181'],
  ['localhost:2182/app', 'local:///clientPort=2182'],
  ['[2001:db8::1]:2182', "'ssh://[2001:db8::1]/clientPort=2182'"],
])('the address that is suggested for %s keeps the client port', (connect, address) => {
  const { address: suggested } = describeSelection({ base: baseOfConnect(parseConnect(connect)) }, { connect })
  expect(quoted(suggested)).toBe(address)
  expect(hostAddressHint(connect)).toContain(`--connect ${address},`)
})

test('root is asked for in the way of the target', () => {
  expect(completeText(NEEDS_ROOT, { ...RUNS.member, command: 'data:ls' })).toBe('Run: zkops data ls --sudo')
  expect(completeText(NEEDS_ROOT, RUNS.inventory)).toMatch(/^Let exec in \/etc\/zkops\.yaml run as root/)
  expect(completeText(NEEDS_ROOT, RUNS.address)).toMatch(/^Check the permissions of the user/)
})

test.each(['Set logs in zkops.yaml.', 'In zkops.yaml, set stop.', 'Delete its entry from zkops.yaml.'])(
  'without an inventory, "%s" offers zkops init',
  (text) => {
    for (const route of ['address', 'member', 'port']) {
      const address = route === 'port' ? 'ssh://zk1/clientPort=2181' : 'ssh://zk1'
      expect(completeText(text, RUNS[route])).toBe(
        text.replace('zkops.yaml', `the file that "zkops init ${address} --sudo" saves`),
      )
    }
    expect(completeText(text, RUNS.inventory)).toBe(text)
  },
)

test.each([
  ['ssh {host} sudo -n sh -c {command}', false],
  ['ssh {host} sudo -n -u zookeeper sh -c {command}', true],
  ['ssh {host}', true],
])('an inventory with the exec %s is asked for root: %s', (exec, isAsked) => {
  const run = { ...RUNS.inventory, selection: { ...RUNS.inventory.selection, servers: [{ id: 1, exec }] } }
  expect(completeText(TO_CHECK_MORE + GET_ROOT, run) !== '').toBe(isAsked)
  expect(/let exec|--sudo/i.test(completeText(NEEDS_ROOT, run))).toBe(isAsked)
})

test('sudo is not advised for pods', () => {
  const servers = [{ id: 1, exec: 'kubectl exec -i {pod} -- sh -c' }]
  const run = { ...RUNS.inventory, takesSudo: true, selection: { ...RUNS.inventory.selection, servers } }
  expect(completeText(NEEDS_ROOT, run)).toMatch(/^Check that the container's user/)
})

test('a sudo that allows no shell leads to the same command without it', () => {
  const run = { ...RUNS.address, command: 'roll:restart', argv: ['-c', 'ssh://zk4', '--sudo'] }
  expect(completeText(`Or ${OMIT_SUDO}.`, run)).toBe('Or run: zkops roll restart -c ssh://zk4')
})
