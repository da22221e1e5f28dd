import { createHash } from 'node:crypto'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { readMembershipEntries } from '../../../src/config/entries.ts'
import type { InventoryServer } from '../../../src/config/inventory/inventory.ts'
import type { Target } from '../../../src/ensemble/inventory/target.ts'
import { overviewOf } from '../../../src/ensemble/overview.ts'
import { membershipOf } from '../../../src/net/observe/membership.ts'
import type { MemberResponse, ObservedMember } from '../../../src/net/observe/model.ts'
import { addressesAfter } from '../../../src/operations/reconfig/apply/addresses-after.ts'
import { stopsOf } from '../../../src/operations/reconfig/apply/stop-plan.ts'
import { planAndCheck } from '../../../src/operations/reconfig/checked-plan.ts'
import {
  type PlannedChange,
  type PreOptions,
  prechecks,
} from '../../../src/operations/reconfig/checks/ensemble-checks.ts'
import { joinerChecks } from '../../../src/operations/reconfig/checks/joiner-checks.ts'
import { linesOf, sameMembership } from '../../../src/operations/reconfig/observe/current-state.ts'
import { addressFromEntry } from '../../../src/operations/reconfig/observe/locate.ts'
import type {
  Access,
  CommittedConfig,
  EnsembleObservation,
  JoinerObservation,
} from '../../../src/operations/reconfig/observe/observe.ts'
import { currentStateOf } from '../../../src/operations/reconfig/plan/planner-input.ts'
import { type Request, resolveRequest } from '../../../src/operations/reconfig/requested.ts'
import { parseMembership } from '../../../src/quorum/membership.ts'
import { createStyle } from '../../../src/render/common/style.ts'
import { prechecksText } from '../../../src/render/reconfig/prechecks.ts'
import { replaceExports } from '../../helpers/runner/replace-exports.ts'

// The members are mocks, so there is no data to compare.
replaceExports(await import('../../../src/znodes/members/gate.ts'), {
  checkMemberData: async () => ({ answer: 'unknown', detail: 'mock' }),
})

const line = (id: number, host = `zk${id}`) => `server.${id}=${host}:2888:3888:participant;0.0.0.0:2181`
const LINES = [1, 2, 3].map((id) => line(id))
const VERSION = 0x100000000n
const ours = (lines = LINES, version = VERSION) => membershipOf([...lines, `version=${version.toString(16)}`], 'conf')!
const AGREED: CommittedConfig = { version: VERSION, membership: parseMembership(LINES), text: ours().text }
const SETTINGS = { tickTime: '2000', syncLimit: '5', quorumPort: '2888', electionPort: '3888' }

type Answer = Partial<Omit<MemberResponse, 'metrics' | 'settings'>> & {
  readonly metrics?: Readonly<Record<string, number>>
  readonly settings?: Readonly<Record<string, string>>
}

function member(id: number, given: Answer | null = {}): ObservedMember {
  const address = { id, host: `zk${id}`, clientPort: 2181, securePort: null, admin: null, role: 'participant' } as const
  if (given === null)
    return { address, answer: null, failures: [{ source: '4lw', code: 'server.refused', message: 'shut' }] }
  const { metrics = {}, settings = SETTINGS, ...rest } = given
  const answer: MemberResponse = {
    via: '4lw',
    state: id === 3 ? 'leading' : 'following',
    id,
    version: '3.9.5',
    zxid: VERSION + 20n,
    zabState: 'broadcast',
    voting: null,
    membership: ours(),
    missingData: [],
    answerMs: 1,
    metrics: new Map(Object.entries(metrics)),
    settings: new Map(Object.entries(settings)),
    ...rest,
  }
  return { address, answer, failures: [] }
}

const LEADER = { metrics: { leader_uptime: 900_000, synced_followers: 2, synced_non_voting_followers: 0 } }

interface World {
  readonly members?: Readonly<Record<number, Answer | null>>
  readonly access?: Partial<Access>
  readonly auth?: boolean
}

