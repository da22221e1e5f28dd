/*
 * Verifies a change of znodes. Each edit gets a verdict from what is read back, and the verdicts are counted into
 * checks for each kind of edit.
 */

import type { Check } from '../../support/change.ts'
import { pipelined } from '../../support/pipelined.ts'
import { plural } from '../../support/plural.ts'
import { isStoredAs } from './acl.ts'
import type { ZnodeWork } from './apply.ts'
import { conflictReason } from './conditions.ts'
import { dataBytes, dataFromBase64, type Edit, PHASES } from './edits.ts'
import { type LiveZnode, sameData } from './model.ts'
import { REPLY_BYTES, WINDOW } from './read.ts'
import { type ReadBack, readBack } from './read-back.ts'
import { record, type Tally, tally, tallyCheck, tallyText } from './tally.ts'

/** The server answers one batch while the previous one is compared. */
const IN_FLIGHT = 2
const BATCH_EDITS = 2 * WINDOW

const CHECKS = [
  { check: 'created', phases: ['create'], state: 'read back with the planned value and ACL' },
  { check: 'values', phases: ['set'], state: 'read back with the planned value' },
  { check: 'ACLs', phases: ['grant', 'restrict'], state: 'read back with the planned ACL' },
  { check: 'deleted', phases: ['delete'], state: 'confirmed absent' },
] as const

/** Reads the edited znodes back, and compares them with the plan. `skipped` are the paths that were not written. */
export async function verifyEdits(work: ZnodeWork, skipped: ReadonlySet<string>): Promise<Check[]> {
  const { connection, edits, progress } = work
  await connection.recover()
  const total = PHASES.reduce((sum, phase) => sum + edits.phases[phase].count, 0)
  progress.start('verify', total, 'items')
  const checks: Check[] = []
  let done = 0
  const read = (batch: readonly Edit[]): Promise<ReadBack> => readBack(connection, batch)
  for (const { check, phases, state } of CHECKS) {
    const verdicts: Verdicts = { ok: tally(), differs: tally(), denied: tally(), expired: tally() }
    for (const phase of phases) {
      for await (const [batch, znodes] of pipelined(batches(edits.read(phase), skipped), read, IN_FLIGHT)) {
        recordVerdicts(verdicts, batch, znodes, work)
        done += batch.length
        progress.update(done)
      }
    }
    checks.push(...checksOf(check, state, verdicts))
  }
  progress.finish()
  return checks
}

type Verdict = 'ok' | 'differs' | 'denied' | 'expired'
/** The paths with each verdict. */
type Verdicts = Record<Verdict, Tally<string>>

function recordVerdicts(
  verdicts: Verdicts,
  batch: readonly Edit[],
  { values, acls }: ReadBack,
  { isHarmless }: ZnodeWork,
): void {
  for (const [i, edit] of batch.entries()) {
    const reason = edit.op === 'setacl' ? conflictReason(edit, acls[i]!) : undefined
    if (reason !== undefined && isHarmless?.({ path: edit.path, reason })) continue
    record(verdicts[verdictOf(edit, values[i], acls[i])], edit.path)
  }
}

function checksOf(check: string, state: string, { ok, differs, denied, expired }: Verdicts): Check[] {
  const checkIfAny = tallyCheck(check)
  const example = ({ first }: Tally<string>): string => `(first: ${first[0]})`
  const mismatch = `${plural(differs.count, 'znode')} not as planned ${example(differs)}`
  return [
    ...checkIfAny(ok, true, `${plural(ok.count, 'znode')} ${state}`),
    ...checkIfAny(denied, null, `no permission to read back ${plural(denied.count, 'znode')} ${example(denied)}`),
    ...checkIfAny(expired, null, `${tallyText(expired, 'empty container or TTL znode')} expired after the write`),
    ...checkIfAny(differs, false, `${mismatch}; another client may have written since`),
  ]
}

/** `valueRead` and `aclRead` are undefined if the operation does not need that read. */
function verdictOf(edit: Edit, valueRead: LiveZnode | undefined, aclRead: LiveZnode | undefined): Verdict {
  const states = [valueRead?.state, aclRead?.state]
  if (edit.op === 'delete') return states.includes('missing') ? 'ok' : 'differs'
  if (states.includes('missing')) {
    // The server itself removes empty container and TTL znodes.
    const canExpire = edit.op === 'create' && edit.type !== 'persistent'
    return canExpire ? 'expired' : 'differs'
  }
  if (states.includes('denied')) return 'denied'
  return matchesEdit(edit, valueRead, aclRead) ? 'ok' : 'differs'
}

function matchesEdit(
  edit: Exclude<Edit, { op: 'delete' }>,
  valueRead: LiveZnode | undefined,
  aclRead: LiveZnode | undefined,
): boolean {
  const hasData = edit.op === 'setacl' || sameData(valueRead!.data, dataFromBase64(edit.data))
  const hasAcl = edit.op === 'set' || isStoredAs(edit.acl, aclRead!.acl!)
  if (edit.op !== 'create' || !edit.provisional) return hasData && hasAcl
  // A later edit replaces the ACL or the null value of a provisional znode, and is verified itself.
  return hasData || edit.data === null
}

function* batches(edits: Iterable<Edit>, skipped: ReadonlySet<string>): Generator<Edit[]> {
  let batch: Edit[] = []
  let bytes = 0
  for (const edit of edits) {
    if (skipped.has(edit.path) || (edit.op === 'set' && edit.isInterim)) continue
    bytes += dataBytes(edit)
    batch.push(edit)
    if (batch.length < BATCH_EDITS && bytes < REPLY_BYTES) continue
    yield batch
    batch = []
    bytes = 0
  }
  if (batch.length > 0) yield batch
}
