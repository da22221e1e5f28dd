import { readdirSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test, vi } from 'vitest'
import { findInputs } from '../../../src/operations/diagnose/inputs/inputs.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'

vi.mock('node:fs', async (original) => ({ ...(await original()), readdirSync: vi.fn(() => []) }))

test('/proc is skipped however the root directory is spelled', () => {
  const root = join(scratchDirectory(), 'root')
  symlinkSync('/', root)
  const directory = (name) => ({ name, isDirectory: () => true, isFile: () => false, isSymbolicLink: () => false })
  readdirSync.mockReturnValueOnce(['proc', 'usr'].map(directory))
  findInputs([root])
  expect(readdirSync.mock.calls.map(([path]) => path)).toEqual([root, join(root, 'usr')])
})