function seenOf({ members = {}, access = {}, auth = true }: World): EnsembleObservation {
  const all = [1, 2, 3].map((id) => member(id, members[id] === undefined ? (id === 3 ? LEADER : {}) : members[id]))
  const target = {
    source: { kind: 'connect' },
    servers: [],
    connect: [],
    timeoutMs: 200,
    auth: auth ? { scheme: 'digest', user: 'super', password: { kind: 'prompt' } } : null,
  } as unknown as Target
  return {
    name: 'prod',
    target,
    findings: [],
    sessions: { access: { tls: null }, credentials: auth ? 'super:secret' : null, addresses: ['zk1:2181'] } as never,
    overview: overviewOf({ at: new Date(), tookMs: 1, members: all, membership: ours() }),
    access: {
      committed: AGREED,
      acl: OPEN_TO_NONE,
      identities: [{ scheme: 'super', user: '' }],
      lock: null,
      ...access,
    },
    configs: all.map((one) => ({ id: one.address.id!, member: one, membership: one.answer?.membership ?? null })),
  }
}

/** base64(sha1(user:password)). */
const OURS = createHash('sha1').update('super:secret').digest('base64')
const OPEN_TO_NONE = [{ perms: 1, scheme: 'world', id: 'anyone' }]
const CHANGE: PlannedChange = { committed: AGREED, path: [], leaving: new Set(), joiners: [] }
const LAX: PreOptions = { degraded: false, strict: false }

async function results(world: World, change: Partial<PlannedChange> = {}, options = LAX) {
  const checks = prechecks(seenOf(world), { ...CHANGE, ...change }, options)
  expect(checks.map(({ check }) => check)).toEqual(Array.from({ length: 10 }, (_, i) => `PRE${i + 1}`))
  return Object.fromEntries(checks.map((one) => [one.check, one]))
}

test.each([
  ['running member is queried where it answered', {}, undefined],
  ['stopped member is queried on its new host', { 1: null }, 'new'],
])('after a move to an entry without a client address, a %s', (_, members, host) => {
  const seen = seenOf({ members })
  const after = { ...AGREED, membership: parseMembership(['server.1=new:2888:3888', ...LINES.slice(1)]) }
  const [moved] = addressesAfter(after, { ...seen, target: { ...seen.target, tls: null, servers: [] } })
  const { address } = seen.overview.members[0]!
  expect(moved).toMatchObject({ id: 1, host: host ?? address.host, clientPort: address.clientPort })
  expect(moved!.clientPort).not.toBeNull()
})

test('a new member is queried at the AdminServer listed in the inventory', () => {
  const seen = seenOf({})
  const own = { id: 4, clientHost: 'zk4', role: 'participant', ports: { client: 2181, secure: null, admin: 9999 } }
  const after = { ...AGREED, membership: parseMembership([...LINES, line(4)]) }
  const places = addressesAfter(after, { ...seen, target: { ...seen.target, tls: null, servers: [own] } as never })
  expect(places.map(({ id, admin }) => [id, admin?.port])).toEqual([
    ...[1, 2, 3].map((id) => [id, undefined]),
    [4, 9999],
  ])
})

test("with TLS, a joiner is queried at its entry's port, and sessions use the members' secure port", () => {
  const [joiner] = linesOf([line(4)]).values()
  const target = { tls: { ca: null }, connect: [{ host: 'zk1', port: 2281 }] } as unknown as Target
  expect(addressFromEntry(4, joiner!, target)).toMatchObject({ host: 'zk4', clientPort: 2181, securePort: 2281 })
  expect(addressFromEntry(4, joiner!, { ...target, tls: null })).toMatchObject({ clientPort: 2181, securePort: null })
})

test('static lists agree although each has only its own client address', async () => {
  const listOf = (own) =>
    ours(
      LINES.map((one, i) => (i + 1 === own ? one : one.split(';')[0])),
      0n,
    )
  const members = Object.fromEntries([1, 2, 3].map((id) => [id, { membership: listOf(id) }]))
  const committed = { ...AGREED, version: 0n, text: listOf(0).text }
  expect((await results({ members }, { committed })).PRE4.result).toBe('passed')
})

test('a healthy ensemble passes every check that can run', async () => {
  const checks = await results({})
  const of = (result: string) =>
    Object.values(checks)
      .filter((one) => one.result === result)
      .map(({ check }) => check)
  expect(of('passed')).toEqual(['PRE1', 'PRE2', 'PRE3', 'PRE4', 'PRE5', 'PRE6', 'PRE9', 'PRE10'])
  expect(of('not checked')).toEqual(['PRE7', 'PRE8'])
  expect(checks.PRE3!.detail).toBe('the leader reports 3 voters and 0 non-voting followers in sync')
})

