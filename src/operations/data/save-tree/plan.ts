/*
 * data repair --remedy data.save-tree: makes running servers write the data that they have only in memory.
 *
 * Every member logs the writes that cause the snapshot, so all are checked and the serving ones are saved. The repair
 * only adds files and plans from the current state, so it needs no journal: after an interruption, it is run again.
 */

import { localServerOf } from '../../../datadir/local-server.ts'
import type { SecretPrompt } from '../../../ensemble/inventory/password.ts'
import { findTarget, type LiveOptions } from '../../../ensemble/inventory/target.ts'
import { type SessionAccess, sessionAccess } from '../../../ensemble/session.ts'
import {
  isServing,
  maxFailedWrites,
  membersToSave,
  missingStores,
  snapshotRefusal,
} from '../../../ensemble/stop/forced-snapshot.ts'
import type { RunningMember } from '../../../ensemble/stop/observe.ts'
import { judgeStop, SAVE_TREE, type StopVerdict, stopWarning } from '../../../ensemble/stop/verdict.ts'
import { isInQuorum } from '../../../net/observe/model.ts'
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
import { isCode, isKind, ZkopsError } from '../../../support/errors.ts'
import type { Finding } from '../../../support/finding.ts'
import { PASSED_NOTE, UNCHECKED_NOTE } from '../../../support/plan-phrases.ts'
import { quoted } from '../../../support/shell-words.ts'
import { warn } from '../../../support/warn.ts'
import { loadedBy } from '../doctor/running.ts'
import { allowsAdminSnapshot, forceSnapshots, requestSnapshot, WRITES_PER_SECOND } from './apply.ts'
import { saveFinding } from './findings.ts'
import { hostOf, observeMembers, type SaveContext, simulateStart } from './members.ts'

interface MissingPath {
  readonly path: string
  readonly command: string
}

function missingPaths(member: RunningMember): readonly MissingPath[] {
  const { id, survey, used } = member
  const directories = missingStores(member).flatMap(({ path, status, store }) => [
    ...(status === 'missing' ? [{ path, command: `mkdir -p -m 750 ${quoted(path)}` }] : []),
    { path: store.path, command: `mkdir ${quoted(store.path)}` },
  ])
  const myid = survey?.files.myid
  // Only a member that the user or the server has named gets an id.
  const isNamed = member.observed.address.id !== null || member.answer?.id === id
  const lacksMyid = used !== undefined && myid?.status === 'missing'
  if (!lacksMyid || !isInQuorum(member) || !isNamed) return directories
  return [...directories, { path: myid.path, command: `echo ${id} >${quoted(myid.path)}` }]
}

/** Only root and the server's user can create a directory that the server may write to. */
export function creationRefusal(member: RunningMember, callerUid: number): Refusal | undefined {
  const uid = member.survey?.process?.uid
  if (uid !== undefined && (callerUid === uid || callerUid === 0)) return undefined
  const commands = missingPaths(member).map(({ command }) => command)
  return refusal(
    'other-user',
    `cannot create files for server ${member.id} as uid ${callerUid}. Run "${commands.join(' && ')}" as the server's user on its host, and retry`,
  )
}

async function callerUidOn(member: RunningMember, signal: AbortSignal): Promise<number> {
  return Number.parseInt((await hostOf(member, signal).run('id -u')).stdout.toString(), 10)
}

/** Creates the deleted directories and myid again, and overwrites nothing. Throws `stopped.command`. */
async function createMissing(member: RunningMember, signal: AbortSignal): Promise<void> {
  const uid = member.survey!.process!.uid!
  const commands = missingPaths(member).flatMap(({ path, command }) => [command, `chown -h ${uid} ${quoted(path)}`])
  const { exitCode, problem } = await hostOf(member, signal).run(`(umask 022 && set -C && ${commands.join(' && ')})`)
  if (exitCode === 0) return
  throw new ZkopsError('stopped.command', `cannot create the directories of server ${member.id}: ${problem}`)
}

export interface SaveOptions extends Omit<SaveContext, 'found'> {
  /** The data directory or zoo.cfg of a server on this machine. */
  readonly path: string | undefined
  readonly member: number | undefined
  readonly live: LiveOptions
  readonly prompt: SecretPrompt
}

const UNSAVED = 'The tree is not saved yet: do not stop the server.'
const NO_STEPS = emptyPlan('data repair', { remedy: SAVE_TREE })

