/* Starts a sandbox that is seeded from a backup. */

import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Catalog } from '../../backup/catalog.ts'
import { withRepository } from '../../backup/repository.ts'
import { backupSettings } from '../../backup/settings.ts'
import type { RepositorySource } from '../../backup/source.ts'
import { heapFlag, treeSizeOf } from '../../datadir/startup/heap.ts'
import { writeRestored } from '../../datadir/write/restored.ts'
import { flagOf } from '../../datadir/write/server-needs.ts'
import { withMembership } from '../../datadir/write/stored-membership.ts'
import { temporaryDirectory } from '../../io/temporary-directory.ts'
import { locate } from '../../sandbox/locate.ts'
import { ZkopsError } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import type { PointInTime } from '../../support/point-in-time.ts'
import { type SandboxStatus, type SandboxUpOptions, sandboxUp } from '../sandbox/sandbox.ts'
import { markerFile, restoredTree } from './restored-tree.ts'

export interface BackupSandboxOptions extends SandboxUpOptions {
  readonly source: RepositorySource
  readonly at: PointInTime | undefined
  readonly onFindings: (findings: readonly Finding[]) => void
}

/** The repository is only read. Throws `refused.*` for a tree that cannot be restored, and as `sandboxUp` does. */
export async function sandboxFromBackup(options: BackupSandboxOptions): Promise<SandboxStatus> {
  const { source, signal, progress } = options
  const { version } = await locate({ version: options.zookeeper, home: options.zookeeperHome, progress, signal })
  await using scratch = await temporaryDirectory('zkops-seed-', tmpdir())
  const output = join(scratch.directory, 'data')
  const request = { signal, progress, output, at: options.at ?? {}, timeline: source.timeline, zookeeper: version }
  const requiredFlags = await withRepository(backupSettings(source), options, async (repository) => {
    const catalog = await new Catalog(repository).refresh()
    const { fetched, draft } = await restoredTree(catalog, {
      ...request,
      sessions: 'keep',
      acceptLoss: false,
      allTheSame: null,
    })
    try {
      if (draft.refused !== null) throw unusable(draft.refused.why)
      options.onFindings([...fetched.findings, ...draft.findings])
      const { juteMaxbuffer } = fetched
      const { zxid, tree } = draft.content
      // With the marker, a backup of the sandbox cannot be mistaken for the history of the original ensemble.
      const files = [markerFile(catalog, fetched.timeline, zxid, null)]
      const content = await withMembership(draft.content, [], fetched.directory)
      await writeRestored({ content, name: draft.name }, [{ subdirectory: '', files }], { ...request, juteMaxbuffer })
      // The default heap of a sandbox server holds only small trees.
      return [heapFlag(treeSizeOf(tree)), ...draft.required.map(flagOf)]
    } finally {
      await fetched.remove()
    }
  })
  const jvmFlags = [...requiredFlags, ...options.jvmFlags]
  return await sandboxUp({ ...options, seed: output, isRestored: true, jvmFlags })
}

function unusable(why: string): ZkopsError {
  return new ZkopsError('refused.not-restorable', why, {
    hint: 'Check the repository with "zkops backup verify", or choose another --at or --zookeeper.',
  })
}