describe('refusals', () => {
  test.each<[string, World, string, string, string]>([
    ['a member that is down', { members: { 1: null } }, 'PRE1', 'refused.degraded', 'server 1 does not answer'],
    ['two releases', { members: { 1: { version: '3.8.6' } } }, 'PRE1', 'refused.releases-differ', 'server 1 3.8.6'],
    [
      'a setting of one',
      { members: { 2: { settings: { ...SETTINGS, tickTime: '3000' } } } },
      'PRE1',
      'refused.settings-differ',
      'tickTime is 2000 on server 1 and 3000 on server 2',
    ],
    [
      'a release that locks up',
      { members: Object.fromEntries([1, 2, 3].map((id) => [id, { version: '3.5.4' }])) },
      'PRE1',
      'refused.release',
      'before 3.5.5',
    ],
    [
      'two leaders',
      { members: { 1: { state: 'leading' } } },
      'PRE2',
      'refused.two-leaders',
      'multiple leaders: server 1, server 3',
    ],
    ['no leader', { members: { 3: { state: 'looking' } } }, 'PRE2', 'refused.no-leader', 'no leader'],
    [
      'a newer epoch',
      { members: { 1: { zxid: 0x200000000n } } },
      'PRE2',
      'refused.two-leaders',
      'newer epoch on server 1',
    ],
    [
      'a voter that is not in sync',
      { members: { 2: { zabState: 'synchronization' } } },
      'PRE3',
      'refused.degraded',
      'server 2 is not in sync',
    ],
    [
      'a voter that the leader does not count',
      { members: { 3: { metrics: { synced_followers: 2, synced_non_voting_followers: 1 } } } },
      'PRE3',
      'refused.degraded',
      'reports 2 of 3',
    ],
    [
      'another configuration',
      { members: { 2: { membership: ours(LINES.slice(0, 2), 7n) } } },
      'PRE4',
      'refused.members-differ',
      'server 2 has version 0x7 instead of 0x100000000; server 2, missing: server.3=zk3',
    ],
    [
      'a member that has lost reconfigEnabled',
      { members: { 2: { membership: ours(LINES, 0n) } } },
      'PRE4',
      'refused.members-differ',
      'server 2 has version 0x0, unlike that of the others. Set reconfigEnabled=true',
    ],
    [
      'a leader without reconfigEnabled',
      { members: { 3: { membership: ours(LINES, 0n) } } },
      'PRE5',
      'refused.reconfig-disabled',
      'reconfigEnabled is off on server 3, the leader. Run "zkops reconfig enable',
    ],
    [
      'a wrong password',
      { access: { identities: [{ scheme: 'digest', user: 'super' }] } },
      'PRE5',
      'refused.not-authorised',
      'Check the password',
    ],
    ['nobody', { access: { identities: null }, auth: false }, 'PRE5', 'refused.not-authorised', 'Pass --auth-user'],
    ['a lock', { access: { lock: 'unknown' } }, 'PRE9', 'refused.locked', '/zkops/lock'],
  ])('%s', async (_, world, check, code, detail) => {
    const one = (await results(world))[check]!
    expect(one).toMatchObject({ result: 'refused', code, detail: expect.stringContaining(detail) })
  })

  test('a leaving member causes no refusal, and an accepted one only a warning', async () => {
    const world = { members: { 1: null, 3: { metrics: { synced_followers: 1, synced_non_voting_followers: 0 } } } }
    const leaving = await results(world, { leaving: new Set([1]) })
    expect([leaving.PRE1!.result, leaving.PRE3!.result]).toEqual(['passed', 'passed'])
    const accepted = await results(world, {}, { degraded: true, strict: false })
    expect([accepted.PRE1!.result, accepted.PRE1!.code]).toEqual(['warned', 'reconfig.degraded'])
  })

  test.each([
    ['refused.releases-differ', { version: '3.8.6' }, 'warned'],
    ['refused.settings-differ', { settings: { ...SETTINGS, tickTime: '3000' } }, 'warned'],
    ['refused.release', { version: '3.5.4' }, 'refused'],
  ])('%s, although a member that is down is accepted', async (code, other, whenMixed) => {
    for (const members of [{ 2: other }, { 1: null, 2: other }]) {
      const pre1 = async (mixed: boolean) => (await results({ members }, {}, { ...LAX, degraded: true, mixed })).PRE1!
      expect(await pre1(false)).toMatchObject({ result: 'refused', code })
      expect((await pre1(true)).result).toBe(whenMixed)
    }
  })

  test('warnings become refusals only in strict mode', async () => {
    const world = { members: { 3: { metrics: { ...LEADER.metrics, leader_uptime: 1000 } } } }
    expect((await results(world)).PRE6).toMatchObject({ result: 'warned', code: 'reconfig.not-quiet' })
    expect((await results(world, {}, { degraded: false, strict: true })).PRE6!.result).toBe('refused')
  })
})

