/* Discovery on a mock network: members, name resolution, sessions and quorum ports are all mocks. */
import { beforeEach, expect, test, vi } from 'vitest'
import { probeSession } from '../../src/net/client/session-probe.ts'
import { observeEnsemble } from '../../src/net/observe/ensemble.ts'
import { membershipOf } from '../../src/net/observe/membership.ts'
import {
  addressKey,
  idOf,
  type MemberAddress,
  type ObservedMember,
  type ObserveOptions,
  stateOf,
} from '../../src/net/observe/model.ts'
import { reach, resolveName } from '../../src/net/reach.ts'
import { replaceExports } from '../helpers/runner/replace-exports.ts'

replaceExports(await import('../../src/net/reach.ts'), { reach: vi.fn(), resolveName: vi.fn() })
replaceExports(await import('../../src/net/client/session-probe.ts'), { probeSession: vi.fn() })

const ADDRESSES: Readonly<Record<string, readonly string[]>> = {
  zk1: ['192.0.2.1'],
  zk2: ['192.0.2.2'],
  zk3: ['192.0.2.3'],
  lb: ['192.0.2.9'],
  zk: ['192.0.2.1', '192.0.2.2', '192.0.2.3'],
}
/** Server `wildcard` lists itself as 0.0.0.0. */
const listOf = (wildcard?: number) =>
  membershipOf(
    [1, 2, 3].map((id) => `server.${id}=${id === wildcard ? '0.0.0.0' : `zk${id}`}:2888:3888:participant`),
    'conf',
  )
const MET = Object.fromEntries([1, 2, 3].map((id) => [`zk${id}:2181`, { id, role: 'participant' as const }]))

type State = 'leading' | 'following' | 'looking' | 'stopped' | 'hung'

beforeEach(() => {
  vi.mocked(resolveName).mockImplementation(async (host) => ADDRESSES[host] ?? [host])
  vi.mocked(probeSession).mockResolvedValue(1)
  vi.mocked(reach).mockReset().mockResolvedValue({ outcome: 'refused', ms: null, detail: null })
})

interface Network extends Pick<ObserveOptions, 'knownMembers'> {
  /** The server behind each `host:port` that is not a member's own address. */
  readonly routes?: Readonly<Record<string, number>>
  readonly ownAddresses?: false
  readonly wildcards?: true
  /** The server whose wildcard all members report, as after it has committed its own list. */
  readonly committed?: number
}

async function observe(
  connect: string,
  states: readonly State[],
  { knownMembers, routes = {}, ownAddresses, wildcards, committed }: Network = {},
) {
  const query = async (address: MemberAddress): Promise<ObservedMember> => {
    const own = ownAddresses === false ? NaN : Number(/^(?:zk|192\.0\.2\.)([123]):2181$/.exec(addressKey(address))?.[1])
    const id = routes[addressKey(address)] ?? own
    const state = states[id - 1] ?? 'stopped'
    if (state === 'stopped' || state === 'hung') {
      const code = state === 'hung' ? 'server.timeout' : 'server.refused'
      return { address, answer: null, failures: [{ source: '4lw', code, message: state }] }
    }
    const told =
      state === 'looking'
        ? { id: null, version: null, membership: null }
        : { id, version: '3.9.5', membership: listOf(committed ?? (wildcards && id)) }
    const rest = { zxid: null, zabState: null, voting: null, metrics: new Map(), settings: new Map(), missingData: [] }
    return { address, answer: { via: '4lw', state, answerMs: 1, ...told, ...rest }, failures: [] }
  }
  const places = connect.split(',').map((address): MemberAddress => {
    const [host, port = 2181] = address.split(':')
    return { id: null, host: host!, clientPort: Number(port), securePort: null, admin: null, role: null }
  })
  const { members } = await observeEnsemble(places, { timeoutMs: 1000, tls: null, query, knownMembers })
  return members.map((member) => `${idOf(member)} ${member.address.host} ${stateOf(member)}`).join(', ')
}

