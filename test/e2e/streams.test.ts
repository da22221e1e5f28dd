import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { BIN, ROOT, run } from '../helpers/cli/run.ts'

const LOG = join(ROOT, 'test/fixtures/examples/log.1')
/** Enough copies that the output is far larger than any pipe. */
const MANY = Array.from({ length: 200 }, () => LOG)
const dump = ['log', 'dump', '--format', 'jsonl', ...MANY]

test('piping into head exits immediately with 0 and no message', { tags: ['slow'] }, async () => {
  const line = `"${process.execPath}" "${BIN}" ${dump.join(' ')}; echo "exit $?" >&2`
  const { stdout, stderr } = await run('sh', ['-c', `{ ${line}; } | head -n 1`])
  expect(JSON.parse(stdout)).toMatchObject({ zxid: '0x1' })
  expect(stderr).toBe('exit 0\n')
})

test('a non-blocking pipe that is full (EAGAIN) loses nothing', { tags: ['slow'] }, async () => {
  // a parent that shares its own pipe ends makes them non-blocking for the child
  const script = `
    const { spawn } = require('node:child_process')
    process.stdout._handle?.setBlocking?.(false)
    spawn(process.execPath, ${JSON.stringify([BIN, ...dump])}, { stdio: ['ignore', 'inherit', 'inherit'] })
      .on('close', (code) => { process.exitCode = code })`
  const child = spawn(process.execPath, ['-e', script], { stdio: ['ignore', 'pipe', 'inherit'] })
  let lines = 0
  let bytes = 0
  child.stdout.on('data', (chunk: Buffer) => {
    bytes += chunk.length
    for (const byte of chunk) if (byte === 10) lines++
    // a slow reader
    child.stdout.pause()
    setTimeout(() => child.stdout.resume(), 1)
  })
  const code = await new Promise((resolve) => child.on('close', resolve))
  expect(code).toBe(0)
  expect(bytes).toBeGreaterThan(1 << 21)
  expect(lines).toBe(200 * 66)
})

test('SIGINT in the middle of a stream exits 130', { tags: ['slow'] }, async () => {
  const child = spawn(process.execPath, [BIN, ...dump], { stdio: ['ignore', 'pipe', 'pipe'] })
  let stderr = ''
  child.stderr.on('data', (chunk: Buffer) => {
    stderr += chunk.toString()
  })
  const ended = new Promise((resolve) => child.on('close', resolve))
  await once(child.stdout, 'data')
  child.kill('SIGINT')
  child.stdout.resume()
  expect(await ended).toBe(130)
  expect(stderr).toContain('Interrupted')
})

test.each(['quorum simulate -', 'reconfig apply -', 'reconfig apply --plan -'])(
  'SIGINT ends %s while it waits for input',
  { tags: ['slow'] },
  async (line) => {
    const child = spawn(process.execPath, [BIN, ...line.split(' ')], { stdio: ['pipe', 'ignore', 'ignore'] })
    const ended = once(child, 'close')
    // This exceeds the buffer of the pipe, so zkops is reading when the write ends.
    await new Promise((resolve) => child.stdin.write(' '.repeat(600_000), resolve))
    child.kill('SIGINT')
    expect(await ended).toEqual([130, null])
  },
)

test('slow input is printed as it arrives', async () => {
  const child = spawn(process.execPath, [BIN, 'log', 'dump', '-'], { stdio: ['pipe', 'pipe', 'ignore'] })
  const ended = new Promise((resolve) => child.on('close', resolve))
  child.stdin.write(readFileSync(LOG).subarray(0, 3000))
  const [text] = (await once(child.stdout, 'data')) as [Buffer]
  expect(String(text)).toContain('createSession')
  child.stdin.end()
  await ended
})

test('writing the output to a full disk gives a short error and exit code 6', { tags: ['slow'] }, async () => {
  const { stderr } = await run('sh', [
    '-c',
    `"${process.execPath}" "${BIN}" ${dump.join(' ')} > /dev/full; echo "exit $?" >&2`,
  ])
  expect(stderr).toMatch(/^error: cannot write the output: ENOSPC\n.*exit 6\n$/s)
})