describe('write access', () => {
  const digest = 'ops:' + 'x'
  test.each<[string, Partial<Access>, string]>([
    ['everybody', { identities: null, acl: [{ perms: 31, scheme: 'world', id: 'anyone' }] }, 'passed'],
    ['this password', { identities: null, acl: [{ perms: 2, scheme: 'digest', id: `super:${OURS}` }] }, 'passed'],
    ['anyone, if the server skips ACLs', { identities: [], writable: true }, 'passed'],
    ['a login that an older release rejects', { identities: null, writable: false }, 'refused'],
    ['an older release, which does not tell', { identities: null }, 'not checked'],
    [
      'an address, which is not judged',
      { acl: [{ perms: 2, scheme: 'ip', id: '10.0.0.0/8' }], identities: [] },
      'not checked',
    ],
    [
      'a certificate',
      { acl: [{ perms: 2, scheme: 'x509', id: 'CN=ops' }], identities: [{ scheme: 'x509', user: 'CN=ops' }] },
      'passed',
    ],
    ['another password', { acl: [{ perms: 2, scheme: 'digest', id: digest }], identities: [] }, 'refused'],
  ])('%s', async (_, access, result) => {
    expect((await results({ access })).PRE5!.result).toBe(result)
  })
})

test('a session that is known only by its address is called not authenticated', async () => {
  const access = { identities: [{ scheme: 'ip', user: '127.0.0.1' }], writable: false }
  expect((await results({ access, auth: false })).PRE5!.detail).toContain('not authenticated')
})

describe('joiners', () => {
  const check = async (given: Answer | null) => {
    const own = linesOf([line(4, '127.0.0.1')]).get(4)!
    const joiner: JoinerObservation = { id: 4, line: own, member: member(4, given) }
    const seen = seenOf({})
    const present = await currentStateOf(seen, AGREED, [joiner])
    return joinerChecks(joiner, seen, AGREED, present)
  }
  test.each<[string, Answer | null, string]>([
    ['shut', null, 'refused.joiner-down'],
    ['another server', { id: 7 }, 'refused.wrong-id'],
    ['one that runs alone', { state: 'standalone' }, 'refused.other-ensemble'],
    ['a leader', { state: 'leading' }, 'refused.other-ensemble'],
    ['one of another ensemble', { membership: ours([line(4), line(5, 'other')]) }, 'refused.other-ensemble'],
    ['one that knows an older configuration', { membership: ours(LINES.slice(1), 7n) }, 'refused.joiner-behind'],
    ['another port', { settings: { ...SETTINGS, quorumPort: '2889' } }, 'refused.joiner-differs'],
    ['one without a leader', { state: 'looking', membership: null }, 'refused.joiner-behind'],
    ['one that synchronizes', { zabState: 'synchronization' }, 'refused.joiner-behind'],
    ['one far behind', { zxid: VERSION - 100_000n }, 'refused.joiner-behind'],
  ])('%s', async (_, given, code) => {
    const checks = await check(given)
    expect(checks.find(({ result }) => result === 'refused')?.code).toBe(code)
  })

  test('the failure of its client port is shown, not that of the guessed AdminServer port', async () => {
    const down = member(4, null)
    const failures = [{ source: 'admin', code: 'server.refused', message: '8080' } as const, ...down.failures]
    const joiner: JoinerObservation = {
      id: 4,
      line: linesOf([line(4, '127.0.0.1')]).get(4)!,
      member: { ...down, failures },
    }
    const seen = seenOf({})
    const present = await currentStateOf(seen, AGREED, [joiner])
    const [identity] = await joinerChecks(joiner, seen, AGREED, present)
    expect(identity).toMatchObject({ result: 'refused', detail: 'shut' })
  })

  test('a valid joiner passes with only warnings', async () => {
    const checks = await check({})
    const short = checks.map(({ about, result }) => `${about}: ${result}`)
    expect(short).toEqual([
      'correct id and ensemble: passed',
      'in sync as a non-voter: passed',
      'address: warned',
      'db.autocreate=false: not checked',
    ])
  })
})

