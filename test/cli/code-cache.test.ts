import {
  chmodSync,
  chownSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  utimesSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { MAX_CACHE_BYTES, readCache, writeCache } from '../../src/cli/code-cache.ts'
import { cacheDirectory } from '../../src/support/cache-directory.ts'

const UID = process.geteuid!()
let parent: string
let first: string
beforeEach(() => {
  vi.stubEnv('NODE_DISABLE_COMPILE_CACHE', '')
  parent = mkdtempSync(join(tmpdir(), 'zkops-cache-'))
  first = join(parent, 'node-compile-cache')
})
afterEach(() => {
  vi.unstubAllEnvs()
  rmSync(parent, { recursive: true })
})

test('the directory is created only on request', () => {
  expect([cacheDirectory(false, parent), readdirSync(parent)]).toEqual([undefined, []])
  expect([cacheDirectory(true, parent), cacheDirectory(false, parent)]).toEqual([first, first])
})

const UNTRUSTED: Readonly<Record<string, (path: string) => void>> = {
  'is writable by its group': (path) => chmodSync(path, 0o770),
  'is writable by everyone': (path) => chmodSync(path, 0o1777),
  'is a symbolic link': (path) => {
    rmSync(path, { recursive: true })
    symlinkSync(parent, path)
  },
  ...(UID === 0 && { 'belongs to another user': (path: string) => chownSync(path, 4242, 4242) }),
}

test.each(Object.entries(UNTRUSTED))('a directory that %s is never used', (_what, spoil) => {
  mkdirSync(first)
  spoil(first)
  const second = `${first}-${UID}`
  expect(cacheDirectory(true, parent)).toBe(second)
  spoil(second)
  expect(cacheDirectory(true, parent)).toBeUndefined()
})

test('there is no cache where others can replace it, without a temporary directory, or if it is disabled', () => {
  chmodSync(parent, 0o777)
  expect(cacheDirectory(true, parent)).toBeUndefined()
  chmodSync(parent, 0o1777)
  expect(cacheDirectory(true, parent)).toBe(first)
  expect(cacheDirectory(true, join(parent, 'missing'))).toBeUndefined()
  vi.stubEnv('NODE_DISABLE_COMPILE_CACHE', '1')
  expect(cacheDirectory(true, parent)).toBeUndefined()
})

test('the caches are private and bounded, and the oldest goes first', () => {
  vi.stubEnv('TMPDIR', parent)
  const cached = { code: Buffer.from('code'), isPartial: true }
  for (const [age, name] of ['oldest', 'older'].entries()) {
    writeCache(name, () => cached)
    truncateSync(join(first, `zkops-${name}`), MAX_CACHE_BYTES / 2)
    utimesSync(join(first, `zkops-${name}`), age, age)
  }
  writeCache('new', () => cached)
  expect(readdirSync(first)).toEqual(['zkops-new', 'zkops-older'])
  expect([readCache('new'), statSync(join(first, 'zkops-new')).mode & 0o777]).toEqual([cached, 0o600])
})
