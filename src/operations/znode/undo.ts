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
import { refusal } from '../../support/change.ts'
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
  const connection = withChroot(baseConnection, data.chroot)
  // The servers accepted these values before, and the user accepted masked ACLs for the original change.
  const accept = [...options.accept, 'masked-acl', 'value-too-large']
  const parents = options.parents ? emptyParent : undefined
  const request = { kind: 'znode undo', path: data.path, key: id, undoes: id, parents }
  const planning = await openPlanContext(connection, request, { ...options, accept })
  const editsEntries = plan.base.editsEntries === true
  const base = editsEntries ? { change: id, editsEntries } : { change: id }

  const match = await recorded.match(change)
  if (match === 'other' && !accept.includes('wrong-ensemble')) {
    const why = `change ${id} was made on ${ensemble}, and nothing shows that this is the same ensemble. If it is, pass --accept wrong-ensemble`
    return prepare(planning, { base, refused: refusal('wrong-ensemble', why) })
  }
  const earlierUndo = undoneBy(change, recorded.journals)
  if (earlierUndo !== undefined) {
    options.notify(
      `Change ${id} was already undone by ${earlierUndo.id}. To choose another, run: zkops znode undo --list${baseConnection.target.flags}`,
    )
    return prepare(planning, { base: { ...base, undoneBy: earlierUndo.id } })
  }

  await planReverts(planning, change, recorded.journals)
  const { conflicts } = planning.observed
  const warning = `${ensemble} has none of the znodes that identified the ensemble when change ${id} was made`
  if (conflicts.first.some(({ reason }) => reason === NO_PARENT) && !options.parents) {
    options.notify('A parent has been deleted since the change. Pass --parents to create it with empty data.')
  }
  return prepare(planning, {
    base: { ...base, complete: conflicts.count === 0 },
    findings: match === 'doubtful' ? [znodeFinding('znode.ensemble-unconfirmed', 'warning', warning)] : [],
    notes: [
      `This undoes "${plan.kind} ${connection.real(data.path)}" of ${startedAt} on ${ensemble} (${id}).`,
      editsEntries && 'Znodes that were created since keep their ACLs.',
    ],
    isHarmless: ({ reason }) => editsEntries && [DELETED, RECREATED].includes(reason),
    async begin() {
      if (!isUnfinished(change)) return
      const journal = await resumeJournal(change)
      await journal.end('aborted', 'replaced by its undo')
    },
  })
}

async function planReverts(
  planning: PlanContext,
  change: ZnodeJournal,
  journals: readonly ZnodeJournal[],
): Promise<void> {
  const { connection, planner, access, earlier } = planning
  const editsEntries = change.plan.base.editsEntries === true
  const laterUndos = journals.filter(({ data, startedAt }) => data.undoes !== null && startedAt > change.startedAt)
  const histories = pathHistories(change, laterUndos, connection.signal)
  for await (const [history, live] of lookUp(connection, histories, ({ bytes }) => bytes)) {
    planning.tick()
    if (editsEntries) await revertEntries(planner, history, live, access)
    else await revert(planner, history, live, earlier)
  }
  await planner.finish()

  // An undo reverts what it can, so these become conflicts. Their counts are reset, so that they cause no refusal.
  const { conflicts, notEmpty, denied } = planner.observed
  recordAll(conflicts, notEmpty, (path) => ({ path, reason: 'has children that the undo keeps' }))
  recordAll(conflicts, denied, (conflict) => conflict)
  notEmpty.count = 0
  denied.count = 0
}
