/* The runner of the full tier, on a repository of tiny test files. */
import { execFileSync, spawnSync } from 'node:child_process'
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import { filesOfShard, parseShard } from '../../scripts/test-full/shard.ts'
import { currentSources, READERS, TEST_READERS } from '../../scripts/test-full/sources.ts'
import { ROOT } from '../helpers/cli/run.ts'
import { FULL } from '../helpers/fixtures/fixtures.ts'

const CONFIG = `import { BaseSequencer } from 'vitest/node'
class ByName extends BaseSequencer { sort(files) { return files.sort((a, b) => a.moduleId.localeCompare(b.moduleId)) } }
export default { cacheDir: 'tmp/vite', test: { sequence: { sequencer: ByName }, projects: [{ test: { maxWorkers: 1, testTimeout: 0 } }] } }`

function repository(files: Record<string, string>): string {
  const root = realpathSync(mkdtempSync(join(tmpdir(), 'zkops-test-full-')))
  onTestFinished(() => rmSync(root, { recursive: true, force: true }))
  execFileSync('git', ['init', '--quiet'], { cwd: root })
  mkdirSync(join(root, 'tmp'))
  symlinkSync(join(ROOT, 'node_modules'), join(root, 'node_modules'))
  writeFileSync(join(root, '.gitignore'), 'node_modules\ntmp\n')
  writeFileSync(join(root, 'vitest.config.mjs'), CONFIG)
  for (const [name, body] of Object.entries(files)) {
    const imports = "import fs from 'node:fs'\nimport { afterAll, test } from 'vitest'"
    writeFileSync(join(root, `${name}.test.mjs`), `${imports}\n${body}`)
  }
  execFileSync('git', ['add', '--all'], { cwd: root })
  return root
}

