import { expect, test } from 'vitest'
import { exposureOf } from '../../../src/change/secrets/exposure.ts'
import { leakRefusal } from '../../../src/change/secrets/protection.ts'

const ZK = { uid: 900, groups: [901] }
const KEYS = ['ssl.keyStore.password']
const NEW_SECRET = { keys: KEYS, newKeys: KEYS, rewrite: 'never', umask: 0o022, user: ZK, writesDirectory: true }
const REWRITE = { newKeys: [], rewrite: 'now' }
const PRIVATE = { mode: 0o600 }

function exposure({ change = {}, file = {}, directory = {}, paths = {} }) {
  return exposureOf(
    { ...NEW_SECRET, ...change },
    {
      file: { path: '/etc/zookeeper/zoo.cfg', uid: 900, gid: 901, mode: 0o644, ...file },
      directory: { path: '/etc/zookeeper', uid: 900, gid: 901, mode: 0o755, ...directory },
      isFileReachable: true,
      isDirectoryReachable: true,
      callerUid: 0,
      directoryUsers: [ZK],
      ...paths,
    },
  )
}

test.each([
  ['a new secret in a public file', {}, ['file 901 640']],
  ["a new secret in root's public file", { file: { uid: 0, gid: 0, mode: 0o664 } }, ['file 901 640']],
  ['a new secret in a private file', { file: PRIVATE }, []],
  ['a new secret below a closed directory', { paths: { isFileReachable: false } }, []],
  ['a new secret that a later rewrite would publish', { change: { rewrite: 'later' } }, ['directory 901 750']],
  ['a new secret, with a strict umask', { change: { rewrite: 'now', umask: 0o027 } }, ['file 901 640']],
  ['the rewrite of a private file', { change: REWRITE, file: PRIVATE }, ['directory 901 750']],
  ['the rewrite of a public file', { change: REWRITE }, []],
  ['a rewrite with a strict umask', { change: { ...REWRITE, umask: 0o027 }, file: PRIVATE }, []],
  [
    'a link to a file elsewhere',
    { change: { rewrite: 'now' }, file: { path: '/srv/zoo.cfg' } },
    ['directory 901 750', 'file 901 640'],
  ],
])('what is closed for %s', (_, spec, expected) => {
  const { closures, leak } = exposure(spec)
  expect(closures.map(({ kind, closed }) => `${kind} ${closed.gid} ${closed.mode.toString(8)}`)).toEqual(expected)
  expect(leak).toBeUndefined()
})

const REWRITTEN = { change: REWRITE, file: PRIVATE }

test.each([
  [{ change: { user: undefined } }, 'user is unknown'],
  [{ file: { uid: 0, gid: 0 }, paths: { callerUid: 900 } }, 'needs root'],
  [{ file: { uid: 0, gid: 0 }, change: { user: { uid: 900, groups: [65_534] } } }, 'no group of its own'],
  [{ ...REWRITTEN, directory: { path: '/etc', uid: 0, gid: 0 } }, 'other programs may need it'],
  [{ ...REWRITTEN, directory: { mode: 0o1777 } }, 'all users can write'],
  [{ ...REWRITTEN, paths: { directoryUsers: [{ uid: 950, groups: [950] }] } }, 'uid 950 uses it'],
  [{ ...REWRITTEN, paths: { callerUid: 1000 } }, 'belongs to uid 900'],
  [{ ...REWRITTEN, change: { ...REWRITE, umask: undefined }, paths: { callerUid: 1000 } }, 'umask, which is unknown'],
  [{ change: { rewrite: 'later' }, directory: { mode: 0o1777 } }, 'all users can write'],
])('a path that cannot be closed refuses the change, unless that is accepted: %#', (spec, obstacle) => {
  const protections = [{ id: 1, config: '/etc/zookeeper/zoo.cfg', configMode: 0o644, ...exposure(spec) }]
  const why = expect.stringContaining(obstacle)
  expect(leakRefusal(protections, [])).toMatchObject({ code: 'refused.secret-readable', why })
  expect(leakRefusal(protections, ['secret-readable'])).toBeNull()
})
