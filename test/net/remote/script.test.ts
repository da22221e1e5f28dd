import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { expect, test } from 'vitest'
import { surveyScript } from '../../../src/hosts/survey/survey.ts'
import { FrameReader } from '../../../src/net/remote/frame.ts'
import { packagedScript, runScript, type ScriptOptions } from '../../../src/net/remote/script.ts'
import { scriptTimeoutMs } from '../../../src/net/remote/time-limit.ts'
import { findTarget } from '../../helpers/cli/target.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'

const LONG = `: ${'padding '.repeat(1000)}\n`
const slow = { tags: ['slow'] }

function run(exec: string | null, script: string, options: Partial<ScriptOptions> = {}) {
  const executor = { id: 1, host: 'zk1', zone: null, dataDir: null, dataLogDir: null, config: null, exec }
  return runScript(executor, script, { signal: new AbortController().signal, ...options })
}

/** An executor that records the length of each command in a URL, as kubectl would send it. */
function recorder(body: string) {
  const file = join(scratchDirectory(), 'exec')
  writeFileSync(file, `printf '%s\\0' "$1" >>"$0.log"\n${body}\n`)
  const lengths = () =>
    readFileSync(`${file}.log`, 'utf8')
      .split('\0')
      .slice(0, -1)
      .map((command) => String(new URLSearchParams({ command })).length)
  return { exec: `sh ${file}`, lengths }
}

test.each([
  ['forwards standard input', 'sh -c "$1"'],
  ['forwards none', 'sh -c "$1" </dev/null'],
  ['consumes a part of it', 'read -r _; sh -c "$1"'],
  ['prints banners', 'printf hello; echo warning >&2; sh -c "$1"; echo bye; exit 0'],
  ['allocates a terminal', `exec python3 -c 'import pty, sys; pty.spawn(["sh", "-c", sys.argv[1]])' "$1"`],
])('output, errors and status arrive through an executor that %s', slow, async (_, body) => {
  const { exec } = recorder(body)
  for (const padding of ['', LONG]) {
    const script = `${padding}printf '%s\\n' "$1" "$#"; echo 'not permitted' >&2; exit 7`
    const { stdout, ...result } = await run(exec, script, { args: [`it's "$HOME" \\ é`, ''] })
    expect(result).toMatchObject({ failure: undefined, exitCode: 7, stderr: 'not permitted' })
    expect(String(stdout)).toBe(`it's "$HOME" \\ é\n2\n`)
  }
})

test.each([
  ['', 1],
  ['</dev/null', 2],
])('the packaged scripts stay well below the 8 KiB of a proxy (%j)', slow, async (redirection, firstTrips) => {
  const { exec, lengths } = recorder(`sh -c "$1" ${redirection}`)
  for (const name of ['survey', 'logs'] as const) {
    const patterns = Array.from({ length: 100 }, (_, i) => `/opt/*zookeeper*/logs/${i}/*.log*`)
    const { stdout } = await run(
      exec,
      `echo ran; exit\n${name === 'survey' ? surveyScript(true) : packagedScript(name)}`,
      {
        args: name === 'logs' ? patterns : [],
      },
    )
    expect(String(stdout)).toBe('ran\n')
  }
  expect(lengths()).toHaveLength(firstTrips + 1)
  expect(Math.max(...lengths())).toBeLessThan(7600)
})

test('a long script runs without standard input and without gzip', slow, async () => {
  const bin = join(scratchDirectory(), 'bin')
  mkdirSync(bin)
  for (const tool of ['sh', 'head']) symlinkSync(`/bin/${tool}`, join(bin, tool))
  const { stdout } = await run(recorder(`PATH=${bin} sh -c "$1" </dev/null`).exec, `${LONG}echo ran`)
  expect(String(stdout)).toBe('ran\n')
})

test('an executor that loses the quoting runs no part of a script', slow, async () => {
  const file = join(scratchDirectory(), 'ran')
  writeFileSync(file, '')
  for (const padding of ['', LONG]) {
    const { failure } = await run(recorder('sh -c "sh -c $1"').exec, `${padding}echo yes >${file}`)
    expect([failure?.code, readFileSync(file, 'utf8')]).toEqual(['refused.executor', ''])
  }
})

test('a failed command is attached to its section', async () => {
  const { sections } = await run(
    null,
    'IFS=:; section a 1 2; try echo x; section b; try cat /no/such; section c; try false',
  )
  expect(sections).toMatchObject([
    { kind: 'a', detail: '1 2', body: 'x\n' },
    { kind: 'b', error: expect.stringContaining('No such file') },
    { kind: 'c', error: 'exit code 1' },
  ])
  expect(sections[0]!.error).toBeUndefined()
})

