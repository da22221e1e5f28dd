/* Whether the server that an address names is a member, on constructed reports. The tests on hosts use real ones. */
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { withOptions } from '../../../src/config/inventory/build-target.ts'
import { baseOfDiscovery } from '../../../src/ensemble/discovery/inventory.ts'
import { findMembers, namedServer } from '../../../src/ensemble/discovery/members.ts'
import { outsiderRefusal, withStanding } from '../../../src/ensemble/discovery/outsider.ts'
import { addressesFor, parseReport } from '../../../src/ensemble/discovery/report.ts'
import { type Holder, judgeStanding, listOf } from '../../../src/ensemble/discovery/standing.ts'
import { withLiveSession } from '../../../src/ensemble/session.ts'

const SSH = { scheme: 'ssh', host: 'box' }
const WAY = { name: 'ssh://box', exec: 'ssh box', host: 'box' }
const NAMES = ['zk1', 'zk2', 'zk3']
const WILDCARD = ['zk1', '0.0.0.0', 'zk3']
const ON_ALL = 'quorumListenOnAllIPs=true'
const section = (kind, detail = '', body = '') => ({ kind, detail, body })

/** A stopped server 2. The name zkN resolves to 10.0.0.N. */
function reportOf({ hosts = NAMES, hostname = 'box', address = '10.0.0.5', myid = 2, setting = '' } = {}) {
  const list = hosts.map((host, i) => `server.${i + 1}=${host}:2888:3888\n`).join('')
  const names = hosts.filter((host) => host.startsWith('zk'))
  return parseReport([
    section('host', hostname, address),
    section('server', 'service'),
    section('config', 'read /a/zoo.cfg', `clientPort=2181\n${list}${setting}`),
    section('myid', 'read /data/myid', String(myid)),
    section('resolved', names.join(' '), names.map((name) => `10.0.0.${name[2]} STREAM canonical\n`).join('')),
  ])
}

function standingOf(fields: object, holder: Holder, ...peerHosts: string[][]) {
  const report = reportOf(fields)
  const [server] = report.servers
  const peerLists = peerHosts.map((hosts) => listOf(reportOf({ hosts }).servers[0]))
  return judgeStanding({ id: server.myid, server, report, place: 'here' }, peerLists, async () => holder)
}

