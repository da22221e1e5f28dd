import { describe, expect, test, vi } from 'vitest'
import type { RollView } from '../../../src/change/restart/view.ts'
import { probeFrom, traceConnection } from '../../../src/ensemble/network/probe.ts'
import { checkPaths, type PathJudgement, requirePaths } from '../../../src/operations/roll/checks/paths.ts'
import { surveyedMember } from '../../helpers/builders/preflight-member.ts'
import { rollView } from '../../helpers/builders/roll-view.ts'
import { type MockNetwork, mockProbe } from '../../helpers/mocks/network.ts'
import { replaceExports } from '../../helpers/runner/replace-exports.ts'
import { useTestClock } from '../../helpers/runner/test-clock.ts'

replaceExports(await import('../../../src/ensemble/network/probe.ts'), { probeFrom: vi.fn(), traceConnection: vi.fn() })
useTestClock()

interface Case extends Omit<MockNetwork, 'leader'> {
  readonly states?: string
  readonly ids?: readonly number[]
  readonly exec?: string | null
  readonly accept?: readonly string[]
  readonly newConfig?: string
}

function scene(given: Case): readonly [RollView, Parameters<typeof checkPaths>[2]] {
  const { states = 'FFL', exec = 'ssh {host}', accept = [], newConfig } = given
  const view = rollView({ states, observers: states.includes('O') ? [states.indexOf('O') + 1] : [] })
  vi.mocked(probeFrom)
    .mockReset()
    .mockImplementation(mockProbe({ leader: states.indexOf('L') + 1, ...given }))
  const ports = { quorum: 2888, election: 3888 }
  const servers = view.members.map(({ id }) => ({ id, host: `zk${id}`, exec, config: null, ports, addresses: [] }))
  const phase = { newConfig: () => (newConfig === undefined ? undefined : Buffer.from(newConfig)) }
  const found = { target: { servers, timeoutMs: 5000 } }
  const roll = {
    found,
    observer: { first: view },
    members: view.members,
    kind: { phases: [phase] },
    actions: { sandbox: null, executor: () => ({ exec: null }) },
    flags: '',
    accept,
  }
  return [view, roll as never]
}

function judged(given: Case): Promise<PathJudgement> {
  const [view, roll] = scene(given)
  return checkPaths(view, given.ids ?? view.members.map(({ id }) => id), roll)
}

const LOOPBACK = { names: { '1>zk1': '127.0.1.1' } }

const MASTERS = { states: 'FFLO', newConfig: 'observerMasterPort=2191\n' }

test('an observer that uses observer masters needs no quorum port', async () => {
  const outcomes = { '2:2191': 'open', '4>3:2888': 'timeout' } as const
  expect((await judged({ ...MASTERS, outcomes })).refused).toBeNull()
})

describe('a roll is refused', () => {
  test.each<[string, Case, string]>([
    [
      'for a dropped quorum port between followers',
      { outcomes: { '1>2:2888': 'timeout' }, ids: [3] },
      'server 1 cannot reach the quorum port zk2:2888: timed out',
    ],
    [
      'for a rejected quorum port of the leader',
      { outcomes: { '3:2888': 'refused' } },
      'servers 1, 2 cannot reach the quorum port zk3:2888',
    ],
    [
      'for an election port that is blocked upwards',
      { outcomes: { '1>2:3888': 'unreachable' } },
      'election port zk2:3888',
    ],
    [
      'for an election port that is blocked downwards',
      { outcomes: { '2>1:3888': 'refused' } },
      'election port zk1:3888',
    ],
    [
      'for an observer that could not reconnect',
      { states: 'FFLO', outcomes: { '4>1:2888': 'timeout' }, ids: [3] },
      'server 4 cannot reach',
    ],
    [
      'for a dropped observer master port',
      { ...MASTERS, outcomes: { '2:2191': 'open', '4>1:2191': 'timeout' } },
      'server 4 cannot reach the observer-master port zk1:2191: timed out',
    ],
    ['if no voter is an observer master', MASTERS, 'server 4 finds no observer master'],
    ['for a loopback name', LOOPBACK, 'its own name zk1 to the loopback address 127.0.1.1'],
    ['for a loopback name if the sockets cannot be seen', { ...LOOPBACK, listeners: { 1: null } }, 'loopback address'],
    [
      'for a loopback name that a new file exposes',
      { ...LOOPBACK, listeners: { 1: ['0.0.0.0'] }, newConfig: 'dataDir=/d' },
      'loopback address',
    ],
    ['for an outdated own address', { names: { '1>zk1': '192.0.2.99' } }, 'its own name zk1 to 192.0.2.99'],
    ['for an own name that does not resolve', { names: { '1>zk1': null } }, 'cannot resolve its own name'],
    ['for a name that leads to another member', { names: { '1>zk2': '192.0.2.3' } }, 'the same address as zk2'],
    ['for a name that leads back to the member', { names: { '1>zk2': '192.0.2.1' } }, 'zk2 to its own address'],
    [
      'for a lost listener, whose repair is named',
      { outcomes: { '1:3888': 'refused' }, listeners: { 1: [] } },
      'zkops roll restart --member 1',
    ],
  ])('%s', async (_, given, why) => {
    expect((await judged(given)).refused).toMatchObject({
      code: 'refused.blocked-path',
      why: expect.stringContaining(why),
    })
  })
})

