/*
 * The decisions of "znode restore" for each znode. A stored znode is one in the offline tree, and a live znode is one
 * on the ensemble. An earlier run is an interrupted run of the same restore.
 */

import {
  type Content,
  type FoundZnode,
  isEphemeral,
  isFound,
  type LiveZnode,
  sameData,
} from '../../change/znodes/model.ts'
import { withValues } from '../../change/znodes/read.ts'
import { record, tally } from '../../change/znodes/tally.ts'
import { ZkopsError } from '../../support/errors.ts'
import { isWithin } from '../../support/znode-path.ts'
import type { OfflineTree } from '../../znodes/offline.ts'
import { pathProblem } from '../../znodes/stream/export-format.ts'
import { walkSubtree } from '../../znodes/stream/live.ts'
import { offlineRecords } from '../../znodes/stream/offline.ts'
import { mergeByPath, type ZnodeRecord } from '../../znodes/stream/record.ts'
import type { PlanContext } from './change/plan-context.ts'
import type { RestoreOptions } from './restore.ts'

/** Pairs the stored znodes with the live ones, and plans the write that each needs. */
export class SubtreeRestore {
  /** The znodes that were created since, and are kept without --prune. */
  readonly newerZnodes = tally<string>()
  /** The ephemeral znodes that --prune keeps. */
  readonly keptEphemerals = tally<string>()
  /** The first value that is overwritten. */
  changedValue: { readonly live: FoundZnode; readonly data: Uint8Array | null } | undefined

  private readonly planning: PlanContext
  private readonly options: RestoreOptions
  /** The latest znode of the walk that is unreadable because an earlier run has restored its ACL. */
  private restrictedPath: string | undefined

  constructor(planning: PlanContext, options: RestoreOptions) {
    this.planning = planning
    this.options = options
  }

  async plan(): Promise<void> {
    const { connection, planner, observed } = this.planning
    const { tree, path } = this.options
    const liveZnodes = withValues(connection, walkSubtree(connection, path))
    const storedZnodes = offlineRecords(tree, connection.real(path), path)
    for await (const [storedZnode, live] of mergeByPath(storedZnodes, liveZnodes)) {
      this.planning.tick()
      if (this.isAlreadyRestored((storedZnode ?? live).path)) continue
      if (storedZnode === undefined) {
        await this.planExtra(live)
        continue
      }
      if (storedZnode.type !== 'ephemeral') {
        await this.planStored(storedZnode, live)
        continue
      }

      // A stored ephemeral znode is never restored, because only its own session could create it.
      if (live === undefined || live.state === 'missing') record(observed.skippedEphemerals, storedZnode.path)
      else if (isFound(live) && isEphemeral(live)) await planner.keep(live)
      else await this.planExtra(live)
    }
  }

  /** A restrictive ACL is set last, so if an earlier run has set it, the znodes below it are complete. */
  private isAlreadyRestored(path: string): boolean {
    return this.restrictedPath !== undefined && isWithin(path, this.restrictedPath)
  }

  /** Plans a live znode that the stored tree lacks, or has only as an ephemeral one. */
  private async planExtra(live: LiveZnode): Promise<void> {
    const { planner, observed } = this.planning
    if (live.state === 'missing') return planner.keep(live)
    if (!this.options.prune) {
      record(this.newerZnodes, live.path)
      return planner.keep(live)
    }
    if (isFound(live) && isEphemeral(live)) {
      record(this.keptEphemerals, live.path)
      return planner.keep(live)
    }
    if (!isFound(live) || live.unreadable) {
      record(observed.unreadable, live.path)
      return planner.keep(live)
    }
    return planner.remove(live)
  }

  private async planStored(storedZnode: ZnodeRecord, live: LiveZnode | undefined): Promise<void> {
    const { planner, observed, earlier } = this.planning
    const content = restorableContent(this.options.tree, storedZnode)
    if (live === undefined || live.state === 'missing') return planner.create(storedZnode.path, content)
    if (!isFound(live) || live.unreadable) {
      if (earlier.hasRestrictiveAcl(live.path)) this.restrictedPath = live.path
      else record(observed.unreadable, live.path)
      return planner.keep(live)
    }
    if (isEphemeral(live)) {
      record(observed.conflicts, { path: live.path, reason: 'is now an ephemeral znode' })
      return planner.keep(live)
    }

    if (!sameData(content.data, live.data)) this.changedValue ??= { live, data: content.data }
    return planner.update(live, content)
  }
}

export function restorableContent(tree: OfflineTree, stored: ZnodeRecord): Content {
  if (!stored.acl?.length) throw tree.error(stored.path, 'unreadable')
  const problem = pathProblem(stored.path)
  if (problem !== undefined) throw new ZkopsError('input.malformed', `cannot restore a znode: ${problem}`)
  return stored as Content
}
