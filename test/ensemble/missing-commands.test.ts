import { expect, test } from 'vitest'
import { serverOf } from '../../src/config/inventory/inventory.ts'
import { loginHint } from '../../src/ensemble/discovery/ssh-way.ts'
import { noRestartError, sudoRestart, unlistedError } from '../../src/ensemble/missing-commands.ts'
import { completedUndo } from '../../src/operations/reconfig/plan/undo-request.ts'
import { NEEDS_ROOT, OMIT_SUDO } from '../../src/support/advice.ts'

const serversWith = (...execs) => execs.map((exec, i) => serverOf({ id: i + 1, host: `zk${i + 1}`, exec }, {}))
const unit = (name) => ({ doubt: 'reworded', needsRoot: true, rootRestart: `systemctl restart ${name}` })

test('the flag of a doubt chooses the advice, and not its words', () => {
  expect(noRestartError(1, unit('zk'), undefined).hint).toBe(NEEDS_ROOT)
  expect(noRestartError(1, { doubt: 'only root can' }, undefined).hint).toContain('set restart')
})

test.each([
  [['ssh -p 2 me@{host}', 'ssh -p 2 me@{host}'], ['zk', 'zk'], 'ssh -p 2 me@{host} sudo -n systemctl restart zk'],
  [['ssh {host}', 'ssh {host}'], ['zk@1', 'zk@2'], undefined],
  [['ssh {host}', 'ssh 10.0.0.2'], ['zk', 'zk'], undefined],
  [['ssh box', 'ssh box'], ['zk', 'zk'], undefined],
  [['ssh {host} sudo -u zk sh -c {command}'], ['zk'], undefined],
  [[null], ['zk'], undefined],
])('the restart through sudo, for %j and the units %j', (execs, units, expected) => {
  expect(sudoRestart(serversWith(...execs), units.map(unit))).toBe(expected)
})

test('a refusal by sudo is not taken for a host that is down', () => {
  const address = { scheme: 'ssh', host: 'zk1' }
  const refusals = [
    'sudo: a password is required',
    "Sorry, user me is not allowed to execute '/usr/bin/sh -c true' as root on zk1.",
    // The wording of sudo-rs 0.2.16.
    'sudo: interactive authentication is required',
    "sudo: I'm sorry me. I'm afraid I can't do that.; Use 'sudo --list' to check your permissions.",
  ]
  for (const refusal of refusals) expect(loginHint(address, true, `ssh://zk1 failed: ${refusal}`)).toContain(OMIT_SUDO)
  expect(loginHint(address, true, 'ssh://zk1 failed: Connection refused')).toContain('Name another member')
})

test('an inventory that lacks the member is named as the cause, unless it has no commands at all', () => {
  const source = { kind: 'inventory', file: 'saved.yaml' }
  const member = { id: 5, host: 'zk5' }
  expect(unlistedError(member, { source, servers: serversWith('ssh a', 'ssh b') })).toMatchObject({
    message: expect.stringContaining('saved.yaml does not list it'),
    hint: expect.stringContaining('{id: 5, host: zk5}'),
  })
  expect(unlistedError(member, { source, servers: serversWith(null) })).toBeUndefined()
})

test.each([
  ['add', false, 'ssh {host}', 'UNDO', false],
  ['add', true, 'ssh {host}', 'UNDO --install', false],
  ['replace', true, 'ssh {host}', 'UNDO --install', false],
  ['apply', true, 'ssh {host}', 'UNDO', true],
  ['add', true, 'docker exec -i zk1 sh -c', 'UNDO', true],
  ['add', true, null, 'UNDO', true],
])('the undo "%s", with a stop: %s, through %s', (undoKind, stopsServers, exec, undo, hasNote) => {
  const completed = completedUndo({ undo: 'UNDO', undoKind, stopsServers }, { servers: serversWith(exec) })
  expect([completed.undo, completed.undoNote !== undefined]).toEqual([undo, hasNote])
})
