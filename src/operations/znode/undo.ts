/* Plans "znode undo", which reverts the writes of a recorded change. The undo is itself a change with a journal. */

import { resumeJournal } from '../../change/ensemble/journal.ts'
import { DELETED, NO_PARENT, RECREATED } from '../../change/znodes/conditions.ts'
import { type Connection, withChroot } from '../../change/znodes/connection.ts'
import { znodeFinding } from '../../change/znodes/findings.ts'
import { emptyParent } from '../../change/znodes/planner.ts'
import { lookUp } from '../../change/znodes/read.ts'
import { isUnfinished, undoneBy, type ZnodeJournal } from '../../change/znodes/records.ts'
import { revert, revertEntries } from '../../change/znodes/revert.ts'
import { recordAll } from '../../change/znodes/tally.ts'
import { pathHistories } from '../../change/znodes/undo-index.ts'
import { scopeFields } from '../../config/inventory/scope.ts'
import { refusal } from '../../support/change.ts'
import type { Finding } from '../../support/finding.ts'
import { type ChangeOptions, checkNotRunning, openPlanContext, type PlanContext } from './change/plan-context.ts'
import { type PreparedZnodes, prepare } from './change/prepare.ts'
import { recordedChanges, selectChange } from './change/recorded.ts'

export interface UndoOptions extends ChangeOptions {
  /** Undefined selects the latest change to the ensemble. */
  readonly id: string | undefined
  readonly parents: boolean
  /** Receives the message for the user if there is nothing to undo. */
  readonly notify: (text: string) => void
}

export async function planUndo(baseConnection: Connection, options: UndoOptions): Promise<PreparedZnodes> {
  const recorded = await recordedChanges(baseConnection)
  const change = await selectChange(recorded, options.id)
  checkNotRunning(change)

  const { id, data, plan, startedAt, ensemble } = change
  const planning = await openUndoContext(baseConnection, change, options)
  const editsEntries = editsAclEntries(change)
  const base = editsEntries ? { change: id, editsEntries } : { change: id }

  const match = await recorded.match(change)
  if (match === 'other' && !options.accept.includes('wrong-ensemble')) {
    const { scope } = scopeFields(change.scopes ?? [])
    const why = `change ${id} was made on ${ensemble}${scope ? ` in ${scope}` : ''}, and nothing shows that this is the same ensemble. If it is, pass --accept wrong-ensemble`
    return prepare(planning, { base, refused: refusal('wrong-ensemble', why) })
  }
  const earlierUndo = undoneBy(change, recorded.journals)
  if (earlierUndo !== undefined) {
    options.notify(
      `Change ${id} was already undone by ${earlierUndo.id}. To choose another, run: zkops znode undo --list`,
    )
    return prepare(planning, { base: { ...base, undoneBy: earlierUndo.id } })
  }

  await planReverts(planning, change, recorded.journals)
  const { conflicts } = planning.observed
  if (conflicts.first.some(({ reason }) => reason === NO_PARENT) && !options.parents) {
    options.notify('A parent has been deleted since the change. Pass --parents to create it with empty data.')
  }
  return prepare(planning, {
    base: { ...base, complete: conflicts.count === 0 },
    findings: match === 'doubtful' ? [unconfirmedEnsembleFinding(change)] : [],
    notes: [
      `This undoes "${plan.kind} ${planning.connection.real(data.path)}" of ${startedAt} on ${ensemble} (${id}).`,
      editsEntries && 'Znodes that were created since keep their ACLs.',
    ],
    isHarmless: ({ reason }) => editsEntries && [DELETED, RECREATED].includes(reason),
    onWritten: abortOnce(change),
  })
}

/** An undo runs under the chroot of the original change. */
function openUndoContext(
  baseConnection: Connection,
  { id, data }: ZnodeJournal,
  options: UndoOptions,
): Promise<PlanContext> {
  const connection = withChroot(baseConnection, data.chroot)
  // The servers accepted these values before, and the user accepted masked ACLs for the original change.
  const accept = [...options.accept, 'masked-acl', 'value-too-large']
  const parents = options.parents ? emptyParent : undefined
  const request = { kind: 'znode undo', path: data.path, key: id, undoes: id, parents }
  return openPlanContext(connection, request, { ...options, accept })
}

/** Whether the change added or removed single ACL entries. Its undo then reverts only those entries. */
const editsAclEntries = ({ plan }: ZnodeJournal): boolean => plan.base.editsEntries === true

function unconfirmedEnsembleFinding({ id, ensemble }: ZnodeJournal): Finding {
  const warning = `${ensemble} has none of the znodes that identified the ensemble when change ${id} was made`
  return znodeFinding('znode.ensemble-unconfirmed', 'warning', warning)
}

/** An unfinished change can be continued until its undo has written something. */
function abortOnce(change: ZnodeJournal): () => Promise<void> {
  let isOpen = isUnfinished(change)
  return async () => {
    if (!isOpen) return
    isOpen = false
    const journal = await resumeJournal(change)
    await journal.end('aborted', 'replaced by its undo')
  }
}

async function planReverts(
  planning: PlanContext,
  change: ZnodeJournal,
  journals: readonly ZnodeJournal[],
): Promise<void> {
  const { connection, planner, access, earlier } = planning
  const editsEntries = editsAclEntries(change)
  const laterUndos = journals.filter(({ data, startedAt }) => data.undoes !== null && startedAt > change.startedAt)
  const histories = pathHistories(change, laterUndos, connection.signal)
  for await (const [history, live] of lookUp(connection, histories, ({ bytes }) => bytes)) {
    planning.tick()
    if (editsEntries) await revertEntries(planner, history, live, access)
    else await revert(planner, history, live, earlier)
  }
  await planner.finish()
  turnObstaclesIntoConflicts(planning)
}

/** An undo reverts what it can. The counts of the obstacles are reset, so that they cause no refusal. */
function turnObstaclesIntoConflicts({ planner }: PlanContext): void {
  const { conflicts, notEmpty, denied } = planner.observed
  recordAll(conflicts, notEmpty, (path) => ({ path, reason: 'has children that the undo keeps' }))
  recordAll(conflicts, denied, (conflict) => conflict)
  notEmpty.count = 0
  denied.count = 0
}
