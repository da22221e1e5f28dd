/* Members that keep writing while they are backed up. The members of model.slow.test.ts write only between backups. */
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { Catalog } from '../../../src/backup/catalog.ts'
import { liveTimelines } from '../../../src/backup/live-timelines.ts'
import { withRepository } from '../../../src/backup/repository.ts'
import { Archiver } from '../../../src/operations/backup/archiver.ts'
import { createBackup } from '../../../src/operations/backup/create.ts'
import { localSource } from '../../../src/operations/backup/source/local.ts'
import { noProgress } from '../../../src/support/progress.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'
import { Ensemble, World } from '../../helpers/models/backup/ensemble.ts'
import { Disk } from '../../helpers/models/backup/volume.ts'

const { signal } = new AbortController()

const create = (repo: string, directory: string, progress = noProgress) =>
  createBackup({ repository: { repo }, directory, logDir: directory, signal, progress })

const catalogOf = (repo: string) => withRepository({ repo }, {}, (repository) => new Catalog(repository).refresh())

/** Runs one backup or one pass of an archiver, and calls `write` whenever it returns to the member's files. */
const BACKUPS = {
  create: (repo, directory, write) => create(repo, directory, { ...noProgress, start: write }),
  archive: (repo, directory, write) =>
    withRepository({ repo }, { write: true }, async (repository) => {
      const source = await localSource({ directory, logDir: directory }, signal)
      const list = () => {
        write()
        return source.list()
      }
      const options = { timeline: undefined, intervalMs: 60_000, onStored() {}, onFinding() {} }
      const archiver = new Archiver(new Catalog(repository, true), { ...source, list }, options, signal)
      await archiver.pass(false).finally(() => archiver.close())
    }),
}

describe.each(Object.entries(BACKUPS))('%s', (_, backUp) => {
  /** Returns the zxid that the member had when the backup started. */
  async function backUpBusy(repo, ensemble, disk) {
    const { zxid } = ensemble.head
    await backUp(repo, disk.write(ensemble.volumes[0]), () => {
      if (ensemble.head.zxid > zxid + 50n) throw new Error('the backup does not end')
      ensemble.write(1)
      disk.write(ensemble.volumes[0])
    })
    return zxid
  }

  test.each([1, 3])('a busy member of %i continues its timeline', async (members) => {
    const root = scratchDirectory()
    const [repo, disk] = [join(root, 'repo'), new Disk(join(root, 'member'), true, members === 1 ? undefined : 1)]
    const ensemble = new Ensemble(new World(), members)
    await create(repo, disk.write(ensemble.volumes[0]))
    ensemble.write(1)

    const zxid = await backUpBusy(repo, ensemble, disk)

    const catalog = await catalogOf(repo)
    expect(catalog.timelines).toHaveLength(1)
    expect(catalog.history(1).baseOf(zxid)).toBeDefined()
  })

  test('a busy server gets a new timeline after its clone was backed up', async () => {
    const root = scratchDirectory()
    const [repo, disk] = [join(root, 'repo'), new Disk(join(root, 'original'), true, 1)]
    const original = new Ensemble(new World(), 3)
    await create(repo, disk.write(original.volumes[0]))
    const clone = original.clone(false)
    clone.write(0)
    await create(repo, new Disk(join(root, 'clone'), true, 2).write(clone.volumes[1]))
    original.write(1)

    await backUpBusy(repo, original, disk)
    const zxid = await backUpBusy(repo, original, disk)

    const catalog = await catalogOf(repo)
    expect(liveTimelines(catalog)).toEqual([1, 2])
    expect(catalog.history(2).baseOf(zxid)).toBeDefined()
  })

  test('a busy server without a record in common with the repository gets a new timeline', async () => {
    const root = scratchDirectory()
    const [repo, disk] = [join(root, 'repo'), new Disk(join(root, 'server'), false)]
    const server = new Ensemble(new World(), 1)
    await create(repo, disk.write(server.volumes[0]))
    // The purge removes the last record that the server had in common with the repository.
    for (let i = 0; i < 4; i++) {
      server.snapshot(0, false)
      server.write(1)
    }
    server.purge(0)

    await backUpBusy(repo, server, disk)
    const zxid = await backUpBusy(repo, server, disk)

    const catalog = await catalogOf(repo)
    expect(catalog.timelines.map(({ reason }) => reason)).toEqual(['first', 'unproven'])
    expect(liveTimelines(catalog)).toEqual([2])
    expect(catalog.history(2).baseOf(zxid)).toBeDefined()
  })
})
