/*
 * What streams needs no more memory for more znodes, however they are packed, and a small file cannot make it need more.
 * Where the memory that WebAssembly can have ends (4 GiB, here 12.5 MiB): what needs the whole tree says so, what streams
 * works all the same.
 */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { create, creates, log, writeOldFile } from '../../helpers/builders/log.ts'
import { BASE, COMPRESSIONS, node, snappy, snapshot } from '../../helpers/builders/snapshot.ts'
import { peakMemoryMiB, STREAMING_LIMIT_MIB } from '../../helpers/cli/peak-memory.ts'
import { zkops } from '../../helpers/cli/run.ts'
import { FIXTURES, FULL } from '../../helpers/fixtures/fixtures.ts'
import { sampled } from '../../helpers/runner/sample.ts'

const NODES = 100_000
const LIMITED = { nodeArgs: ['--wasm-max-mem-pages=200'] }

let folder: string
let file: string
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'zkops-memory-'))
  mkdirSync(join(folder, 'version-2'))
  file = join(folder, 'version-2/snapshot.1')
  const nodes = Array.from({ length: NODES }, (_, i) => node(`/n${i}`, { data: 'value' }))
  writeFileSync(file, snapshot([...BASE, ...nodes]))
})
afterAll(() => rmSync(folder, { recursive: true }))

const WHOLE_TREE = [
  ['show', []],
  ['ls', []],
  ['cat', ['/n1']],
  ['stat', ['/n1']],
  ['tree', []],
  ['find', []],
  ['shell', []],
  ['build', ['--output', 'built', '--dry-run']],
] as const

const STREAMING = [
  ['verify', [], 'valid: a server loads it'],
  ['dump', ['--format', 'csv'], '/n99999'],
  ['du', ['--ncdu', 'tree.ncdu'], '/n'],
  ['lint', [], '100,003 znodes'],
  ['convert', ['--output', 'converted', '--execute', '--verbose'], '100003 znodes, checksums match'],
] as const

describe('the whole tree', { tags: ['slow'] }, () => {
  test.each(sampled(WHOLE_TREE, 4))('snapshot %s reports the lack of memory and exits with 3', async (name, more) => {
    const place = name === 'build' ? folder : file
    const { exitCode, stdout, stderr } = await zkops(['snapshot', name, place, ...more], { cwd: folder, ...LIMITED })
    expect({ exitCode, stdout }).toEqual({ exitCode: 3, stdout: '' })
    expect(stderr).toMatch(/^error: the tree does not fit in memory: .*\n.*snapshot verify, dump, du, lint/)
  })

  test('reports the error as JSON', async () => {
    const { exitCode, stdout } = await zkops(['snapshot', 'ls', '--json', file], LIMITED)
    expect([exitCode, JSON.parse(stdout)]).toMatchObject([3, { error: { code: 'input.too-large' } }])
  })

  test('also fails if only the replay makes it too large', async () => {
    const place = join(folder, 'grown')
    mkdirSync(place)
    writeFileSync(join(place, 'snapshot.1'), snapshot(BASE))
    writeOldFile(join(place, 'log.2'), log([create(2n, '/n'), ...creates(NODES, 3n)]))
    const { exitCode, stderr } = await zkops(['snapshot', 'show', place], LIMITED)
    expect([exitCode, stderr]).toEqual([3, expect.stringContaining('does not fit in memory')])
  })
})

test.each(STREAMING)('snapshot %s can still read it', { tags: ['slow'] }, async (name, more, shows) => {
  const { exitCode, stdout } = await zkops(['snapshot', name, file, ...more], { cwd: folder, ...LIMITED })
  expect([exitCode, stdout.includes(shows)]).toEqual([name === 'lint' ? 1 : 0, true])
})

test('snapshot diff compares two snapshots that do not fit in memory', { tags: ['slow'] }, async () => {
  // The comparison has a cache of 16 MiB, so it gets 20 MiB and a larger snapshot.
  const limited = { nodeArgs: ['--wasm-max-mem-pages=320'] }
  const larger = join(folder, 'snapshot.2')
  writeFileSync(larger, snapshot([...BASE, ...Array.from({ length: 2 * NODES }, (_, i) => node(`/n${i}`))]))
  expect((await zkops(['snapshot', 'show', larger], limited)).stderr).toContain('does not fit in memory')
  const { exitCode, stdout } = await zkops(['snapshot', 'diff', larger, larger], limited)
  expect([exitCode, stdout]).toEqual([0, expect.stringContaining('0 added, 0 removed, 0 changed')])
})

