/* Runs the edits of a plan on the shared runner, with one step for each phase, and reads every written znode back. */

import { basename } from 'node:path'
import { ensembleName } from '../../ensemble/identity.ts'
import type { Applied, Check, Plan, Stopped } from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'
import { pipelined } from '../../support/pipelined.ts'
import { plural } from '../../support/plural.ts'
import type { Progress } from '../../support/progress.ts'
import { progressOf, readJournal, SUFFIX } from '../ensemble/journal.ts'
import { type ChangeStep, type Halt, type OnlineChange, type Run, runChange } from '../ensemble/runner.ts'
import { isStoredAs } from './acl.ts'
import { CounterAdvancer } from './advance.ts'
import { conflictReason } from './conditions.ts'
import type { Connection } from './connection.ts'
import { dataBytes, dataFromBase64, type Edit, type EditList, PHASES, type Phase, stepsOf } from './edits.ts'
import { type LiveZnode, pathsOf, record, sameData, type Tally, tally, tallyCheck, tallyText } from './model.ts'
import { REPLY_BYTES, readStats, readValues, WINDOW } from './read.ts'
import { changesDirectory, removeRecord, undoFileOf, type ZnodeChangeData, type ZnodeJournal } from './records.ts'
import { openUndoFile } from './undo-file.ts'
import { type VersionPlan, verifyVersions } from './versions.ts'
import { createWriter, type Writer, type WriterOptions } from './writer.ts'

/** The server answers one batch while the previous one is compared. */
const IN_FLIGHT = 2

const GROUPS = [
  { check: 'created', phases: ['create'], state: 'read back with the planned value and ACL' },
  { check: 'values', phases: ['set'], state: 'read back with the planned value' },
  { check: 'ACLs', phases: ['grant', 'restrict'], state: 'read back with the planned ACL' },
  { check: 'deleted', phases: ['delete'], state: 'confirmed absent' },
] as const

/** `skipped`: the paths that were not written. */
async function verifyEdits(work: ZnodeWork, skipped: ReadonlySet<string>): Promise<Check[]> {
  const { connection, edits, progress, isHarmless } = work
  await connection.recover()
  const total = PHASES.reduce((sum, phase) => sum + edits.phases[phase].count, 0)
  progress.start('verify', total, 'items')
  const checks: Check[] = []
  let done = 0
  const read = async (batch: readonly Edit[]): Promise<Record<'values' | 'stats', readonly LiveZnode[]>> => {
    const { op } = batch[0]!
    const values = op === 'setacl' ? [] : await readValues(connection, pathsOf(batch))
    return { values, stats: op === 'setacl' || op === 'create' ? await readAcls(connection, batch, values) : [] }
  }
  for (const { check, phases, state } of GROUPS) {
    const verdicts: Record<Verdict, Tally<string>> = {
      ok: tally(),
      differs: tally(),
      denied: tally(),
      expired: tally(),
    }
    for (const phase of phases) {
      for await (const [batch, { values, stats }] of pipelined(batches(edits.read(phase), skipped), read, IN_FLIGHT)) {
        for (const [i, edit] of batch.entries()) {
          const reason = edit.op === 'setacl' ? conflictReason(edit, stats[i]!) : undefined
          if (reason !== undefined && isHarmless?.({ path: edit.path, reason })) continue
          record(verdicts[verdictOf(edit, values[i], stats[i])], edit.path)
        }
        progress.update((done += batch.length))
      }
    }
    const { ok, differs, denied, expired } = verdicts
    const result = tallyCheck(check)
    const example = ({ first }: Tally<string>): string => `(first: ${first[0]})`
    const mismatch = `${plural(differs.count, 'znode')} not as planned ${example(differs)}`
    checks.push(
      ...result(ok, true, `${plural(ok.count, 'znode')} ${state}`),
      ...result(denied, null, `no permission to read back ${plural(denied.count, 'znode')} ${example(denied)}`),
      ...result(expired, null, `${tallyText(expired, 'empty container or TTL znode')} expired after the write`),
      ...result(differs, false, `${mismatch}; another client may have written since`),
    )
  }
  progress.finish()
  return checks
}

/**
 * Each ACL needs a separate request. Znodes that one transaction created with the same ACL, and whose ACL version is
 * still 0, all have the same stored ACL, so only one of them is read.
 */