/** Throws `usage` and `input.*`. */
export async function planSaveTree({ path, member: wanted, live, prompt, ...work }: SaveOptions): Promise<Change> {
  const local = path === undefined ? undefined : localServerOf(path)
  if (path !== undefined && local === undefined) {
    const why = `no running server was found for ${path}. For one in a container or on another host, pass --ensemble and --member instead`
    return refusedChange(NO_STEPS, refusal('no-help', why))
  }
  const isNamed = (live.ensemble ?? live.connect ?? live.inventory) !== undefined
  const context = { ...work, found: await findTarget({ ...live, config: isNamed ? undefined : local?.config }) }
  const members = await observeMembers(context)
  const selected = members.filter(({ id, survey }) =>
    wanted === undefined ? local === undefined || survey?.process?.pid === local.pid : id === wanted,
  )
  if (selected.length === 0) {
    const name = wanted === undefined ? `the server of ${path}` : `server ${wanted}`
    throw new ZkopsError('usage', `${name} is not among the members that were queried`)
  }

  const verdicts = new Map<RunningMember, StopVerdict>()
  for (const member of members) {
    verdicts.set(member, await verdictOf(member, members, selected.includes(member), context))
  }
  const atRisk = members.filter((member) => verdicts.get(member)!.answer === 'no')
  const unsaved = membersToSave(atRisk, selected)
  const doubts = selected.flatMap((member) => doubtAbout(member, verdicts.get(member)!) ?? [])
  if (doubts.length > 0 && !selected.some((member) => unsaved.includes(member))) {
    return refusedChange(NO_STEPS, refusal('unknown-fact', doubts.join('; ')))
  }
  if (unsaved.length === 0) {
    return idleChange(withNotes(NO_STEPS, [`${PASSED_NOTE}the files have all the data that is served`]))
  }

  const findings = [...verdicts].flatMap(([{ id }, stop]): readonly Finding[] => {
    if (stop.answer !== 'no') return []
    const details = { member: String(id), evidence: { safeToStop: false }, remedy: 'Apply this plan first.' }
    return [saveFinding(SAVE_TREE, 'warning', stopWarning(`server ${id}`, stop, '').problem, details)]
  })
  const incomplete = members.filter((member) => isServing(member) && missingPaths(member).length > 0)
  const plan = planOf(members, unsaved, incomplete, context)
  let refused: Refusal | undefined = snapshotRefusal(members, unsaved, maxFailedWrites(unsaved))
  for (const member of incomplete) refused ??= creationRefusal(member, await callerUidOn(member, work.signal))
  if (refused !== undefined) return refusedPreview(plan, refused, findings)
  const access = await sessionAccess(context.found.target, prompt)
  const apply = async (): Promise<Applied> => {
    const verified = await saveTrees(unsaved, incomplete, access, context)
    return { stepsDone: plan.steps.length, verified, journal: null, undo: null }
  }
  return { plan, refused: null, findings, apply }
}

/** The `incomplete` members first get their directories back. Any failure warns against stopping the server. */
async function saveTrees(
  unsaved: readonly RunningMember[],
  incomplete: readonly RunningMember[],
  access: SessionAccess,
  context: SaveContext,
): Promise<readonly Check[]> {
  const { signal, progress } = context
  try {
    for (const member of incomplete) await createMissing(member, signal)
    for (const member of unsaved) {
      if (allowsAdminSnapshot(member, context)) await requestSnapshot(member, context)
    }
    return await forceSnapshots(unsaved, access, context)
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

/** The files of a selected member are read, unless their listing already decides. */
async function verdictOf(
  member: RunningMember,
  members: readonly RunningMember[],
  isSelected: boolean,
  context: SaveContext,
): Promise<StopVerdict> {
  const listed = judgeStop(member, members)
  if (listed.answer === 'no' || !isSelected) return listed
  if (!isServing(member) || member.used === undefined) return listed
  try {
    const examination = await simulateStart(member, context)
    const loaded = examination && loadedBy(examination)
    if (loaded !== undefined) return judgeStop({ ...member, loaded }, members)
    return { answer: 'unknown', why: 'a start fails for another reason, which "zkops data doctor" shows' }
  } catch (error) {
    if (isCode(error, 'input.unreadable')) return { answer: 'unknown', why: error.message }
    throw error
  }
}

function doubtAbout(member: RunningMember, verdict: StopVerdict): string | undefined {
  const silence =
    member.answer === null ? (member.observed.failures.at(-1)?.message ?? 'it does not respond') : undefined
  const why = member.failure ?? silence ?? (verdict.answer === 'unknown' ? verdict.why : undefined)
  return why && `cannot compare server ${member.id} with its files: ${why}`
}

function planOf(
  members: readonly RunningMember[],
  unsaved: readonly RunningMember[],
  incomplete: readonly RunningMember[],
  context: SaveContext,
): Plan {
  const writes = `up to ${maxFailedWrites(unsaved)} writes that fail and change no znode, at most ${WRITES_PER_SECOND} a second`
  const method = unsaved.some((member) => allowsAdminSnapshot(member, context))
    ? `the AdminServer, or else ${writes}`
    : writes
  const plan = makePlan({
    ...NO_STEPS,
    base: { remedy: SAVE_TREE, servers: unsaved.map(({ id }) => id) },
    steps: [
      ...incomplete.flatMap((member) =>
        missingPaths(member).map(({ path }) => reversibleStep('create', path, `on server ${member.id}`)),
      ),
      reversibleStep('snapshot', unsaved.map(({ id }) => `server ${id}`).join(', '), `through ${method}`),
    ],
    undo: 'Not needed: no znode changes, and files are only added.',
  })
  const hidden = members.filter(({ used, answer }) => used === undefined && answer !== null)
  const unsized = unsaved.some(({ answer }) => !answer?.metrics.has('approximate_data_size'))
  const notes = hidden.map(({ id }) => `${UNCHECKED_NOTE}whether server ${id} can write a snapshot too`)
  if (unsized) notes.push(`${UNCHECKED_NOTE}the space for the values of the znodes, whose size only mntr reports`)
  if (unsaved.some(({ release }) => release.minor < 6)) {
    notes.push('before 3.6, each failed write adds a line to the server log')
  }
  return withNotes(plan, notes)
}
