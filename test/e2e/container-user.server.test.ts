/* A user id without a passwd entry, as OpenShift and `docker run --user` assign. Changing to one needs root. */
import { chmodSync } from 'node:fs'
import { expect, test } from 'vitest'
import { BIN, type CliResult, run } from '../helpers/cli/run.ts'
import { startEnsemble } from '../helpers/servers/ensemble.ts'
import { scratch } from '../helpers/servers/secured-ensemble.ts'

const asStranger = (args: readonly string[], env: readonly string[]): Promise<CliResult> =>
  run(
    'setpriv',
    ['--reuid=100777', '--regid=0', '--clear-groups', 'env', '-i', ...env, process.execPath, BIN, ...args],
    { cwd: '/' },
  )

const canRun = process.getuid?.() === 0 && (await asStranger(['--version'], []).catch(() => null))?.exitCode === 0

test.runIf(canRun)('an arbitrary user id works with and without HOME', { timeout: 180_000 }, async () => {
  await using server = await startEnsemble({ members: 0 })
  const files = scratch()
  const jaas = files.write('jaas', 'Client { a.DigestLoginModule required username="ops" password="x"; };')
  chmodSync(files.path, 0o777)
  chmodSync(jaas, 0o644)
  const connect = ['--connect', server.connect, '--timeout', '60s']
  const create = ['znode', 'create', '/a', '--execute', ...connect]
  for (const env of [[], ['HOME=/']]) {
    expect(await asStranger(['help', 'live'], env)).toMatchObject({ exitCode: 0, stderr: '' })
    expect((await asStranger(['znod', 'ls'], env)).exitCode).toBe(2)
    expect((await asStranger(['znode', 'ls', '--jaas', jaas, ...connect], env)).stderr).toContain('SASL is not enabled')
    expect(await asStranger(create, env)).toMatchObject({
      exitCode: 3,
      stderr: expect.stringMatching(/undo files[\s\S]*XDG_STATE_HOME/),
    })
  }
  expect((await asStranger(create, [`XDG_STATE_HOME=${files.path}`])).exitCode).toBe(0)
})
