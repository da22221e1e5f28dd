/* Each supported way to install gives a program that works offline and live, outside the checkout. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { ROOT, run } from '../helpers/cli/run.ts'
import { createReconfigRunner } from '../helpers/commands/reconfig.ts'
import { FULL } from '../helpers/fixtures/fixtures.ts'
import { startEnsemble } from '../helpers/servers/ensemble.ts'

const GIT_URL = `git+file://${ROOT}`

async function succeed(command, args, options) {
  const { exitCode, stdout, stderr } = await run(command, args, options)
  expect(exitCode, `${stdout}${stderr}`).toBe(0)
  return stdout
}

/** Each installs into `cwd` and returns the path of the program. */
const WAYS = {
  async 'the tarball with --ignore-scripts'(cwd) {
    const packed = await succeed('npm', ['pack', '--json', '--ignore-scripts', '--pack-destination', cwd], {
      cwd: ROOT,
    })
    const tarball = join(cwd, JSON.parse(packed)[0].filename)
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
const ways = Object.keys(WAYS).filter((way) => FULL || !way.includes('git'))

test.each(ways)('%s runs log dump, znode ls and reconfig add', { timeout: 1_200_000 }, async (way) => {
  const folder = mkdtempSync(join(tmpdir(), 'zkops-install-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const cwd = join(folder, 'user')
  mkdirSync(cwd)
  const zkops = await WAYS[way](cwd)
  const log = join(ROOT, 'test/fixtures/examples/log.185')
  expect(await succeed(zkops, ['log', 'dump', log], { cwd })).toContain('0x185')

  await using ensemble = await startEnsemble({ members: 1, adminServer: true })
  await using user = await createReconfigRunner(ensemble, '3.9.7', folder)
  const options = { cwd, env: user.env }
  expect(await succeed(zkops, ['znode', 'ls', '/', ...user.access], options)).toContain('zookeeper')
  const joiner = await user.joiner(2, 'observer')
  // A server that is not a member yet may report either mode.
  await joiner.reach('observer', 'follower')
  await succeed(
    zkops,
    ['reconfig', 'add', joiner.line, ...user.inventory(joiner), '--auth-user', 'super', '--execute'],
    options,
  )
  expect(await user.members()).toBe('1 2o')
})
