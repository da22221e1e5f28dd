/*
 * data repair --remedy data.save-tree: makes running servers write the data that they have only in memory.
 *
 * Every member logs the writes that cause the snapshot, so all are checked and the serving ones are saved. The repair
 * only adds files and plans from the current state, so it needs no journal: after an interruption, it is run again.
 */

import { localServerOf } from '../../../datadir/local-server.ts'
import type { SecretPrompt } from '../../../ensemble/inventory/password.ts'
import type { LazyTarget } from '../../../ensemble/inventory/target.ts'
import { type SessionAccess, sessionAccess } from '../../../ensemble/session.ts'
import { isServing, maxFailedWrites, membersToSave, snapshotRefusal } from '../../../ensemble/stop/forced-snapshot.ts'
import type { RunningMember } from '../../../ensemble/stop/observe.ts'
import { SAVE_TREE } from '../../../ensemble/stop/verdict.ts'
import {
  type Applied,
  type Change,
  type Check,
  emptyPlan,
  idleChange,
  makePlan,
  type Plan,
  type Refusal,
  refusal,
  refusedChange,
  refusedPreview,
  reversibleStep,
  withNotes,
} from '../../../support/change.ts'
import { isKind, ZkopsError } from '../../../support/errors.ts'
import type { Finding } from '../../../support/finding.ts'
import { PASSED_NOTE, UNCHECKED_NOTE } from '../../../support/plan-phrases.ts'
import { warn } from '../../../support/warn.ts'
import { forceSnapshots } from './apply.ts'
import { observeMembers, type SaveContext } from './members.ts'
import { callerUidOn, createMissing, creationRefusal, missingPaths } from './missing-paths.ts'
import { allowsAdminSnapshot, requestSnapshot, WRITES_PER_SECOND } from './triggers.ts'
import { doubtAbout, stopFindings, stopVerdicts } from './verdicts.ts'

export interface SaveOptions extends Omit<SaveContext, 'found'> {
  /** The data directory or zoo.cfg of a server on this machine. */
  readonly path: string | undefined
  readonly member: number | undefined
  readonly live: LazyTarget
  readonly prompt: SecretPrompt
}

const UNSAVED = 'The tree is not saved yet: do not stop the server.'
const NO_STEPS = emptyPlan('data repair', { remedy: SAVE_TREE })

/** Throws `usage` and `input.*`. */
export async function planSaveTree({ path, member: selectedId, live, prompt, ...work }: SaveOptions): Promise<Change> {
  const localServer = path === undefined ? undefined : localServerOf(path)
  if (path !== undefined && localServer === undefined) {
    const why = `no running server was found for ${path}. For one in a container or on another host, pass --ensemble and --member instead`
    return refusedChange(NO_STEPS, refusal('no-help', why))
  }
  const context = { ...work, found: await live.live() }
  const members = await observeMembers(context)
  const selectedMembers = selectMembers(members, selectedId, localServer, path)

  const verdicts = await stopVerdicts(members, selectedMembers, context)
  const atRisk = members.filter((member) => verdicts.get(member)!.answer === 'no')
  const unsavedMembers = membersToSave(atRisk, selectedMembers)
  const doubts = selectedMembers.flatMap((member) => doubtAbout(member, verdicts.get(member)!) ?? [])
  // A doubt does not delay a save that is known to be needed, but it forbids reporting that nothing is needed.
  const savesSelectedMember = selectedMembers.some((member) => unsavedMembers.includes(member))
  if (doubts.length > 0 && !savesSelectedMember) {
    return refusedChange(NO_STEPS, refusal('unknown-fact', doubts.join('; ')))
  }
  if (unsavedMembers.length === 0) {
    return idleChange(withNotes(NO_STEPS, [`${PASSED_NOTE}the files have all the data that is served`]))
  }

  return planSnapshots(members, unsavedMembers, stopFindings(verdicts), context, prompt)
}