test('a member that moves to a loopback address gets a warning', async () => {
  const wanted = { kind: 'address', server: line(2, '127.0.0.1') } as const
  const options = { accept: [], strict: false, live: {} }
  const { signal } = new AbortController()
  const seen = seenOf({})
  const checked = await planAndCheck(seen, AGREED, wanted, options, signal)
  expect(checked.prechecks.slice(10).map(({ check, result }) => [check, result])).toEqual([
    ['member 2', 'warned'],
    ['member 2', 'not checked'],
    ['network', 'not checked'],
    ['next start', 'not checked'],
    ['dynamic file', 'not checked'],
    ['data', 'not checked'],
  ])
  expect(checked.refused).toBe(null)
  const strict = await planAndCheck(seen, AGREED, wanted, { ...options, strict: true }, signal)
  expect(strict.refused?.code).toBe('refused.strict')
  // The refusal prints its reason, so the table omits that one detail.
  const style = createStyle({ color: false, unicode: false })
  const reason = 'server.2 uses the loopback address'
  expect(strict.refused?.why).toContain(reason)
  expect(prechecksText(strict.prechecks, { refused: null, findings: [] }, style)).toContain(reason)
  const table = prechecksText(strict.prechecks, { refused: strict.refused, findings: [] }, style)
  expect(table).not.toContain(reason)
  expect(table.match(/^.*see below$/gm)).toEqual([expect.stringMatching(/refused +member 2 +address:/)])
})

test('a removed server is not stopped if its replacement runs at the same address', async () => {
  expect(await stopsOf([member(3, { id: 6 })], seenOf({}))).toEqual([])
  await expect(stopsOf([member(3)], seenOf({}))).rejects.toMatchObject({ code: 'usage' })
})