async function readAcls(
  connection: Connection,
  batch: readonly Edit[],
  values: readonly LiveZnode[],
): Promise<LiveZnode[]> {
  let last: { readonly czxid: bigint; readonly acl: unknown; readonly group: string } | undefined
  const groups = batch.map((edit, i) => {
    const stat = values[i]?.stat
    if (edit.op !== 'create' || stat?.aversion !== 0) return edit.path
    const { czxid } = stat
    if (last?.czxid !== czxid || last.acl !== edit.acl) {
      last = { czxid, acl: edit.acl, group: `${czxid} ${JSON.stringify(edit.acl)}` }
    }
    return last.group
  })
  const samples = new Map(groups.map((group, i) => [group, i]))
  const sampled = [...samples.values()]
  const read = await readStats(connection, pathsOf(sampled.map((i) => batch[i]!)))
  const isChanged = (znode: LiveZnode, i: number): boolean =>
    groups[i] !== batch[i]!.path && (znode.stat?.aversion !== 0 || znode.stat.czxid !== values[i]!.stat!.czxid)
  // A sample that changed between the two reads is not representative of its group.
  if (sampled.some((i, n) => isChanged(read[n]!, i))) return readStats(connection, pathsOf(batch))
  const byGroup = new Map([...samples.keys()].map((group, n) => [group, read[n]!]))
  return groups.map((group) => byGroup.get(group)!)
}

type Verdict = 'ok' | 'differs' | 'denied' | 'expired'

function verdictOf(edit: Edit, value: LiveZnode | undefined, stat: LiveZnode | undefined): Verdict {
  const states = [value?.state, stat?.state]
  if (edit.op === 'delete') return states.includes('missing') ? 'ok' : 'differs'
  if (states.includes('missing')) return edit.op === 'create' && edit.type !== 'persistent' ? 'expired' : 'differs'
  if (states.includes('denied')) return 'denied'
  const hasData = edit.op === 'setacl' || sameData(value!.data, dataFromBase64(edit.data))
  const hasAcl = edit.op === 'set' || isStoredAs(edit.acl, stat!.acl!)
  if (edit.op !== 'create' || !edit.provisional) return hasData && hasAcl ? 'ok' : 'differs'
  // A later edit replaces the ACL or the null value of a provisional znode, and is verified itself.
  return hasData || edit.data === null ? 'ok' : 'differs'
}

function* batches(edits: Iterable<Edit>, skipped: ReadonlySet<string>): Generator<Edit[]> {
  let batch: Edit[] = []
  let bytes = 0
  for (const edit of edits) {
    if (skipped.has(edit.path) || (edit.op === 'set' && edit.isInterim)) continue
    bytes += dataBytes(edit)
    if (batch.push(edit) < 2 * WINDOW && bytes < REPLY_BYTES) continue
    yield batch
    batch = []
    bytes = 0
  }
  if (batch.length > 0) yield batch
}

export interface ZnodeWork extends Omit<WriterOptions, 'undo'> {
  readonly plan: Plan
  readonly data: ZnodeChangeData
  readonly edits: EditList
  readonly versions: VersionPlan
  /** The unfinished change that this run continues. */
  readonly resumed: ZnodeJournal | undefined
  readonly progress: Progress
  /** Runs before a new change is recorded. */
  readonly begin?: (() => Promise<void>) | undefined
  /** Plans the ACL writes that remain after the last step. It covers the conflicts of the first pass. */
  readonly secondPass?: ((journalFile: string) => Promise<EditList>) | undefined
}

/** A larger change prints its id before it starts, in case it is killed. */
const LARGE_CHANGE_WRITES = 100

export const changeId = (journalFile: string): string => basename(journalFile, SUFFIX)

/**
 * Every write is conditional, so no lock znode is needed, and the caller needs no permission outside the subtree.
 * Throws `refused.*` or `server.*` if nothing was changed.
 */
export function applyEdits(work: ZnodeWork): Promise<Applied> {
  const { connection, plan, data, resumed, begin } = work
  const name = ensembleName(connection.target)
  const change: OnlineChange<ZnodeJournal> = {
    head: { kind: 'znode', ...name, plan, data },
    resumed: resumed === undefined ? null : { journal: resumed, done: [], changed: true },
    scope: { lock: `${connection.real(data.path)} on ${name.ensemble}`, directory: changesDirectory() },
    signal: connection.signal,
    async withLock(run) {
      if (resumed !== undefined) await checkUnchanged(resumed)
      return run({ session: null, keep: async () => {} })
    },
    begin: async () => begin?.(),
  }
  return runChange(change, (run) => runSteps(work, run))
}

/** Another process may have continued or undone the change while the plan was waiting for confirmation. */
async function checkUnchanged(journal: ZnodeJournal): Promise<void> {
  const now = await readJournal(journal.file)
  if (now.entries.length === journal.entries.length && progressOf(now).outcome === null) return
  const hint = 'No changes were made. Run the command again.'
  throw new ZkopsError('refused.locked', `another process has worked on change ${journal.id}`, { hint })
}

