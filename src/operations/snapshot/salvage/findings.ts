/* The findings of a salvage: lost data, repairs, and how far the result is verified. */

import { SNAPSHOT_HEADER_BYTES } from '../../../formats/snapshot/header.ts'
import type { SnapshotSurvey } from '../../../formats/snapshot/salvage/survey.ts'
import { hex64 } from '../../../support/bigint.ts'
import { type Finding, makeFinding } from '../../../support/finding.ts'
import type { Choice } from './choose.ts'
import type { Intact } from './intact.ts'

/** The maximum number of ranges that are reported individually. */
const MAX_REPORTED = 100
/** The maximum number of paths or ids in one finding. */
const MAX_EXAMPLES = 10

/**
 * `intact` is what could be read from the damaged file, and `choice` is the tree that will be written. `lostAcls` maps
 * each lost ACL to the number of znodes that use it.
 */
export function salvageFindings(intact: Intact, choice: Choice, lostAcls: ReadonlyMap<bigint, number>): Finding[] {
  const { survey, snapshot } = intact
  const { file } = snapshot
  const { verdict, by, text } = choice.proof
  const evidence = { verdict, by, nodes: choice.preview.nodes }
  const isComplete = verdict === 'complete'
  const damage = [
    ...decompressionFindings(intact),
    ...frontFindings(survey, file),
    ...lostFindings(survey, file),
    ...orphanFindings(survey, choice, file),
  ]
  return [
    ...(isComplete ? damage.map(asRecovered) : damage),
    ...aclFindings(lostAcls, file),
    ...sessionFindings(survey, choice, file),
    ...trailerFindings(intact),
    ...filledFindings(choice),
    isComplete
      ? makeFinding('snapshot.proved', 'info', text, { file, evidence })
      : makeFinding('snapshot.unproved', 'warning', text, { file, evidence, remedy: REMEDY }),
  ]
}

/** Downgrades damage that does not affect the result. */
function asRecovered({ remedy: _, ...finding }: Finding): Finding {
  return { ...finding, severity: 'info' }
}

const REMEDY =
  'Pass an older snapshot and the logs that follow it (--from, --logs). If the ensemble is healthy, let the member resync instead.'

function decompressionFindings({ compressionDamage, snapshot, compression }: Intact): Finding[] {
  const restNote = compression === 'gzip' ? ', and the rest of the file is unreadable' : ''
  return compressionDamage.slice(0, MAX_REPORTED).map(({ from, to, why }) => {
    const message = `cannot decompress bytes ${from} to ${to} of the file: ${why}${restNote}`
    return makeFinding('snapshot.packed-lost', 'error', message, {
      file: snapshot.file,
      offset: from,
      evidence: { from, to },
      remedy: REMEDY,
    })
  })
}

const PARTS = { sessions: 'the session list', acls: 'the ACL table' } as const
const STATES = {
  mended: 'is repaired: its count is inferred from the data that follows',
  partial: 'is only partly readable',
  lost: 'cannot be read',
} as const

/** Damage at the front of the file: the header, the session list, the ACL table and the root znode. */
function frontFindings({ front, hasRoot, nodesAt }: SnapshotSurvey, file: string): Finding[] {
  const findings: Finding[] = []
  if (front.header === 'mended') {
    findings.push(repairedFinding(file, 0, 'the header is not standard; the result gets a standard header', 'header'))
  }
  for (const part of ['sessions', 'acls'] as const) {
    const state = front[part]
    if (state === 'whole') continue
    const message = `${PARTS[part]} ${STATES[state]}`
    if (state === 'mended') findings.push(repairedFinding(file, SNAPSHOT_HEADER_BYTES, message, part))
    else findings.push({ ...lostFinding(file, SNAPSHOT_HEADER_BYTES, message), evidence: { part, state } })
  }
  if (!hasRoot) {
    const message = 'the root znode is lost, including its counters, value and ACL'
    findings.push({ ...lostFinding(file, nodesAt, message), path: '/', remedy: REMEDY })
  }
  return findings
}

function lostFindings({ lost }: SnapshotSurvey, file: string): Finding[] {
  const findings = lost.slice(0, MAX_REPORTED).map(({ from, to, after, before, claimedPath }): Finding => {
    const between = `${after ?? 'the start'} and ${before ?? 'the end'}`
    const pathNote = claimedPath === null ? '' : `; the damaged record has the path ${claimedPath}`
    const summary = from === to ? 'data is missing' : `bytes ${from} to ${to} contain no intact znodes`
    return {
      ...lostFinding(file, from, `${summary}, between ${between}${pathNote}`),
      ...(claimedPath === null ? {} : { path: claimedPath }),
      evidence: { from, to, after, before },
      remedy: REMEDY,
    }
  })
  const omittedCount = lost.length - findings.length
  if (omittedCount === 0) return findings
  const bytes = lost.slice(MAX_REPORTED).reduce((sum, { from, to }) => sum + to - from, 0)
  return [...findings, lostFinding(file, lost[MAX_REPORTED]!.from, `${omittedCount} more ranges are lost, ${bytes} B`)]
}