function run(
  root: string,
  ...args: string[]
): { status: number | null; stdout: string; stderr: string; ran: string[] } {
  const command = [join(ROOT, 'scripts/test-full/main.ts'), ...args]
  // The variable would override the single worker, on which the order of the files depends.
  const env = { ...process.env, VITEST_MAX_WORKERS: undefined }
  const { status, stdout, stderr } = spawnSync(process.execPath, command, { cwd: root, env, encoding: 'utf8' })
  return { status, stdout, stderr, ran: stdout.match(/^\w+ \w+(?=\.test\.mjs \()/gm) ?? [] }
}

const PASSES = "test('passes', () => {})"
const firstTime = (action: string): string =>
  `test('second attempt', () => { if (!fs.existsSync('tmp/tried')) { fs.writeFileSync('tmp/tried', ''); ${action} } })`

describe('shards', () => {
  test.each(['', '1', '0/2', '3/2', '1/0', '-1/2', '1.5/2', '1/2/3', ' 1/2', 'a/b'])('rejects "%s"', (text) => {
    expect(parseShard(text)).toBeUndefined()
  })

  test.each([1, 2, 4, 7])(
    '%i shards have every file once and equal shares of each project, in any input order',
    (count) => {
      const projects = ['unit', 'unit', 'servers', 'unit', 'servers', 'unit', 'hosts', 'unit']
      const files = Array.from({ length: 100 }, (_, i) => ({ moduleId: `/${i}`, project: { name: projects[i % 8]! } }))
      const split = (all: typeof files) =>
        Array.from({ length: count }, (_, i) => filesOfShard(all, parseShard(`${i + 1}/${count}`)!))
      const shards = split(files)
      expect(shards.flat()).toHaveLength(files.length)
      expect(new Set(shards.flat())).toEqual(new Set(files))
      expect(split(files.toReversed())).toEqual(shards)
      for (const name of projects) {
        const sizes = shards.map((shard) => shard.filter(({ project }) => project.name === name).length)
        expect(Math.max(...sizes) - Math.min(...sizes)).toBeLessThanOrEqual(1)
      }
    },
  )
})

describe('the inputs of a test file', () => {
  const RELEASE = 'test/e2e/release.server.test.ts'
  const TIERS = 'test/contract/tiers.test.ts'
  const ALL = ['a.test.mjs', 'b.test.mjs', RELEASE, TIERS]

  test.each([
    ['CHANGELOG.md', [RELEASE]],
    ['CONTRIBUTING.md', []],
    ['.github/workflows/ci.yml', []],
    ['tmp/ignored', []],
    ['a.test.mjs', ['a.test.mjs', TIERS]],
    ['new.test.mjs', [TIERS]],
    ['docs/CHANGELOG.md', ALL],
    ['src/new.ts', ALL],
    ['test/helpers/new.ts', ALL],
  ])('an edit of %s changes those of %j', (path, expected) => {
    const root = repository({ a: PASSES, b: PASSES })
    const before = currentSources(root)
    mkdirSync(dirname(join(root, path)), { recursive: true })
    writeFileSync(join(root, path), 'edited')
    const after = currentSources(root)
    expect(ALL.filter((file) => before.inputsOf(join(root, file)) !== after.inputsOf(join(root, file)))).toEqual(
      expected,
    )
  })

  test('include the seed, which the summary names', () => {
    const root = repository({ a: PASSES })
    const all = [{}, { ZKOPS_MODEL_SEED: '2' }, { ZKOPS_MODEL_SEED: '3' }].map((env) => currentSources(root, env))
    expect(new Set(all.map((sources) => sources.inputsOf(join(root, 'a.test.mjs')))).size).toBe(3)
    expect(all[1]!.name).toMatch(/^[0-9a-f]{12} ZKOPS_MODEL_SEED=2$/)
  })

  test('READERS lists existing tests, and all code that names one of its files', { tags: ['slow'] }, () => {
    expect([...Object.values(READERS), TEST_READERS].flat().filter((file) => !existsSync(join(ROOT, file)))).toEqual([])
    const scope = ['src', 'scripts', 'test', ':!test/fixtures', ':!scripts/test-full', ':!test/scripts/test-full*']
    // These name the index in docs/, and the scripts that only the release tests run.
    const indirect = [
      'src/support/help-pages.ts',
      'test/contract/help.test.ts',
      'scripts/package/debian.ts',
      'scripts/release/main.ts',
    ]
    for (const [path, readers] of Object.entries(READERS)) {
      const { status, stdout } = spawnSync('git', ['grep', '-lF', `'${path}`, ...scope], {
        cwd: ROOT,
        encoding: 'utf8',
      })
      expect([0, 1]).toContain(status)
      expect([...readers, ...indirect], path).toEqual(expect.arrayContaining(stdout.split('\n').filter(Boolean)))
    }
  })
})

describe('npm run test:full', { tags: ['slow'], timeout: 180_000 }, () => {
  test('runs and judges only its shard, and keeps the results after an edit of the changelog', () => {
    const root = repository({ a: PASSES, b: firstTime("throw new Error('no')"), c: PASSES })
    const first = run(root, '--shard', '1/2')
    expect(first).toMatchObject({ status: 0, ran: ['passed a', 'passed c'] })
    expect(first.stdout).toMatch(/^shard: +1\/2\n.*\nfiles: +2 done, 0 remaining$/m)
    expect(run(root, '--shard', '2/2')).toMatchObject({ status: 1, ran: ['failed b'] })
    writeFileSync(join(root, 'CHANGELOG.md'), 'edited')
    const whole = run(root)
    expect(whole).toMatchObject({ status: 0, ran: ['passed b'] })
    expect(whole.stdout).toContain('== passed after a failure\nb.test.mjs\n')
    expect(whole.stdout).not.toContain('reused:')
  })

  test.runIf(FULL).each([
    ['3/2', 'expected I/N with I from 1 to N, such as 2/4'],
    ['1/2', 'more shards than test files (1)'],
  ])('refuses --shard %s', (shard, why) => {
    expect(run(repository({ a: PASSES }), '--shard', shard)).toMatchObject({
      status: 2,
      stderr: expect.stringContaining(`invalid --shard "${shard}": ${why}`),
    })
  })

  test.runIf(FULL)('repeats only failed files, and names the skipped tests and the second attempts', () => {
    const root = repository({ a: `${PASSES}\ntest.skip('needs root')`, b: firstTime("throw new Error('no')") })
    expect(run(root)).toMatchObject({ status: 1, ran: ['passed a', 'failed b'] })
    const second = run(root)
    expect(second).toMatchObject({ status: 0, ran: ['passed b'] })
    expect(second.stdout).toContain('== skipped\na.test.mjs: needs root\n\n== passed after a failure\nb.test.mjs\n')
    expect(second.stdout).toContain('2 passed, 0 failed, 1 skipped')
    const report = JSON.parse(readFileSync(join(root, 'tmp/full-run.json'), 'utf8'))
    expect(report).toMatchObject({ success: true, numPassedTests: 2, parts: 2 })
    expect(run(root, 'a.test')).toMatchObject({ status: 0, ran: ['passed a'] })

    writeFileSync(join(root, 'new-source'), '')
    expect(run(root, '--summary')).toMatchObject({
      status: 3,
      stdout: expect.stringContaining('2 files are from other sources'),
    })
    expect(run(root, '--reuse')).toMatchObject({
      status: 0,
      ran: [],
      stdout: expect.stringContaining('reused:  2 files'),
    })
  })

  test.runIf(FULL)('keeps the finished files of a killed run', () => {
    const kill = "process.kill(process.ppid, 'SIGKILL'); process.kill(process.pid, 'SIGKILL')"
    const root = repository({ a: PASSES, b: firstTime(kill) })
    expect(run(root)).toMatchObject({ status: null, ran: ['passed a'] })
    expect(run(root)).toMatchObject({ status: 0, ran: ['passed b'] })
  })

  test.runIf(FULL)('counts errors outside of tests as failures', () => {
    const root = repository({
      a: "throw new Error('not loaded')",
      b: `${PASSES}\nafterAll(() => { throw new Error('hook') })`,
      c: "test('rejects', async () => { Promise.reject(new Error('unhandled')); await new Promise((done) => setTimeout(done, 50)) })",
      d: "test('crashes', () => process.kill(process.pid, 'SIGKILL'))",
    })
    expect(run(root)).toMatchObject({ status: 1, ran: ['failed a', 'failed b', 'failed c', 'failed d'] })
  })

  test.runIf(FULL)(
    'interrupts a file at the limit, runs its hooks, and leaves the other files for the next part',
    () => {
      const hangs = `${firstTime('return new Promise(() => {})')}\nafterAll(() => fs.writeFileSync('tmp/stopped', ''))`
      const root = repository({ a: hangs, b: PASSES })
      const first = run(root, '--minutes', '0.5')
      expect(first).toMatchObject({ status: 3, ran: [expect.stringMatching(/^(failed|interrupted) a$/)] })
      expect(readFileSync(join(root, 'tmp/stopped'), 'utf8')).toBe('')
      expect(run(root).status).toBe(0)
    },
  )

  test.runIf(FULL)('starts no file that took longer than the time that is left', () => {
    const root = repository({ a: "test('waits', () => new Promise((done) => setTimeout(done, 11_000)))", b: PASSES })
    run(root, 'b.test')
    const path = join(root, 'tmp/full-run/b.test.mjs.json')
    writeFileSync(path, JSON.stringify({ ...JSON.parse(readFileSync(path, 'utf8')), startTime: 0, inputs: 'older' }))
    expect(run(root, '--minutes', '1')).toMatchObject({ status: 3, ran: ['passed a'] })
    expect(run(root, '--minutes', '1')).toMatchObject({ status: 0, ran: ['passed b'] })
  })
})
