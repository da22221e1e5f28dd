import { expect, test } from 'vitest'
import { originFindings } from '../../../src/backup/origin.ts'
import { sitesName } from '../../../src/change/install/site.ts'
import { lossOnMembers, originNote, restoreRefusal } from '../../../src/operations/backup/restore-checks.ts'
import { commonLauncher } from '../../../src/operations/install/detect-options.ts'
import { tlsRefusal } from '../../../src/operations/install/generate.ts'
import { configNameRefusal, hostsRefusal, platformRefusal } from '../../../src/operations/install/host-refusals.ts'
import { absentRefusal, contradictionRefusal, siteRefusal } from '../../../src/operations/install/member-refusals.ts'
import { ownerNotes, ownerRefusal } from '../../../src/operations/install/owner.ts'
import { moveRefusal } from '../../../src/operations/install/rehearse.ts'
import { firstQuorum } from '../../../src/operations/install/start.ts'
import { fenceRefusal, unstoppableRefusal } from '../../../src/operations/recover/fence.ts'
import { expectedLaunch } from '../../../src/operations/recover/hosts.ts'
import { LOSES_NOTHING } from '../../../src/support/change.ts'
import { NEEDS, newHost } from '../../helpers/builders/new-host.ts'
import { list, listing, surveyedMember } from '../../helpers/builders/preflight-member.ts'

const executor = (id, exec = 'ssh {host}') => ({ id, host: `zk${id}`, exec })

function newServer(id, changes = {}) {
  return {
    executor: executor(id),
    dataDir: '/data',
    supervisor: {},
    service: {},
    needs: { ...NEEDS, id, name: `zk${id}` },
    host: newHost({ identity: `host ${id}`, ...changes }),
    observed: { answer: null, failures: [] },
  }
}

function site(id, survey = {}, files = {}) {
  return {
    executor: executor(id),
    dataDir: '/data',
    supervisor: {},
    service: {},
    survey: { ...surveyedMember(id).survey, identity: `host ${id}`, flagsComplete: true, ...survey },
    files: { uid: 0, denied: [], entries: new Map(), ...files },
  }
}

test.each([
  ['docker exec -i zk-{id} sh -c', 'zkops help compose'],
  ['docker compose exec -T zk{id} sh -c', 'zkops help compose'],
  ['kubectl exec -i {pod} -- sh -c', 'zkops help kubernetes'],
  [null, 'no access to the host of server 2'],
])('no server is created through %s', (exec, text) => {
  expect(platformRefusal([executor(1), executor(2, exec)])?.why).toContain(text)
})

test('every host that fails is named', () => {
  const refusalOf = (...servers) => hostsRefusal([newServer(1), ...servers], {}, () => 'empty')
  expect(refusalOf(newServer(2))).toBeNull()
  expect(refusalOf(newServer(2, { java: '' }), newServer(3, { data: '/data' }))?.why).toMatch(/^zk2 .*; zk3 /)
  expect(refusalOf(newServer(2, { identity: 'host 1' }))?.code).toBe('refused.wrong-member')
  expect(refusalOf({ ...newServer(2), service: undefined })?.code).toBe('refused.no-executor')
  const observed = { answer: null, failures: [{ unreached: true }] }
  expect(refusalOf({ ...newServer(2), observed })?.code).toBe('refused.unreachable')
})

test('a new ensemble uses the start script that all hosts have, unless there is a choice', () => {
  const [apache, other, kafka] = ['/a/bin/zkServer.sh', '/b/bin/zkServer.sh', '/usr/bin/zookeeper-server-start']
  expect(
    commonLauncher([
      [kafka, apache, other],
      [kafka, apache],
    ]),
  ).toBe(apache)
  expect(commonLauncher([[kafka, apache], [kafka]])).toBe(kafka)
  expect(commonLauncher([[apache, other]])).toBeUndefined()
})

test("the generated files must open the inventory's TLS port", () => {
  const why = (tls, client, secure, opened?) =>
    tlsRefusal({ tls }, [
      {
        executor: { ports: { client, secure } },
        needs: { ports: [{ port: opened }] },
        servesTls: opened !== undefined,
      },
    ])?.why
  expect(why(null, 2181, 2281)).toContain('do not open')
  expect(why({}, null, 2281, 2282)).toContain('do not open')
  expect(why(null, null, 2281, 2281)).toContain('Set tls')
  expect(why({}, null, 2281, 2281)).toBeUndefined()
  expect(why(null, 2181, 2281, 2281)).toBeUndefined()
  expect(why(null, 2181, null)).toBeUndefined()
})

