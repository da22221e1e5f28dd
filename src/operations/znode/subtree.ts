/* Plans the writes that put a subtree on an ensemble, for "znode import" and "znode cp". */

import { CREATED } from '../../change/znodes/conditions.ts'
import type { Connection } from '../../change/znodes/connection.ts'
import { tallyWarning } from '../../change/znodes/findings.ts'
import { type Acl, rebase } from '../../change/znodes/model.ts'
import { emptyParent } from '../../change/znodes/planner.ts'
import { lookUp } from '../../change/znodes/read.ts'
import { record, type Tally, tally, tallyText } from '../../change/znodes/tally.ts'
import type { Finding } from '../../support/finding.ts'
import { isWithin } from '../../support/znode-path.ts'
import type { ZnodeRecord } from '../../znodes/stream/record.ts'
import type { Notes } from './change/caveats.ts'
import { type ChangeOptions, openPlanContext, systemRefusal } from './change/plan-context.ts'
import { type Extras, type PreparedZnodes, prepare } from './change/prepare.ts'
import { SubtreeMerge } from './subtree-merge.ts'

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
  /** The ACLs of the records give way to stricter ones at the target. */
  readonly yieldsAcls?: boolean
  /** The time of the records that have none of their own. */
  readonly readAt?: string
  /** Called after the last record. */
  extras(): Pick<Extras, 'refused' | 'base' | 'findings' | 'notes'>
}

export interface SubtreeOptions extends ChangeOptions {
  /** The path that the root of the source gets. */
  readonly path: string
  readonly onConflict: ConflictPolicy
  /** For new znodes whose source has no ACL. */
  readonly newAcl?: readonly Acl[] | undefined
}

/** The whole source is read into the plan, so nothing is written if any part of it is invalid. */
export async function planSubtree(
  connection: Connection,
  source: SubtreeSource,
  options: SubtreeOptions,
): Promise<PreparedZnodes> {
  const { path, onConflict, newAcl } = options
  const planning = await openPlanContext(
    connection,
    { kind: source.kind, path, key: source.key, parents: emptyParent, namedAcl: newAcl },
    options,
  )
  const rootRefusal = systemRefusal(connection, path)
  if (rootRefusal !== undefined) return prepare(planning, { refused: rootRefusal })

  const systemPaths = tally<string>()
  const records = rebasedRecords(connection, source, path, systemPaths)
  const merge = new SubtreeMerge(planning, { ...source, onConflict, newAcl })
  for await (const [sourceZnode, live] of lookUp(connection, records, ({ data }) => data?.length ?? 0)) {
    planning.tick()
    const pending = merge.plan(sourceZnode, live)
    if (pending !== undefined) await pending
  }

  const [systemPath] = systemPaths.first
  const descendantRefusal = systemPath === undefined ? undefined : systemRefusal(connection, systemPath)
  const refused = descendantRefusal ?? merge.refusal()
  const extras = source.extras()
  return prepare(planning, {
    ...extras,
    refused: extras.refused ?? refused,
    // Another client may create a missing ancestor in the meantime.
    isHarmless: (conflict) => !isWithin(conflict.path, path) && conflict.reason === CREATED,
    findings: [...mergeFindings(merge), ...(extras.findings ?? [])],
    notes: [...(extras.notes ?? []), ...mergeNotes(merge)],
  })
}

/** Gives each record its target path. A path in the servers' own subtree is recorded in `systemPaths` instead. */
async function* rebasedRecords(
  connection: Connection,
  source: SubtreeSource,
  newRoot: string,
  systemPaths: Tally<string>,
): AsyncGenerator<ZnodeRecord> {
  for await (const znode of source.records) {
    const target = rebase(znode.path, source.root, newRoot)
    if (isWithin(connection.real(target), connection.systemPath)) record(systemPaths, target)
    else yield target === znode.path ? znode : { ...znode, path: target }
  }
}

function mergeFindings({ newer, redacted }: SubtreeMerge): Finding[] {
  const omission = `${tallyText(redacted)} will not be imported: a redacted value is never written, nor are znodes below a missing one`
  return [
    ...tallyWarning('znode.newer-value', newer, `this overwrites the newer value of ${tallyText(newer)}`),
    ...tallyWarning('znode.redacted', redacted, omission),
  ]
}

function mergeNotes({ guarded, skipped, keptAcls }: SubtreeMerge): Notes {
  return [
    keptAcls.count > 0 && `The ACL of ${tallyText(keptAcls)} is kept, because that of the source grants more.`,
    guarded.count > 0 &&
      `An undo may need another login: the caller is not known to have READ and DELETE permission on ${tallyText(guarded)}.`,
    skipped.count > 0 && `--on-conflict skip keeps ${tallyText(skipped)} with other content.`,
  ]
}
