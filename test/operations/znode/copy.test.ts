import { createHash } from 'node:crypto'
import {
  chownSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { join, resolve } from 'node:path'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { createSpool } from '../../../src/change/znodes/spool.ts'
import { contentRefusal } from '../../../src/operations/znode/copy/download.ts'
import { installFiles, targetRefusal } from '../../../src/operations/znode/copy/install-files.ts'
import { relativeFileOf, storedZnodes, VALUE_FILE, znodeNameOf } from '../../../src/operations/znode/copy/layout.ts'
import { parseLocations } from '../../../src/operations/znode/copy/locations.ts'
import { fileSource } from '../../../src/operations/znode/copy/sources.ts'
import { addToHash } from '../../../src/operations/znode/copy/spooled-subtree.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'
import { CAN_SWITCH_USER } from '../../helpers/runner/switch-user.ts'

test.each([
  ['/a /b', 'live /a, live /b'],
  ['/a /b/', 'live /a, live /b/a'],
  ['/a/b .', 'live /a/b, null b'],
  ['conf/ /configs/', 'null conf/, live /configs/conf'],
  ['/srv/conf zk:/c', 'null /srv/conf, live /c'],
  ['file:///srv/x prod:/a:b', 'null /srv/x, prod /a:b'],
  ['a:2181,[::1]:2182/x zk://b/y', 'a:2181,[::1]:2182 /x, b:2181 /y'],
  ['/ ssh://ops@zk9:22:/', 'live /, ssh://ops@zk9:22 /'],
])('cp %s', (line, meant) => {
  const sides = Object.values(parseLocations(...line.split(' ')))
  expect(sides.map(({ ensemble, path }) => `${ensemble} ${path}`).join(', ')).toBe(meant)
})

test.each(['a b', '/a ', '/a -', '/a /b/../c', '/a zk2:2181', '/a ssh://zk2/b'])('cp %s is a usage error', (line) => {
  expect(() => parseLocations(...line.split(' '))).toThrow(expect.objectContaining({ code: 'usage' }))
})

test('no name leads outside the target or onto a value file, and every stored name comes back', async () => {
  const name = fc.array(fc.constantFrom('.', '..', '%', '/', '\\', '\0', 'a', 'é', VALUE_FILE), {
    minLength: 1,
    maxLength: 6,
  })
  const property = fc.property(name, (parts) => {
    const path = `/${parts.join('')}`
    const file = relativeFileOf(path)
    fc.pre(file !== undefined)
    expect(resolve('/target', file)).toBe(`/target/${file}`)
    expect(file.split('/')).not.toContain(VALUE_FILE)
    expect(`/${file.split('/').map(znodeNameOf).join('/')}`).toBe(path)
  })
  await fc.assert(property, { seed: 1, numRuns: 300 })
  expect(relativeFileOf(`/${'é'.repeat(128)}`)).toBeUndefined()
})

test('a download refuses unsafe names, secrets and existing data', async () => {
  const none = { count: 0, first: [] }
  const some = { count: 1, first: ['/a'] }
  expect(contentRefusal({ unsafe: some, secrets: none }, true)?.code).toBe('refused.output')
  expect(contentRefusal({ unsafe: none, secrets: some }, false)?.code).toBe('refused.secret')
  expect(contentRefusal({ unsafe: none, secrets: some }, true)).toBeUndefined()
  const directory = scratchDirectory()
  const tree = { isFile: false, longestPathBytes: 100 }
  expect(await targetRefusal(directory, tree)).toBeUndefined()
  expect((await targetRefusal(directory, { ...tree, longestPathBytes: 4096 }))?.code).toBe('refused.output')
  symlinkSync('missing', join(directory, 'link'))
  expect((await targetRefusal(directory, tree))?.code).toBe('refused.target-exists')
  expect((await targetRefusal(join(directory, 'link'), { ...tree, isFile: true }))?.code).toBe('refused.target-exists')
})

function subtreeOf(values: Record<string, string>) {
  const spool = createSpool()
  const hash = createHash('sha256')
  for (const [path, value] of Object.entries(values)) {
    spool.append(`${JSON.stringify([path, btoa(value)])},`)
    addToHash(hash, path, Buffer.from(value))
  }
  const none = { count: 0 }
  const isFile = Object.keys(values).length === 1
  return { spool, isFile, sha256: hash.digest('hex'), restricted: none, secrets: none, longestPathBytes: 20 }
}

test('a download keeps an existing directory with its owner and mode', async () => {
  const directory = scratchDirectory()
  mkdirSync(join(directory, 'lost+found'))
  if (CAN_SWITCH_USER) chownSync(directory, 4242, 4242)
  const { ino, uid, mode } = statSync(directory)
  const { signal } = new AbortController()
  await installFiles(subtreeOf({ '/': 'top', '/a': 'inner', '/a/b': 'leaf' }), directory, signal)
  await installFiles(subtreeOf({ '/': 'single' }), join(directory, 'c'), signal)
  expect(statSync(directory)).toMatchObject({ ino, uid, mode })
  expect(readdirSync(directory)).toEqual(['a', 'c', 'lost+found', VALUE_FILE])
  const files = ['a/b', 'c'].map((name) => join(directory, name))
  // A single file is private, so root does not give it to the owner of the directory.
  const owned = files.map((file) => `${readFileSync(file)} ${statSync(file).uid}`)
  expect(owned).toEqual([`leaf ${uid}`, `single ${process.geteuid()}`])
})

test('an upload refuses an oversized file without reading it, and follows no link', () => {
  const directory = scratchDirectory()
  writeFileSync(join(directory, 'huge'), '')
  truncateSync(join(directory, 'huge'), 2 ** 33)
  const source = fileSource(directory, 1000)
  expect([...source.records].map(({ path }) => path)).toEqual(['/'])
  expect(source.extras().refused).toMatchObject({
    code: 'refused.value-too-large',
    why: expect.stringContaining('huge'),
  })
  mkdirSync(join(directory, 'a'))
  symlinkSync('..', join(directory, 'a/up'))
  expect(() => [...storedZnodes(directory)]).toThrow('a/up: it is not a regular file')
})
