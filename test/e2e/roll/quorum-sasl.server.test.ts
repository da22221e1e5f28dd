/* Quorum SASL is switched on by the rolls that the refusal and the warning about fips-mode print. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { roll } from '../../helpers/commands/roll.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'
import { startEnsemble } from '../../helpers/servers/ensemble.ts'

const EXECUTE = ['--settle', '300ms', '--execute']
const JAAS = `QuorumServer { org.apache.zookeeper.server.auth.DigestLoginModule required user_peer="secret"; };
QuorumLearner { org.apache.zookeeper.server.auth.DigestLoginModule required username="peer" password="secret"; };
`

test.runIf(FULL)('one step is refused, and the printed phases succeed', { timeout: 240_000 }, async () => {
  const jaas = join(scratchDirectory(), 'jaas.conf')
  writeFileSync(jaas, `${JAAS}Server { org.apache.zookeeper.server.auth.DigestLoginModule required; };\n`)
  await using ensemble = await startEnsemble({
    zookeeper: '3.9.7',
    jvmFlags: [`-Djava.security.auth.login.config=${jaas}`],
  })
  const all = ['enableSasl', 'learnerRequireSasl', 'serverRequireSasl'].map((key) => `quorum.auth.${key}=true`)
  const { result } = await roll(ensemble, ['config', ...all.flatMap((setting) => ['--set', setting]), ...EXECUTE])
  const printed = result.refused.why.match(/(?<=--set )\S+/g)
  expect(printed).toEqual(all)
  const first = await roll(ensemble, ['config', '--set', printed[0], '--dry-run'])
  const { message } = first.result.findings.find(({ code }) => code === 'roll.upgrade-sasl')
  for (const setting of [message.match(/--set ([\w=-]+)/)[1], ...printed]) {
    const { exitCode, text } = await roll(ensemble, ['config', '--set', setting, ...EXECUTE])
    expect(exitCode, text).toBe(0)
  }
})
