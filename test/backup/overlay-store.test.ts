import { expect, test } from 'vitest'
import { DirectoryStore } from '../../src/backup/store/directory-store.ts'
import { keysOf, listAll, type ObjectStore } from '../../src/backup/store/object-store.ts'
import { OverlayStore } from '../../src/backup/store/overlay-store.ts'
import { scratchDirectory } from '../helpers/fixtures/volumes.ts'

async function contentsOf(store: ObjectStore): Promise<string[]> {
  const contents: string[] = []
  for (const { key } of await listAll(store, 'logs/')) {
    for await (const chunk of (await store.get(key))!) contents.push(`${key}=${Buffer.from(chunk)}`)
  }
  return contents
}

test('an overlay shows its changes, and leaves the base as it is', async () => {
  const base = new DirectoryStore(scratchDirectory())
  for (const name of ['a', 'c', 'd']) await base.put(`logs/${name}`, Buffer.from('old'))
  const overlay = new OverlayStore(base, new DirectoryStore(scratchDirectory()))

  const added = Buffer.from('new')
  expect([await overlay.putIfAbsent('logs/a', added), await overlay.putIfAbsent('logs/b', added)]).toEqual([
    false,
    true,
  ])
  await overlay.put('logs/c', added)
  await overlay.delete('logs/d')

  expect(await contentsOf(overlay)).toEqual(['logs/a=old', 'logs/b=new', 'logs/c=new'])
  expect(await overlay.get('logs/d')).toBeUndefined()
  const keys: string[] = []
  for await (const page of keysOf(overlay, 'logs/')) keys.push(...page)
  expect(keys.sort()).toEqual(['logs/a', 'logs/b', 'logs/c'])
  expect(await contentsOf(base)).toEqual(['logs/a=old', 'logs/c=old', 'logs/d=old'])
})
