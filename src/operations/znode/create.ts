/* Plans "znode create". */

import { aclSummary, isStoredAs, OPEN } from '../../change/znodes/acl.ts'
import { CREATED, NO_PARENT } from '../../change/znodes/conditions.ts'
import type { Connection } from '../../change/znodes/connection.ts'
import { defaultAcl } from '../../change/znodes/default-acl.ts'
import { findDenial } from '../../change/znodes/denial.ts'
import { type Content, isFound, type LiveZnode, type NewContent, sameData } from '../../change/znodes/model.ts'
import { subjectOrderNotes } from '../../change/znodes/parse-acl.ts'
import { emptyParent } from '../../change/znodes/planner.ts'
import { readStats, readZnode } from '../../change/znodes/read.ts'
import { record } from '../../change/znodes/tally.ts'
import { dataHash } from '../../change/znodes/undo-file.ts'
import { PERM } from '../../formats/txnlog/perms.ts'
import { refusal } from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'
import { parentPath } from '../../support/znode-path.ts'
import { MAX_TTL_MS } from '../../znodes/stream/export-format.ts'
import type { Notes } from './change/caveats.ts'
import { type ChangeOptions, openPlanContext, type PlanContext, systemRefusal } from './change/plan-context.ts'
import { type PreparedZnodes, prepare } from './change/prepare.ts'

export interface CreateOptions extends ChangeOptions {
  readonly path: string
  readonly data: Uint8Array | null
  readonly acl: Content['acl'] | undefined
  readonly container: boolean
  readonly ttlMs: number | undefined
  readonly parents: boolean
  /** As with `mkdir -p`, a znode that exists is left as it is. */
  readonly mayExist?: boolean
}

export async function planCreate(connection: Connection, options: CreateOptions): Promise<PreparedZnodes> {
  const { path, data, acl, ttlMs } = options
  if (ttlMs !== undefined) checkTtl(ttlMs)
  const type = requestedType(options)
  const content: NewContent = { data, acl, type, ttlMs }
  // The key identifies this request, so that an interrupted run of the same command can be resumed.
  const key = { ...content, acl: acl ?? OPEN, data: dataHash(data) }
  const parents = options.parents ? emptyParent : undefined
  const request = { kind: 'znode create', path, key, parents, namedAcl: acl }
  const planning = await openPlanContext(connection, request, options)
  const { planner, earlier } = planning
  const refused = systemRefusal(connection, path)
  if (refused !== undefined) return prepare(planning, { refused })

  const live = await readZnode(connection, path)
  if (live.state === 'missing') {
    await planner.create(path, content)
  } else if (isFound(live) && earlier.isProvisional(live)) {
    // An interrupted run has created the znode, but has not given it its final value or ACL.
    const [parent] = await readStats(connection, [parentPath(path)])
    await planner.update(live, { ...content, acl: acl ?? defaultAcl(parent!) })
  } else if (!options.mayExist && !isFromEarlierRun(planning, live, content)) {
    record(planner.observed.conflicts, { path, reason: 'already exists' })
    const why = `${path} already exists. To change its value, use "set" in place of "create"`
    return prepare(planning, { refused: (await findDenial(planning, 'create', path)) ?? refusal('conflict', why) })
  }

  const noParentMessage = `the parent of ${path} does not exist. Pass --parents to create it`
  const lacksParent = planner.observed.conflicts.first[0]?.reason === NO_PARENT
  return prepare(planning, {
    refused: lacksParent ? refusal('conflict', noParentMessage) : undefined,
    // Another client may create a missing ancestor in the meantime, which does not affect the result.
    isHarmless: (conflict) => conflict.path !== path && conflict.reason === CREATED,
    notes: contentNotes(planning, path, content),
  })
}

function contentNotes({ access }: PlanContext, path: string, content: NewContent): Notes {
  const { type, acl } = content
  if (acl === undefined) return [type !== 'persistent' && contentNote(path, content)]
  return [
    contentNote(path, { ...content, acl: access.expand(acl) }),
    ...subjectOrderNotes(acl),
    !access.grants(acl, PERM.read) && 'That ACL is not known to grant the caller READ permission, which an undo needs.',
  ]
}

function checkTtl(ttlMs: number): void {
  if (Number.isInteger(ttlMs) && ttlMs >= 1 && ttlMs <= MAX_TTL_MS) return
  throw new ZkopsError('usage', `invalid --ttl: expected whole milliseconds from 1 to ${MAX_TTL_MS}`)
}

function requestedType({ container, ttlMs }: CreateOptions): Content['type'] {
  if (container) return 'container'
  return ttlMs === undefined ? 'persistent' : 'ttl'
}

/**
 * Whether the interrupted run that is being resumed created this znode: it has the requested content, or that run gave
 * it an ACL which now hides the content.
 */
function isFromEarlierRun({ resumed, earlier }: PlanContext, live: LiveZnode, { data, acl }: NewContent): boolean {
  if (resumed === undefined) return false
  const isSame = isFound(live) && sameData(live.data, data) && (acl === undefined || isStoredAs(acl, live.acl))
  return isSame || earlier.hasRestrictiveAcl(live.path)
}

function contentNote(path: string, { type, ttlMs, data, acl }: NewContent): string {
  const kind = type === 'ttl' ? `a znode with a TTL of ${ttlMs} ms` : `a ${type} znode`
  const parts = [data === null && 'null data', acl && `the ACL ${aclSummary(acl)}`].filter(Boolean)
  return parts.length === 0 ? `${path} is ${kind}.` : `${path} is ${kind}, with ${parts.join(' and ')}.`
}
