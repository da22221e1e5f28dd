/* Each supported way to install gives a program that works offline and live, outside the checkout. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { type CliResult, ROOT, run } from '../helpers/cli/run.ts'
import { createReconfigRunner } from '../helpers/commands/reconfig.ts'
import { FULL } from '../helpers/fixtures/fixtures.ts'
import { createPathDirectory } from '../helpers/programs/required.ts'
import { startEnsemble } from '../helpers/servers/ensemble.ts'

let folder: string
let tarball: string

/** Packs the package and installs it as users do, on a machine that cannot compile the native client. */
beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'zkops-package-'))
  const packed = await run('npm', ['pack', '--json', '--ignore-scripts', '--pack-destination', folder], { cwd: ROOT })
  expect(packed.exitCode, packed.stderr).toBe(0)
  tarball = join(folder, JSON.parse(packed.stdout)[0].filename)
  mkdirSync(join(folder, 'user'))
  writeFileSync(join(folder, 'user/package.json'), '{"private":true}')
  const installed = await run('npm', ['install', '--no-audit', '--prefer-offline', tarball], {
    cwd: join(folder, 'user'),
    env: { PATH: createPathDirectory(join(folder, 'path'), ['node', 'npm', 'sh']) },
  })
  expect(installed.exitCode, installed.stderr).toBe(0)
  expect(installed.stderr).not.toMatch(/gyp|error/i)
}, 300_000)
afterAll(() => rmSync(folder, { recursive: true }))

const installedProgram = (): string => join(folder, 'user/node_modules/.bin/zkops')
const zkops = (...args: string[]): Promise<CliResult> => run(installedProgram(), args, { cwd: join(folder, 'user') })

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

const GIT_URL = `git+file://${ROOT}`

async function succeed(command, args, options) {
  const { exitCode, stdout, stderr } = await run(command, args, options)
  expect(exitCode, `${stdout}${stderr}`).toBe(0)
  return stdout
}

/** Each returns the path of the program. All but the first, which is the shared installation, install into `cwd`. */
const WAYS = {
  'the tarball without a compiler': () => installedProgram(),
  async 'the tarball with --ignore-scripts'(cwd) {
    await succeed('npm', ['install', '-g', '--prefix', cwd, '--no-audit', '--ignore-scripts', tarball], { cwd })
    return join(cwd, 'bin/zkops')
  },
  async 'a git URL as a dependency'(cwd) {
    writeFileSync(join(cwd, 'package.json'), '{"private":true}')
    await succeed('npm', ['install', '--no-audit', '--omit=optional', GIT_URL], { cwd })
    return join(cwd, 'node_modules/.bin/zkops')
  },
  async 'a git URL with -g --install-links'(cwd) {
    await succeed('npm', ['install', '-g', '--install-links', '--prefix', cwd, '--no-audit', GIT_URL], { cwd })
    return join(cwd, 'bin/zkops')
  },
}

// An installation from git builds the last commit, which takes minutes.
const ways = Object.keys(WAYS).slice(0, FULL ? undefined : 1)

test.each(ways)('%s runs log dump, znode ls and reconfig add', { timeout: 1_200_000 }, async (way) => {
  const directory = mkdtempSync(join(tmpdir(), 'zkops-install-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const cwd = join(directory, 'user')
  mkdirSync(cwd)
  const program = await WAYS[way](cwd)
  const log = join(ROOT, 'test/fixtures/examples/log.185')
  expect(await succeed(program, ['log', 'dump', log], { cwd })).toContain('0x185')

  await using ensemble = await startEnsemble({ members: 1, adminServer: true })
  await using user = await createReconfigRunner(ensemble, '3.9.7', directory)
  const options = { cwd, env: user.env }
  expect(await succeed(program, ['znode', 'ls', '/', ...user.access], options)).toContain('zookeeper')
  const joiner = await user.joiner(2, 'observer')
  // A server that is not a member yet may report either mode.
  await joiner.reach('observer', 'follower')
  await succeed(
    program,
    ['reconfig', 'add', joiner.line, ...user.inventory(joiner), '--auth-user', 'super', '--execute'],
    options,
  )
  expect(await user.members()).toBe('1 2o')
})
