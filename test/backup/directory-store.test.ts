import { mkdirSync, readdirSync, readFileSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { DirectoryStore } from '../../src/backup/store/directory-store.ts'
import { scratchDirectory } from '../helpers/fixtures/volumes.ts'

test('a create-only put keeps the first object', async () => {
  const store = new DirectoryStore(scratchDirectory())
  expect(await store.putIfAbsent('key', Buffer.from('first'))).toBe(true)
  expect(await store.putIfAbsent('key', Buffer.from('other'))).toBe(false)
  expect(readFileSync(join(store.location, 'key'), 'utf8')).toBe('first')
})

test.each([
  ['a directory', (path) => mkdirSync(path)],
  ['a broken link', (path) => symlinkSync('missing', path)],
])('a create-only put fails if %s has the name of its key', async (_, create) => {
  const store = new DirectoryStore(scratchDirectory())
  create(join(store.location, 'key'))
  await expect(store.putIfAbsent('key', Buffer.from('new'))).rejects.toMatchObject({
    code: 'stopped.output',
    file: join(store.location, 'key'),
  })
  expect(readdirSync(store.location, { recursive: true }).sort()).toEqual(['key', 'tmp'])
})
