import { expect, test } from 'vitest'
import { zkops } from '../../helpers/cli/run.ts'
import { resync, session } from '../../helpers/commands/data-compare.ts'
import { DamagedDirectory } from '../../helpers/damage/damaged-directory.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { scenarioReleases } from '../../helpers/runner/sample.ts'
import { startEnsemble } from '../../helpers/servers/ensemble.ts'

test.runIf(FULL).each(scenarioReleases(['3.4', '3.5', '3.6', '3.7', '3.8', '3.9']))(
  '%s: no command objects to damage that the leader has replaced, or to a fresh resync',
  async (zookeeper) => {
    await using ensemble = await startEnsemble({ zookeeper, members: 3 })
    await session(ensemble.connect, async (client) => {
      for (let i = 0; i < 40; i++) await client.create(`/n${i}`, Buffer.from('value'))
    })
    const { servers } = ensemble.status
    const { id, config, logDir } = servers.find(({ state }) => state === 'following')!
    const succeed = async (...args: string[]): Promise<string> => {
      const { exitCode, stdout, stderr } = await zkops(args)
      expect(exitCode, stdout + stderr).toBe(0)
      return stdout
    }
    const compare = ['data', 'compare', ...servers.map((one) => one.config)]
    await ensemble.stop(id)
    const log = new DamagedDirectory(logDir).log()
    const from = log.record(20).at + 30
    log.zero(from, from + 512)
    await ensemble.start(id)

    expect(await succeed('data', 'doctor', config, '--zookeeper', zookeeper, '--check-history')).toContain(
      'log.end-mark',
    )
    await succeed('data', 'purge', config, '--keep', '1', '--dry-run')
    await succeed('epoch', 'check', config)
    expect(await succeed('snapshot', 'cat', config, '/n39')).toContain('value')
    await succeed(...compare)

    await resync(ensemble, id)
    await succeed(...compare)
  },
  240_000,
)
