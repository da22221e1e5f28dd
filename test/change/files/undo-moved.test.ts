import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, test } from 'vitest'
import { type FileChange, prepareSwap } from '../../../src/change/files/prepare-swap.ts'
import { applySwap } from '../../../src/change/files/swap-files.ts'
import { unfinishedBundles } from '../../../src/operations/data/doctor/checks/unfinished.ts'
import { listUndo, planUndo } from '../../../src/operations/data/repair/undo.ts'

const folder = mkdtempSync(join(tmpdir(), 'zkops-undo-'))
afterAll(() => rmSync(folder, { recursive: true }))
const { signal } = new AbortController()

const OLD = { 'log.1': 'one', 'log.9': 'nine', currentEpoch: '1' }
const NEW = { 'log.1': undefined, 'log.9': 'another', currentEpoch: '1', 'snapshot.9': 'made' }

/** A data directory with logs apart that was changed; `finish`: all of it. */
async function changed(finish = true, apart = false) {
  const place = mkdtempSync(join(folder, 'case-'))
  const data = join(place, 'data')
  const version = join(data, 'version-2')
  mkdirSync(version, { recursive: true })
  mkdirSync(join(place, 'logs'))
  for (const [name, text] of Object.entries(OLD)) writeFileSync(join(version, name), text)
  writeFileSync(join(place, 'logs/log.5'), 'five')
  const changes: FileChange[] = [
    { kind: 'write', target: join(version, 'log.9'), bytes: Buffer.from('another') },
    { kind: 'write', target: join(version, 'snapshot.9'), bytes: Buffer.from('made') },
    { kind: 'remove', target: join(version, 'log.1') },
    ...(apart ? [{ kind: 'remove', target: join(place, 'logs/log.5') } as const] : []),
  ]
  const bundle = await prepareSwap(data, 'data repair', changes, signal)
  if (finish) await applySwap(bundle)
  return { place, data, bundle }
}

function contents(data: string) {
  const names = ['log.1', 'log.9', 'currentEpoch', 'snapshot.9']
  const text = (name: string) => {
    const file = join(data, 'version-2', name)
    return existsSync(file) ? readFileSync(file, 'utf8') : undefined
  }
  return Object.fromEntries(names.map((name) => [name, text(name)]))
}

async function undone(data: string) {
  const change = await planUndo({ args: [data] })
  expect(change.refused).toBe(null)
  const { verified } = await change.apply()
  expect(verified.map(({ ok }) => ok)).toEqual([true])
}

const copy = (from: string, to: string) => cpSync(from, to, { recursive: true, preserveTimestamps: true })

describe('a data directory', () => {
  test('that was moved is restored at its new path', { tags: ['slow'] }, async () => {
    const { place, data } = await changed()
    const moved = join(place, 'elsewhere')
    renameSync(data, moved)
    expect((await listUndo({ args: [moved] })).bundles.map(({ state }) => state)).toEqual(['done'])
    await undone(moved)
    expect(contents(moved)).toEqual(OLD)
    expect(existsSync(data)).toBe(false)
  })

  test('that was copied is restored without changing the other copy', { tags: ['slow'] }, async () => {
    const { place, data } = await changed()
    const twin = join(place, 'copy')
    copy(data, twin)
    await undone(twin)
    expect(contents(twin)).toEqual(OLD)
    expect(contents(data)).toEqual(NEW)
    await undone(data)
    expect(contents(data)).toEqual(OLD)
  })

  test('with an argument that is not a bundle is a usage error', async () => {
    const { data, bundle } = await changed()
    await expect(planUndo({ args: [`${bundle.id}.typo`, data] })).rejects.toMatchObject({ code: 'usage' })
    await expect(planUndo({ args: [bundle.id, bundle.id.replace('Z', '1Z')] })).rejects.toMatchObject({
      code: 'usage',
    })
    expect((await planUndo({ args: [data, bundle.id] })).refused).toBe(null)
  })

  test('can be named by its version-2 or by a relative path', { tags: ['slow'] }, async () => {
    const { data } = await changed()
    const { plan } = await planUndo({ args: [join(data, 'version-2')] })
    expect(plan.steps.map(({ target }) => target)).toContain(join(data, 'version-2/log.1'))
  })

  test('whose repair was interrupted before it was moved', async () => {
    const { place, data } = await changed(false)
    renameSync(data, join(place, 'elsewhere'))
    const [bundle] = await unfinishedBundles(join(place, 'elsewhere'))
    await applySwap(bundle!)
    expect(contents(join(place, 'elsewhere'))).toEqual(NEW)
  })

  test('with files outside it is refused after a move', { tags: ['slow'] }, async () => {
    const { place, data } = await changed(true, true)
    const twin = join(place, 'copy')
    copy(data, twin)
    const change = await planUndo({ args: [twin] })
    expect(change.refused).toMatchObject({ code: 'refused.changed' })
    expect(change.refused!.why).toContain(join(place, 'logs/log.5'))
    expect((await listUndo({ args: [twin] })).bundles.map(({ state }) => state)).toEqual(['changed'])
    expect(contents(twin)).toEqual(NEW)
    await undone(data)
    expect(readFileSync(join(place, 'logs/log.5'), 'utf8')).toBe('five')
  })
})

describe('a bundle', () => {
  const rewritten = (bundle: { directory: string }, change: (text: string) => string) => {
    const file = join(bundle.directory, 'bundle.json')
    writeFileSync(file, change(readFileSync(file, 'utf8')))
  }

  test('whose paths lead out of the directory is rejected', async () => {
    const { data, bundle } = await changed()
    rewritten(bundle, (text) => text.replaceAll('"version-2/', '"version-2/../../'))
    expect((await listUndo({ args: [data] })).bundles).toEqual([])
  })

  test.each<[string, (text: string, place: string) => string]>([
    ['a file outside that no server has', (text, place) => text.replace('"version-2/log.1"', `"${place}/run.sh"`)],
    ['a file behind a link', (text) => text.replace('"version-2/log.1"', '"out/run.sh"')],
    ['what is brought from elsewhere', (text) => text.replace('"name": "new-', '"name": "../../new-')],
    ['another folder', (text) => text.replace('"folder": "version-2"', '"folder": "/tmp"')],
    ['no directory of its own', (text) => text.replace(/^ *"root".*\n/m, '')],
  ])('from an untrusted source with %s is rejected', async (_what, change) => {
    const { place, data, bundle } = await changed()
    symlinkSync(place, join(data, 'out'))
    const before = readFileSync(join(bundle.directory, 'bundle.json'), 'utf8')
    rewritten(bundle, (text) => change(text, place))
    expect(readFileSync(join(bundle.directory, 'bundle.json'), 'utf8')).not.toBe(before)
    expect((await listUndo({ args: [data] })).bundles).toEqual([])
  })
})

test('a bundle with unexpected content is rejected', async () => {
  const { data, bundle } = await changed()
  const file = join(bundle.directory, 'bundle.json')
  const whole = JSON.parse(readFileSync(file, 'utf8'))
  const [one] = whole.folders
  for (const part of [
    { folders: [{ ...one, others: undefined }] },
    { folders: [{ ...one, others: [null] }] },
    { kind: 5 },
  ]) {
    writeFileSync(file, JSON.stringify({ ...whole, ...part }))
    expect((await listUndo({ args: [data] })).bundles).toEqual([])
  }
})
