/* Restart commands against a mock systemctl whose unit has reached its start limit. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { baseOfConnect } from '../../src/config/inventory/build-target.ts'
import { serverOf } from '../../src/config/inventory/inventory.ts'
import { memberActions } from '../../src/ensemble/member-actions.ts'
import { CutShortError } from '../../src/hosts/supervisor/command.ts'
import { resetFailedCommand } from '../../src/hosts/supervisor/systemctl.ts'

test.each([
  ['systemctl restart zookeeper', 'systemctl reset-failed zookeeper'],
  [
    'sudo -n /bin/systemctl --no-block start zk@{id}.service',
    'sudo -n /bin/systemctl --no-block reset-failed zk@{id}.service',
  ],
  ["ssh {host} 'sudo systemctl restart zookeeper'", "ssh {host} 'sudo systemctl reset-failed zookeeper'"],
  ['systemctl --user restart "zk" && sleep 1', 'systemctl --user reset-failed "zk" && sleep 1'],
  ['systemctl stop zk; systemctl start zk', 'systemctl stop zk; systemctl reset-failed zk'],
  ['systemctl stop zookeeper', undefined],
  ['docker restart zk{id}', undefined],
])('the reset for %s is %s', (command, reset) => {
  expect(resetFailedCommand(command)).toBe(reset)
})

/** Returns the verbs that systemctl got, and the error. `script` is the mock, whose first argument is the verb. */
async function restart(script: string) {
  const directory = mkdtempSync(join(tmpdir(), 'zkops-systemctl-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  writeFileSync(join(directory, 'systemctl'), `cd "$(dirname "$0")"; echo "$1" >>calls; ${script}`)
  const member = { id: 1, host: 'zk1', clientPort: 2181, dataDir: null, dataLogDir: null }
  const exec = `sh ${directory}/systemctl restart zookeeper`
  const actions = await memberActions({
    target: baseOfConnect({ addresses: [], chroot: null }),
    members: [member],
    exec,
    timeoutMs: 60_000,
  })
  const [action] = actions.restart(member)
  const error = await action.run(new AbortController().signal).catch((failure) => failure)
  return { calls: readFileSync(join(directory, 'calls'), 'utf8').trim().split('\n'), error }
}

test('a unit at its start limit is reset and started', { tags: ['slow'] }, async () => {
  expect(await restart('grep -q reset-failed calls')).toEqual({ calls: ['restart', 'reset-failed', 'restart'] })
})

test.each([0, 5, 255])('nothing is reset after exit code %i', async (code) => {
  expect((await restart(`exit ${code}`)).calls).toEqual(['restart'])
})

test('a start that still fails is reported, and not repeated again', { tags: ['slow'] }, async () => {
  const { calls, error } = await restart('[ "$1" = reset-failed ] || { echo Job failed; exit 1; }')
  expect(calls).toEqual(['restart', 'reset-failed', 'restart'])
  expect(error).toMatchObject({ code: 'stopped.command', hint: 'Job failed' })
})

test('a reset that is not allowed is left to the operator', async () => {
  const { calls, error } = await restart('echo "$1 failed"; exit 1')
  expect(calls).toEqual(['restart', 'reset-failed'])
  expect(error.hint).toMatch(/^restart failed\n.*systemctl reset-failed/)
})

test.each([
  ['echo Connection to zk1 closed by remote host.; exit 255', true],
  ['exit 137', true],
  ['echo read: connection reset by peer; exit 2', true],
  ['echo Connection to zk1 closed.; exit 2', false],
  ['echo ssh: connect to host zk1 port 22: No route to host; exit 255', false],
  ['echo no such unit; exit 5', false],
])('"%s" may have restarted the member: %s', async (script, expected) => {
  const { error } = await restart(script)
  expect([error.code, error instanceof CutShortError]).toEqual(['stopped.command', expected])
})

test('a restart command from the command line gets the context of the target', async () => {
  const member = { id: 1, host: 'zk1', clientPort: 2181, dataDir: null, dataLogDir: null }
  const target = {
    ...baseOfConnect({ addresses: [], chroot: null }),
    servers: [serverOf({ id: 1, host: 'zk1', exec: 'kubectl --context eu -n zk exec zk-0' }, {})],
    scopes: [{ tool: 'kubectl', context: 'eu', namespace: 'zk' } as const],
  }
  const actions = await memberActions({ target, members: [member], exec: 'kubectl delete pod zk-0', timeoutMs: 60_000 })
  expect(actions.executor(member, 'restart').commands).toMatchObject([
    { command: 'kubectl --context eu -n zk delete pod zk-0' },
  ])
})

test('a member that the server list behind an address lacks is reported as such', async () => {
  const member = { id: 3, host: 'zk3', clientPort: 2181, dataDir: null, dataLogDir: null }
  const target = { ...baseOfConnect({ addresses: [], chroot: null }), source: { kind: 'host' } }
  const actions = await memberActions({ target, members: [member], exec: undefined, timeoutMs: 60_000 })
  expect(() => actions.restart(member)).toThrow('the zoo.cfg that the address leads to does not list it')
})
