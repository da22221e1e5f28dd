/* Root repairs, undoes and purges in directories that belong to the server's user. */
import { execFileSync } from 'node:child_process'
import { cpSync, lchownSync, mkdirSync, readdirSync, readFileSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { planPurge } from '../../../src/operations/data/purge.ts'
import { zkops } from '../../helpers/cli/run.ts'
import { optionsFor } from '../../helpers/commands/data-doctor.ts'
import { FIXTURES } from '../../helpers/fixtures/fixtures.ts'
import { FAULTS, scratchDirectory } from '../../helpers/fixtures/volumes.ts'

const SERVER = 4242

/** The path, owner and mode of each entry, and the size of each file. */
const listing = (...paths: string[]): string[] =>
  execFileSync('find', [...paths, '-printf', '%p %U %m\n', '-type', 'f', '-printf', '%p has %s\n'], {
    encoding: 'utf8',
  })
    .split('\n')
    .sort()

function damagedVolume() {
  const root = scratchDirectory()
  const [dataDir, dataLogDir, canary] = ['data', 'datalog', 'canary'].map((name) => join(root, name))
  cpSync(join(FIXTURES, '3.8.6/standalone/data'), dataDir, { recursive: true })
  cpSync(join(FIXTURES, '3.8.6/standalone/datalog'), dataLogDir, { recursive: true })
  FAULTS['empty last log']({ root, dataDir, dataLogDir })
  execFileSync('chown', ['-R', `${SERVER}:${SERVER}`, dataDir, dataLogDir])
  mkdirSync(canary)
  const layout = [dataDir, '--log-dir', dataLogDir, '--zookeeper', '3.8']
  const repair = (...flags: string[]) => zkops(['data', 'repair', ...layout, ...flags, '--execute'])
  return { root, dataDir, dataLogDir, canary, repair, undo: () => zkops(['data', 'undo', dataDir, '--execute']) }
}

describe.skipIf(process.getuid?.() !== 0)("in the directories of the server's user", () => {
  test("a repair leaves only that user's files, and a forged bundle is not undone", async () => {
    const { dataDir, dataLogDir, canary, repair, undo } = damagedVolume()
    const { exitCode, stdout, stderr } = await repair()
    expect(exitCode, stdout + stderr).toBe(0)
    expect(listing(dataDir, dataLogDir).filter((line) => / 0 \d+$/.test(line))).toEqual([])

    cpSync(join(dataLogDir, 'version-2'), join(canary, 'version-2'), { recursive: true, preserveTimestamps: true })
    const before = listing(canary)
    const [id] = readdirSync(join(dataDir, 'zkops-undo'))
    const manifest = join(dataDir, 'zkops-undo', id, 'bundle.json')
    writeFileSync(manifest, readFileSync(manifest, 'utf8').replaceAll(dataLogDir, canary))
    const forged = await undo()
    expect(forged.stdout + forged.stderr).toContain("outside the server's directories")
    expect(listing(canary)).toEqual(before)
  })

  test('a repair and its undo work in a version-2 that root has left behind', async () => {
    const { root, dataLogDir, repair, undo } = damagedVolume()
    execFileSync('chown', ['-R', '0:0', join(dataLogDir, 'version-2')])
    const before = listing(root)
    const { stdout, stderr } = await repair('--user', '0')
    expect(listing(root), stdout + stderr).not.toEqual(before)
    expect((await undo()).exitCode).toBe(0)
    expect(listing(root)).toEqual(before)
  })

  test('a link in place of zkops-undo is refused', async () => {
    const { dataDir, canary, repair } = damagedVolume()
    symlinkSync(canary, join(dataDir, 'zkops-undo'))
    lchownSync(join(dataDir, 'zkops-undo'), SERVER, SERVER)
    const { exitCode, stderr } = await repair()
    expect([exitCode, readdirSync(canary), statSync(canary).uid]).toEqual([5, [], 0])
    expect(stderr).toContain(`uid ${SERVER} controls this link`)
  })

  test('a purge is refused if the process of another user has named them', async () => {
    const { dataDir, dataLogDir } = damagedVolume()
    const refusalFor = async (serverUid: number) =>
      (await planPurge({ ...optionsFor(dataDir, { logDir: dataLogDir }), directory: dataDir, keep: 100, serverUid }))
        .refused?.code
    expect([await refusalFor(SERVER), await refusalFor(4343)]).toEqual([undefined, 'refused.other-user'])
  })
})
