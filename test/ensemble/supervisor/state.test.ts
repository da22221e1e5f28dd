import { expect, test } from 'vitest'
import { containerStateOf } from '../../../src/ensemble/supervisor/container.ts'
import { hasStopped } from '../../../src/ensemble/supervisor/stopped.ts'
import { unitObstacle, unitStateOf } from '../../../src/ensemble/supervisor/systemd.ts'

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
