/* The remedies that are also commands of their own, in a directory that has a second fault. */

import { join } from 'node:path'
import { expect, test } from 'vitest'
import { zkops } from '../../helpers/cli/run.ts'
import { damagedCopy, ENTRIES } from '../../helpers/damage/catalogue.ts'
import { MEMBER_ENTRIES } from '../../helpers/damage/catalogue-members.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'

async function repair(fixture, damage, jvmFlag) {
  const entry = [...ENTRIES, ...MEMBER_ENTRIES].find(({ what }) => what === damage)
  const { dataDir } = damagedCopy(`3.8.6/${fixture}`, entry, join(scratchDirectory(), 'data'))
  const flags = ['--zookeeper', '3.8.6', `--jvm-flag=${jvmFlag}`]
  const { exitCode, stdout } = await zkops(['data', 'repair', dataDir, ...flags, '--execute', '--json'])
  const { plan, verified } = JSON.parse(stdout)
  return { exitCode, kind: plan.kind, starts: verified.filter(({ check }) => check === 'next startup') }
}

const failure = (text) => ({ exitCode: 1, starts: [{ ok: false, detail: expect.stringContaining(text) }] })

test('a repair by a seed succeeds only if the next start keeps the TTL znodes', async () => {
  const seed = (keepsTtls) =>
    repair('standalone', 'all snapshots have a wrong checksum', `-Dzookeeper.extendedTypesEnabled=${keepsTtls}`)
  expect(await seed(true)).toMatchObject({ exitCode: 0, kind: 'data seed', starts: [{ ok: true }] })
  expect(await seed(false)).toMatchObject(failure('with a TTL'))
})

test('a repair of an epoch file succeeds only if the tree fits into the heap', async () => {
  const repairEpoch = (heap) => repair('ensemble/server.3', 'currentEpoch empty', `-Xmx${heap}`)
  expect(await repairEpoch('1g')).toMatchObject({ exitCode: 0, kind: 'epoch repair', starts: [{ ok: true }] })
  expect(await repairEpoch('4k')).toMatchObject(failure('OutOfMemoryError'))
})
