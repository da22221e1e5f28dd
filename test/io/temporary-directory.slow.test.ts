import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test, vi } from 'vitest'
import { ROOT } from '../helpers/cli/run.ts'
import { scratchDirectory } from '../helpers/fixtures/volumes.ts'

const PROGRAM = `
const { temporaryDirectory } = await import('./src/io/temporary-directory.ts')
const { ensureWatchdog } = await import('./src/support/watchdog.ts')
ensureWatchdog()
const { directory } = await temporaryDirectory('zkops-test-')
process.getBuiltinModule('node:fs').writeFileSync(directory + '/copy', 'secret')
console.log('ready')
setInterval(() => {}, 1000)`

test('the watchdog removes a temporary directory after kill -9, and nothing beside it', async () => {
  const TMPDIR = join(scratchDirectory(), "my *: it's\n$HOME")
  mkdirSync(join(TMPDIR, 'zkops-test-other'), { recursive: true })
  const own = () => readdirSync(TMPDIR).filter((name) => name.startsWith('zkops-'))
  const args = ['--input-type=module', '-e', PROGRAM]
  const child = spawn(process.execPath, args, { cwd: ROOT, env: { ...process.env, TMPDIR } })
  await once(child.stdout, 'data')
  expect(own()).toHaveLength(2)
  child.kill('SIGKILL')
  await vi.waitFor(() => expect(own()).toEqual(['zkops-test-other']), { timeout: 30_000 })
})
