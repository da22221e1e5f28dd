import { expect, test } from 'vitest'
import { containerStateOf, ownerOf } from '../../../src/hosts/supervisor/container.ts'
import { dependentsCommand } from '../../../src/hosts/supervisor/dependents.ts'
import { stalePidFile } from '../../../src/hosts/supervisor/pid-file.ts'
import { hasStopped } from '../../../src/hosts/supervisor/stopped.ts'
import { unitObstacle } from '../../../src/hosts/supervisor/systemd.ts'
import { unitStateOf } from '../../../src/hosts/supervisor/unit-state.ts'

test.each([
  ['a server that answers', true, 'absent', false, 'no'],
  ['a server that is loading its data', false, 'runs', false, 'no'],
  ['the open port of a proxy', false, 'absent', true, 'yes'],
  ['a server in a container that the host does not show', false, 'not-here', true, 'no'],
  ['a new host behind a firewall', false, 'not-here', null, 'yes'],
  ['a closed port, with hidden processes', false, undefined, false, 'yes'],
  ['an open port, with hidden processes', false, undefined, true, 'no'],
  ['a host that shows nothing', false, undefined, null, 'unknown'],
])('is it stopped: %s', async (_, responds, sighting, port, expected) => {
  const evidence = { responds: async () => responds, sighting: async () => sighting, isPortOpen: async () => port }
  expect(await hasStopped(evidence)).toBe(expected)
})

const before = { InactiveExitTimestampMonotonic: '10' }

test.each([
  ['active', 'running', '20', '1', 'running'],
  ['failed', 'failed', '20', '1', 'failed'],
  ['failed', 'failed', '10', '1', 'stopped'],
  ['inactive', 'dead', '20', '1', 'stopped'],
  ['activating', 'auto-restart', '20', '1', 'starting'],
  ['activating', 'start', '20', '2', 'starting'],
  ['activating', 'auto-restart', '20', '2', 'crash-loop'],
])(
  'a unit that is %s (%s), started at %s, with %s restarts, is %s',
  (ActiveState, SubState, at, NRestarts, expected) => {
    const now = { LoadState: 'loaded', ActiveState, SubState, NRestarts, InactiveExitTimestampMonotonic: at }
    expect(unitStateOf(before, { NRestarts: '1' }, now)).toBe(expected)
  },
)

test.each([
  ['exited', 'later', 0, 'failed'],
  ['exited', 'earlier', 0, 'stopped'],
  ['restarting', 'later', 1, 'unknown'],
  ['restarting', 'later', 2, 'crash-loop'],
])('a container that is %s, started %s, with %i restarts, is %s', (Status, StartedAt, RestartCount, expected) => {
  const now = { State: { Status, StartedAt }, RestartCount }
  expect(containerStateOf({ State: { StartedAt: 'earlier' } }, {}, now)).toBe(expected)
})

test.each([
  [{ LoadState: 'loaded' }, [], undefined],
  [{ LoadState: 'masked' }, [], /systemctl unmask zk.service/],
  [{ RefuseManualStart: 'yes' }, [], /refuses manual/],
  [{}, ['the group hadoop'], /lacks the group hadoop/],
])('a unit with %j that lacks %j is refused with %s', (properties, missing, why) => {
  const expected = why && expect.objectContaining({ code: 'refused.service', why: expect.stringMatching(why) })
  expect(unitObstacle(1, { name: 'zk.service', properties, missing })).toEqual(expected)
})

test.each([
  [{ 'com.docker.swarm.task.id': 'a' }, 'Swarm'],
  [{ PODMAN_SYSTEMD_UNIT: 'zk.service' }, 'zk.service'],
  [{ PODMAN_SYSTEMD_UNIT: 'podman-compose@zk.service' }, undefined],
  [null, undefined],
])('a container with the labels %j belongs to %s', (Labels, owner) =>
  expect(ownerOf({ Config: { Labels } })).toBe(owner),
)

test.each([
  ['another program', { pid: 7, names: 'other' }, undefined, false, true],
  ['the server', { pid: 9, names: 'server' }, {}, true, false],
  ["the server's wrapper", { pid: 8, names: 'other' }, {}, true, false],
  ['a server that responds, and is not seen', { pid: 7, names: 'other' }, undefined, true, false],
])('a pid file that names %s', (_, pidFile, process, responds, isStale) => {
  const installation = { pidFile, parent: process && { pid: 8 } }
  expect(stalePidFile({ installation, process }, responds)).toBe(isStale ? pidFile : undefined)
})

test.each([
  [0, 'sudo systemctl start zk', 'systemctl start --no-block kafka'],
  [1000, 'sudo systemctl start zk', 'sudo systemctl start --no-block kafka'],
  [1000, 'sudo service zk start', 'sudo -n systemctl start --no-block kafka'],
  [1000, 'service zk start', 'systemctl start --no-block kafka'],
])('uid %i, with the start "%s", starts a broker with "%s"', (uid, command, expected) => {
  const start = { command, where: 'member' }
  expect(dependentsCommand(['kafka'], { start, restart: null }, uid)?.command).toBe(expected)
})