async function runSteps(work: ZnodeWork, { journal, steps }: Run): Promise<Applied> {
  const { connection, plan, edits, resumed, conflicts, progress, secondPass } = work
  const undoCommand = `zkops znode undo ${changeId(journal.file)}${connection.target.flags}`
  const initialConflicts = conflicts.count
  const undo = await openUndoFile(undoFileOf(journal.file))
  const writer = createWriter({ ...work, undo, conflicts: secondPass === undefined ? conflicts : tally() })
  const lateWriter = createWriter({ ...work, undo })
  let lateChecks: readonly Check[] = []
  const advancer = new CounterAdvancer(work)
  const { counters } = edits
  const sizes = [...PHASES.map((phase) => edits.phases[phase].count), 2 * counters.pairs]
  if (Math.max(...sizes) > Math.min(LARGE_CHANGE_WRITES, work.rate.batchSize)) {
    progress.step(
      `Applying change ${changeId(journal.file)}. If it is interrupted, run the same command again or undo it.`,
    )
  }
  let counterChecks: readonly Check[] = []
  const write = async (step: Phase | 'advance'): Promise<void> => {
    if (step !== 'advance') return writer.write(edits.read(step), (done) => progress.update(done))
    await advancer.advance(counters, (done) => progress.update(done))
    counterChecks = await advancer.verify(counters)
  }
  const list = stepsOf(edits).map((step, index): ChangeStep => {
    const { n, action, detail } = plan.steps[index]!
    const run = async () => {
      progress.start(action, step === 'advance' ? counters.pairs : edits.phases[step].count, 'items')
      await write(step).finally(() => progress.finish())
      if (secondPass !== undefined && index === plan.steps.length - 1) {
        const late = await secondPass(journal.file)
        lateChecks = await writeSecondPass({ ...work, edits: late }, lateWriter).finally(late.close)
      }
      await undo.begin(Buffer.alloc(0))
      return { undoBytes: undo.bytes }
    }
    return { n, unlocked: true, gate: async () => ({ n, detail, run }) }
  })
  const halt = await steps(list).finally(undo.close)
  const newConflicts = conflicts.count - initialConflicts
  const first = conflicts.first[initialConflicts]
  const example = first === undefined ? '' : ` (${newConflicts > 1 ? 'first: ' : ''}${first.path}: ${first.reason})`
  const conflictText = `${plural(newConflicts, 'znode')} no longer matched the plan${example}`
  const written = writer.written + lateWriter.written + advancer.written
  if (resumed === undefined && written === 0 && (halt !== null || newConflicts > 0)) {
    await removeRecord(journal.file)
    const hint = 'No changes were made. Run the command again to plan from the current state.'
    throw halt?.error ?? new ZkopsError('refused.conflict', conflictText, { hint })
  }
  const applied = { journal: journal.file, undo: undoCommand, stepsDone: halt?.index ?? plan.steps.length }
  if (halt !== null) return { ...applied, verified: [], stopped: stoppedBy(halt) }
  let verified: Applied['verified']
  try {
    verified = [
      ...(await verifyEdits(work, writer.skipped)),
      ...lateChecks,
      ...counterChecks,
      ...(await verifyVersions(connection, work.versions, writer.skipped)),
    ]
  } catch (error) {
    if (!(error instanceof ZkopsError) || connection.signal.aborted) throw error
    return { ...applied, verified: [], stopped: stoppedBy({ error, step: undefined }) }
  }
  if (newConflicts > 0) {
    const hint = 'All other writes were applied. Review the conflicts. To include them, run the same command again.'
    return { ...applied, verified, stopped: { code: 'stopped.conflict', why: conflictText, hint } }
  }
  await journal.end('done', `${plural(writer.written + lateWriter.written, 'write')} in the last run`)
  return { ...applied, verified }
}

async function writeSecondPass(work: ZnodeWork, writer: Writer): Promise<Check[]> {
  const { grant, restrict } = work.edits.phases
  const late = { count: grant.count + restrict.count, first: pathsOf([...grant.first, ...restrict.first]) }
  for (const phase of PHASES) await writer.write(work.edits.read(phase), () => {})
  const detail = `clients created or changed ${tallyText(late)} in the meantime, which the second pass covered. ACLs are not inherited: run the same command again when all clients use the new ACL`
  return [...(await verifyEdits(work, writer.skipped)), ...tallyCheck('warning')(late, true, detail)]
}

function stoppedBy({ error, step }: Pick<Halt, 'error' | 'step'>): Stopped {
  const advice = error.code === 'stopped.journal' ? 'Make the directory writable.' : (error.hint ?? 'Fix the cause.')
  return {
    code: error.code.replace(/^\w+/, 'stopped'),
    why: error.message,
    hint: `${advice} To resume, run the same command again.`,
    ...(step === undefined ? {} : { step }),
  }
}