test('a restore needs every voter', () => {
  expect(absentRefusal([2, 3], new Map([[2, { message: 'no route' }]]), [executor(2)])?.why).toContain(
    'server 2 (zk2) cannot be examined: no route; server 3 is not among the servers of the target',
  )
  expect(absentRefusal([], new Map(), [])).toBeNull()
})

test('a member whose host contradicts the inventory refuses the restore', () => {
  const conflict = { code: 'refused.directories', message: '/old, but /data', hint: 'Correct it.' }
  expect(contradictionRefusal([{ code: 'stopped.command' }])).toBeNull()
  expect(contradictionRefusal([conflict])).toMatchObject({ code: conflict.code, why: '/old, but /data. Correct it' })
})

test.each([
  [undefined, site(2)],
  ['refused.wrong-member', site(2, { identity: 'host 1' })],
  ['refused.wrong-member', site(2, surveyedMember(2, listing(1, 2, 3).replaceAll(':2888', 'x:2999')).survey)],
  ['refused.executor', site(2, {}, { problem: 'stat is missing' })],
  ['refused.busy', site(2, {}, { lockedBy: 7 })],
  ['refused.no-executor', { ...site(2), service: undefined }],
])('replacing the data of a member gives %s', (code, member) => {
  expect(siteRefusal(member, [site(1), member], list([1, 2, 3]))?.code).toBe(code)
})

test('a member needs the space and the settings for the restored tree', () => {
  const required = [{ name: 'jute.maxbuffer', value: '2000000', why: 'a large value' }]
  expect(restoreRefusal(site(1), 2 ** 50, [])?.code).toBe('refused.disk')
  expect(restoreRefusal(site(1), 1, required)?.why).toContain('-Djute.maxbuffer=2000000')
  expect(restoreRefusal(site(1, { flags: ['-Djute.maxbuffer=4000000'] }), 1, required)).toBeNull()
})

test('old files that cannot be renamed need space beside the undo directory', () => {
  const entries = new Map(['/data', '/logs'].map((root) => [`${root}/version-2/file`, { bytes: 10e6 }]))
  const codeFor = (devices, stagedBytes = 0) => {
    const separate = Object.entries(devices).map(([root, device]) => ({ root, device, freeBytes: 15e6 }))
    return moveRefusal(site(1, {}, { entries, separate }), stagedBytes)?.code
  }
  expect([codeFor({}, 1e9), codeFor({ '/logs': 1 }, 1e9), codeFor({ '/data': 1, '/logs': 2 })]).toEqual(
    Array(3).fill(undefined),
  )
  expect([codeFor({ '/data': 1 }, 5e6), codeFor({ '/data': 1, '/logs': 1 })]).toEqual(Array(2).fill('refused.disk'))
})

test('root gets a new disk only with a note, and only if no other member has another user', () => {
  const fresh = { ...site(1, { user: undefined }), dataLogDir: '/data' }
  const peer = (uid) => site(2, { user: { uid } }, { entries: new Map([['/data/version-2', {}]]) })
  expect(ownerNotes(fresh)).toEqual([expect.stringContaining('chown USER: /data')])
  expect([ownerNotes(peer(0)), ownerRefusal([fresh, peer(0)]), ownerRefusal([peer(7)])]).toEqual([[], null, null])
  expect(ownerRefusal([fresh, peer(7)])?.code).toBe('refused.other-user')
})

test('a backup of other members is pointed out', () => {
  expect(originFindings(list([7]), list([1, 2]))).toMatchObject([{ code: 'backup.other-members' }])
  expect(originFindings(list([2, 7]), list([1, 2]))).toEqual([])
  expect(originFindings(null, list([1]))).toEqual([])
})

test('the plan names the servers of the restored timeline', () => {
  const positions = [1, 1, 2].map((timeline) => ({ timeline, id: timeline, source: `zk${timeline}:/data` }))
  expect(originNote(positions, 1, null)).toBe('the backup was taken from server 1 (zk1:/data)')
  expect(originNote([], 1, list([7]))).toMatch(/does not record; its members were 7=/)
})

