/* The runner of the full tier, on a repository of tiny test files. */
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import { ROOT } from '../helpers/cli/run.ts'
import { FULL } from '../helpers/fixtures/fixtures.ts'

const CONFIG = `import { BaseSequencer } from 'vitest/node'
class ByName extends BaseSequencer { sort(files) { return files.sort((a, b) => a.moduleId.localeCompare(b.moduleId)) } }
export default { cacheDir: 'tmp/vite', test: { sequence: { sequencer: ByName }, projects: [{ test: { maxWorkers: 1, testTimeout: 0 } }] } }`

function repository(files: Record<string, string>): string {
  const root = realpathSync(mkdtempSync(join(tmpdir(), 'zkops-test-full-')))
  onTestFinished(() => rmSync(root, { recursive: true, force: true }))
  execFileSync('git', ['init', '--quiet'], { cwd: root })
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

function run(root: string, ...args: string[]): { status: number | null; stdout: string; ran: string[] } {
  const command = ['--import', 'tsx', join(ROOT, 'scripts/test-full/main.ts'), ...args]
  const { status, stdout } = spawnSync(process.execPath, command, { cwd: root, encoding: 'utf8' })
  return { status, stdout, ran: stdout.match(/^\w+ \w+(?=\.test\.mjs \()/gm) ?? [] }
}

const PASSES = "test('passes', () => {})"
const firstTime = (action: string): string =>
  `test('second attempt', () => { if (!fs.existsSync('tmp/tried')) { fs.writeFileSync('tmp/tried', ''); ${action} } })`

describe('npm run test:full', { tags: ['slow'], timeout: 180_000 }, () => {
  test('repeats only failed files, and names the skipped tests and the second attempts', () => {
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

  test('keeps the finished files of a killed run', () => {
    const kill = "process.kill(process.ppid, 'SIGKILL'); process.kill(process.pid, 'SIGKILL')"
    const root = repository({ a: PASSES, b: firstTime(kill) })
    expect(run(root)).toMatchObject({ status: null, ran: ['passed a'] })
    expect(run(root)).toMatchObject({ status: 0, ran: ['passed b'] })
  })

  test('counts errors outside of tests as failures', () => {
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
    writeFileSync(path, JSON.stringify({ ...JSON.parse(readFileSync(path, 'utf8')), startTime: 0, sources: 'older' }))
    expect(run(root, '--minutes', '1')).toMatchObject({ status: 3, ran: ['passed a'] })
    expect(run(root, '--minutes', '1')).toMatchObject({ status: 0, ran: ['passed b'] })
  })
})
