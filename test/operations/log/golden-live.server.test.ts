import { describe, expect, test } from 'vitest'
import { dump } from '../../helpers/commands/log-dump.ts'
import { FULL, fixtureLogs, golden, recorded, seeded } from '../../helpers/fixtures/fixtures.ts'
import { dumpWithServer, RELEASES, runJava } from '../../helpers/oracles/zookeeper.ts'
import { startEnsemble } from '../../helpers/servers/ensemble.ts'

// The recorded readings of every line are compared in golden.test.ts.
describe.each(FULL ? RELEASES : ['3.9.7'])('%s, live', (version) => {
  // with the reader's default flags a digest without a path list reads differently
  const logs = fixtureLogs().filter(
    (log) => log.version === recorded(version) && !log.name.includes('close-session-off'),
  )

  test('the committed readings match the output of the server classes', async () => {
    const random = seeded(Number(version.replaceAll('.', '')))
    const sample = FULL ? logs : [logs[Math.floor(random() * logs.length)]!]
    for (const log of sample) expect(await dumpWithServer(version, log.file), log.name).toEqual(golden(log))
  })

  test('reads a log that a server still has open as the server classes do', async () => {
    await using ensemble = await startEnsemble({
      zookeeper: version,
      members: 0,
      // A slow fsync would outlast the short session timeouts of the workload.
      properties: { tickTime: 500, extendedTypesEnabled: 'true', forceSync: 'no' },
      jvmFlags: ['-Dznode.container.checkIntervalMs=300'],
    })
    // the client of 3.4 does not connect under Java 14 and later
    const client = version.startsWith('3.4') ? '3.5.10' : version
    await runJava(client, 'Workload', [ensemble.connect, version, 'all'])
    const [server] = ensemble.status.servers
    const theirs = await dumpWithServer(version, `${server!.logDir}/version-2/log.1`)
    expect(theirs.length).toBeGreaterThan(55)
    const { records, findings, readable } = await dump([server!.logDir])
    expect({ findings, readable }).toEqual({ findings: [], readable: true })
    // sessions that expire meanwhile are written, too
    expect(records.slice(0, theirs.length).map(({ file, ...rest }) => rest)).toEqual(theirs)
  })
})
