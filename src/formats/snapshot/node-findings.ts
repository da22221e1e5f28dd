/* Phrases the problems that node-checks.ts has counted. Each kind gives one finding, located at its first znode. */

import { ASK_DOCTOR } from '../../support/advice.ts'
import { hex64 } from '../../support/bigint.ts'
import { type Finding, makeFinding } from '../../support/finding.ts'

/** Identifies a znode in a finding. */
export interface NodeLocation {
  readonly offset: number
  readonly path: string
  readonly zxid: bigint
}

export interface Occurrences {
  count: number
  first: NodeLocation | undefined
  /** The first few distinct ACL references or sessions involved. */
  readonly named: Set<bigint>
}

interface NodeProblems {
  readonly orphans: Occurrences
  readonly noSlash: Occurrences
  readonly duplicates: Occurrences
  readonly noAcl: Occurrences
  readonly noSession: Occurrences
  readonly tooLong: Occurrences
  readonly rootQuota: NodeLocation | undefined
}

interface ProblemDescription extends Pick<Finding, 'code' | 'severity' | 'message'> {
  readonly occurrences: Occurrences
  readonly remedy: string
}

/** `fuzzy` means that the tree changed while the snapshot was written. */
export function nodeFindings(problems: NodeProblems, file: string, fuzzy: boolean): Finding[] {
  const findings: Finding[] = []
  for (const { occurrences, code, severity, message, remedy } of describeProblems(problems, fuzzy)) {
    if (occurrences.first === undefined) continue
    findings.push({ code, severity, message, file, ...occurrences.first, evidence: evidence(occurrences), remedy })
  }
  if (problems.rootQuota !== undefined) findings.push(rootQuotaFinding(file, problems.rootQuota))
  return findings
}

function describeProblems(problems: NodeProblems, fuzzy: boolean): readonly ProblemDescription[] {
  const { orphans, noSlash, duplicates, noAcl, noSession, tooLong } = problems
  return [
    {
      occurrences: orphans,
      code: 'snapshot.orphan',
      severity: 'error',
      message: `${znodesPhrase(orphans, 'has', 'have')} no parent earlier in the file: servers do not load the snapshot`,
      remedy: ASK_DOCTOR,
    },
    {
      occurrences: noSlash,
      code: 'snapshot.root-replaced',
      severity: 'error',
      message: `${znodesPhrase(noSlash, 'has', 'have')} a path without a slash: a server treats such a znode as the root`,
      remedy: ASK_DOCTOR,
    },
    {
      occurrences: duplicates,
      code: 'snapshot.duplicate',
      severity: 'error',
      message: `${znodesPhrase(duplicates, 'appears', 'appear')} twice: a server silently keeps the last copy`,
      remedy: 'Use another snapshot, and find out what created this one: servers do not write duplicates.',
    },
    {
      occurrences: noAcl,
      code: 'snapshot.acl-undefined',
      severity: fuzzy ? 'warning' : 'error',
      message: `${znodesPhrase(noAcl, 'refers to an ACL', 'refer to ACLs')} that the snapshot does not define: 3.8.4+ and 3.9.2+ refuse to start if a transaction touches such a znode`,
      remedy: fuzzy
        ? 'Run "zkops snapshot build" to create a complete snapshot from this one and the logs that follow it.'
        : ASK_DOCTOR,
    },
    {
      occurrences: noSession,
      code: 'snapshot.ephemeral-without-session',
      severity: 'warning',
      message: `${znodesPhrase(noSession, 'is owned', 'are owned')} by sessions that the snapshot does not list: a standalone server or a leader deletes them when it starts`,
      remedy: 'None needed if the sessions have ended or appear in the logs that follow.',
    },
    {
      occurrences: tooLong,
      code: 'snapshot.over-limit',
      severity: 'warning',
      message: `${znodesPhrase(tooLong, 'is', 'are')} too large for servers with this jute.maxbuffer`,
      remedy: 'Start servers with the larger jute.maxbuffer that the snapshot was written with.',
    },
  ]
}

function znodesPhrase({ count }: Occurrences, singular: string, plural: string): string {
  return count === 1 ? `a znode ${singular}` : `${count} znodes ${plural}`
}

function rootQuotaFinding(file: string, where: NodeLocation): Finding {
  const message = 'a quota is set on the root znode: servers before 3.8.8 and 3.9.7 refuse to start'
  const remedy = `A snapshot from before the quota was set does not have this fault. ${ASK_DOCTOR}`
  return makeFinding('snapshot.root-quota', 'warning', message, { file, ...where, remedy })
}

function evidence({ count, named }: Occurrences): Record<string, unknown> {
  if (named.size === 0) return { nodes: count }
  return { nodes: count, named: [...named].map(hex64) }
}
