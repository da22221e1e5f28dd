import type { TxnForm } from '../../../formats/txnlog/same-txn.ts'
import { epochOf } from '../../../formats/zxid.ts'
import { hex64 } from '../../../support/bigint.ts'
import { type Finding, makeFinding } from '../../../support/finding.ts'
import type { DIFF_FINDINGS } from './findings.ts'
import type { DifferentTxn, DiffSummary, OneSidedRun } from './ledger.ts'
import type { Side } from './side.ts'

/** Limits the findings per kind. The result lists the runs separately. */
const MAX_PER_KIND = 20

/** Converts a comparison into findings. */
export function diffFindings(a: Side, b: Side, ledger: DiffSummary): Finding[] {
  const { firstDifferent, different, common } = ledger
  const runs = new Map<string, number>()
  return [
    ...a.findings,
    ...b.findings,
    ...(firstDifferent === null ? [] : [differentFinding(firstDifferent, different!.records)]),
    ...ledger.only.flatMap((run) => {
      const seen = runs.get(run.kind) ?? 0
      runs.set(run.kind, seen + 1)
      return seen < MAX_PER_KIND ? [runFinding(run, run.where === a.where ? b : a)] : []
    }),
    ...commonGaps(a, b),
    ...(common === null && a.records > 0 && b.records > 0 ? [noOverlapFinding(a, b)] : []),
    ...Object.entries(ledger.forms).map(([form, { fromZxid, toZxid, records }]) => ({
      code: `diff.form-${form as TxnForm}` satisfies keyof typeof DIFF_FINDINGS,
      severity: 'info' as const,
      message: `${FORMS[form as TxnForm]}: ${records} between ${hex64(fromZxid)} and ${hex64(toZxid)}; the transactions are equivalent`,
      zxid: fromZxid,
      evidence: { records, fromZxid, toZxid },
    })),
  ]
}

const FORMS: Readonly<Record<TxnForm, string>> = {
  digest: 'transactions have a digest on one side only, or different digest versions',
  'failed-multi': 'failed multis are encoded differently',
  'close-session': 'closeSession records list their paths on one side only',
  trailing: 'trailing bytes after transactions differ',
}

function differentFinding({ zxid, path, field, how, a, b }: DifferentTxn, records: number): Finding {
  const digest = field === 'digest'
  const more = records > 1 ? `; ${records} zxids differ in total` : ''
  const message = digest
    ? `the same transaction has different digests (${how}): the data trees already differed before it${more}`
    : `the same zxid has two different transactions (${how})${more}: the histories diverged`
  return makeFinding(digest ? 'diff.digest-differs' : 'diff.different-txn', 'error', message, {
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
  const remedy = dead ? undefined : REMEDIES[kind]
  const summary = `${records} records from ${hex64(fromZxid)} to ${hex64(toZxid)} are in ${where} only`
  return {
    code: `diff.${kind}` satisfies keyof typeof DIFF_FINDINGS,
    severity: kind === 'hole' ? 'error' : kind === 'branch' && !dead ? 'warning' : 'info',
    message: `${summary}: ${MEANINGS[kind](run, other)}`,
    file: at.file,
    offset: at.offset,
    zxid: fromZxid,
    ...(run.path === null ? {} : { path: run.path }),
    evidence: { records, after: run.after, before: run.before },
    ...(remedy === undefined ? {} : { remedy }),
  }
}

const MEANINGS: Readonly<Record<OneSidedRun['kind'], (run: OneSidedRun, other: Side) => string>> = {
  before: (_run, { where, firstZxid }) =>
    `the logs of ${where} ${firstZxid === null ? 'contain no records' : `start at ${hex64(firstZxid)}`}`,
  behind: ({ after }, { where }) => `the logs of ${where} end at ${hex64(after!)}`,
  'snapshot-sync': ({ after, before }, other) =>
    `${other.where} has snapshot.${other.syncSnapshot(after!, before!)!.toString(16)} instead, as after a SNAP sync`,
  branch: ({ where: own, dead, fromZxid, after, before }, { where }) =>
    `${where} skips from ${hex64(after!)} to ${hex64(before!)} in epoch ${epochOf(BigInt.asUintN(64, before!))}: these records are the uncommitted tail of epoch ${epochOf(BigInt.asUintN(64, fromZxid))}, unless a third member has them${dead ? `; ${own} discarded them when it received a snapshot` : ''}`,
  hole: ({ after, before }, { where, hasSnapshots }) =>
    `${where} skips from ${hex64(after!)} to ${hex64(before!)}: this is a gap${hasSnapshots ? '' : ', unless it received a snapshot there (none was found next to its logs)'}`,
}

const REMEDIES: Readonly<Partial<Record<OneSidedRun['kind'], string>>> = {
  branch:
    'Check a third member. If it also has logs from that time without these records, the member drops them when it rejoins (TRUNC). If it has them, they were committed, and the other side has lost them.',
  hole: 'If the member belongs to a running ensemble, resync it with zkops data repair, whose --connect checks that the others have its writes. Otherwise fill the gap with zkops log patch.',
}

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
