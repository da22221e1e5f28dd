/* A closed stdout and a closed terminal. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test, vi } from 'vitest'
import { zkopsInPty } from '../helpers/cli/pty.ts'
import { BIN, leftovers, run } from '../helpers/cli/run.ts'
import { FIXTURES } from '../helpers/fixtures/fixtures.ts'
import { scratchDirectory } from '../helpers/fixtures/volumes.ts'

const EXAMPLES = join(FIXTURES, 'examples')

/** Runs zkops with a stdout that nobody reads. */
async function unread(...args: string[]): Promise<{ exitCode: number; stderr: string }> {
  const child = spawn(process.execPath, [BIN, ...args], { stdio: ['ignore', 'pipe', 'pipe'] })
  child.stdout.destroy()
  const [stderr, [exitCode]] = await Promise.all([child.stderr.toArray(), once(child, 'exit')])
  return { exitCode, stderr: stderr.join('') }
}

test('a verdict keeps its exit code', async () => {
  expect(await unread('snapshot', 'diff', EXAMPLES, EXAMPLES, '--at-a', '0x10')).toMatchObject({ exitCode: 1 })
  expect(await unread('snapshot', 'diff', EXAMPLES, EXAMPLES)).toMatchObject({ exitCode: 0 })
})

test('an error keeps its exit code and its message', async () => {
  expect(await unread('log', 'verify', join(EXAMPLES, 'missing'), '--json')).toEqual({
    exitCode: 3,
    stderr: expect.stringContaining('does not exist'),
  })
})

test('a change runs to its end, and reports its outcome on stderr', async () => {
  const output = join(scratchDirectory(), 'restored')
  const build = ['snapshot', 'build', EXAMPLES, '--output', output, '--execute']
  expect(await unread(...build, '--at', 'before delete /never')).toEqual({
    exitCode: 5,
    stderr: expect.stringContaining('refused.not-deleted'),
  })
  expect(await unread(...build)).toEqual({ exitCode: 0, stderr: expect.stringContaining('verified') })
  expect(existsSync(join(output, 'version-2'))).toBe(true)
})

/** A command that extracts an archive and then waits for input. */
async function waitingCommand(): Promise<{ args: string[]; temporary: string }> {
  const directory = scratchDirectory()
  const [archive, temporary] = [join(directory, 'data.tar'), join(directory, 'tmp')]
  mkdirSync(temporary)
  await run('tar', ['cf', archive, '-C', EXAMPLES, '.'])
  return { args: ['snapshot', 'shell', archive], temporary }
}

test('SIGHUP cleans up as SIGINT does, even if it comes twice', async () => {
  const { args, temporary } = await waitingCommand()
  const child = spawn(process.execPath, [BIN, ...args], { env: { ...process.env, TMPDIR: temporary } })
  const exited = once(child, 'exit')
  child.stdin.write('ls /\n')
  await once(child.stdout, 'data')
  expect(leftovers(temporary)).toHaveLength(1)
  child.kill('SIGHUP')
  child.kill('SIGHUP')
  const [code, signal] = await exited
  // The second signal may arrive after the handlers have run.
  expect(code === 130 || signal === 'SIGHUP').toBe(true)
  expect(leftovers(temporary)).toEqual([])
})

test('a terminal that is closed leaves nothing behind', async () => {
  const { args, temporary } = await waitingCommand()
  const pty = zkopsInPty(args, { env: { TMPDIR: temporary } })
  await vi.waitFor(() => expect(pty.output()).toContain('>'), { timeout: 60_000 })
  expect(leftovers(temporary)).toHaveLength(1)
  pty.hangup()
  expect((await pty.end).code).toBe(-1)
  expect(leftovers(temporary)).toEqual([])
})