/** Selects the member with the id, or else the local server of `path`, or else all. Throws `usage` if none matches. */
function selectMembers(
  members: readonly RunningMember[],
  selectedId: number | undefined,
  localServer: ReturnType<typeof localServerOf>,
  path: string | undefined,
): readonly RunningMember[] {
  const selectedMembers = members.filter(({ id, survey }) => {
    if (selectedId !== undefined) return id === selectedId
    return localServer === undefined || survey?.process?.pid === localServer.pid
  })
  if (selectedMembers.length === 0) {
    const name = selectedId === undefined ? `the server of ${path}` : `server ${selectedId}`
    throw new ZkopsError('usage', `${name} is not among the members that were queried`)
  }
  return selectedMembers
}

async function planSnapshots(
  members: readonly RunningMember[],
  unsavedMembers: readonly RunningMember[],
  findings: readonly Finding[],
  context: SaveContext,
  prompt: SecretPrompt,
): Promise<Change> {
  const membersLackingPaths = members.filter((member) => isServing(member) && missingPaths(member).length > 0)
  const plan = planOf(members, unsavedMembers, membersLackingPaths, context)
  let refused: Refusal | undefined = snapshotRefusal(members, unsavedMembers, maxFailedWrites(unsavedMembers))
  for (const member of membersLackingPaths) {
    refused ??= creationRefusal(member, await callerUidOn(member, context.signal))
  }
  if (refused !== undefined) return refusedPreview(plan, refused, findings)
  const access = await sessionAccess(context.found.target, prompt)
  const apply = async (): Promise<Applied> => {
    const verified = await saveTrees(unsavedMembers, membersLackingPaths, access, context)
    return { stepsDone: plan.steps.length, verified, journal: null, undo: null }
  }
  return { plan, refused: null, findings, apply }
}

/** The `membersLackingPaths` first get their directories back. Any failure warns against stopping the server. */
async function saveTrees(
  unsavedMembers: readonly RunningMember[],
  membersLackingPaths: readonly RunningMember[],
  access: SessionAccess,
  context: SaveContext,
): Promise<readonly Check[]> {
  const { signal, progress } = context
  try {
    for (const member of membersLackingPaths) await createMissing(member, signal)
    for (const member of unsavedMembers) {
      if (allowsAdminSnapshot(member, context)) await requestSnapshot(member, context)
    }
    return await forceSnapshots(unsavedMembers, access, context)
  } catch (error) {
    if (signal.aborted) warn(`${UNSAVED} Run the command again.`)
    if (!(error instanceof ZkopsError) || signal.aborted) throw error
    const hint = `${UNSAVED} ${error.hint ?? 'Correct the cause.'} Then run the command again.`
    throw new ZkopsError(isKind(error, 'stopped') ? error.code : 'stopped.change', error.message, {
      hint,
      cause: error,
    })
  } finally {
    progress.finish()
  }
}

function planOf(
  members: readonly RunningMember[],
  unsavedMembers: readonly RunningMember[],
  membersLackingPaths: readonly RunningMember[],
  context: SaveContext,
): Plan {
  const writes = `up to ${maxFailedWrites(unsavedMembers)} writes that fail and change no znode, at most ${WRITES_PER_SECOND} a second`
  const method = unsavedMembers.some((member) => allowsAdminSnapshot(member, context))
    ? `the AdminServer, or else ${writes}`
    : writes
  const plan = makePlan({
    ...NO_STEPS,
    base: { remedy: SAVE_TREE, servers: unsavedMembers.map(({ id }) => id) },
    steps: [
      ...membersLackingPaths.flatMap((member) =>
        missingPaths(member).map(({ path }) => reversibleStep('create', path, `on server ${member.id}`)),
      ),
      reversibleStep('snapshot', unsavedMembers.map(({ id }) => `server ${id}`).join(', '), `through ${method}`),
    ],
    undo: 'Not needed: no znode changes, and files are only added.',
  })
  const uncheckedMembers = members.filter(({ used, answer }) => used === undefined && answer !== null)
  const isSizeUnknown = unsavedMembers.some(({ answer }) => !answer?.metrics.has('approximate_data_size'))
  const notes = uncheckedMembers.map(({ id }) => `${UNCHECKED_NOTE}whether server ${id} can write a snapshot too`)
  if (isSizeUnknown) notes.push(`${UNCHECKED_NOTE}the space for the values of the znodes, whose size only mntr reports`)
  if (unsavedMembers.some(({ release }) => release.minor < 6)) {
    notes.push('before 3.6, each failed write adds a line to the server log')
  }
  return withNotes(plan, notes)
}