test('snapshot du needs no more memory for a root with very many children', { tags: ['slow'] }, async () => {
  // Node's own memory differs between its releases, so the peak is compared with that for an empty tree.
  const empty = join(folder, 'empty')
  writeFileSync(empty, snapshot(BASE))
  const base = await peakMemoryMiB(0, 'snapshot', 'du', empty)
  expect((await peakMemoryMiB(0, 'snapshot', 'du', file)) - base).toBeLessThan(25)
})

test.each([['verify'], ['salvage']])(
  'snapshot %s allocates no memory for a damaged length',
  { tags: ['slow'] },
  async (name) => {
    const damaged = join(folder, 'damaged/snapshot.1')
    mkdirSync(join(folder, 'damaged'), { recursive: true })
    const nodes = Array.from({ length: NODES }, (_, i) => node(`/app/n${i}`, { data: 'v'.repeat(800) }))
    const bytes = snapshot([...BASE, node('/app'), ...nodes])
    bytes.writeInt32BE(60 << 20, bytes.indexOf('/app/n77') + '/app/n77'.length)
    writeFileSync(damaged, bytes)
    const flags = name === 'salvage' ? ['--output', join(folder, 'salvaged'), '--execute'] : []
    const [exitCode, most] = name === 'verify' ? [1, STREAMING_LIMIT_MIB] : [0, STREAMING_LIMIT_MIB + 10]
    // not the 60 MiB that the length claims
    expect(await peakMemoryMiB(exitCode, 'snapshot', name, damaged, ...flags)).toBeLessThan(most)
  },
)

describe.each(COMPRESSIONS.filter(([end]) => FULL || end === '.gz'))('compressed as "%s"', (end, pack) => {
  let small: string
  let large: string
  beforeAll(() => {
    small = join(folder, `small${end}`)
    large = join(folder, `large${end}`)
    const nodes = (count: number) =>
      Array.from({ length: count }, (_, i) => node(`/app/n${i}`, { data: 'v'.repeat(500) }))
    writeFileSync(small, pack(snapshot([...BASE, node('/app'), ...nodes(NODES / 5)])))
    writeFileSync(large, pack(snapshot([...BASE, node('/app'), ...nodes(NODES)])))
  }, 60_000)

  test.each([
    ['verify', []],
    ['dump', ['--format', 'jsonl']],
    ['du', ['--ncdu', 'tree.ncdu']],
    ['lint', []],
    ['convert', ['--prune', '/app/n1', '--output', 'pruned', '--dry-run']],
  ])('snapshot %s needs no more memory for more znodes', { tags: ['slow'] }, async (name, more) => {
    const flags = more.map((flag) => (flag === 'tree.ncdu' ? join(folder, flag) : flag))
    // lint reports the open ACL of these znodes.
    const exitCode = name === 'lint' ? 1 : 0
    const little = await peakMemoryMiB(exitCode, 'snapshot', name, small, ...flags)
    const much = await peakMemoryMiB(exitCode, 'snapshot', name, large, ...flags)
    expect(much).toBeLessThan(STREAMING_LIMIT_MIB)
    expect(much).toBeLessThan(little * 1.2)
  })
})

describe('a file with an extreme compression ratio', () => {
  const zeros = Buffer.alloc(8 << 20)
  const TIMES = FULL ? 64 : 16
  const head = readFileSync(join(FIXTURES, 'examples/snapshot.184')).subarray(0, 16)
  const ints = (...values: readonly number[]): Buffer => {
    const bytes = Buffer.alloc(4 * values.length)
    for (const [i, value] of values.entries()) bytes.writeInt32BE(value, 4 * i)
    return bytes
  }
  // sessions, access lists, length of a path
  test.each([
    ['nothing', Buffer.alloc(0)],
    ['as many sessions', Buffer.concat([head, ints(2 ** 31 - 1)])],
    ['a path as long', Buffer.concat([head, ints(0, 0, 2 ** 31 - 1)])],
    ['a path as long as is believed', Buffer.concat([head, ints(0, 0, 60 << 20)])],
    ['a value as long', Buffer.concat([head, ints(0, 0, 0, 2 ** 31 - 1)])],
  ])('%s is declared but only zeros follow', { tags: ['slow'] }, async (_name, front) => {
    const packed = [
      [gzipSync(front), gzipSync(zeros), '.gz'],
      [snappy(front), snappy(zeros), '.snappy'],
    ] as const
    for (const [first, rest, end] of FULL || front.length === 0 ? packed : packed.slice(0, 1)) {
      const bomb = join(folder, `snapshot.2${end}`)
      writeFileSync(bomb, Buffer.concat([first, ...Array.from({ length: TIMES }, () => rest)]))
      expect((await zkops(['snapshot', 'verify', bomb])).exitCode).toBe(1)
      expect(await peakMemoryMiB(1, 'snapshot', 'verify', bomb)).toBeLessThan(STREAMING_LIMIT_MIB)
    }
  })
})
