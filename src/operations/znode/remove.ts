/* Plans "znode rm": the deletion of a znode, of a subtree, or of those znodes in it that match the criteria. */

import type { Connection } from '../../change/znodes/connection.ts'
import { findDenial } from '../../change/znodes/denial.ts'
import { type FoundZnode, isFound, type LiveZnode } from '../../change/znodes/model.ts'
import { batchesOf, readStats, withValues } from '../../change/znodes/read.ts'
import { record } from '../../change/znodes/tally.ts'
import { type Refusal, refusal } from '../../support/change.ts'
import { checkSessionId } from '../../support/id64.ts'
import { plural } from '../../support/plural.ts'
import { cheapTest, type FindCriteria } from '../../znodes/find-criteria.ts'
import { liveAcls, noZnode } from '../../znodes/live/znode.ts'
import { walkSubtree } from '../../znodes/stream/live.ts'
import { searchedText } from '../../znodes/value-filter.ts'
import { compileMatcher } from '../../znodes/value-matcher.ts'
import { ownerFindings } from './change/owners.ts'
import {
  type ChangeOptions,
  openPlanContext,
  otherVersionRefusal,
  type PlanContext,
  systemRefusal,
} from './change/plan-context.ts'
import { type PreparedZnodes, prepare } from './change/prepare.ts'

export interface RemoveOptions extends ChangeOptions {
  readonly recursive: boolean
  readonly keepRoot: boolean
  /** A missing znode is no error. */
  readonly ifExists?: boolean | undefined
  readonly ifVersion?: number | undefined
  /** `criteria.below` is the path to remove. */
  readonly criteria: FindCriteria
}

const ROOT_REFUSAL = 'cannot delete or empty the root znode /. Name a subtree, without a chroot if necessary'

export async function planRemove(connection: Connection, options: RemoveOptions): Promise<PreparedZnodes> {
  const { recursive, keepRoot, criteria } = options
  const { below: path, limit } = criteria
  const key = changeKey(options)
  const planning = await openPlanContext(connection, { kind: 'znode rm', path, key, limit }, options)
  const refused = path === '/' ? refusal('protected-path', ROOT_REFUSAL) : systemRefusal(connection, path)
  if (refused !== undefined) return prepare(planning, { refused })

  const root = (await readStats(connection, [path]))[0]!
  // An interrupted run may already have deleted the root.
  if (root.state === 'missing' && planning.resumed === undefined) return planMissing(planning, options)
  const rootRefusal = otherVersionRefusal(root, options.ifVersion) ?? childrenRefusal(root, options)
  if (rootRefusal !== undefined) {
    const denial = keepRoot ? undefined : await findDenial(planning, 'delete', path)
    return prepare(planning, { refused: denial ?? rootRefusal })
  }

  await planDeletes(planning, recursive ? walkSubtree(connection, path) : [root], options)
  await planning.planner.finish()
  const findings = planning.edits.phases.delete.count === 0 ? [] : await ownerFindings(planning)
  return prepare(planning, {
    findings,
    notes: [
      keepRoot && `${path} is kept, with its value, ACL and sequence counter.`,
      limit !== undefined && `--limit allows ${plural(limit, 'delete')} in all runs of this change.`,
    ],
  })
}

function planMissing(planning: PlanContext, { ifExists, criteria }: RemoveOptions): Promise<PreparedZnodes> {
  const path = criteria.below
  // A wildcard is not expanded, so the znodes that it was meant to select may well exist.
  if (!ifExists || path.includes('*')) throw noZnode(path)
  return prepare(planning)
}

/** Identifies the change, so that the same command continues an unfinished run. */
function changeKey({ recursive, keepRoot, criteria }: RemoveOptions): unknown {
  const {
    below: _path,
    ownerHexReading: _hexReading,
    localTimes: _localTimes,
    limit,
    olderThan,
    newerThan,
    owner,
    ...otherCriteria
  } = criteria
  // An age resolves to a different time in every run, so the key records only whether it is absent.
  const times = [!olderThan, !newerThan]
  return { recursive, keepRoot, limit, ...otherCriteria, owner: String(owner), times }
}

function childrenRefusal(root: LiveZnode, { recursive, criteria }: RemoveOptions): Refusal | undefined {
  const children = root.stat?.numChildren ?? 0
  if (recursive || children <= 0) return undefined
  const noun = children === 1 ? 'child' : 'children'
  return refusal('has-children', `${criteria.below} has ${children} ${noun}. Pass --recursive to delete the subtree`)
}

/** Only matching znodes are deleted, so a znode with a non-matching child is kept. */
async function planDeletes(
  planning: PlanContext,
  znodes: AsyncIterable<LiveZnode> | Iterable<LiveZnode>,
  options: RemoveOptions,
): Promise<void> {
  const { connection, planner, access } = planning
  const { criteria } = options
  const isSelected = selector(options)
  const matches = criteria.data === undefined ? undefined : compileMatcher(criteria.data)
  const owners = new Set<bigint>()
  const observe = (live: LiveZnode): void => {
    planning.tick()
    if (live.unreadable) record(planner.observed.unreadable, live.path)
    if (isFound(live) && criteria.owner !== undefined) owners.add(live.stat.ephemeralOwner)
  }

  const stream = matches === undefined ? znodes : withValues(connection, znodes)
  for await (const batch of batchesOf(stream, ({ data }) => data?.length ?? 0)) {
    const valueMatches = matches?.(batch.map(valueText), (index) => batch[index]!.path)
    for (const [index, live] of batch.entries()) {
      observe(live)
      // A null value is passed to the matcher as empty text, but never counts as a match.
      const matchesValue = valueMatches === undefined || (valueMatches[index] && live.data !== null)
      // Deleting needs READ permission here, because the value is saved for the undo.
      if (!matchesValue || !isSelected(live)) await planner.keep(live)
      else if (await access.allows('read', live.path, live.acl)) await planner.remove(live)
      else record(planner.observed.unreadable, live.path)
    }
  }

  checkOwnerId(criteria, owners)
}

/** Tests all criteria except the value, which is matched in batches. */
function selector({ criteria, keepRoot }: RemoveOptions): (live: LiveZnode) => live is FoundZnode {
  const acls = liveAcls()
  const passes = cheapTest<FoundZnode>(
    { acls },
    {
      path: ({ path }) => path,
      owner: ({ stat }) => stat.ephemeralOwner,
      dataBytes: ({ stat }) => stat.dataLength,
      mtime: ({ stat }) => stat.mtime,
      aclRef: ({ acl }) => acls.ref(acl),
    },
    criteria,
  )
  return (live): live is FoundZnode => {
    if (keepRoot && live.path === criteria.below) return false
    return isFound(live) && !live.unreadable && passes(live)
  }
}

/** Checks a decimal --owner against the sessions that were seen, because it may be meant as hexadecimal. */
function checkOwnerId(criteria: FindCriteria, owners: ReadonlySet<bigint>): void {
  if (criteria.owner === undefined) return
  const reading = { value: criteria.owner, hexReading: criteria.ownerHexReading }
  checkSessionId(reading, (id) => owners.has(BigInt.asIntN(64, id)))
}

const valueText = ({ data }: LiveZnode): string => (data == null ? '' : searchedText(data))
