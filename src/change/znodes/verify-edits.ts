import type { Check } from '../../support/change.ts'
import { pipelined } from '../../support/pipelined.ts'
import { plural } from '../../support/plural.ts'
import { isStoredAs } from './acl.ts'
import type { ZnodeWork } from './apply.ts'
import { conflictReason } from './conditions.ts'
import type { Connection } from './connection.ts'
import { dataBytes, dataFromBase64, type Edit, PHASES } from './edits.ts'
import { type LiveZnode, pathsOf, sameData } from './model.ts'
import { REPLY_BYTES, readStats, readValues, WINDOW } from './read.ts'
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

/** The znodes of a batch, in its order. A list is empty if the batch's operation does not need it. */
type ReadBack = Record<'values' | 'acls', readonly LiveZnode[]>

type Verdicts = Record<Verdict, Tally<string>>

async function readBack(connection: Connection, batch: readonly Edit[]): Promise<ReadBack> {
  const { op } = batch[0]!
  const values = op === 'setacl' ? [] : await readValues(connection, pathsOf(batch))
  return { values, acls: op === 'setacl' || op === 'create' ? await readAcls(connection, batch, values) : [] }
}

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
  const result = tallyCheck(check)
  const example = ({ first }: Tally<string>): string => `(first: ${first[0]})`
  const mismatch = `${plural(differs.count, 'znode')} not as planned ${example(differs)}`
  return [
    ...result(ok, true, `${plural(ok.count, 'znode')} ${state}`),
    ...result(denied, null, `no permission to read back ${plural(denied.count, 'znode')} ${example(denied)}`),
    ...result(expired, null, `${tallyText(expired, 'empty container or TTL znode')} expired after the write`),
    ...result(differs, false, `${mismatch}; another client may have written since`),
  ]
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
  const groups = aclGroupsOf(batch, values)
  // The last znode of each group is its sample.
  const sampleIndexByGroup = new Map(groups.map((group, index) => [group, index]))
  const sampleIndexes = [...sampleIndexByGroup.values()]
  const samples = await readStats(
    connection,
    sampleIndexes.map((index) => batch[index]!.path),
  )

  const sampleByGroup = new Map<string, LiveZnode>()
  for (const [position, sample] of samples.entries()) {
    const index = sampleIndexes[position]!
    const group = groups[index]!
    const standsForOthers = group !== sample.path
    const hasChangedBetweenReads = sample.stat?.aversion !== 0 || sample.stat.czxid !== values[index]?.stat?.czxid
    if (standsForOthers && hasChangedBetweenReads) return readStats(connection, pathsOf(batch))
    sampleByGroup.set(group, sample)
  }
  return groups.map((group) => sampleByGroup.get(group)!)
}

/** Returns a key for each edit. Znodes that must have the same ACL share one, and any other znode has its path. */
function aclGroupsOf(batch: readonly Edit[], values: readonly LiveZnode[]): string[] {
  // Reusing the previous key saves serializing the same ACL for each znode.
  let previous: { readonly czxid: bigint; readonly acl: unknown; readonly group: string } | undefined
  return batch.map((edit, index) => {
    const stat = values[index]?.stat
    if (edit.op !== 'create' || stat?.aversion !== 0) return edit.path
    const { czxid } = stat
    if (previous?.czxid !== czxid || previous.acl !== edit.acl) {
      previous = { czxid, acl: edit.acl, group: `${czxid} ${JSON.stringify(edit.acl)}` }
    }
    return previous.group
  })
}

type Verdict = 'ok' | 'differs' | 'denied' | 'expired'

function verdictOf(edit: Edit, value: LiveZnode | undefined, stat: LiveZnode | undefined): Verdict {
  const states = [value?.state, stat?.state]
  if (edit.op === 'delete') return states.includes('missing') ? 'ok' : 'differs'
  if (states.includes('missing')) {
    // The server itself removes empty container and TTL znodes.
    const canExpire = edit.op === 'create' && edit.type !== 'persistent'
    return canExpire ? 'expired' : 'differs'
  }
  if (states.includes('denied')) return 'denied'
  return matchesEdit(edit, value, stat) ? 'ok' : 'differs'
}

function matchesEdit(
  edit: Exclude<Edit, { op: 'delete' }>,
  value: LiveZnode | undefined,
  stat: LiveZnode | undefined,
): boolean {
  const hasData = edit.op === 'setacl' || sameData(value!.data, dataFromBase64(edit.data))
  const hasAcl = edit.op === 'set' || isStoredAs(edit.acl, stat!.acl!)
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
