/* A few incidents are provoked again, to check the recordings and the unedited logs of running servers. */
import { expect, test } from 'vitest'
import { lineOf, resolveRelease } from '../../../src/sandbox/releases.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { diagnosePaths } from '../../helpers/fixtures/server-logs.ts'
import { Cluster } from '../../helpers/incidents/cluster.ts'
import { INCIDENTS, RECORDED_RELEASES } from '../../helpers/incidents/index.ts'

const NAMES = ['epoch-accepted', 'oversized-request', 'log-checksum']
const CASES = RECORDED_RELEASES.map((version) => resolveRelease(lineOf(version))).flatMap((version, i) =>
  NAMES.filter((_, j) => FULL || i === j).map((name) => [name, version] as const),
)

test.each(CASES)('%s on %s', { timeout: 180_000 }, async (name, version) => {
  const { members, code, provoke } = INCIDENTS.find((incident) => incident.name === name)!
  await using cluster = await Cluster.create(version, members)
  // On a busy disk, a slow fsync would be logged and would rank above the provoked fault.
  cluster.defaults = { flags: ['-Dzookeeper.fsync.warningthresholdms=600000'] }
  await provoke(cluster)
  const result = await diagnosePaths(cluster.ids.map((id) => cluster.path(id, 'zookeeper.log')))
  expect(result.cause).toBe(code)
  expect(result.servers[0]!.version).toBe(version)
  // A standalone server of 3.4 does not log its directories.
  if (members === 3 || cluster.minor > 4) {
    expect(result.servers[0]).toMatchObject({
      dataDir: cluster.path(1, 'data'),
      dataLogDir: cluster.path(1, 'datalog'),
    })
  }
  // The doctor examines the directory that the log names, and finds the same fault.
  if (name !== 'oversized-request') expect(result.findings[0]!.message).toContain('confirmed in')
})
