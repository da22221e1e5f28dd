import { mkdirSync, mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { Session } from 'node:inspector'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, expect, onTestFinished, test } from 'vitest'
import { dataLength, deltaOf } from '../../../src/change/member/delta.ts'
import { editRefusal } from '../../../src/change/member/edit-refusal.ts'
import { editsOf } from '../../../src/change/member/edits.ts'
import { parseHostFiles } from '../../../src/change/member/host-files.ts'
import { seeded } from '../../helpers/fixtures/fixtures.ts'

const root = mkdtempSync(join(tmpdir(), 'zkops-edits-'))
afterAll(() => rmSync(root, { recursive: true }))

function write(path, bytes) {
  mkdirSync(dirname(root + path), { recursive: true })
  writeFileSync(root + path, bytes)
  return root + path
}

test('a delta rebuilds the new file, and sends no more than was inserted', () => {
  const random = seeded(1)
  const below = (limit) => Math.floor(random() * limit)
  const data = Buffer.alloc(700_000).map(() => 1 + below(255))
  for (let round = 0; round < 40; round++) {
    const old = data.subarray(0, below(round % 2 === 0 ? 20 : data.length))
    const [from, to] = [below(old.length + 1), round % 3 === 0 ? old.length : below(old.length + 1)].sort(
      (a, b) => a - b,
    )
    const inserted = Buffer.alloc(below(3), 7)
    const fresh = Buffer.concat([old.subarray(0, from), inserted, old.subarray(to), Buffer.alloc(below(300_000))])
    const { head, sent, tail, tailFrom } = deltaOf(write('/new', fresh), write('/old', Buffer.concat([old], 800_000)))
    const parts = [old.subarray(0, head), fresh.subarray(head, head + sent), old.subarray(tailFrom, tailFrom + tail)]
    expect(Buffer.concat(parts, fresh.length).equals(fresh)).toBe(true)
    expect(sent).toBeLessThanOrEqual(inserted.length)
  }
})

test('the zeros at the end of a log are found while signals arrive', { tags: ['slow'] }, () => {
  const file = write('/preallocated', 'data')
  truncateSync(file, 256 << 20)
  // The profiler takes each sample with a signal.
  const profiler = new Session()
  profiler.connect()
  onTestFinished(() => profiler.disconnect())
  profiler.post('Profiler.enable')
  profiler.post('Profiler.setSamplingInterval', { interval: 100 })
  profiler.post('Profiler.start')
  expect(dataLength(file)).toBe(4)
})

test('a listing is parsed for any file name, and a cut line yields no other values', () => {
  const random = seeded(2)
  const entry = { kind: 'file', bytes: 9, uid: 5, gid: 6, mode: 0o640, device: '7', mtimeMs: 1500 }
  const parse = (body) =>
    parseHostFiles([{ kind: 'entries', detail: '/d', body: Buffer.from(body).toString('latin1') }]).entries
  for (let round = 0; round < 200; round++) {
    const name = Array.from({ length: 6 }, () => `a |'$é.1-`[Math.floor(random() * 9)]).join('')
    const line = `81a0 5 6 9 7 1970-01-01 00:00:01.500000000 +0000|${name}\n`
    expect(parse(line)).toEqual(new Map([[`/d/${name}`, entry]]))
    for (const cut of parse(line.slice(0, random() * line.length)).values()) expect(cut).toEqual(entry)
  }
})

const host = { executor: { id: 1 }, dataDir: '/data', dataLogDir: '/logs' }
const LOG = '/logs/version-2/log.1'

test.each([
  ['a hard link on a nearly full disk', {}, undefined],
  ['a copy from another disk', { device: 'b' }, 'refused.output'],
  ['a missing tool', { problem: 'sha256sum is not installed' }, 'refused.executor'],
  ['another user', { uid: 7 }, 'refused.other-user'],
  ['a read-only directory', { denied: ['/logs/version-2'] }, 'refused.other-user'],
  ['a link', { links: new Map([[LOG, '/mnt/log.1']]) }, 'refused.other-place'],
  ['a file elsewhere', { target: '/etc/log.1' }, 'refused.other-place'],
])('the edits with %s', (_, { device = 'a', target = LOG, ...more }, code) => {
  write('/data/zkops-undo/id/old-1', Buffer.alloc(100_000, 1))
  const entries = new Map([
    ['/data', { uid: 5, device: 'a' }],
    [LOG, { uid: 5, device }],
  ])
  const files = { uid: 0, entries, links: new Map(), denied: [], separate: [], ...more }
  const bundle = {
    directory: '/data/zkops-undo/id',
    entries: [{ target, old: { kind: 'file', name: 'old-1' }, fresh: null }],
  }
  const survey = { user: { uid: 5 }, dataDir: { path: '/data', disk: { freeBytes: 50_000 } } }
  const edits = { root, host, files, survey, swap: { kind: 'create', bundle }, directories: [], markers: [] }
  expect(editRefusal(edits)?.code).toBe(code)
})

test("a new file system is given to the server's user", async () => {
  mkdirSync(`${root}/logs/version-2`, { recursive: true })
  const files = { uid: 0, entries: new Map([['/logs', { uid: 0, gid: 0, mode: 0o755 }]]) }
  const { directories } = await editsOf({ root, host, files, survey: { user: { uid: 5, groups: [6] } } }, [], null)
  expect(directories).toEqual(['/logs', '/logs/version-2'].map((path) => ({ path, uid: 5, gid: 6, mode: 0o755 })))
})
