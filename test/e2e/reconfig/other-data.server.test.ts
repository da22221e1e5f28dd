/* A member with other data gets no vote and is not made the leader. */
import { cpSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { createJoiners } from '../../helpers/commands/config-joiner.ts'
import { divergence, loseTransactions, resync, session, underWrites } from '../../helpers/commands/data-compare.ts'
import { createReconfigRunner } from '../../helpers/commands/reconfig.ts'
import { idOfState, pids, roll } from '../../helpers/commands/roll.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { scenarioReleases } from '../../helpers/runner/sample.ts'
import { startEnsemble } from '../../helpers/servers/ensemble.ts'
import { startServer } from '../../helpers/servers/server.ts'

vi.setConfig({ testTimeout: 500_000 })

const REFUSED = { exitCode: 5, result: { refused: { code: 'refused.data-differs' } } }

const fill = (connect: string, prefix: string, count: number) =>
  session(connect, (client) => Promise.all(Array.from({ length: count }, (_, i) => client.create(prefix + i, null))))

test.runIf(FULL)('a joiner with the tree of another ensemble', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'zkops-other-data-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  await using trial = await startEnsemble({ members: 1 })
  await fill(trial.connect, '/trial', 30)
  await trial.stop()
  await using ensemble = await startEnsemble({ members: 3 })
  await fill(ensemble.connect, '/app', 80)
  await using user = await createReconfigRunner(ensemble, '3.9.7', folder)
  const made = (await createJoiners(ensemble, '3.9.7', folder, [4], 'participant'))[0]!
  const { dataDir, logDir } = trial.status.servers[0]!
  for (const [from, to] of Object.entries({ [dataDir]: 'data', [logDir]: 'log' })) {
    cpSync(join(from, 'version-2'), join(folder, '4', to, 'version-2'), { recursive: true })
  }
  // The joiner's last zxid is within the leader's log, so it gets a DIFF and keeps its tree.
  await using joiner = await startServer({ version: '3.9.7', ...made })
  await joiner.reach('follower')
  const line = `server.4=${made.value}`
  const { result } = await user.refused('refused.data-differs', 'add', line)
  expect(result.refused!.why).toMatch(/server 4 differs.*ensemble divergence --trees.*--accept data-differs/)
  await underWrites(ensemble.connect, () => user.refused('refused.data-differs', 'add', line))
  expect(await user.members()).toBe('1 2 3')

  await user.done('add', line, '--accept', 'data-differs')
  const compared = await divergence(ensemble.connect, '--trees')
  expect(compared.codes).toEqual(expect.arrayContaining(['divergence.exclusive 1', 'divergence.exclusive 4']))
  expect(compared.stdout).not.toMatch(/resync/i)
  user.commands.restart = 'exit 1'
  const access = user.inventory({ ...joiner, ...made, line })
  expect(await roll(ensemble, ['restart', '--execute'], { access, env: user.env })).toMatchObject(REFUSED)
  await user.refused('refused.data-differs', 'remove', String(await user.follower()))
  await user.done('remove', '4')
  expect(await roll(ensemble, ['restart', '--dry-run'])).toMatchObject({ exitCode: 0, result: { refused: null } })
})

test.each(scenarioReleases(['3.4', '3.9']))(
  '%s with default settings: a roll is refused until a resync',
  async (zookeeper) => {
    const properties = zookeeper === '3.4' ? {} : { '4lw.commands.whitelist': 'srvr' }
    await using ensemble = await startEnsemble({ zookeeper, members: 3, properties })
    const victim = await idOfState(ensemble, 'following')
    await fill(ensemble.connect, '/app', 3)
    await session(ensemble.connect, (client) => client.set('/app0', Buffer.from('NEW')))
    await fill(ensemble.connect, '/later', 3)
    await loseTransactions(ensemble, victim, 'setData /app0')
    const access = ['--ensemble', ensemble.status.name]
    const restart = (...args: string[]) => roll(ensemble, ['restart', '--settle', '0s', ...args], { access })
    const before = await pids(ensemble)
    expect(await restart('--execute')).toMatchObject(REFUSED)
    expect(await pids(ensemble)).toEqual(before)
    expect(await restart('--dry-run', '--accept', 'data-differs')).toMatchObject({ exitCode: 0 })
    if (!FULL) return
    expect(await restart('--execute', '--servers', String(victim))).toMatchObject({ exitCode: 0 })
    await resync(ensemble, victim)
    const rolled = await underWrites(ensemble.connect, () => restart('--execute'))
    expect(rolled, rolled.text).toMatchObject({ exitCode: 0, result: { outcome: 'done' } })
  },
)
