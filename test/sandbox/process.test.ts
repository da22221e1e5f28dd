import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { readIdentity, spawnServer, waitForExit } from '../../src/sandbox/process.ts'

test('a server does not start if its pid file is removed as soon as it appears', async () => {
  const cwd = mkdtempSync(join(tmpdir(), 'zkops-process-'))
  onTestFinished(() => {
    vi.unstubAllEnvs()
    rmSync(cwd, { recursive: true })
  })
  // This mv stands in for a concurrent sandbox down.
  writeFileSync(join(cwd, 'mv'), '#!/bin/sh\nexec /bin/mv "$1" removed\n', { mode: 0o755 })
  vi.stubEnv('PATH', `${cwd}:${process.env.PATH}`)
  const logFile = join(cwd, 'log')
  spawnServer({ command: ['echo', 'started'], cwd, pidFile: join(cwd, 'pid'), logFile })
  await expect.poll(() => existsSync(join(cwd, 'removed')), { timeout: 30_000 }).toBe(true)
  expect(await waitForExit(readIdentity(join(cwd, 'removed')), 30_000)).toBe(true)
  expect(readFileSync(logFile, 'utf8')).toBe('')
})
