/*
 * Merges the znodes of a source, such as an export, into a live tree. A znode that exists with other content is
 * handled by the --on-conflict policy. A redacted znode is one whose secret value the export has left out.
 */

import { PERM, sameAcl, withoutMasked } from '../../change/znodes/acl.ts'
import {
  type Acl,
  type Content,
  type FoundZnode,
  isEphemeral,
  isFound,
  type LiveZnode,
  sameData,
} from '../../change/znodes/model.ts'
import { record, tally, tallyText } from '../../change/znodes/tally.ts'
import { type Refusal, refusal } from '../../support/change.ts'
import { isWithin } from '../../support/znode-path.ts'
import type { ZnodeRecord } from '../../znodes/stream/record.ts'
import { conflictText } from './change/caveats.ts'
import type { PlanContext } from './change/plan-context.ts'
import type { ConflictPolicy } from './subtree.ts'

/** Decides for each znode of a source, in tree order, whether it is created, overwritten or left as it is. */
export class SubtreeMerge {
  readonly redacted = tally<string>()
  /** Kept because of --on-conflict skip. */
  readonly skipped = tally<string>()
  /** Overwritten, although the live value is newer than that of the source. */
  readonly newer = tally<string>()
  /** Created with an ACL that may keep the caller from undoing the change. */
  readonly guarded = tally<string>()

  private readonly planning: PlanContext
  private readonly onConflict: ConflictPolicy
  private readonly readAt: string | undefined
  private readonly newAcl: readonly Acl[]
  /** A znode with a redacted value is not created, so its descendants have no parent. */
  private omittedPath: string | undefined

  constructor(planning: PlanContext, onConflict: ConflictPolicy, readAt: string | undefined, newAcl: readonly Acl[]) {
    this.planning = planning
    this.onConflict = onConflict
    this.readAt = readAt
    this.newAcl = newAcl
  }

  /** Returns no promise if there is nothing to plan, which saves the caller an await. */
  plan(sourceZnode: ZnodeRecord, live: LiveZnode): Promise<void> | undefined {
    const { planner, observed, access } = this.planning
    if (sourceZnode.type === 'ephemeral') {
      if (live.state === 'missing') record(observed.skippedEphemerals, live.path)
      return undefined
    }
    if (sourceZnode.data === undefined || this.isOmitted(live.path)) return this.planRedacted(sourceZnode, live)
    if (live.state !== 'missing') return this.planExisting(sourceZnode, live)

    const content = contentOf(sourceZnode, live, this.newAcl)
    if (!access.grants(content.acl, PERM.read | PERM.delete)) record(this.guarded, live.path)
    return planner.create(live.path, content)
  }

  refusal(): Refusal | undefined {
    const { redacted, onConflict } = this
    const { accept, observed } = this.planning
    if (redacted.count > 0 && !accept.includes('redacted')) {
      const why = `the export lacks the secret value of ${tallyText(redacted)}. Export again with --show-secrets, or pass --accept redacted to import everything else`
      return refusal('redacted', why)
    }
    if (onConflict === 'refuse' && observed.conflicts.count > 0) {
      const why = `${conflictText(observed.conflicts)}. Pass --on-conflict skip to keep existing znodes, or --on-conflict overwrite`
      return refusal('conflict', why)
    }
    return undefined
  }

  private isOmitted(path: string): boolean {
    return this.omittedPath !== undefined && isWithin(path, this.omittedPath)
  }

  private planRedacted(sourceZnode: ZnodeRecord, live: LiveZnode): Promise<void> | undefined {
    record(this.redacted, live.path)
    if (live.state !== 'missing') return this.planning.planner.keep(live, { counter: sourceZnode.counter })
    if (!this.isOmitted(live.path)) this.omittedPath = live.path
    return undefined
  }

  private planExisting(sourceZnode: ZnodeRecord, live: LiveZnode): Promise<void> {
    const { planner, observed, earlier } = this.planning
    const content = contentOf(sourceZnode, live, this.newAcl)
    const isWritable = isFound(live) && !live.unreadable && !isEphemeral(live)
    // An interrupted run has created this znode with a temporary ACL, so it is completed under any policy.
    if (isWritable && earlier.isProvisional(live)) return planner.update(live, content)

    const isFromEarlierRun = live.unreadable && earlier.hasRestrictiveAcl(live.path)
    const reason = isFromEarlierRun ? undefined : differenceOf(content, live)
    if (reason === undefined) return planner.keep(live, content)

    if (isWritable && this.onConflict === 'overwrite') {
      if (this.isNewer(live, sourceZnode) && !sameData(content.data, live.data)) record(this.newer, live.path)
      return planner.update(live, content)
    }
    if (this.onConflict === 'skip') record(this.skipped, live.path)
    else record(observed.conflicts, { path: live.path, reason })
    return planner.keep(live, content)
  }

  private isNewer(live: FoundZnode, sourceZnode: ZnodeRecord): boolean {
    const sourceTime = sourceZnode.mtime ?? this.readAt
    return sourceTime !== undefined && live.stat.mtime > Date.parse(sourceTime)
  }
}

function contentOf(sourceZnode: ZnodeRecord, live: LiveZnode, newAcl: readonly Acl[]): Content {
  if (sourceZnode.acl !== undefined) return sourceZnode as Content
  return { type: 'persistent', data: sourceZnode.data ?? live.data ?? null, acl: live.acl ?? newAcl }
}

/** A znode that already has the content is not a conflict, so that an import can be repeated. */
function differenceOf({ data, acl }: Content, live: LiveZnode): string | undefined {
  if (!isFound(live) || live.unreadable) return 'exists and may not be read'
  if (isEphemeral(live)) return 'exists as an ephemeral znode'
  if (!sameData(data, live.data)) return 'exists with another value'
  // Masked entries cannot be written, so an earlier import has left them out.
  const hasSameAcl = sameAcl(acl, live.acl) || sameAcl(withoutMasked(acl), live.acl)
  return hasSameAcl ? undefined : 'exists with another ACL'
}