const HEALTHY: readonly State[] = ['following', 'following', 'leading']
const ALL = '1 zk1 following, 2 zk2 following, 3 zk3 leading'

test.each(['zk', 'lb', 'lb:12181', 'lb,zk2', 'zk1,zk2,zk3'])(
  '%s leads to each member at its own address',
  async (connect) => {
    expect(await observe(connect, HEALTHY, { routes: { 'lb:2181': 2, 'lb:12181': 2 } })).toBe(ALL)
  },
)

test.each(['lb', 'zk2'])('%s leads to the member addresses if each member lists itself as 0.0.0.0', async (connect) => {
  expect(await observe(connect, HEALTHY, { routes: { 'lb:2181': 2 }, wildcards: true })).toBe(ALL)
})

test.each([1, 2, 3])(
  'a committed wildcard of server %i is replaced by the host that answers with its id',
  async (committed) => {
    for (const connect of ['zk1', 'zk2', 'zk3']) expect(await observe(connect, HEALTHY, { committed })).toBe(ALL)
  },
)

test('a committed wildcard is neither dialed nor down if no host answers with its id', async () => {
  const routes = { 'zk3:2181': 1, '0.0.0.0:2181': 3 }
  expect(await observe('zk1', HEALTHY, { committed: 3, routes })).toBe(
    '1 zk1 following, 2 zk2 following, 3 0.0.0.0 unknown',
  )
})

test('a name with several addresses finds the others while its first one hangs', async () => {
  expect(await observe('zk', ['hung', 'following', 'leading'])).toBe('1 zk1 down, 2 zk2 following, 3 zk3 leading')
})

test('a mapped port is used for its member if the configured addresses do not respond', async () => {
  expect(await observe('lb:12181', HEALTHY, { routes: { 'lb:12181': 2 }, ownAddresses: false })).toBe(
    '1 zk1 unknown, 2 lb following, 3 zk3 unknown',
  )
})

test('remembered members are tried if the named one is down, but not one that was removed', async () => {
  const knownMembers = { ...MET, 'zk4:2181': { id: 4, role: null } }
  expect(await observe('zk1', ['stopped', 'following', 'leading'], { knownMembers })).toBe(
    '1 zk1 down, 2 zk2 following, 3 zk3 leading',
  )
})

test.each(['zk1', 'lb', 'zk'])('without a quorum, %s shows each remembered member once', async (connect) => {
  expect(
    await observe(connect, ['looking', 'stopped', 'stopped'], { knownMembers: MET, routes: { 'lb:2181': 1 } }),
  ).toBe('1 zk1 looking, 2 zk2 down, 3 zk3 down')
})

test('a balancer that is down stays visible beside the remembered members', async () => {
  expect(await observe('lb', HEALTHY, { knownMembers: MET })).toBe(`${ALL}, null lb down`)
})

test.each<[readonly State[], string]>([
  [['following', 'following', 'looking'], 'leading'],
  [['following', 'stopped', 'looking'], 'leading'],
  [['following', 'leading', 'looking'], 'looking'],
  [['following', 'hung', 'looking'], 'looking'],
  [['following', 'looking', 'looking'], 'looking'],
])('among %j, the server that does not serve is %s', async (states, state) => {
  expect(await observe('zk1', states)).toContain(`3 zk3 ${state}`)
})

test('a non-serving leader is reported only if a session can be opened', async () => {
  vi.mocked(probeSession).mockResolvedValue('timeout')
  expect(await observe('zk1', ['following', 'following', 'looking'])).toContain('3 zk3 looking')
})

test('the quorum port is tried only if more than one voter could be the leader', async () => {
  vi.mocked(reach).mockImplementation(async (host) => ({
    outcome: host === 'zk3' ? 'open' : 'refused',
    ms: 1,
    detail: null,
  }))
  await observe('zk1', ['following', 'following', 'looking'])
  expect(reach).not.toHaveBeenCalled()
  expect(await observe('zk1', ['following', 'looking', 'looking'])).toBe(
    '1 zk1 following, 2 zk2 looking, 3 zk3 leading',
  )
})