test('output above the limit ends the script, and the sections before it are kept', async () => {
  const { failure, exitCode, sections } = await run(null, 'section first; section endless; yes', { maxBytes: 1 << 16 })
  expect([failure?.code, exitCode, sections[0]!.kind]).toEqual(['input.too-long', null, 'first'])
})

test('a nested shell reads no profile', async () => {
  const home = scratchDirectory()
  writeFileSync(join(home, '.bashrc'), 'echo profile\n')
  const exec = `env -u SHLVL HOME=${home} BASH_ENV=${home}/.bashrc SSH_CLIENT=client sh -c`
  expect(String((await run(exec, 'bash -c "echo probe"')).stdout)).toBe('probe\n')
})

test('a stream is unframed in whatever pieces it arrives', () => {
  let seed = 46
  const next = (): number => (seed = (seed * 48_271) % 2_147_483_647)
  for (let i = 0; i < 20; i++) {
    const payload = Buffer.alloc(next() % 400_000, Buffer.from(Array.from({ length: 251 }, next)))
    const framed = [`banner m 'a  b' "$0" \\c\n`, payload, '\nm exit 3\noops\nm end\nbye'].map((part) =>
      Buffer.from(part),
    )
    const [bytes, received] = [Buffer.concat(framed), [] as Buffer[]]
    const reader = new FrameReader('m', (piece) => received.push(piece))
    for (let at = 0; at < bytes.length;) reader.add(bytes.subarray(at, (at += 1 + (next() % (at < 50 ? 9 : 70_000)))))
    expect(reader.finish()).toMatchObject({ exitCode: 3, stderr: 'oops' })
    expect(Buffer.concat(received).equals(payload)).toBe(true)
  }
})

test('concurrent jobs keep their sections when their lines are interleaved', () => {
  const reader = new FrameReader('m')
  reader.add(Buffer.from(`m 'a  b' "$0" \\c\n\n\n\nm port 0\nm port 1\nm name 0\n\nm exit 0\n\nm end\n`))
  const sections = reader.finish().sections.map(({ kind, detail, body }) => `${kind} ${detail}${body}`)
  expect(sections).toEqual(['port 0', 'port 1', 'name 0'])
})

test('wherever the output is cut off, every section that is kept is complete', () => {
  const output = `m 'a  b' "$0" \\c\n\nm config read\na=1\nb=2\n\nm dynamic read\nx\nm error 1\nI/O error\nm exit 0\n\nm end`
  const read = (length: number) => {
    const reader = new FrameReader('m')
    for (const byte of Buffer.from(output).subarray(0, length)) reader.add(Buffer.of(byte))
    expect(reader.isComplete).toBe(length === output.length)
    return reader.finish().sections.map(({ kind, detail, body, error }) => ({ kind, detail, body, error }))
  }
  const complete = read(output.length)
  expect(complete.map(({ error }) => error)).toEqual([undefined, 'I/O error'])
  for (let length = 0; length < output.length; length++) {
    const kept = read(length)
    expect(kept).toEqual(complete.slice(0, kept.length))
  }
})

test('a longer timeout of the target extends the limit of every script', slow, async () => {
  expect((await run(null, 'sleep 1', { timeoutMs: 100 })).failure?.code).toBe('server.timeout')
  await findTarget({ connect: '127.0.0.1:1', timeoutMs: 600_000 })
  expect((await run(null, 'sleep 1', { timeoutMs: 100 })).failure).toBeUndefined()
  expect(scriptTimeoutMs()).toBe(600_000)
})

test('streamed input arrives, is read only as far as the script needs it, and reports its own failure', async () => {
  function* blocks(count: number, error?: Error): Generator<Buffer> {
    for (let i = 0; i < count; i++) yield Buffer.alloc(65_536)
    if (error !== undefined) throw error
  }
  const counted = async (script: string, source: Iterable<Buffer>): Promise<number> =>
    Number(String((await run(null, script, { input: () => Readable.from(source) })).stdout))
  expect(await counted('wc -c', blocks(100))).toBe(6_553_600)
  expect(await counted('head -c 5 | wc -c', blocks(Infinity))).toBe(5)
  await expect(counted('wc -c', blocks(2, new Error('unreadable')))).rejects.toThrow('unreadable')
})
