import { describe, expect, test } from 'vitest'
import { accountFromId, credentialsOf } from '../../../src/datadir/access/parse-credentials.ts'
import { permissionOf, READ } from '../../../src/datadir/access/permissions.ts'
import { serverUserOf } from '../../../src/datadir/access/server-user.ts'

/** Converts "UID GID MODE". */
function inode(text, hasAcl = false) {
  const [uid, gid, mode] = text.split(' ')
  return { uid: Number(uid), gid: Number(gid), mode: Number.parseInt(mode, 8), hasAcl }
}

/** The server has uid 5 and the groups 6 and 7. */
function readable(
  file,
  {
    above = '0 0 755',
    acl = 'none',
    kernel = undefined,
    capabilities = '0',
    hasAllGroups = true,
    caller = { uid: 5, groups: [6, 7] },
  } = {},
) {
  const status = `Uid:\t5\t5\t5\t5\nGid:\t6\t6\t6\t6\nGroups:\t7\nCapEff:\t000${capabilities}\n`
  const inodes = {
    '/a': above === 'unseen' ? undefined : inode(above),
    '/a/f': { ...inode(file), hasAcl: { none: false, present: true }[acl] },
  }
  const view = { inodeOf: (path) => inodes[path], readOnlyMountOf: () => undefined, isGranted: () => kernel, caller }
  return permissionOf({ ...credentialsOf(status), hasAllGroups }, view, '/a/f', READ).answer
}

test.each([
  ['5 0 400', {}, 'yes'],
  ['5 6 044', {}, 'no'],
  ['0 6 640', {}, 'yes'],
  ['0 7 640', {}, 'yes'],
  ['0 0 640', {}, 'no'],
  ['0 0 604', {}, 'yes'],
  ['0 0 644', { above: '0 0 744' }, 'no'],
  ['0 0 644', { above: 'unseen' }, 'unknown'],
  ['0 0 600', { capabilities: '2' }, 'yes'],
  ['0 0 600', { capabilities: '4' }, 'yes'],
  ['0 0 640', { acl: 'present' }, 'unknown'],
  ['0 0 640', { acl: 'unseen' }, 'unknown'],
  ['0 0 600', { acl: 'unseen' }, 'no'],
  ['0 0 640', { acl: 'present', kernel: true }, 'yes'],
  ['5 0 600', { kernel: false }, 'no'],
  ['5 0 600', { above: '0 0 750', kernel: true }, 'yes'],
  ['0 0 600', { kernel: true, caller: { uid: 0, groups: [0] } }, 'no'],
  ['0 7 640', { kernel: false, caller: { uid: 5, groups: [6] } }, 'yes'],
  ['0 0 600', { kernel: false, capabilities: '2' }, 'yes'],
  ['0 8 640', {}, 'no'],
  ['0 8 640', { hasAllGroups: false }, 'unknown'],
  ['0 0 640', { hasAllGroups: false }, 'no'],
])('a file with %s and %j is readable: %s', (file, more, expected) => {
  expect(readable(file, more)).toBe(expected)
})

describe("the server's user", () => {
  const process = (uid) => ({ uid, groups: [], hasAllGroups: true, overrides: 0 })
  const unit = (uid, isOwn) => ({ file: 'zk.service', user: String(uid), account: { uid, groups: [] }, isOwn })
  const services = [unit(7, true)]
  const OWNED = { '/d': '5 5 755', '/d/version-2': '5 5 755' }

  test.each([
    ['the owner', OWNED, {}, 5],
    ['the owner of dataDir after a first start as root', { '/d': '5 5 755', '/d/version-2': '0 0 755' }, {}, 5],
    ['the owner of dataDir after a copy from another host', { '/d': '5 5 755', '/d/version-2': '9 9 755' }, {}, 5],
    ["the creator of version-2 on a pod's volume", { '/d': '0 9 2775', '/d/version-2': '9 9 2755' }, {}, 9],
    ['the creator of version-2 in a shared directory', { '/d': '5 5 777', '/d/version-2': '9 9 755' }, {}, 9],
    ['the owner of dataLogDir if dataDir is a new volume', { '/d': '0 0 755', '/l': '5 5 755' }, {}, 5],
    ['root if root owns everything', { '/d': '0 0 755', '/l': '0 0 755' }, {}, 0],
    ['unknown without directories', {}, {}, undefined],
    ['that of its process', OWNED, { process: process(0) }, 0],
    ['that of its process rather than its unit', OWNED, { process: process(6), services }, 6],
    ['that of its unit during a manual start as root', OWNED, { process: process(0), services }, 7],
    ['that of its container if root owns the volume', { '/d': '0 0 755' }, { container: { uid: 9, groups: [] } }, 9],
    ['the owner if its container starts as root', OWNED, { container: { uid: 0, groups: [] } }, 5],
    ['the specified one', OWNED, { process: process(6), services, given: { uid: 8, groups: [] } }, 8],
  ])('is %s', (_, owners, more, uid) => {
    const inodeOf = (path) => owners[path] && inode(owners[path])
    expect(serverUserOf({ directories: ['/d', '/l'], inodeOf, ...more })?.uid).toBe(uid)
  })

  const opaque = { file: 'zk.service' }
  test.each([
    ['an unmatched unit of another user', 0, [unit(7)], 'unknown'],
    ['an unmatched unit of another user', 5, [unit(7)], 'unknown'],
    ['an unmatched unit of the owner', 5, [unit(5)], 'yes'],
    ['an unmatched unit of root', 5, [unit(0)], 'yes'],
    ['the unit of another server', 0, [unit(7, false)], 'yes'],
    ['a user without an account', 5, [{ ...opaque, user: 'gone', isOwn: true }], 'unknown'],
    ['an init script', 0, [opaque], 'unknown'],
    ['an init script', 5, [opaque], 'yes'],
    ['two units that disagree', 5, [unit(5, true), unit(7, true)], 'unknown'],
  ])('with %s and files of uid %i', (_, owner, services, expected) => {
    const view = { inodeOf: () => inode(`${owner} 0 700`) }
    const user = serverUserOf({ directories: ['/d'], services, ...view })
    expect(permissionOf(user, view, '/d', READ).answer).toBe(expected)
  })

  test('is not assumed to be root if the services could not be listed', () => {
    const userOf = (owner) =>
      serverUserOf({ directories: ['/d'], inodeOf: () => inode(owner), servicesProblem: 'no bus' })
    expect([userOf('0 0 755')?.doubt, userOf('5 5 755')?.doubt]).toEqual([expect.stringContaining('no bus'), undefined])
  })

  test.each([
    ['uid=5(zk1) gid=6(domain users) groups=6(a,1),7 context=u:r:t:s0', { uid: 5, groups: [6, 6, 7] }],
    ['', undefined],
  ])('is read from the id output %j', (output, account) => {
    expect(accountFromId(output)).toEqual(account)
  })
})
