/* Repositories that 0.8.0 wrote from the first half of a real server's files take a backup of all of them. */
import { cpSync, readFileSync, renameSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { zkopsInProcess } from '../../helpers/cli/in-process.ts'
import { BIN, ROOT, run } from '../../helpers/cli/run.ts'
import { backup, create, objectFiles, ranges } from '../../helpers/commands/backup.ts'
import { restoreByHand } from '../../helpers/commands/manual-restore.ts'
import { FIXTURES } from '../../helpers/fixtures/fixtures.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'
import { shouldTestWith } from '../../helpers/programs/required.ts'
import { faultSteps } from '../../helpers/runner/sample.ts'

const STORED = join(FIXTURES, 'stored/backup-0.8.0')
const SERVER = join(FIXTURES, '3.9.5/standalone')
/** The timeline is needed because the fixture was recorded on another host. */
const SOURCE = [SERVER, '--timeline', '1']
const IDENTITY = ['--identity', join(STORED, 'identity')]
const LAST_STORED = '0x49'

function copyOf(kind) {
  const repo = join(scratchDirectory(), 'repo')
  cpSync(join(STORED, kind), repo, { recursive: true })
  return repo
}

async function expectTreeOfServer(directory, ...at) {
  const expected = join(scratchDirectory(), 'expected')
  await zkopsInProcess(['snapshot', 'build', SERVER, ...at, '--output', expected, '--execute'])
  expect(await zkopsInProcess(['snapshot', 'diff', directory, expected])).toMatchObject({ exitCode: 0 })
}

async function expectRestorable(repo, ...at) {
  const output = join(scratchDirectory(), 'restored')
  expect((await backup('verify', repo, ...IDENTITY)).json).toMatchObject({ verdict: 'valid' })
  expect((await backup('restore', repo, ...IDENTITY, ...at, '--output', output, '--execute')).exitCode).toBe(0)
  await expectTreeOfServer(output, ...at)
}

describe.each(['plain', 'encrypted'])('the %s repository of format 1', (kind) => {
  test('takes zstd objects, keeps its own, and restores across both', async () => {
    const repo = copyOf(kind)
    const contents = (files) => files.map((file) => readFileSync(file, 'latin1'))
    const oldFiles = objectFiles(repo)
    const oldContents = contents(oldFiles)
    await expectRestorable(repo, '--at', LAST_STORED)

    expect((await create(repo, ...SOURCE)).json.added).toMatchObject({ snapshots: 2, logs: 2 })
    expect(contents(oldFiles)).toEqual(oldContents)
    expect(objectFiles(repo, /\.zst/)).toHaveLength(4)
    // Releases up to 0.8.0 stop at a manifest of a later version.
    const newManifests = contents(objectFiles(repo, /^manifests/)).filter((text) => text.includes('.zst'))
    expect(newManifests.map((text) => JSON.parse(text).version)).toEqual([2])
    await expectRestorable(repo, '--at', '0x40')
    await expectRestorable(repo)

    expect((await backup('expire', repo, ...IDENTITY, '--keep-for', '1s', '--execute')).exitCode).toBe(0)
    expect(objectFiles(repo, /\.gz/)).toEqual([])
    await expectRestorable(repo)
  })
})

test.runIf(shouldTestWith('jq') && shouldTestWith('zstd'))(
  'the manual restores from both kinds of objects',
  async () => {
    const repo = copyOf('plain')
    await create(repo, ...SOURCE)
    const output = scratchDirectory()
    renameSync(await restoreByHand(repo, '0x40'), join(output, 'gzip'))
    await expectTreeOfServer(join(output, 'gzip'), '--at', '0x40')
    renameSync(await restoreByHand(repo), join(output, 'zstd'))
    await expectTreeOfServer(join(output, 'zstd'))
  },
)

test('the first backup in format 2 loses nothing if it is killed', { timeout: 900_000 }, async () => {
  const faults = ['--import', join(ROOT, 'test/helpers/cli/inject-faults.mjs')]
  const createWith = (repo, env) =>
    run(process.execPath, [...faults, BIN, 'backup', 'create', ...SOURCE, '--repo', repo], { env })
  const complete = copyOf('plain')
  const countFile = join(scratchDirectory(), 'steps')
  await createWith(complete, { ZKOPS_FAULT_COUNT: countFile })

  for (const step of faultSteps(Number(readFileSync(countFile, 'utf8')), 2)) {
    const repo = copyOf('plain')
    const { exitCode } = await createWith(repo, { ZKOPS_FAULT: 'KILL', ZKOPS_FAULT_AT: String(step) })
    expect(exitCode, `step ${step}`).not.toBe(0)
    await expectRestorable(repo, '--at', LAST_STORED)
    await create(repo, ...SOURCE)
    expect(await ranges(repo)).toEqual(await ranges(complete))
    await expectRestorable(repo)
  }
})