/** Intact znodes whose ancestors are lost. This is an error unless an older snapshot has filled the gaps. */
function orphanFindings({ runs, lostParents }: SnapshotSurvey, { filled }: Choice, file: string): Finding[] {
  const nodes = runs.reduce((sum, run) => sum + (run.kind === 'orphans' ? run.nodes : 0), 0)
  if (nodes === 0) return []
  const names = [...lostParents].slice(0, MAX_EXAMPLES)
  const quarantineNote =
    filled === null ? '; they are saved in a separate file that "zkops snapshot dump" can read' : ''
  const message = `${nodes} intact ${nodes === 1 ? 'znode is' : 'znodes are'} under lost znodes: ${names.join(' ')}${quarantineNote}`
  const evidence = { nodes, lost: names }
  const severity = filled === null ? 'error' : 'info'
  return [makeFinding('snapshot.lost-parent', severity, message, { file, path: names[0], evidence, remedy: REMEDY })]
}

function aclFindings(lostAcls: ReadonlyMap<bigint, number>, file: string): Finding[] {
  if (lostAcls.size === 0) return []
  const nodes = [...lostAcls.values()].reduce((sum, count) => sum + count, 0)
  const refs = [...lostAcls.keys()].slice(0, MAX_EXAMPLES).map(hex64)
  const message = `${lostAcls.size} ACLs are lost: ${nodes} znodes get an ACL that admits only the superuser`
  const remedy = 'Set their ACLs again as the superuser, or pass an older snapshot and the logs that follow it.'
  return [makeFinding('snapshot.acl-lost', 'error', message, { file, evidence: { lists: refs, nodes }, remedy })]
}

/**
 * Ephemeral znodes whose owners were in a lost session list. A tree that was replayed from the logs has its sessions.
 */
function sessionFindings({ front }: SnapshotSurvey, { preview, filled }: Choice, file: string): Finding[] {
  const { unknownSessions } = preview
  if (front.sessions !== 'lost' || filled?.replayed === true || unknownSessions.size === 0) return []
  const nodes = [...unknownSessions.values()].reduce((sum, count) => sum + count, 0)
  const message = `sessions are lost: ${nodes} ephemeral znodes of ${unknownSessions.size} sessions are deleted when a standalone server or a leader starts`
  const evidence = { sessions: [...unknownSessions.keys()].slice(0, MAX_EXAMPLES).map(hex64), nodes }
  return [makeFinding('snapshot.ephemeral-without-session', 'warning', message, { file, evidence })]
}

function trailerFindings({ checksums, survey, snapshot: { file } }: Intact): Finding[] {
  const { trailer, bytes } = survey
  if (trailer === null) return []
  const findings: Finding[] = []
  if (checksums.tree && checksums.wrong > 0) {
    const message = `damaged fields after the znodes are repaired (${checksums.wrong} in total); a checksum verifies the znodes`
    findings.push(repairedFinding(file, trailer.offset, message, 'trailer'))
  }
  const end = trailer.offset + trailer.bytes
  if (bytes > end) {
    findings.push(repairedFinding(file, end, `${bytes - end} extra bytes after the end are dropped`, 'junk'))
  }
  return findings
}

/**
 * Reports how an older snapshot was used to fill the gaps, or why it was not. Comparing the two can also reveal znodes
 * that were readable but corrupted.
 */
function filledFindings({ filled, notFilled }: Choice): Finding[] {
  if (notFilled !== null) {
    const message = `the older snapshot is not used: ${notFilled}`
    const remedy = 'Check that the logs cover all transactions from the older snapshot to this one.'
    return [makeFinding('snapshot.not-filled', 'warning', message, { remedy })]
  }
  if (filled === null) return []
  const { comparison, added, replaced, replayed, older } = filled
  const { same, newer, other, firstOther } = comparison
  const file = older.restored.snapshot?.file
  const newerNote = newer === 0 ? '' : `, ${newer} reflect later transactions, which the logs apply again`
  const summary = replayed
    ? `the tree is rebuilt from an older snapshot and the logs: ${same} intact znodes match${newerNote}; ${added} are restored, ${replaced} repaired`
    : `${added} znodes and ${replaced} values are copied from the older snapshot, and the stored digest matches`
  const findings = [
    makeFinding('snapshot.filled', 'info', summary, { file, evidence: { same, newer, added, replaced } }),
  ]
  const [firstChange] = comparison.changed.values()
  const firstCorruptPath = firstChange?.path ?? firstOther
  if (replaced > 0 && firstCorruptPath != null) {
    const message = `${replaced} znodes appear intact but are corrupted, starting with ${firstCorruptPath}`
    const evidence = { values: comparison.changed.size, others: replayed ? other : 0 }
    findings.push(makeFinding('snapshot.altered', 'warning', message, { path: firstCorruptPath, evidence }))
  }
  return findings
}

function repairedFinding(file: string, offset: number, message: string, wrong: string): Finding {
  return { code: 'snapshot.mended', severity: 'info', message, file, offset, evidence: { wrong } }
}

function lostFinding(file: string, offset: number, message: string): Finding {
  return { code: 'snapshot.lost', severity: 'error', message, file, offset }
}
