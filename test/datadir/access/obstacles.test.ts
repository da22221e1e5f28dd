/* The rules that server-user.hosts.test.ts checks against real servers, on synthetic evidence. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { releaseOf } from '../../../src/config/release.ts'
import { parseListing } from '../../../src/datadir/access/ls-listing.ts'
import { judgeStart } from '../../../src/datadir/access/obstacles.ts'
import { ALLOWED, READ, SEARCH, UNKNOWN, WRITE } from '../../../src/datadir/access/permissions.ts'
import { accessAdvice, accessFixes } from '../../../src/datadir/access/remedies.ts'
import { SEED } from '../../helpers/runner/sample.ts'

const DENIED = { answer: 'no', why: 'it belongs to root' }
const MIB = 2 ** 20

function evidence() {
  const directory = (path, device, names) => ({
    path,
    store: { path: `${path}/version-2`, writable: ALLOWED, listable: ALLOWED },
    dataFiles: names.map((name) => ({ name, bytes: 2 * MIB, modifiedMs: 0, readable: ALLOWED, writable: ALLOWED })),
    disk: { device, freeBytes: 100 * MIB, freeInodes: undefined },
  })
  const snapshots = directory('/d', 1, ['snapshot.0', 'snapshot.5', 'currentEpoch', 'acceptedEpoch.tmp'])
  const logs = directory('/l', 2, ['log.1', 'log.4', 'log.9'])
  return { release: releaseOf('3.8'), role: 'standalone', lastZxid: 10n, snapshots, logs }
}

const files = (start) => [start.snapshots, start.logs].flatMap(({ dataFiles }) => dataFiles ?? [])
const deny = (name, right) => (start) => {
  files(start).find((file) => file.name === name)[right] = DENIED
}
const set = (fields) => (start) => Object.assign(start, fields)
const free = (key, freeBytes) => (start) => Object.assign(start[key].disk, { freeBytes })
const store = (fields) => (start) => Object.assign(start.logs.store, fields)
const member = set({ role: 'quorum' })

function judged(...changes) {
  const start = evidence()
  for (const change of changes) change(start)
  return judgeStart(start)
}

const CASES = [
  ['old files of root', [deny('snapshot.5', 'writable'), deny('log.9', 'writable'), deny('log.1', 'readable')], ''],
  ['the snapshot of the last zxid', [deny('snapshot.5', 'writable'), set({ lastZxid: 5n })], 'not-writable refuses'],
  ['the same on a member', [deny('snapshot.5', 'writable'), set({ lastZxid: 5n }), member], 'not-writable fails'],
  ['the same on 3.4', [deny('snapshot.5', 'writable'), set({ lastZxid: 5n, release: releaseOf('3.4') })], ''],
  ['the same without the zxid', [deny('snapshot.5', 'writable'), set({ lastZxid: undefined })], 'not-writable risk'],
  ['the log of the next zxid', [deny('log.9', 'writable'), set({ lastZxid: 8n })], 'not-writable fails'],
  ['a temporary epoch file', [deny('acceptedEpoch.tmp', 'writable'), member], 'not-writable refuses'],
  ['the same on a standalone server', [deny('acceptedEpoch.tmp', 'writable')], ''],
  ['a directory', [store({ writable: DENIED })], 'not-writable refuses'],
  ['the same on 3.4.6', [store({ writable: DENIED }), set({ release: releaseOf('3.4.6') })], 'not-writable fails'],
  ['a new volume', [store({ writable: DENIED, isMissing: true })], 'missing refuses'],
  ['a directory that cannot be listed', [store({ listable: DENIED })], 'unlistable fails'],
  ['a replayed log', [deny('log.4', 'readable')], 'unreadable refuses'],
  ['the newest snapshot', [deny('snapshot.5', 'readable')], 'unreadable risk'],
  [
    'every snapshot',
    ['snapshot.5', 'snapshot.0'].map((name) => deny(name, 'readable')),
    'unreadable refuses,unreadable refuses',
  ],
  [
    'the snapshot before a damaged one',
    [deny('snapshot.0', 'readable'), set({ snapshotZxid: 0n })],
    'unreadable refuses',
  ],
  ['no space for the snapshot', [free('snapshots', 2 * MIB - 1)], 'disk-full refuses'],
  ['the same for a snapshot that replaces its file', [free('snapshots', MIB), set({ lastZxid: 5n })], ''],
  ['a tree that has outgrown its snapshots', [set({ snapshotBytes: 101 * MIB })], 'disk-full refuses'],
  ['no space for the epoch files', [free('snapshots', 0), member], 'disk-full refuses'],
  ['a full log disk', [free('logs', 0)], 'disk-full fails'],
  ['a nearly full log disk', [free('logs', MIB - 1)], 'disk-full risk'],
]

test.each(CASES)('%s', (_, changes, expected) => {
  const { obstacles, unknowns } = judged(...changes)
  expect(obstacles.map(({ code, effect }) => `${code.slice('data.'.length)} ${effect}`).join()).toBe(expected)
  expect(unknowns).toEqual([])
})

const HIDINGS = [
  ...['snapshots', 'logs'].flatMap((key) => [
    (start) => Object.assign(start[key], { dataFiles: undefined }),
    (start) => Object.assign(start[key], { disk: undefined }),
    (start) => Object.assign(start[key].store, { writable: UNKNOWN, listable: UNKNOWN }),
  ]),
  (start) => files(start).map((file) => Object.assign(file, { readable: UNKNOWN, writable: UNKNOWN })),
]

test('hiding evidence never gives a yes about a fault, and never a no about a healthy server', async () => {
  const property = fc.property(fc.constantFrom(...CASES), fc.subarray(HIDINGS), ([, changes, expected], hidings) => {
    const { obstacles, unknowns } = judged(...changes, ...hidings)
    if (expected !== '') expect(obstacles.length + unknowns.length).toBeGreaterThan(0)
    else expect(obstacles).toEqual([])
  })
  await fc.assert(property, { seed: SEED, numRuns: 500 })
})

test.each([
  ['data.not-writable', '/d/version-2', '/d/version-2', 0, 0o755, WRITE | SEARCH, ['chown -R 5 /d/version-2']],
  ['data.unreadable', '/d/version-2/a b', '/d/version-2/a b', 5, 0, READ, ["chmod u+rwX '/d/version-2/a b'"]],
  ['data.not-writable', '/d/x', '/d/x', 0, 0o444, WRITE, ['chown 5 /d/x', 'chmod u+rwX /d/x']],
  ['data.missing', '/d/version-2', '/d', 0, 0o755, WRITE | SEARCH, ['chown 5 /d']],
  ['data.missing', '/var/lib/d/version-2', '/var/lib', 0, 0o755, WRITE | SEARCH, ['install -d -o 5 /var/lib/d']],
  ['data.not-writable', '/srv/d/version-2', '/srv', 0, 0o700, SEARCH, ['chmod a+x /srv']],
])('%s for %s, which %s causes, has a remedy', (code, path, blocker, uid, mode, rights, commands) => {
  const obstacle = { code, path, denial: { blocker: { path: blocker, uid, mode, rights } } }
  expect(accessFixes([obstacle], { uid: 5 }, ['/d']).map(({ command }) => command)).toEqual(commands)
})

test("a remedy follows root's link, and no link that leads out of its owner's files", () => {
  const obstacleWith = (links) => {
    const blocker = { path: '/d/version-2', uid: 0, mode: 0o755, rights: WRITE | SEARCH, ...links }
    return { code: 'data.not-writable', path: '/d/version-2', denial: { blocker } }
  }
  expect(accessAdvice([obstacleWith({ realPath: '/ssd/zk' })], { uid: 5 }, [])).toBe('Run as root: chown -R 5 /ssd/zk')

  const stray = obstacleWith({
    realPath: '/etc/vault',
    strayLink: { path: '/d/version-2', uid: 5, target: '/etc/vault' },
  })
  expect(accessFixes([obstacleWith({}), stray], { uid: 5 }, ['/d'])).toEqual([])
  expect(accessAdvice([stray], { uid: 5 }, [])).toMatch(/^\/d\/version-2 is a symbolic link of uid 5 to \/etc\/vault/)
})

test('a directory without data is never solved by a permission alone', () => {
  const adviceFor = (key, fields) => {
    const start = evidence()
    const blocker = { path: start[key].path, uid: 0, mode: 0o755, rights: WRITE | SEARCH }
    Object.assign(start[key].store, { isMissing: true, writable: { ...DENIED, blocker } })
    Object.assign(start[key], { dataFiles: [], ...fields })
    return accessAdvice(judgeStart(start).obstacles, { uid: 5 }, [start.snapshots, start.logs])
  }
  for (const key of ['snapshots', 'logs']) {
    expect(adviceFor(key, {})).toMatch(/^\/\w has no data, so check .* mounted .*"chown 5 \/\w".* starts empty/)
    expect(adviceFor(key, { unmounted: '/a b' })).toMatch(/^[^"]* is not mounted. Run as root: mount '\/a b'$/)
  }
})

test('a missing mount is an obstacle even if the server can write to the mount point', () => {
  const unmount = (start) => Object.assign(start.logs, { dataFiles: [], unmounted: '/l' })
  expect(judged(unmount).obstacles).toMatchObject([{ code: 'data.missing', effect: 'fails' }])
})

test('an old listing shows no obstacle in the files of one user, whatever its name', async () => {
  const name = fc.oneof(fc.stringMatching(/^[a-z_][a-z\d-]{0,8}$/), fc.nat().map(String))
  const property = fc.property(name, name, fc.string(), (user, group, noise) => {
    const entry = (mode, file) => `${mode} 1 ${user} ${group} 10 Jan  1 00:00 ${file}`
    const lines = ['/d:', entry('drwx------', 'version-2'), '/d/version-2:', entry('-rw-------', 'log.1'), `x${noise}`]
    const directories = [{ path: '/d', owner: /^\d/.test(user) ? 'UNKNOWN' : user }]
    const { dataDir, dataLogDir } = parseListing(lines.join('\n'), { directories, disks: [] })
    expect(dataDir.dataFiles).toHaveLength(1)
    expect(judgeStart({ ...evidence(), snapshots: dataDir, logs: dataLogDir }).obstacles).toEqual([])
  })
  await fc.assert(property, { seed: SEED })
})
