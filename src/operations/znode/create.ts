import { aclSummary, isStoredAs, OPEN, PERM, subjectOrderNotes } from '../../change/znodes/acl.ts'
import { CREATED, NO_PARENT } from '../../change/znodes/conditions.ts'
import type { Connection } from '../../change/znodes/connection.ts'
import { type Content, isFound, record, sameData } from '../../change/znodes/model.ts'
import { emptyParent } from '../../change/znodes/planner.ts'
import { readZnode } from '../../change/znodes/read.ts'
import { dataHash } from '../../change/znodes/undo-file.ts'
import { refusal } from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'
import { MAX_TTL_MS } from '../../znodes/stream/export-format.ts'
import { type ChangeOptions, openPlanContext, systemRefusal } from './change/plan-context.ts'
import { type PreparedZnodes, prepare } from './change/prepare.ts'

export interface CreateOptions extends ChangeOptions {
  readonly path: string
  readonly data: Uint8Array | null
  readonly acl: Content['acl'] | undefined
  readonly container: boolean
  readonly ttlMs: number | undefined
  readonly parents: boolean
}

export async function planCreate(connection: Connection, options: CreateOptions): Promise<PreparedZnodes> {
  const { path, data, acl = OPEN, ttlMs } = options
  if (ttlMs !== undefined && !(Number.isInteger(ttlMs) && ttlMs >= 1 && ttlMs <= MAX_TTL_MS)) {
    throw new ZkopsError('usage', `invalid --ttl: expected whole milliseconds from 1 to ${MAX_TTL_MS}`)
  }
  const type = options.container ? 'container' : ttlMs === undefined ? 'persistent' : 'ttl'
  const content: Content = { data, acl, type, ttlMs }
  const key = { ...content, data: dataHash(data) }
  const parents = options.parents ? emptyParent : undefined
  const planning = await openPlanContext(connection, { kind: 'znode create', path, key, parents }, options)
  const { planner, earlier, access } = planning
  const refused = systemRefusal(connection, path)
  if (refused !== undefined) return prepare(planning, { refused })
  const live = await readZnode(connection, path)
  if (live.state === 'missing') {
    await planner.create(path, content)
  } else if (isFound(live) && earlier.isProvisional(live)) {
    await planner.update(live, content)
  } else {
    const isSame = isFound(live) && sameData(live.data, data) && isStoredAs(acl, live.acl)
    if (planning.resumed === undefined || !(isSame || earlier.hasRestrictiveAcl(path))) {
      record(planner.observed.conflicts, { path, reason: 'already exists' })
      return prepare(planning, {
        refused: refusal('conflict', `${path} already exists. To change its value, run "zkops znode set"`),
      })
    }
  }
  const isOrdinary = type === 'persistent' && options.acl === undefined
  const noParent = `the parent of ${path} does not exist. Pass --parents to create it`
  const orphan = planner.observed.conflicts.first[0]?.reason === NO_PARENT
  return prepare(planning, {
    refused: orphan ? refusal('conflict', noParent) : undefined,
    isHarmless: (conflict) => conflict.path !== path && conflict.reason === CREATED,
    notes: [
      !isOrdinary &&
        `${path} is ${type === 'ttl' ? `a znode with a TTL of ${ttlMs} ms` : `a ${type} znode`}, with ${data === null ? 'null data and ' : ''}the ACL ${aclSummary(access.expand(acl))}.`,
      ...subjectOrderNotes(acl),
      !access.grants(acl, PERM.read) &&
        'That ACL is not known to grant the caller READ permission, which an undo needs.',
    ],
  })
}
