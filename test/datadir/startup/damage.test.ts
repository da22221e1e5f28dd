/* A server must not be stopped if its next start fails on damage; save-tree.server.test.ts rescues real ones. */
import { readdirSync, truncateSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { failsOnDamage } from '../../../src/datadir/startup/damage.ts'
import { examine } from '../../../src/operations/data/doctor/examine.ts'
import { noProgress } from '../../../src/support/progress.ts'
import { DamagedDirectory } from '../../helpers/damage/damaged-directory.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'
import { copyMerged } from '../../helpers/oracles/server-start.ts'

function truncateSnapshots({ version2 }) {
  for (const name of readdirSync(version2)) if (name.startsWith('snapshot.')) truncateSync(join(version2, name), 100)
}

const LOW_LIMIT = ['-Djute.maxbuffer=40', '-Dzookeeper.jute.maxbuffer.extrasize=1024']

test.each([
  ['truncated snapshots', 'data.no-snapshot', true, truncateSnapshots],
  ['a damaged record length', 'log.length', true, (files) => files.log().flip(files.log().record(2).at + 8, 6)],
  ['an emptied older log', 'log.empty', true, (files) => files.keepOldestSnapshot().log(1).cut(0)],
  ['a new log without a header', 'log.header-short', false, (files) => files.write('log.f0', 'ZK')],
  ['a low jute.maxbuffer', 'log.length', false, (files) => files.keepOldestSnapshot(), LOW_LIMIT],
])('with %s, a start fails with %s (damage: %s)', async (_, code, isDamage, damage, jvmFlags = []) => {
  const dir = copyMerged('3.8.6/standalone', scratchDirectory())
  damage(new DamagedDirectory(dir))
  const { signal } = new AbortController()
  const { start } = await examine({ dir, server: '3.8.6', jvmFlags, peers: [], signal, progress: noProgress })
  expect([start.refusal?.code, failsOnDamage(start)]).toEqual([code, isDamage])
})
