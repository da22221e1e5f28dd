/*
 * npm run fuzz -- [TARGET…] [--seconds N] [--seed N]: damages what readers read, and goes on from inputs that reach new code,
 * as V8's own coverage tells. A reader ends in a value or in a ZkopsError. Anything else, an input that takes long, and one
 * that ends the process are faults: such an input is left in the folder that is told.
 *
 * Each target has a process of its own, which writes every input down before it is read. Times are processor time, so that a
 * busy machine neither shortens a run nor makes an input look slow.
 *
 * Jazzer.js is not used because the native addon of version 4 requires glibc 2.38 and does not load on Debian 12 (2.36).
 */
import { spawnSync } from 'node:child_process'
import { existsSync, ftruncateSync, mkdirSync, openSync, renameSync, rmSync, writeSync } from 'node:fs'
import { Session } from 'node:inspector'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { ZkopsError } from '../../src/support/errors.ts'
import { seeded } from '../helpers/fixtures/fixtures.ts'
import { TARGETS, type Target } from './targets.ts'

const FOLDER = join(tmpdir(), 'zkops-fuzz')
const SOURCE_URL = new URL('../../src/', import.meta.url).href
const LONGEST_MS = 5000
/** A look at the coverage takes as long as many inputs. */
const LOOK_EVERY_MS = 1000
const MOST_BYTES = 1 << 16
const NUMBERS = [-(2 ** 31), -2, -1, 0, 1, 2, 5, 0xff, 0x7fff, 1 << 20, 1 << 26, 2 ** 31 - 1]

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { seconds: { type: 'string', default: '60' }, seed: { type: 'string', default: '1' } },
})
const seconds = Number(values.seconds)
const own = process.env.ZKOPS_FUZZ
if (own === undefined) runAll(positionals)
else await fuzz(TARGETS[own]!, fileOf(own))

function fileOf(name: string): string {
  return join(FOLDER, name)
}

function cpuMs(): number {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1000
}

function runAll(names: readonly string[]): void {
  mkdirSync(FOLDER, { recursive: true, mode: 0o700 })
  for (const name of names.length === 0 ? Object.keys(TARGETS) : names) {
    const args = [
      ...process.execArgv,
      fileURLToPath(import.meta.url),
      '--seconds',
      values.seconds,
      '--seed',
      values.seed,
    ]
    // the kernel ends a reader that runs in a circle; it counts ticks, which run ahead on a busy machine
    const bounded = ['-c', `ulimit -t ${Math.ceil(2 * seconds) + 60} && exec "$@"`, 'sh', process.execPath]
    const { status, signal, stderr, stdout } = spawnSync('sh', [...bounded, '--max-old-space-size=1024', ...args], {
      // one that blocks takes no processor time
      timeout: (seconds + 60) * 10_000,
      env: { ...process.env, ZKOPS_FUZZ: name },
      encoding: 'utf8',
    })
    process.stdout.write(`${name}: ${stdout}`)
    if (status === 0) continue
    process.exitCode = 1
    const kept = `${fileOf(name)}-${Date.now()}`
    if (existsSync(fileOf(name))) renameSync(fileOf(name), kept)
    process.stdout.write(`${stderr.slice(0, 2000) || `it was ended by ${signal}`}\nthe input: ${kept}\n`)
  }
}

