/* Builds the findings of the certificate checks. */

import type { Problem } from '../../../config/security/verdict.ts'
import type { Finding } from '../../../support/finding.ts'
import { type CERTS_FINDINGS, certsFinding } from './findings.ts'

type Report = Pick<Finding, 'severity' | 'message'> & {
  readonly code: keyof typeof CERTS_FINDINGS
  readonly member: number | null
  readonly file?: string | null | undefined
  readonly evidence?: Finding['evidence']
  readonly remedy?: string | undefined
}

export function finding({ code, severity, message, member, file, evidence, remedy }: Report): Finding {
  const details = { file: file ?? undefined, member: member?.toString(), evidence }
  return certsFinding(code, severity, message, remedy ? { ...details, remedy: `${remedy}.` } : details)
}

/**
 * Converts a problem of `judgeChain` to a finding. A certain failure is an error. An unknown answer has a remedy only
 * if a failure is likely, and is then a warning. Otherwise the chain counts as not checked.
 */
export function chainFinding(
  { answer, remedy }: Problem,
  message: string,
  place: Pick<Report, 'member' | 'file' | 'evidence'>,
): Finding {
  const report = { ...place, message, remedy }
  if (answer === 'no') return finding({ ...report, code: 'certs.untrusted', severity: 'error' })
  if (remedy !== undefined) return finding({ ...report, code: 'certs.untrusted', severity: 'warning' })
  return finding({ ...report, code: 'certs.not-checked', severity: 'info' })
}
