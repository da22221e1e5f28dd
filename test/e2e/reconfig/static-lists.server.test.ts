import { appendFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { zkops } from '../../helpers/cli/run.ts'
import { session } from '../../helpers/commands/data-compare.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { startEnsemble } from '../../helpers/servers/ensemble.ts'

test.runIf(FULL)('the outdated /zookeeper/config of a leader is not mistaken for its server list', async () => {
  const properties = { reconfigEnabled: 'false', '4lw.commands.whitelist': 'srvr' }
  await using ensemble = await startEnsemble({ adminServer: true, properties })
  const { servers } = ensemble.status
  await ensemble.kill()
  for (const { config } of servers) appendFileSync(`${config}.dynamic`, '\nserver.4=127.0.0.1:1:2:observer\n')
  const leader = (await ensemble.start()).servers.find(({ state }) => state === 'leading')!
  const stored = await session(`127.0.0.1:${leader.clientPort}`, (client) => client.get('/zookeeper/config'))
  expect(`${stored}`).not.toContain('server.4')

  // The leader's list comes from its AdminServer, whose first response is slow on a busy machine.
  const { stdout } = await zkops(['reconfig', 'show', '--ensemble', ensemble.status.name, '--timeout', '60s', '--json'])
  const shown = JSON.parse(stdout)
  expect(shown.servers.map(({ id }) => id)).toEqual([1, 2, 3, 4])
  expect(
    shown.findings.map(({ code }) => code),
    stdout,
  ).not.toContain('reconfig.members-differ')
})
