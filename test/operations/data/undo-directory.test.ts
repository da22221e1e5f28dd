/* The undo of a repair that has created a missing version-2. */

import { cpSync, existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { removableDirectory } from '../../../src/change/files/undo-bundle.ts'
import { examine } from '../../../src/operations/data/doctor/examine.ts'
import { applyPlan } from '../../../src/operations/data/repair/apply.ts'
import { planSnapshotOnly } from '../../../src/operations/data/repair/plan-snapshot-only.ts'
import { zkops } from '../../helpers/cli/run.ts'
import { optionsFor } from '../../helpers/commands/data-doctor.ts'
import { FIXTURES } from '../../helpers/fixtures/fixtures.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'

function volumeWithout(lost) {
  const root = scratchDirectory()
  for (const name of ['data', 'datalog']) {
    cpSync(join(FIXTURES, '3.8.6/standalone', name), join(root, name), { recursive: true })
  }
  const store = join(root, lost, 'version-2')
  rmSync(store, { recursive: true })
  return { data: join(root, 'data'), logDir: join(root, 'datalog'), store }
}

async function repairedWithout(lost, { keepDirectory = false } = {}) {
  const { data, logDir, store } = volumeWithout(lost)
  if (keepDirectory) mkdirSync(store)
  const remedy = lost === 'datalog' ? ['--remedy', 'data.no-logs', '--accept-loss', '--confirm', '0x4a..end'] : []
  const layout = [data, '--log-dir', logDir, '--zookeeper', '3.8']
  const { exitCode, stdout, stderr } = await zkops(['data', 'repair', ...layout, ...remedy, '--execute'])
  expect([exitCode, existsSync(store)], stdout + stderr).toEqual([0, true])
  return { data, store }
}

const undo = async (data) => (await zkops(['data', 'undo', data, '--execute'])).exitCode

test('a bundle can remove no directory but a version-2', () => {
  const paths = ['/logs/version-2', '/var/empty', '/logs/version-2/..', undefined]
  expect(paths.filter((createdDirectory) => removableDirectory({ createdDirectory }))).toEqual(['/logs/version-2'])
})

test('a repair that is refused at its last check removes the directory that it created', async () => {
  const { data, logDir, store } = volumeWithout('datalog')
  const options = optionsFor(data, { logDir })
  const examination = await examine(options)
  const unchanged = async () => {
    expect(existsSync(store)).toBe(true)
    throw new Error('the files have changed')
  }
  const applying = applyPlan(planSnapshotOnly(examination, false), examination, options, { ...options, unchanged })
  await expect(applying).rejects.toThrow('the files have changed')
  expect(existsSync(store)).toBe(false)
})

describe('data undo', { tags: ['slow'] }, () => {
  test.each(['data', 'datalog'])('removes the version-2 that was created in %s', async (lost) => {
    const { data, store } = await repairedWithout(lost)
    expect([await undo(data), existsSync(store)]).toEqual([0, false])
  })

  test('keeps an empty directory that existed before', async () => {
    const { data, store } = await repairedWithout('data', { keepDirectory: true })
    expect([await undo(data), readdirSync(store)]).toEqual([0, []])
  })

  test('keeps a directory that has received a file', async () => {
    const { data, store } = await repairedWithout('datalog')
    writeFileSync(join(store, 'log.1'), '')
    expect([await undo(data), readdirSync(store)]).toEqual([0, ['log.1']])
  })

  test('in a copy does not remove the log directory of the original', async () => {
    const { data, store } = await repairedWithout('datalog')
    const copy = join(scratchDirectory(), 'copy')
    cpSync(data, copy, { recursive: true, preserveTimestamps: true })
    expect([await undo(copy), existsSync(store)]).toEqual([5, true])
  })
})