describe('command-line arguments', () => {
  const known = { id: 4, host: 'zk4', addresses: [], clientHost: 'zk4', role: 'participant' }
  const ports = { quorum: 2888, election: 3888, client: 2181, secure: null, admin: null }
  const several = { ...known, id: 5, host: 'zk5', clientHost: 'zk5', addresses: ['10.0.0.5:2888:3888'] }
  const servers = [known, several].map((server) => ({ ...server, ports }) as unknown as InventoryServer)
  const target = { servers }
  const of = (request: Request) => resolveRequest(request, AGREED.membership, target)
  test.each<[Request, unknown]>([
    [{ kind: 'add', servers: ['server.4'], specs: [] }, { servers: ['server.4=zk4:2888:3888:participant;2181'] }],
    [{ kind: 'add', servers: ['4'], specs: ['x:1:2;3'] }, { servers: ['server.4=x:1:2;3'] }],
    [
      { kind: 'add', servers: ['server.5=y:1:2;3'], specs: ['4=x:1:2;3'] },
      { servers: ['server.5=y:1:2;3', '4=x:1:2;3'] },
    ],
    [
      { kind: 'add', servers: ['server.5 = y:1:2;3,server.6=z:1:2;3'], specs: [] },
      { servers: ['server.5=y:1:2;3', 'server.6=z:1:2;3'] },
    ],
    [{ kind: 'remove', ids: ['server.1', '2'] }, { ids: [1, 2] }],
    [{ kind: 'remove', ids: ['1,2'] }, { ids: [1, 2] }],
    [
      { kind: 'replace', id: '3', by: '4' },
      { id: 3, by: 'server.4=zk4:2888:3888:participant;2181' },
    ],
    // role and client address stay
    [
      { kind: 'address', id: '2', spec: 'zk2:2889:3888' },
      { server: 'server.2=zk2:2889:3888:participant;0.0.0.0:2181' },
    ],
    // ids are enough in a list, too
    [
      { kind: 'apply', entries: ['1', 'server.2:observer', '4', 'group.1=1:4'] },
      {
        entries: [
          'server.1=zk1:2888:3888:participant;0.0.0.0:2181',
          'server.2=zk2:2888:3888:observer;0.0.0.0:2181',
          ...['server.4=zk4:2888:3888:participant;2181', 'group.1=1:4'],
        ],
      },
    ],
    // roles as servers take them, of a member with several addresses too
    [
      { kind: 'apply', entries: ['1:OBSERVER', '5:Observer'] },
      {
        entries: [
          'server.1=zk1:2888:3888:observer;0.0.0.0:2181',
          'server.5=10.0.0.5:2888:3888|zk5:2888:3888:observer;0.0.0.0:2181',
        ],
      },
    ],
    // members keep their client part
    [
      { kind: 'apply', entries: ['server.1=zk1:2888:3888', 'server.4=zk4:2888:3888', 'weight.1=2'] },
      { entries: ['server.1=zk1:2888:3888:participant;0.0.0.0:2181', 'server.4=zk4:2888:3888', 'weight.1=2'] },
    ],
    // who is a member is told as one, whatever the inventory says
    [{ kind: 'add', servers: ['3'], specs: [] }, { servers: ['server.3=zk3:2888:3888:participant;0.0.0.0:2181'] }],
    [
      { kind: 'scale', voters: 4, joiners: [] },
      { joiners: ['server.4=zk4:2888:3888:participant;2181', expect.stringContaining('server.5=')] },
    ],
  ])('%j', (request, wanted) => {
    expect(of(request)).toMatchObject(wanted as object)
  })
  test.each<[Request, string]>([
    [{ kind: 'add', servers: [], specs: [] }, 'no server to add'],
    [{ kind: 'add', servers: ['server.9'], specs: [] }, 'no inventory lists it'],
    [{ kind: 'add', servers: ['4', '5'], specs: ['x:1:2'] }, 'has no server id'],
    [{ kind: 'remove', ids: ['zk3'] }, 'invalid server id'],
    [{ kind: 'address', id: '2', spec: '3=zk2:1:2' }, 'not for server 2'],
  ])('%j is refused', (request, why) => {
    expect(() => of(request)).toThrow(why)
  })

  test('membership lists are read from files and from the command line', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'zkops-entries-'))
    const file = join(folder, 'members')
    writeFileSync(file, `# members\r\n${LINES.join('  # old\n')}\n\ngroup.1 = 1:2:3\nversion=100000000\n`)
    const expected = { kind: 'apply', entries: [...LINES, 'group.1=1:2:3'] }
    expect(of({ kind: 'apply', entries: await readMembershipEntries(file, undefined) })).toEqual(expected)
    const words = await readMembershipEntries(undefined, [LINES.join(','), 'group.1=1:2:3'])
    expect(of({ kind: 'apply', entries: words })).toEqual(expected)
    await expect(readMembershipEntries(undefined, undefined)).rejects.toMatchObject({ code: 'usage' })
    await expect(readMembershipEntries(join(folder, 'no'), undefined)).rejects.toMatchObject({ code: 'input.missing' })
    rmSync(folder, { recursive: true })
  })

  test('memberships compare equal regardless of notation', () => {
    const same = (a: readonly string[], b: readonly string[]) => sameMembership(parseMembership(a), parseMembership(b))
    expect(same(LINES, [...LINES].reverse())).toBe(true)
    expect(same(['server.1=ZK1:1:2;3'], ['server.1=zk1:1:2:participant;0.0.0.0:3'])).toBe(true)
    expect(same([...LINES, 'group.1=1:2:3'], [...LINES, 'group.7=3:1:2', 'weight.1=1'])).toBe(true)
    expect(same([...LINES, 'group.1=1:2:3', 'weight.1=2'], [...LINES, 'group.1=1:2:3'])).toBe(false)
    expect(same(LINES, [...LINES, 'group.1=1:2:3'])).toBe(false)
  })
})
