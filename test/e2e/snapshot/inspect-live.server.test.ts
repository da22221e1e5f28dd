import { expect, test } from 'vitest'
import { fourLetterCommand } from '../../../src/net/admin/four-letter.ts'
import { showSnapshot } from '../../../src/operations/snapshot/show.ts'
import { isAtLeast } from '../../../src/sandbox/releases.ts'
import { noProgress } from '../../../src/support/progress.ts'
import { RELEASES, runJava } from '../../helpers/oracles/zookeeper.ts'
import { scenarioReleases } from '../../helpers/runner/sample.ts'
import { startEnsemble } from '../../helpers/servers/ensemble.ts'

test.each(scenarioReleases(RELEASES, ['3.9.7']))('%s: the zxid and znode count match srvr', async (version) => {
  await using ensemble = await startEnsemble({
    zookeeper: version,
    members: 0,
    properties: { tickTime: 500, extendedTypesEnabled: 'true', snapCount: 40 },
  })
  const client = version.startsWith('3.4') ? '3.5.10' : version
  await runJava(client, 'Workload', [ensemble.connect, version, 'all', 'nowait'])
  // sessions of the workload may still expire
  const { dataDir, logDir, clientPort } = ensemble.status.servers[0]!
  let said: string | undefined
  for (let next = ''; next !== said;) {
    said = next
    await new Promise((resolve) => setTimeout(resolve, 1000))
    const text = await fourLetterCommand('127.0.0.1', clientPort, 'srvr', { timeoutMs: 10_000 })
    next = `${/Zxid: \S+/.exec(text)} ${/Node count: \d+/.exec(text)}`
  }
  await ensemble.kill()
  const shown = await showSnapshot({
    location: dataDir,
    logDir,
    juteMaxbuffer: 1_048_575,
    signal: new AbortController().signal,
    progress: noProgress,
  })
  expect(`Zxid: 0x${shown.zxid!.toString(16)} Node count: ${shown.nodes}`).toBe(said)
  expect(shown.findings.filter(({ severity }) => severity === 'error')).toEqual([])
  const proved = isAtLeast(version, '3.6')
  expect(shown.proof === null).toBe(!proved)
  if (proved) expect(shown.proof).toMatchObject({ firstMismatch: null })
})
