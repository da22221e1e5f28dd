import { chownSync, existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { withLock } from '../../src/support/lock.ts'
import { CAN_SWITCH_USER } from '../helpers/runner/switch-user.ts'

let folder: string
let lock: string

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'zkops-lock-'))
  lock = join(folder, '.lock')
})

afterEach(() => rmSync(folder, { recursive: true }))

test('a released lock leaves no files', async () => {
  expect(await withLock(lock, async () => readdirSync(folder))).toEqual(['.lock'])
  expect(readdirSync(folder)).toEqual([])
})

test('a stale lock is broken', async () => {
  mkdirSync(join(lock, '999999999-1'), { recursive: true })
  expect(await withLock(lock, async () => 'done', 500)).toBe('done')
})

test('a stale lock causes no wait', async () => {
  mkdirSync(join(lock, '999999999-1'), { recursive: true })
  expect(await withLock(lock, async () => 'done', 0)).toBe('done')
})

test.runIf(CAN_SWITCH_USER)('a stale lock of root does not block other users', async () => {
  mkdirSync(join(lock, '999999999-1'), { recursive: true })
  chownSync(folder, 65534, 65534)
  process.seteuid!(65534)
  try {
    expect(await withLock(lock, async () => 'done', 500)).toBe('done')
    expect(await withLock(lock, async () => 'again', 500)).toBe('again')
  } finally {
    process.seteuid!(0)
  }
})

test('the target of a symbolic link at the lock path is not modified', async () => {
  const home = join(folder, 'home')
  for (const name of ['documents', '999999999-full/file']) mkdirSync(join(home, name), { recursive: true })
  symlinkSync(home, lock)
  expect(await withLock(lock, async () => 'done', 200)).toBe('busy')
  expect(existsSync(join(home, 'documents'))).toBe(true)
  expect(existsSync(join(home, '999999999-full/file'))).toBe(true)
})