test('the loss includes the writes that no backup has', () => {
  expect(lossOnMembers(LOSES_NOTHING, 5n, [{ zxid: 8n }, { zxid: 9n }], false)).toMatchObject({
    txns: 4,
    firstZxid: 6n,
    lastZxid: 9n,
  })
})

test.each([
  ['belong to another ensemble', 9n, true],
  ['are behind the backup', 3n, false],
])('members that %s may lose their whole tree', (_, zxid, isForeign) => {
  expect(lossOnMembers(LOSES_NOTHING, 5n, [{ zxid, metrics: new Map([['znode_count', 7]]) }], isForeign)).toMatchObject(
    {
      firstZxid: null,
      uncounted: expect.stringContaining('whole tree of 7 znodes'),
    },
  )
})

test('a recovery needs a lost quorum, and no running member besides the survivors', () => {
  const members = (...states) =>
    states.map((state, i) => ({ address: { id: i + 1, host: 'zk' }, answer: state && { state }, failures: [] }))
  expect(fenceRefusal(members('looking', null, null), [1])).toBeNull()
  expect(fenceRefusal(members('looking', 'looking', null), [1])?.why).toContain('server 2 (zk) is running')
  expect(fenceRefusal(members('following', 'leading', null), [1, 2])?.why).toContain('the quorum is not lost')
})

test('a restore onto other hosts stops serving survivors, but needs the other members fenced', () => {
  const members = (...states) =>
    states.map((state, i) => ({ address: { id: i + 1, host: 'zk' }, answer: state && { state }, failures: [] }))
  expect(unstoppableRefusal(members('following', 'leading', null), [1, 2])).toBeNull()
  expect(unstoppableRefusal(members('following', 'leading', 'following'), [1, 2])).toMatchObject({
    code: 'refused.running-server',
    why: expect.stringContaining('server 3 (zk) is running'),
  })
})

test('a plan names pods without their domain', () => {
  const pod = (id) => ({
    executor: { id, host: `zk-${id - 1}.zk-headless.prod.svc.cluster.local`, pod: `zk-${id - 1}` },
  })
  expect(sitesName([pod(1), pod(2)])).toBe('servers 1, 2 (zk-0, zk-1)')
})

test('a recovered member is expected to run as the survivors did', () => {
  const survey = { process: { uid: 7 }, launchers: [], launcherFlags: [], flags: ['-Djute.maxbuffer=4000000'] }
  const flags = { 'jute.maxbuffer': '4000000' }
  expect(expectedLaunch(survey, survey, false)).toEqual({ user: 7, flags })
  expect(expectedLaunch(undefined, survey, false)).toEqual({ user: 'unprivileged', flags })
  expect(expectedLaunch(survey, survey, true)).toEqual({ user: 7 })
})

test('after an undo, the first quorum includes the latest data, or is not started', () => {
  const member = (id, zxid, currentEpoch = 1n) => {
    const data = { loadedZxid: zxid, lastZxid: zxid, currentEpoch, acceptedEpoch: currentEpoch }
    return { id, votes: true, state: 'stopped', data }
  }
  const quorumOf = (...members) => firstQuorum({ members, isQuorum: (ids) => ids.length >= 2 })
  const { members, loss } = quorumOf(member(1, 5n), member(2, 6n), member(3, 9n))
  expect([members.map(({ id }) => id), loss]).toEqual([[3, 2], undefined])
  expect(quorumOf(member(1, 5n), member(2, 6n, 2n), member(3, 9n)).loss).toContain('server 3 has up to 0x9')
  expect(quorumOf(member(1, 5n), member(2, 5n), { ...member(3, 9n), data: 'no route' }).loss).toBe(
    'writes that only server 3 has, whose files were not read (no route)',
  )
})

test.each([
  ['/etc/kafka/zookeeper.properties', undefined, { 'kept-unit': '' }, 'refused.host'],
  ['/etc/kafka/zookeeper.properties', undefined, {}, undefined],
  ['/etc/kafka/zookeeper.properties', { id: 1 }, { 'kept-unit': '' }, undefined],
  ['/etc/zookeeper/zoo.cfg', undefined, { 'kept-unit': '' }, undefined],
])('a script that writes zoo.cfg for %s, with the origin %o on a host with %o: %s', (config, origin, host, code) => {
  const server = { ...newServer(4, host), installer: { configName: 'zoo.cfg', origin } }
  expect(configNameRefusal([server], config)?.code).toBe(code)
})
