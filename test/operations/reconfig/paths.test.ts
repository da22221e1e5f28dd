import { expect, test, vi } from 'vitest'
import { probeFrom, traceConnection } from '../../../src/ensemble/network/probe.ts'
import { reach } from '../../../src/net/reach.ts'
import { pathChecks } from '../../../src/operations/reconfig/checks/paths.ts'
import { parseMembership } from '../../../src/quorum/membership.ts'
import { rollView } from '../../helpers/builders/roll-view.ts'
import { type MockNetwork, mockProbe } from '../../helpers/mocks/network.ts'
import { replaceExports } from '../../helpers/runner/replace-exports.ts'
import { useTestClock } from '../../helpers/runner/test-clock.ts'

replaceExports(await import('../../../src/ensemble/network/probe.ts'), { probeFrom: vi.fn(), traceConnection: vi.fn() })
replaceExports(await import('../../../src/net/reach.ts'), { reach: vi.fn(), resolveName: vi.fn() })
useTestClock()

const line = (id: number, rest = '2888:3888:participant'): string => `server.${id}=zk${id}:${rest};2181`
const THREE = [1, 2, 3].map((id) => line(id))
const FOUR = [...THREE, line(4)]
const OBSERVED = [...THREE, line(4, '2888:3888:observer')]

interface Case extends Omit<MockNetwork, 'leader'> {
  readonly before?: readonly string[]
  readonly after?: readonly string[]
  readonly states?: string
  readonly listed?: readonly number[]
  readonly accepted?: boolean
}

/** Returns `result code: detail` by check. */
async function checked(given: Case): Promise<Readonly<Record<string, string>>> {
  const { before = THREE, after = FOUR, states = 'FFLF', listed = [1, 2, 3, 4], accepted = false } = given
  vi.mocked(probeFrom).mockImplementation(mockProbe({ leader: 3, ...given }))
  const { overview } = rollView({ states })
  const [membership, to] = [parseMembership(before), parseMembership(after)]
  const joining = [...to.lines].filter(([id]) => !membership.servers.has(id))
  const joiners = joining.map(([id, line]) => ({ id, line, member: overview.members[id - 1]! }))
  const servers = listed.map((id) => ({ id, host: `zk${id}`, exec: 'ssh {host}', config: null }))
  const seen = { overview, target: { servers, timeoutMs: 5000 } as never }
  const change = { committed: { membership, version: 1n, text: '' }, path: [to], joiners }
  const checks = await pathChecks(seen, change, accepted ? ['blocked-path'] : [], new AbortController().signal)
  return Object.fromEntries(checks.map(({ check, result, code, detail }) => [check, `${code ?? result}: ${detail}`]))
}

test('a joiner is probed in both directions', async () => {
  expect(await checked({})).toEqual({
    'joiner 4': 'passed: zk4:3888 accepts connections from servers 1, 2, 3; server 4 reaches servers 1, 2, 3',
    network: expect.stringMatching(/^passed: 12 paths probed/),
  })
})

const FROM_JOINER = { outcomes: { '4>1:3888': 'timeout' } } as const
const BETWEEN = { outcomes: { '1>2:2888': 'timeout' } } as const

test.each<[string, Case, string, string]>([
  [
    'a path from the joiner',
    FROM_JOINER,
    'joiner 4',
    'refused.joiner-unreachable: server 4 cannot reach the election port zk1:3888',
  ],
  [
    'a path to the joiner',
    { outcomes: { '4:3888': 'refused' } },
    'joiner 4',
    'refused.joiner-unreachable: servers 1, 2, 3 cannot reach',
  ],
  [
    'a joiner that is not in the inventory',
    { ...FROM_JOINER, listed: [1, 2, 3] },
    'joiner 4',
    'refused.joiner-unreachable',
  ],
  ['an accepted fault', { ...FROM_JOINER, accepted: true }, 'joiner 4', 'reconfig.blocked-path'],
  [
    'a joiner whose exec fails',
    { failing: [4] },
    'joiner 4',
    'not checked: zk4:3888 accepts connections from servers 1, 2, 3; not checked from server 4',
  ],
  ['a path between the old members', BETWEEN, 'network', 'refused.blocked-path'],
  [
    'a removal that leaves a blocked pair',
    { ...BETWEEN, before: FOUR, after: THREE },
    'network',
    'refused.blocked-path',
  ],
  ['the removal of the blocked member', { ...FROM_JOINER, before: FOUR, after: THREE }, 'network', 'passed'],
  [
    'the replacement of a dead member',
    { states: '-FLF', after: FOUR.slice(1), outcomes: { '1:3888': 'timeout' } },
    'joiner 4',
    'passed',
  ],
  ['a voter that is down', { states: '-FLF' }, 'network', 'not checked: not probed from server 1 (not responding)'],
  [
    'an observer that has to find a new leader',
    { before: OBSERVED, after: OBSERVED.toSpliced(2, 1), ...FROM_JOINER },
    'network',
    'refused.blocked-path',
  ],
  ['a promotion', { before: OBSERVED, outcomes: { '4:2888': 'timeout' } }, 'network', 'refused.blocked-path'],
  ['a demotion', { before: FOUR, after: OBSERVED, outcomes: { '4:2888': 'timeout' } }, 'network', 'passed'],
  ['new ports that are not open yet', { after: [line(1, '2889:3889'), ...THREE.slice(1)] }, 'network', 'passed'],
  [
    'new ports that are dropped',
    { after: [line(1, '2889:3889'), ...THREE.slice(1)], outcomes: { '1:3889': 'timeout' } },
    'network',
    'refused.blocked-path',
  ],
])('%s', async (_, given, check, expected) => {
  expect((await checked(given))[check]).toContain(expected)
})

test.each([
  ['open', 'not checked: zk4:3888 accepts connections from this host'],
  ['timeout', 'not checked: zk4:3888 is unreachable from this host'],
  ['refused', 'refused.joiner-unreachable: no listener on zk4:3888'],
] as const)('without exec, the election port of a joiner is probed from here: %s', async (outcome, expected) => {
  vi.mocked(reach).mockResolvedValue({ outcome, ms: null, detail: null })
  expect((await checked({ listed: [] }))['joiner 4']).toContain(expected)
})

test('a new address that leads to another server is refused', async () => {
  vi.mocked(traceConnection).mockResolvedValue([])
  const after = [line(1), line(2).replace('zk2', 'zk12'), line(3)]
  const { names } = await checked({ after, states: 'FFL' })
  expect(names).toMatch(/^refused.membership: servers 1, 3 would use zk12:3888 .* for server 2.*--accept membership/)
})

test('a new address is not judged from the host of a container, which does not show the connections', async () => {
  vi.mocked(traceConnection).mockResolvedValue([])
  const after = [line(1), line(2).replace('zk2', 'zk12'), line(3)]
  expect(await checked({ after, states: 'FFL', listeners: { 2: ['0.0.0.0'] } })).not.toHaveProperty('names')
})
