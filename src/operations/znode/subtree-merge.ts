/*
 * Merges the znodes of a source, such as an export, into a live tree. A znode that exists with other content is
 * handled by the --on-conflict policy. A redacted znode is one whose secret value the export has left out.
 */

import { OPEN, sameAcl, withoutMasked } from '../../change/znodes/acl.ts'
import { aclAfterCopy } from '../../change/znodes/default-acl.ts'
import {
  type Acl,
  type FoundZnode,
  isEphemeral,
  isFound,
  type LiveZnode,
  type NewContent,
  sameData,
} from '../../change/znodes/model.ts'
import { record, tally, tallyText } from '../../change/znodes/tally.ts'
import { PERM } from '../../formats/txnlog/perms.ts'
import { type Refusal, refusal } from '../../support/change.ts'
import { isWithin } from '../../support/znode-path.ts'
import type { ZnodeRecord } from '../../znodes/stream/record.ts'
import { conflictText } from './change/caveats.ts'
import type { PlanContext } from './change/plan-context.ts'
import type { SubtreeOptions, SubtreeSource } from './subtree.ts'

type MergeOptions = Pick<SubtreeOptions, 'onConflict' | 'newAcl'> & Pick<SubtreeSource, 'readAt' | 'yieldsAcls'>

const WOULD_PUBLISH = 'is readable by every client, unlike its source'

/** Decides for each znode of a source, in tree order, whether it is created, overwritten or left as it is. */
export class SubtreeMerge {
  readonly redacted = tally<string>()
  /** Kept because of --on-conflict skip. */
  readonly skipped = tally<string>()
  /** Overwritten, although the live value is newer than that of the source. */
  readonly newer = tally<string>()
  /** Created with an ACL that may keep the caller from undoing the change. */
  readonly guarded = tally<string>()
  /** Existing znodes whose ACL is stricter than that of the source. */
  readonly keptAcls = tally<string>()

  private readonly planning: PlanContext
  private readonly options: MergeOptions
  /** A znode with a redacted value is not created, so its descendants have no parent. */
  private omittedPath: string | undefined

  constructor(planning: PlanContext, options: MergeOptions) {
    this.planning = planning
    this.options = options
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

    const acl = this.aclOfNew(sourceZnode)
    if (acl !== undefined && !access.grants(acl, PERM.read | PERM.delete)) record(this.guarded, live.path)
    return planner.create(live.path, contentOf(sourceZnode, live, acl))
  }

  refusal(): Refusal | undefined {
    const { redacted } = this
    const { accept, observed } = this.planning
    if (redacted.count > 0 && !accept.includes('redacted')) {
      const why = `the export lacks the secret value of ${tallyText(redacted)}. Export again with --show-secrets, or pass --accept redacted to import everything else`
      return refusal('redacted', why)
    }
    if (this.options.onConflict === 'refuse' && observed.conflicts.count > 0) {
      const why = `${conflictText(observed.conflicts)}. Pass --on-conflict skip to keep existing znodes, or --on-conflict overwrite`
      return refusal('conflict', why)
    }
    return undefined
  }

  /** Undefined leaves the choice to the planner. */
  private aclOfNew({ acl }: ZnodeRecord): readonly Acl[] | undefined {
    const { newAcl, yieldsAcls } = this.options
    if (acl === undefined) return newAcl
    return yieldsAcls && sameAcl(acl, OPEN) ? undefined : acl
  }

  /** Undefined if the znode is unreadable, or if no ACL is safe. */
  private aclOfExisting({ acl }: ZnodeRecord, live: LiveZnode): readonly Acl[] | undefined {
    if (acl === undefined || live.acl === undefined) return live.acl
    if (!this.options.yieldsAcls || sameAcl(acl, live.acl)) return acl
    const safeAcl = aclAfterCopy(acl, live.acl)
    if (safeAcl === live.acl) record(this.keptAcls, live.path)
    return safeAcl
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
    const { onConflict } = this.options
    const isWritable = isFound(live) && !live.unreadable && !isEphemeral(live)
    // An interrupted run has created this znode with a temporary ACL, so it is completed under any policy.
    if (isWritable && earlier.isProvisional(live)) {
      return planner.update(live, contentOf(sourceZnode, live, this.aclOfNew(sourceZnode)))
    }

    const content = contentOf(sourceZnode, live, this.aclOfExisting(sourceZnode, live))
    const isFromEarlierRun = live.unreadable && earlier.hasRestrictiveAcl(live.path)
    const reason = isFromEarlierRun ? undefined : differenceOf(content, live)
    if (reason === undefined) return planner.keep(live, content)

    if (isWritable && onConflict === 'overwrite' && reason !== WOULD_PUBLISH) {
      if (this.isNewer(live, sourceZnode) && !sameData(content.data, live.data)) record(this.newer, live.path)
      return planner.update(live, content)
    }
    if (onConflict === 'skip') record(this.skipped, live.path)
    else record(observed.conflicts, { path: live.path, reason })
    return planner.keep(live, content)
  }

  private isNewer(live: FoundZnode, sourceZnode: ZnodeRecord): boolean {
    const sourceTime = sourceZnode.mtime ?? this.options.readAt
    return sourceTime !== undefined && live.stat.mtime > Date.parse(sourceTime)
  }
}

function contentOf(sourceZnode: ZnodeRecord, live: LiveZnode, acl: readonly Acl[] | undefined): NewContent {
  if (sourceZnode.acl !== undefined) return { ...(sourceZnode as NewContent), acl }
  return { type: 'persistent', data: sourceZnode.data ?? live.data ?? null, acl }
}

/** A znode that already has the content is not a conflict, so that an import can be repeated. */
function differenceOf({ data, acl }: NewContent, live: LiveZnode): string | undefined {
  if (!isFound(live) || live.unreadable) return 'exists and may not be read'
  if (isEphemeral(live)) return 'exists as an ephemeral znode'
  if (acl === undefined) return WOULD_PUBLISH
  if (!sameData(data, live.data)) return 'exists with another value'
  // Masked entries cannot be written, so an earlier import has left them out.
  const hasSameAcl = sameAcl(acl, live.acl) || sameAcl(withoutMasked(acl), live.acl)
  return hasSameAcl ? undefined : 'exists with another ACL'
}
