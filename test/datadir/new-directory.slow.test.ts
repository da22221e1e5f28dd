import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { newDirectory } from '../../src/datadir/new-directory.ts'

const MIB = 1 << 20
const signal = new AbortController().signal
let folder: string

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'zkops-new-'))
})

afterEach(() => {
  vi.restoreAllMocks()
  rmSync(folder, { recursive: true })
})

async function writeLarge(): Promise<void> {
  const directory = await newDirectory(join(folder, 'made'))
  try {
    await directory.write('large', async (write) => {
      for (let i = 0; i < 100; i++) {
        await write(new Uint8Array(MIB).fill(i))
        await setImmediate()
      }
    })
    await directory.commit(signal)
  } finally {
    await directory[Symbol.asyncDispose]()
  }
}

/** What every open file has in common. */
async function fileHandles() {
  const handle = await open(folder)
  await handle.close()
  return Object.getPrototypeOf(handle) as typeof handle
}

test('flushes a large file while it is being written', async () => {
  const datasync = vi.spyOn(await fileHandles(), 'datasync')
  await writeLarge()
  expect(datasync).toHaveBeenCalled()
  const bytes = readFileSync(join(folder, 'made/large'))
  expect(bytes).toHaveLength(100 * MIB)
  for (let i = 0; i < 100; i++) expect(bytes[i * MIB]).toBe(i)
})

test('reports a flush error that occurs only once, and leaves no output', async () => {
  const failure = Object.assign(new Error('EIO: i/o error, fdatasync'), { code: 'EIO', syscall: 'fdatasync' })
  vi.spyOn(await fileHandles(), 'datasync').mockRejectedValueOnce(failure)
  await expect(writeLarge()).rejects.toMatchObject({
    code: expect.stringMatching(/^stopped\./),
    cause: expect.anything(),
  })
  expect(readdirSync(folder)).toEqual([])
})