describe('the named server', () => {
  test.each([
    ['', /^the deployed server lists omit server 4 here\. It may still vote/],
    ['dynamicConfigFile=/a/dynamic', /^server 4 here is not a member: it was removed/],
  ])('that the lists omit, with the setting "%s"', async (setting, why) => {
    expect(await standingOf({ myid: 4, setting }, 'self', NAMES, NAMES)).toMatchObject({
      kind: 'unlisted',
      why: expect.stringMatching(why),
    })
  })

  test.each([
    ['at the address of its entry', { address: '10.0.0.2' }, 'other', []],
    ["with a wildcard, at the address in a peer's list", { hosts: WILDCARD, address: '10.0.0.2' }, 'other', [NAMES]],
    ['with a wildcard and no peer that answers', { hosts: WILDCARD }, 'other', []],
    ['behind a translated address', { setting: ON_ALL }, 'self', [NAMES]],
    ['with the name of its entry, but another address', { hostname: 'zk2.example.org' }, 'unknown', [NAMES]],
    ['with a wrong myid', { address: '10.0.0.1' }, 'other', [NAMES]],
    ['on a host that shows no address', { address: '' }, 'other', [NAMES]],
    ['without a list', { hosts: [] }, 'other', []],
    ['with a list of one machine', { hosts: ['localhost', 'localhost'] }, 'other', []],
    ['with an outdated list that lacks it', { hosts: ['zk1'], address: '10.0.0.2' }, 'other', [NAMES]],
    ['that one outdated peer does not list', { address: '10.0.0.2' }, 'other', [['zk1']]],
  ])('%s is a member', async (_, fields, holder, peers) => {
    expect(await standingOf(fields, holder, ...peers)).toEqual({ kind: 'member' })
  })

  test.each([
    ['whose id another host serves', { setting: ON_ALL }, 'other', []],
    ['that has kept the host name', { hostname: 'zk2' }, 'other', [NAMES]],
    ['with a wildcard', { hosts: WILDCARD }, 'other', [NAMES]],
    ['that cannot listen at its entry while the original is down', {}, 'unknown', [NAMES]],
    ['whose id has moved', { hosts: ['zk1', 'zk5'] }, 'other', [NAMES]],
  ])('%s is a copy', async (_, fields, holder, peers) => {
    expect(await standingOf(fields, holder, ...peers)).toMatchObject({
      kind: 'copy',
      memberAddress: 'ssh://zk2/clientPort=2181',
    })
  })

  test.each([
    ['its own list', { myid: 4 }, []],
    ["its peers' lists", { myid: 4, hosts: [...NAMES, 'zk5'] }, [NAMES, NAMES]],
  ])('whose id is not in %s is unlisted', async (_, fields, peers) => {
    expect(await standingOf(fields, 'unknown', ...peers)).toMatchObject({
      kind: 'unlisted',
      memberAddress: 'ssh://zk1/clientPort=2181',
    })
  })

  test('is not confirmed if it is stopped, and its address may be translated', async () => {
    expect(await standingOf({ setting: ON_ALL }, 'unknown', NAMES)).toMatchObject({ kind: 'unconfirmed' })
  })

  test('that is unlisted can be changed itself, but gives no session and no access to the members', async () => {
    const fields = { myid: 4 }
    const members = await findMembers(namedServer(SSH, WAY, reportOf(fields)), async () => ({ kind: 'direct' }))
    const discovery = withStanding({ ownId: 4, members, via: 'direct' }, WAY, await standingOf(fields, 'unknown'))
    const target = withOptions(baseOfDiscovery(discovery, SSH, false), {}, {})
    expect(outsiderRefusal(target.source, 4)).toBeNull()
    expect(outsiderRefusal(target.source, 3)).toMatchObject({ code: 'refused.wrong-member' })
    const session = withLiveSession({ target, findings: [] }, {}, () => expect.unreachable())
    await expect(session).rejects.toMatchObject({ code: 'refused.wrong-member' })
  })

  test('that is a copy keeps its files, but gives no live target', async () => {
    const members = await findMembers(namedServer(SSH, WAY, reportOf()), async () => ({ kind: 'direct' }))
    const found = { ownId: 2, members, via: 'exec', sharedExec: 'ssh {host}' }
    const base = baseOfDiscovery(withStanding(found, WAY, await standingOf({}, 'other')), SSH, false)
    expect(base).toMatchObject({ servers: [{ id: 2, exec: 'ssh box', config: '/a/zoo.cfg' }], executor: undefined })
    expect(() => withOptions(base, {}, {})).toThrow(
      expect.objectContaining({ code: 'refused.wrong-member', hint: expect.stringContaining('--connect ssh://zk2') }),
    )
  })
})

test('a name gets only its own addresses, whichever names do not resolve', async () => {
  const name = fc.record({ count: fc.nat(3), canonical: fc.constantFrom('', '.example.org', '-real') })
  const property = fc.property(fc.array(name, { maxLength: 12 }), (names) => {
    const addresses = names.map(({ count }, i) => Array.from({ length: count }, (_, j) => `10.0.${i}.${j}`))
    const lines = names.flatMap(({ canonical }, i) =>
      addresses[i].map((address, j) => `${address} STREAM ${j === 0 ? `zk${i}${canonical}` : ''}\n${address} DGRAM\n`),
    )
    const resolved = section('resolved', names.map((_, i) => `zk${i}`).join(' '), lines.join(''))
    const [server] = parseReport([section('server', 'usual'), resolved]).servers
    const areAllResolved = names.every(({ count }) => count > 0)
    for (const [i, { canonical }] of names.entries()) {
      const isRecognizable = areAllResolved || canonical !== '-real'
      expect(addressesFor(`zk${i}`, server)).toEqual(isRecognizable ? addresses[i] : [])
    }
  })
  await fc.assert(property, { seed: 108, numRuns: 200 })
})
