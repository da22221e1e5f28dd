import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { type CliResult, ROOT, run } from '../helpers/cli/run.ts'
import { createPathDirectory } from '../helpers/programs/required.ts'

const MOST_PACKED_BYTES = 2_750_000

let folder: string
let files: readonly string[]
let size: number

/** Packs the package and installs it as users do, on a machine that cannot compile the native client. */
beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'zkops-package-'))
  const packed = await run('npm', ['pack', '--json', '--ignore-scripts', '--pack-destination', folder], { cwd: ROOT })
  expect(packed.exitCode, packed.stderr).toBe(0)
  const [tarball] = JSON.parse(packed.stdout) as { filename: string; size: number; files: { path: string }[] }[]
  size = tarball!.size
  files = tarball!.files.map(({ path }) => path)
  mkdirSync(join(folder, 'user'))
  writeFileSync(join(folder, 'user/package.json'), '{"private":true}')
  const installed = await run('npm', ['install', '--no-audit', join(folder, tarball!.filename)], {
    cwd: join(folder, 'user'),
    env: { PATH: createPathDirectory(join(folder, 'path'), ['node', 'npm', 'sh']) },
  })
  expect(installed.exitCode, installed.stderr).toBe(0)
  expect(installed.stderr).not.toMatch(/gyp|error/i)
}, 300_000)
afterAll(() => rmSync(folder, { recursive: true }))

const zkops = (...args: string[]): Promise<CliResult> =>
  run(join(folder, 'user/node_modules/.bin/zkops'), args, { cwd: join(folder, 'user') })

const TOP = ['LICENSE', 'README.md', 'bin', 'dist', 'oclif.manifest.json', 'package.json', 'templates']
/** In dist/. */
const BUILT = /^dist\/([^.]+\.c?js|docs\/.+\.md|man\/.+\.\d|THIRD-PARTY-LICENSES)$/

test('the tarball contains only runtime files and documentation', () => {
  expect([...new Set(files.map((file) => file.split('/', 1)[0]!))].sort()).toEqual(TOP)
  expect(files.filter((file) => file.startsWith('bin/'))).toEqual(['bin/run.js'])
  expect(files.filter((file) => file.startsWith('dist/') && !BUILT.test(file))).toEqual([])
  expect(size).toBeLessThan(MOST_PACKED_BYTES)
})

describe('installed from the tarball', () => {
  test('prints the version', async () => {
    const { version } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as { version: string }
    expect((await zkops('--version')).stdout).toContain(`zkops/${version} `)
  })

  test('log dump matches the golden output', async () => {
    const log = join(ROOT, 'test/fixtures/examples/log.185')
    const { exitCode, stdout, stderr } = await zkops('log', 'dump', '--format', 'jsonl', log)
    expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: '' })
    const expected = readFileSync(join(ROOT, 'test/fixtures/examples/golden/log.185.jsonl'), 'utf8').trim().split('\n')
    expect(
      stdout
        .trim()
        .split('\n')
        .map((line) => JSON.parse(line)),
    ).toEqual(expected.map((line) => ({ file: log, ...JSON.parse(line) })))
  })

  test('log verify finds the log clean', async () => {
    const { exitCode, stdout } = await zkops('log', 'verify', '--json', join(ROOT, 'test/fixtures/examples/log.1'))
    expect(exitCode).toBe(0)
    expect(JSON.parse(stdout)).toMatchObject({ verdict: 'clean' })
  })

  test('includes the help and the schemas', async () => {
    expect((await zkops('help', 'log', 'dump')).stdout).toContain('EXAMPLES')
    expect(JSON.parse((await zkops('schema', 'log', 'verify')).stdout)).toHaveProperty('$schema')
  })
})
