/* Starts a real server from a backup, and compares what it serves with the replayed tree. */

import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Catalog } from '../../backup/catalog.ts'
import { randomId } from '../../backup/unique-names.ts'
import { heapFlag, treeSizeOf } from '../../datadir/startup/heap.ts'
import { writeRestored } from '../../datadir/write/restored.ts'
import type { RequiredProperty } from '../../datadir/write/server-needs.ts'
import { withMembership } from '../../datadir/write/stored-membership.ts'
import { temporaryDirectory } from '../../io/temporary-directory.ts'
import { down, up } from '../../sandbox/ensemble.ts'
import { findSandbox } from '../../sandbox/state.ts'
import { hex64 } from '../../support/bigint.ts'
import type { Check } from '../../support/change.ts'
import { DAY_MS } from '../../support/duration.ts'
import { plural } from '../../support/plural.ts'
import type { PointInTime } from '../../support/point-in-time.ts'
import type { TaskContext } from '../../support/progress.ts'
import { launcherOf } from '../config/joiner/member-files.ts'
import { launcherTexts } from '../snapshot/build/server-settings.ts'
import { compareWithBackup } from './drill-compare.ts'
import type { DrillRelease } from './drill-release.ts'
import { restoredTree } from './restored-tree.ts'

export interface DrillOptions extends TaskContext {
  readonly at: PointInTime | undefined
  readonly timeline: number | undefined
  readonly release: DrillRelease
}

/** Sessions, containers and TTL znodes must not expire while the trees are compared. */
const FROZEN_MS = DAY_MS
const START_TIMEOUT_MS = 600_000

/** The sandbox is removed afterwards. Throws `environment.*`, `server.*`, and as `restoredTree` does. */
export async function drill(catalog: Catalog, options: DrillOptions): Promise<Check> {
  const { signal, progress } = options
  const { installation, origin } = options.release
  const scratch = await temporaryDirectory('zkops-drill-', tmpdir())
  const output = join(scratch.directory, 'data')
  const request = { ...options, at: options.at ?? {}, output, zookeeper: installation.version, acceptLoss: false }
  const { fetched, draft } = await restoredTree(catalog, { ...request, sessions: 'keep' })
  try {
    if (draft.refused !== null) return { check: 'drill', ok: false, detail: draft.refused.why }
    const { juteMaxbuffer } = fetched
    const sessions = new Map([...draft.content.sessions.keys()].map((id) => [id, FROZEN_MS]))
    const content = await withMembership({ ...draft.content, sessions }, [], fetched.directory)
    await writeRestored({ content, name: draft.name }, [{ subdirectory: '', files: [] }], {
      ...options,
      output,
      juteMaxbuffer,
    })
    const flags = generatedFlags(draft.required)
    const name = `drill-${randomId().slice(0, 8)}`
    await up({
      installation,
      name,
      members: 1,
      observers: 0,
      standalone: true,
      isRestored: true,
      timeoutMs: START_TIMEOUT_MS,
      progress,
      signal,
      properties: [`dataDir=${output}`],
      jvmFlags: [...flags, `-Dznode.container.checkIntervalMs=${FROZEN_MS}`, heapFlag(treeSizeOf(content.tree))],
    })
    const sandbox = await findSandbox(name)
    try {
      const { count, difference } = await compareWithBackup(sandbox, fetched, options)
      const settings = flags.length === 0 ? '' : ` with ${flags.join(' ')}`
      const source = origin === undefined ? '' : ` (${origin})`
      const server = `ZooKeeper ${installation.version}${source} started from ${hex64(draft.content.zxid)}${settings}`
      const outcome =
        difference === undefined
          ? ` and serves the same data, stats and ACLs for ${plural(count, 'znode')}`
          : `, but ${difference}`
      return { check: 'drill', ok: difference === undefined, detail: server + outcome }
    } finally {
      await down(sandbox, { keepData: false })
    }
  } finally {
    await Promise.all([fetched.remove(), scratch.remove()])
  }
}

/** The server gets only the settings that a restore generates, so the drill fails if they are not enough. */
function generatedFlags(requiredProperties: readonly RequiredProperty[]): readonly string[] {
  const files = launcherTexts(requiredProperties).map(
    ({ text }) => ({ name: 'java.env', bytes: Buffer.from(text) }) as const,
  )
  const properties = launcherOf(files)?.properties ?? []
  return [...properties].map(([property, { value }]) => `-D${property}=${value}`)
}
