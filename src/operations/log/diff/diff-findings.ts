/*
 * The findings of log diff. A run is a series of records that only one side has; on the other side, it would be between
 * the zxids `after` and `before`. A branch is `dead` if its own side has since replaced it with a snapshot.
 */

import type { TxnForm } from '../../../formats/txnlog/same-txn.ts'
import { epochOf } from '../../../formats/zxid.ts'
import { hex64 } from '../../../support/bigint.ts'
import { type Finding, makeFinding } from '../../../support/finding.ts'
import type { DIFF_FINDINGS } from './findings.ts'
import type { DifferentTxn, DiffSummary, Range } from './ledger.ts'
import type { OneSidedRun } from './run-kind.ts'
import type { Side } from './side.ts'

/** Limits the findings per kind. The result lists the runs separately. */
const MAX_PER_KIND = 20

/** Converts a comparison into findings. */
export function diffFindings(a: Side, b: Side, ledger: DiffSummary): Finding[] {
  const { firstDifferent, different, common } = ledger
  const findings = [...a.findings, ...b.findings]
  if (firstDifferent !== null) findings.push(differentFinding(firstDifferent, different!.records))
  findings.push(...runFindings(a, b, ledger.only), ...commonGaps(a, b))
  if (common === null && a.records > 0 && b.records > 0) findings.push(noOverlapFinding(a, b))
  for (const [form, range] of Object.entries(ledger.forms)) findings.push(formFinding(form as TxnForm, range))
  return findings
}

function runFindings(a: Side, b: Side, runs: readonly OneSidedRun[]): Finding[] {
  const findings: Finding[] = []
  const countByKind = new Map<string, number>()
  for (const run of runs) {
    const count = countByKind.get(run.kind) ?? 0
    if (count === MAX_PER_KIND) continue
    countByKind.set(run.kind, count + 1)
    findings.push(runFinding(run, run.where === a.where ? b : a))
  }
  return findings
}

function formFinding(form: TxnForm, { fromZxid, toZxid, records }: Range): Finding {
  const code = `diff.form-${form}` satisfies keyof typeof DIFF_FINDINGS
  const message = `${FORMS[form]}: ${records} between ${hex64(fromZxid)} and ${hex64(toZxid)}; the transactions are equivalent`
  return makeFinding(code, 'info', message, { zxid: fromZxid, evidence: { records, fromZxid, toZxid } })
}

const FORMS: Readonly<Record<TxnForm, string>> = {
  digest: 'transactions have a digest on one side only, or different digest versions',
  'failed-multi': 'failed multis are encoded differently',
  'close-session': 'closeSession records list their paths on one side only',
  trailing: 'trailing bytes after transactions differ',
}

function differentFinding({ zxid, path, field, how, a, b }: DifferentTxn, records: number): Finding {
  const isDigestOnly = field === 'digest'
  const more = records > 1 ? `; ${records} zxids differ in total` : ''
  const message = isDigestOnly
    ? `the same transaction has different digests (${how}): the data trees already differed before it${more}`
    : `the same zxid has two different transactions (${how})${more}: the histories diverged`
  return makeFinding(isDigestOnly ? 'diff.digest-differs' : 'diff.different-txn', 'error', message, {
    file: a.file,
    offset: a.offset,
    zxid,
    path: path ?? undefined,
    evidence: { field, records, otherFile: b.file, otherOffset: b.offset },
    remedy: 'Wipe no member until zkops data compare, with the directories of all members, names one to continue with.',
  })
}

function runFinding(run: OneSidedRun, other: Side): Finding {
  const { where, kind, dead, fromZxid, toZxid, records, at } = run
  const summary = `${records} records from ${hex64(fromZxid)} to ${hex64(toZxid)} are in ${where} only`
  const code = `diff.${kind}` satisfies keyof typeof DIFF_FINDINGS
  return makeFinding(code, runSeverity(run), `${summary}: ${MEANINGS[kind](run, other)}`, {
    file: at.file,
    offset: at.offset,
    zxid: fromZxid,
    path: run.path ?? undefined,
    evidence: { records, after: run.after, before: run.before },
    remedy: dead ? undefined : REMEDIES[kind],
  })
}

function runSeverity({ kind, dead }: OneSidedRun): Finding['severity'] {
  if (kind === 'hole') return 'error'
  return kind === 'branch' && !dead ? 'warning' : 'info'
}

function branchMeaning({ where, dead, fromZxid, after, before }: OneSidedRun, other: Side): string {
  const laterEpoch = epochOf(BigInt.asUintN(64, before!))
  const ownEpoch = epochOf(BigInt.asUintN(64, fromZxid))
  const meaning = `${other.where} skips from ${hex64(after!)} to ${hex64(before!)} in epoch ${laterEpoch}: these records are the uncommitted tail of epoch ${ownEpoch}, unless a third member has them`
  return dead ? `${meaning}; ${where} discarded them when it received a snapshot` : meaning
}

const MEANINGS: Readonly<Record<OneSidedRun['kind'], (run: OneSidedRun, other: Side) => string>> = {
  before: (_run, { where, firstZxid }) =>
    `the logs of ${where} ${firstZxid === null ? 'contain no records' : `start at ${hex64(firstZxid)}`}`,
  behind: ({ after }, { where }) => `the logs of ${where} end at ${hex64(after!)}`,
  'snapshot-sync': ({ after, before }, other) =>
    `${other.where} has snapshot.${other.syncSnapshot(after!, before!)!.toString(16)} instead, as after a SNAP sync`,
  branch: branchMeaning,
  hole: ({ after, before }, { where, hasSnapshots }) =>
    `${where} skips from ${hex64(after!)} to ${hex64(before!)}: this is a gap${hasSnapshots ? '' : ', unless it received a snapshot there (none was found next to its logs)'}`,
}

const REMEDIES: Readonly<Partial<Record<OneSidedRun['kind'], string>>> = {
  branch:
    'Check a third member. If it also has logs from that time without these records, the member drops them when it rejoins (TRUNC). If it has them, they were committed, and the other side has lost them.',
  hole: 'If the member belongs to a running ensemble, resync it with zkops data repair, which first checks that the others have its writes. Otherwise fill the gap with zkops log patch.',
}

/** Reports the gaps that both sides have, unless a gap is expected, or each side received a snapshot there. */
function commonGaps(a: Side, b: Side): Finding[] {
  const otherGaps = new Set(b.gaps.map(({ after, before }) => `${after} ${before}`))
  return a.gaps
    .filter(({ after, before, expectedNormal }) => !expectedNormal && otherGaps.has(`${after} ${before}`))
    .filter(({ after, before }) => [a, b].some((side) => side.syncSnapshot(after, before) === undefined))
    .slice(0, MAX_PER_KIND)
    .map(({ after, before }) => {
      const message = `neither side has transactions between ${hex64(after)} and ${hex64(before)}`
      const remedy = 'Compare with a third member or a backup, unless both sides received a snapshot there.'
      return makeFinding('diff.common-gap', 'warning', message, { zxid: after, evidence: { after, before }, remedy })
    })
}

function noOverlapFinding(a: Side, b: Side): Finding {
  const range = ({ where, firstZxid, lastZxid }: Side) => `${where} ${hex64(firstZxid!)} to ${hex64(lastZxid!)}`
  const message = `the two sides have no zxid in common (${range(a)}; ${range(b)}), so nothing was compared`
  const remedy = 'Compare snapshots, or use older logs from a backup.'
  return makeFinding('diff.nothing-common', 'warning', message, { remedy })
}