async function fuzz({ seeds, repair, read }: Target, file: string): Promise<void> {
  const random = seeded(Number(values.seed))
  const coverage = newCoverage()
  const corpus: Uint8Array[] = []
  const fd = openSync(file, 'w')
  const tryOne = async (input: Uint8Array) => {
    ftruncateSync(fd, writeSync(fd, input, 0, input.length, 0))
    const startedAt = cpuMs()
    try {
      await read(input)
    } catch (error) {
      if (!(error instanceof ZkopsError) || error.code === 'bug') throw error
    }
    const tookMs = cpuMs() - startedAt
    if (tookMs > LONGEST_MS) throw new Error(`it took ${Math.round(tookMs)} ms`)
  }
  for (const seed of seeds()) {
    await tryOne(seed)
    if (coverage.grew()) corpus.push(seed)
  }
  const until = cpuMs() + seconds * 1000
  const first = corpus.length
  let inputs = 0
  while (cpuMs() < until) {
    let some: Uint8Array[] = []
    for (const lookAt = cpuMs() + LOOK_EVERY_MS; cpuMs() < lookAt; inputs++) {
      const input = damaged(corpus, random)
      some.push(repair !== undefined && random() < 0.7 ? repair(input) : input)
      await tryOne(some.at(-1)!)
    }
    if (!coverage.grew(false)) continue
    // one that did it
    while (some.length > 1) {
      const half = some.slice(0, some.length >> 1)
      for (const input of half) await tryOne(input)
      some = coverage.grew(false) ? half : some.slice(half.length)
    }
    await tryOne(some[0]!)
    if (coverage.grew()) corpus.push(some[0]!)
  }
  rmSync(file)
  const found = `${corpus.length - first} of them reached new code`
  process.stdout.write(`${inputs} inputs from ${first} in ${seconds} s, ${found}\n`)
}

/** One to four changes to an input of the corpus. */
function damaged(corpus: readonly Uint8Array[], random: () => number): Buffer {
  const below = (limit: number) => Math.floor(random() * limit)
  const any = () => corpus[below(corpus.length)]!
  let bytes = Buffer.from(any())
  for (let left = 1 + below(4); left > 0; left--) {
    const at = below(bytes.length)
    const end = Math.min(bytes.length, at + 1 + below(random() < 0.5 ? 8 : 200))
    const kind = below(8)
    if (kind === 0 && bytes.length > 0) bytes[at]! ^= 1 << below(8)
    else if (kind === 1 && bytes.length > 0) bytes[at] = [0, 1, 0x0a, 0x20, 0x2f, 0x7f, 0x80, 0xff][below(8)]!
    else if (kind === 2 && at + 4 <= bytes.length) bytes.writeInt32BE(NUMBERS[below(NUMBERS.length)]!, at)
    else if (kind === 3) bytes = Buffer.concat([bytes.subarray(0, at), bytes.subarray(end)])
    else if (kind === 4) bytes = Buffer.concat([bytes.subarray(0, end), bytes.subarray(at)])
    else if (kind === 5) bytes = Buffer.from(bytes.subarray(0, at))
    else if (kind === 6) {
      const other = any()
      const from = below(other.length)
      bytes = Buffer.concat([bytes.subarray(0, at), other.subarray(from, from + 1 + below(200)), bytes.subarray(end)])
    } else {
      const number = ['-1', '0', '1e999', '99999999999999999999', '0x', 'null', '{}', '[]'][below(8)]!
      bytes = Buffer.from(
        bytes.toString('latin1').replace(/\d+/g, (one) => (random() < 0.1 ? number : one)),
        'latin1',
      )
    }
  }
  return bytes.subarray(0, MOST_BYTES)
}

/** Tracks, character by character, the code in src/ that has run. */
function newCoverage() {
  const session = new Session()
  session.connect()
  session.post('Profiler.enable')
  session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: true })
  const seenByUrl = new Map<string, Uint8Array>()
  return {
    /** Whether something new has run since it was last asked; `keep`: it is nothing new from then on. */
    grew(keep = true): boolean {
      let grew = false
      session.post('Profiler.takePreciseCoverage', (error, taken) => {
        if (error !== null) throw error
        for (const { url, functions } of taken.result.filter(({ url }) => url.startsWith(SOURCE_URL))) {
          const ranges = functions.flatMap((one) => one.ranges)
          const seen = seenByUrl.get(url) ?? new Uint8Array()
          const now = new Uint8Array(Math.max(seen.length, ...ranges.map(({ endOffset }) => endOffset)))
          for (const { startOffset, endOffset, count } of ranges) now.fill(count > 0 ? 1 : 0, startOffset, endOffset)
          grew ||= now.some((ran, at) => ran === 1 && seen[at] !== 1)
          if (keep)
            seenByUrl.set(
              url,
              now.map((ran, at) => ran | (seen[at] ?? 0)),
            )
        }
      })
      return grew
    },
  }
}
