/*
 * Snapshots that a start wrote and nothing follows: their own digest is outdated or empty, the logs before them prove them.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { plannedBuild } from '../../helpers/commands/snapshot-build.ts'
import { verifyOne } from '../../helpers/commands/snapshot-verify.ts'
import { startsOf } from '../../helpers/oracles/tree.ts'
import { runJava } from '../../helpers/oracles/zookeeper.ts'
import { startEnsemble } from '../../helpers/servers/ensemble.ts'

test('verifies the snapshots of a start that deletes TTL znodes and of the next, with no writes', async () => {
  // The server takes a snapshot after a random 36 to 70 transactions, so never at the last of the workload's 71.
  const properties = { extendedTypesEnabled: 'true', snapCount: 70 }
  await using ensemble = await startEnsemble({ members: 0, zookeeper: '3.9.7', properties })
  await runJava('3.9.7', 'Workload', [ensemble.connect, '3.9.7', 'all', 'nowait'])
  await ensemble.kill()
  const { dataDir, logDir, config } = ensemble.status.servers[0]!
  writeFileSync(config, readFileSync(config, 'utf8').replace('extendedTypesEnabled=true', 'extendedTypesEnabled=false'))
  const folder = mkdtempSync(join(tmpdir(), 'zkops-proved-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const build = () => plannedBuild({ location: dataDir, logDir, output: join(folder, 'new') })
  for (const digest of [{ match: false }, null]) {
    await ensemble.start()
    await ensemble.kill()
    const zxid = startsOf(join(dataDir, 'version-2')).at(-1)!
    expect(await verifyOne(dataDir)).toMatchObject({ verdict: 'valid', nameZxid: zxid, digest })
    const { plan, refused } = await build()
    expect(refused).toBeNull()
    expect(plan.base.proof).toMatchObject({
      verdict: 'proved',
      toZxid: zxid,
      firstMismatch: null,
      explained: [{ cause: 'lost-ttl', zxid }],
    })
  }
  // alone it proves nothing
  const file = join(dataDir, 'version-2', `snapshot.${startsOf(join(dataDir, 'version-2')).at(-1)!.toString(16)}`)
  expect((await plannedBuild({ location: file, output: join(folder, 'new') })).plan.base.proof).toMatchObject({
    verdict: 'unproved',
  })
})
