/* Every layout with every common fault, diagnosed and repaired without flags. */
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { diagnose, isHealthyResult } from '../../../src/operations/data/doctor/doctor.ts'
import { planRepair } from '../../../src/operations/data/repair/repair.ts'
import { noProgress } from '../../../src/support/progress.ts'
import { DamagedDirectory } from '../../helpers/damage/damaged-directory.ts'
import { FIXTURES } from '../../helpers/fixtures/fixtures.ts'
import { backdate, createVolume, FAULTS, MATRIX, type MatrixCase } from '../../helpers/fixtures/volumes.ts'
import { covering } from '../../helpers/runner/sample.ts'

const SOURCES = {
  standalone: { path: '3.8.6/standalone', lastZxid: 0x73n },
  quorum: { path: '3.8.6/ensemble/server.1', lastZxid: 0x20000002cn },
} as const

const EXPECTED: Readonly<Record<MatrixCase['fault'], readonly [outcome: string, remedy: string | undefined]>> = {
  healthy: ['serves', undefined],
  'empty last log': ['refuses', 'log.empty'],
  'torn log': ['serves', undefined],
  'damaged snapshot': ['serves', 'data.snapshot-failed'],
  'no snapshot': ['refuses', 'data.seed'],
  'wrong epoch': ['refuses', 'epoch.repair'],
}

const CASES = covering(MATRIX, ({ layout, fault, role }) => [layout.name, `${role} ${fault}`])

test.each(CASES)('$layout.name, $role, $fault', async ({ layout, fault, role }) => {
  const { path, lastZxid } = SOURCES[role]
  const volume = createVolume(layout, join(FIXTURES, path), role)
  FAULTS[fault](volume)
  backdate(volume.root)
  const { signal } = new AbortController()
  const options = { dir: volume.root, server: undefined, jvmFlags: [], peers: [], signal, progress: noProgress }

  const { prediction, remedies, evidence, unknowns } = await diagnose(options)
  expect(evidence).toMatchObject({
    dataDir: { value: volume.dataDir },
    dataLogDir: { status: 'inferred', value: volume.dataLogDir },
    myid: { value: 1 },
    role: { status: 'inferred', value: role },
    releases: { status: 'inferred', value: expect.arrayContaining(['3.8']) },
  })
  expect(unknowns).toEqual([])
  expect([prediction.outcome, remedies[0]?.code]).toEqual(EXPECTED[fault])

  const { change } = await planRepair({ ...options, acceptLoss: false })
  expect(change.refused).toBeNull()
  if (remedies.length === 0) expect(change.plan.steps).toEqual([])
  else await change.apply()

  // The standalone fixture has TTL znodes, which a server keeps only with this flag.
  const after = await diagnose({ ...options, jvmFlags: ['-Dzookeeper.extendedTypesEnabled=true'] })
  expect(after).toMatchObject({
    prediction: { lastZxid: fault === 'torn log' ? lastZxid - 1n : lastZxid },
    remedies: [],
  })
  expect(isHealthyResult(after)).toBe(true)
  if (layout.dataLogDir !== undefined) expect(new DamagedDirectory(volume.dataLogDir).snapshots).toEqual([])
})
