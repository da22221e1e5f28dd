/* A data directory, its version-2 and a zoo.cfg all mean the same place, also where the logs lie apart. */

import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { versionDirectoryIn } from '../../src/datadir/data-files.ts'
import { openInput } from '../../src/input/open.ts'
import { diagnose } from '../../src/operations/data/doctor/doctor.ts'
import { noProgress } from '../../src/support/progress.ts'
import { resolveLogPaths } from '../helpers/commands/open-input.ts'
import { FIXTURES } from '../helpers/fixtures/fixtures.ts'

const root = mkdtempSync(join(tmpdir(), 'zkops-place-'))
const data = join(root, 'member/data')
const datalog = join(root, 'member/datalog')
const config = join(root, 'member/zoo.cfg')
const snapshots = join(data, 'version-2')
const logs = join(datalog, 'version-2')

const READ = { juteMaxbuffer: 0xfffff, signal: new AbortController().signal, progress: noProgress }

beforeAll(() => {
  cpSync(join(FIXTURES, '3.9.5/ensemble/server.1'), join(root, 'member'), { recursive: true })
  cpSync(data, join(root, 'copy'), { recursive: true })
  writeFileSync(config, `dataDir=${data}\ndataLogDir=datalog\n`)
})

afterAll(() => rmSync(root, { recursive: true }))

test.each([
  ['the data directory', data],
  ['its version-2', snapshots],
  ['the zoo.cfg', config],
])('%s', async (_name, location) => {
  const layout = expect.objectContaining({ snapshots, logs, unknowns: [] })
  expect(await openInput({ directory: location }, 'server')).toEqual({ directory: location, snapshots, logs, layout })
  expect(await Promise.all((await resolveLogPaths([location])).map(versionDirectoryIn))).toEqual([logs, snapshots])
  expect(await openInput({ ...READ, location }, 'tree')).toMatchObject({ logDir: datalog, replayed: false })
})

test('a directory of logs is paired with the snapshots of its server', async () => {
  expect(await openInput({ directory: datalog }, 'server')).toMatchObject({ snapshots, logs })
  expect(await resolveLogPaths([datalog])).toEqual([datalog, data])
})

test('ignores a zoo.cfg that names another directory', async () => {
  const copy = join(root, 'copy')
  writeFileSync(join(copy, 'zoo.cfg'), `dataDir=${data}\ndataLogDir=${datalog}\n`)
  expect(await openInput({ directory: copy }, 'server')).toMatchObject({ logs: join(copy, 'version-2') })
  expect(await resolveLogPaths([copy])).toEqual([copy])
  expect(await openInput({ ...READ, location: copy }, 'tree')).toMatchObject({ location: copy, logDir: undefined })
})

test('explicit paths override nearby directories', async () => {
  const location = await openInput({ directory: data, logDir: snapshots }, 'server')
  expect(location.logs).toBe(snapshots)
})

test('rejects a file that is neither a directory nor a zoo.cfg', async () => {
  const file = join(root, 'notes.txt')
  writeFileSync(file, 'server 4 was moved\n')
  await expect(openInput({ directory: file }, 'server')).rejects.toMatchObject({ code: 'input.not-a-directory', file })
})

test('the doctor predicts with the logs that the server would read', async () => {
  const predicted = async (dir: string, logDir?: string) => {
    const options = {
      role: 'quorum' as const,
      peers: [],
      jvmFlags: [],
      signal: new AbortController().signal,
      progress: noProgress,
    }
    return (await diagnose({ ...options, dir, logDir, server: '3.9.5' })).prediction
  }
  const expected = await predicted(join(root, 'copy'), datalog)
  expect(await predicted(data)).toEqual(expected)
  expect((await predicted(join(root, 'copy'))).lastZxid).not.toBe(expected.lastZxid)
})
