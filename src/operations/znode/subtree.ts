/* Plans the writes that put a subtree on an ensemble, for "znode import" and "znode cp". */

import { OPEN, PERM, sameAcl, withoutMasked } from '../../change/znodes/acl.ts'
import { CREATED } from '../../change/znodes/conditions.ts'
import type { Connection } from '../../change/znodes/connection.ts'
import { tallyWarning } from '../../change/znodes/findings.ts'
import {
  type Content,
  type FoundZnode,
  isEphemeral,
  isFound,
  type LiveZnode,
  rebase,
  SYSTEM_PATH,
  sameData,
} from '../../change/znodes/model.ts'
import { emptyParent } from '../../change/znodes/planner.ts'
import { lookUp } from '../../change/znodes/read.ts'
import { record, tally, tallyText } from '../../change/znodes/tally.ts'
import { type Refusal, refusal } from '../../support/change.ts'
import { isWithin } from '../../support/znode-path.ts'
import type { ZnodeRecord } from '../../znodes/stream/record.ts'
import { conflictText } from './change/caveats.ts'
import { type ChangeOptions, openPlanContext, type PlanContext, systemRefusal } from './change/plan-context.ts'
import { type Extras, type PreparedZnodes, prepare } from './change/prepare.ts'

export type ConflictPolicy = 'refuse' | 'skip' | 'overwrite'

/** A subtree to write, from an export, another znode or a directory. */
export interface SubtreeSource {
  /** The command name, and what identifies the request if it is repeated. */
  readonly kind: string
  readonly key: unknown
  /** The path of the first record. */
  readonly root: string
  /** In tree order. A record without an ACL keeps that of an existing znode, and with null data also its value. */
  readonly records: AsyncIterable<ZnodeRecord> | Iterable<ZnodeRecord>
  /** The time of the records that have none of their own. */
  readonly readAt?: string
  /** Called after the last record. */
  extras(): Pick<Extras, 'refused' | 'base' | 'findings' | 'notes'>
}

export interface SubtreeOptions extends ChangeOptions {
  /** The path that the root of the source gets. */
  readonly path: string
  readonly onConflict: ConflictPolicy
}

/** The whole source is read into the plan, so nothing is written if any part of it is invalid. */
export async function planSubtree(
  connection: Connection,
  source: SubtreeSource,
  options: SubtreeOptions,
): Promise<PreparedZnodes> {
  const { path, onConflict } = options
  const planning = await openPlanContext(
    connection,
    { kind: source.kind, path, key: source.key, parents: emptyParent },
    options,
  )
  let refused = systemRefusal(connection, path)
  if (refused !== undefined) return prepare(planning, { refused })

  /** Gives each record its target path. One that would land in the system subtree is dropped, and sets `refused`. */
  async function* rebasedRecords(): AsyncGenerator<ZnodeRecord> {
    for await (const znode of source.records) {
      const target = rebase(znode.path, source.root, path)
      if (isWithin(connection.real(target), SYSTEM_PATH)) refused ??= systemRefusal(connection, target)
      else yield target === znode.path ? znode : { ...znode, path: target }
    }
  }

  const merge = new SubtreeMerge(planning, onConflict, source.readAt)
  for await (const [sourceZnode, live] of lookUp(connection, rebasedRecords(), ({ data }) => data?.length ?? 0)) {
    planning.tick()
    const pending = merge.plan(sourceZnode, live)
    if (pending !== undefined) await pending
  }

  refused ??= merge.refusal()
  const { redacted, skipped, newer, guarded } = merge
  const omission = `${tallyText(redacted)} will not be imported: a redacted value is never written, nor are znodes below a missing one`
  const extras = source.extras()
  return prepare(planning, {
    ...extras,
    refused: extras.refused ?? refused,
    // Another client may create a missing ancestor in the meantime.
    isHarmless: (conflict) => !isWithin(conflict.path, path) && conflict.reason === CREATED,
    findings: [
      ...tallyWarning('znode.newer-value', newer, `this overwrites the newer value of ${tallyText(newer)}`),
      ...tallyWarning('znode.redacted', redacted, omission),
      ...(extras.findings ?? []),
    ],
    notes: [
      ...(extras.notes ?? []),
      guarded.count > 0 &&
        `An undo may need another login: the caller is not known to have READ and DELETE permission on ${tallyText(guarded)}.`,
      skipped.count > 0 && `--on-conflict skip keeps ${tallyText(skipped)} with other content.`,
    ],
  })
}

/** Decides for each znode of a source, in tree order, whether it is created, overwritten or left as it is. */
class SubtreeMerge {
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
  /** A znode with a redacted value is not created, so its descendants have no parent. */
  private omittedPath: string | undefined

  constructor(planning: PlanContext, onConflict: ConflictPolicy, readAt: string | undefined) {
    this.planning = planning
    this.onConflict = onConflict
    this.readAt = readAt
  }

  plan(sourceZnode: ZnodeRecord, live: LiveZnode): Promise<void> | undefined {
    const { planner, observed, access } = this.planning
    if (sourceZnode.type === 'ephemeral') {
      if (live.state === 'missing') record(observed.skippedEphemerals, live.path)
      return undefined
    }
    if (sourceZnode.data === undefined || this.isOmitted(live.path)) return this.planRedacted(sourceZnode, live)
    if (live.state !== 'missing') return this.planExisting(sourceZnode, live)

    const content = contentOf(sourceZnode, live)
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
    const content = contentOf(sourceZnode, live)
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

function contentOf(sourceZnode: ZnodeRecord, live: LiveZnode): Content {
  if (sourceZnode.acl !== undefined) return sourceZnode as Content
  return { type: 'persistent', data: sourceZnode.data ?? live.data ?? null, acl: live.acl ?? OPEN }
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