test.each([
  [0, 'Repair the network first'],
  [200_000, 'Check the server.N entries in the changed zoo.cfg'],
])('a name that leads back to a member whose zoo.cfg was written at %i ms', async (modifiedMs, advice) => {
  const [view, roll] = scene({ names: { '1>zk2': '192.0.2.1' } })
  const { survey } = surveyedMember(1)
  survey.files.config.modifiedMs = modifiedMs
  const { refused } = await checkPaths(view, [1], { ...roll, members: view.members }, new Map([[1, survey]]))
  expect(refused?.why).toContain(advice)
})

describe('a roll is allowed', () => {
  test.each<[string, Case, string]>([
    ['on a healthy network', {}, 'checked: 12 paths'],
    [
      'without exec',
      { exec: null },
      'not checked: the paths to the quorum and election ports from servers 1, 2, 3 (no way to its host',
    ],
    ['if an exec fails', { failing: [2] }, 'from server 2 (exit status 255)'],
    [
      'if exec leads to the hosts of containers',
      { outcomes: { '1:3888': 'unresolved' }, listeners: { 1: [], 2: [], 3: [] } },
      'not checked',
    ],
    [
      'with a loopback name on a member that listens on all addresses',
      { ...LOOPBACK, listeners: { 1: ['0.0.0.0'] } },
      'checked',
    ],
    ['if it sets quorumListenOnAllIPs', { ...LOOPBACK, newConfig: 'quorumListenOnAllIPs=true' }, 'checked'],
    [
      "if members share a machine and see each other's listeners",
      { listeners: Object.fromEntries([1, 2, 3].map((id) => [id, ['192.0.2.1', '192.0.2.2', '192.0.2.3']])) },
      'checked: 12 paths',
    ],
    ['behind NAT', { names: { '1>zk1': '10.0.0.1' }, listeners: { 1: ['10.0.0.1'] } }, 'checked'],
    ['if voters cannot connect to an observer', { states: 'FFLO', outcomes: { '4:3888': 'timeout' } }, 'checked'],
    [
      'for an observer, whatever the voters see',
      { states: 'FFLO', outcomes: { '1>2:2888': 'timeout' }, ids: [4] },
      'checked',
    ],
    [
      'for just the member that lost its listener',
      { outcomes: { '1:3888': 'refused' }, listeners: { 1: [] }, ids: [1] },
      'checked',
    ],
    [
      'if it first starts a voter that is down',
      { states: '-FL', outcomes: { '2:3888': 'timeout' } },
      'once all voters are serving',
    ],
  ])('%s', async (_, given, note) => {
    const { refused, findings, notes } = await judged(given)
    expect([refused, findings]).toEqual([null, []])
    expect(notes.join('\n')).toContain(note)
  })

  test('with a warning if the fault is accepted', async () => {
    const { refused, findings } = await judged({ outcomes: { '2:3888': 'timeout' }, accept: ['blocked-path'] })
    expect([refused, findings.map(({ code }) => code)]).toEqual([null, ['roll.blocked-path']])
  })

  test('if a fault does not show a second time', async () => {
    const [view, roll] = scene({})
    vi.mocked(probeFrom).mockImplementationOnce(mockProbe({ leader: 3, outcomes: { '2:3888': 'refused' } }))
    expect((await checkPaths(view, [1, 2, 3], roll)).refused).toBeNull()
    expect(probeFrom).toHaveBeenCalledTimes(6)
  })
})

test('before each restart, the paths that this member needs are probed again', async () => {
  const [view, roll] = scene({ outcomes: { '1>2:2888': 'timeout' }, states: 'FFFFL' })
  await requirePaths(view, view.members[2]!, roll)
  for (const index of [0, 1, 4]) {
    await expect(requirePaths(view, view.members[index]!, roll)).rejects.toMatchObject({ code: 'refused.blocked-path' })
  }
})

describe('a name that resolves to an address that its server does not have', () => {
  const ELSEWHERE = { names: { '1>zk2': '192.0.2.12' }, connected: [2] }
  const socket = (port: number) => ({ local: { host: '192.0.2.2', port: 3888 }, remote: { host: '192.0.2.2', port } })

  test.each<[string, Case, ReturnType<typeof socket>[] | undefined, string | undefined]>([
    ['is refused if the connection does not arrive', ELSEWHERE, [socket(40_000)], 'refused.membership'],
    [
      'is refused although a blocked path is accepted',
      { ...ELSEWHERE, accept: ['blocked-path'] },
      [],
      'refused.membership',
    ],
    ['can be accepted', { ...ELSEWHERE, accept: ['membership'] }, [], undefined],
    ['passes if the connection arrives', ELSEWHERE, [socket(40_000), socket(40_001)], undefined],
    ['passes if the connection cannot be traced', ELSEWHERE, undefined, undefined],
    [
      'passes as an unchanged proxy if the members have no direct connection',
      { ...ELSEWHERE, connected: [] },
      [],
      undefined,
    ],
  ])('%s', async (_, given, sockets, code) => {
    vi.mocked(traceConnection).mockResolvedValue(sockets)
    expect((await judged(given)).refused?.code).toBe(code)
    const [view, roll] = scene(given)
    expect(await requirePaths(view, view.members[0]!, roll).catch((error) => error.code)).toBe(code)
  })
})
