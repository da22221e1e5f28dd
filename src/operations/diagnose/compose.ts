/* Merges the findings of the logs, the hosts, the doctor, lint and the health check. */

import { type Finding, forbidsStop } from '../../support/finding.ts'
import { quoted } from '../../support/shell-words.ts'
import type { ExaminedDirectory } from './directories.ts'
import type { Draft } from './draft.ts'
import type { LogFinding } from './log-findings.ts'
import { orderDiagnosisFindings } from './order.ts'
import type { LiveState } from './present.ts'
import { isDataFault } from './problem.ts'

export interface Parts {
  readonly logs: readonly LogFinding[]
  readonly hosts: readonly Draft[]
  readonly directories: readonly ExaminedDirectory[]
  readonly lint: readonly Finding[]
  readonly configs: readonly string[]
  readonly health: readonly Finding[]
  readonly notes: readonly Draft[]
  readonly present: LiveState | undefined
}

export function compose(parts: Parts): readonly Draft[] {
  const { logs, hosts, directories, lint, configs, health, notes, present } = parts
  // `confirmWithDoctor` adds the doctor's findings that it merges into a logged fault, so that they appear only once.
  const mergedFindings = new Set<Finding>()
  const fromLogs = logs.map((log) => {
    const examined = directories.find(({ member }) => member === log.member)
    return examined === undefined ? log : { ...log, finding: confirmWithDoctor(log, examined, mergedFindings) }
  })
  const lintCommand = ['zkops config lint', ...configs.map(quoted)].join(' ')
  const others: readonly Draft[] = [
    ...hosts,
    ...directories.flatMap((examined) => doctorFindings(examined, mergedFindings)),
    ...lint.map((finding): Draft => ({ ...finding, source: 'lint', next: lintCommand })),
    ...health.map(healthFinding),
    ...notes,
  ]
  return orderDiagnosisFindings(fromLogs, others, present)
}

/** These warnings about the ensemble's layout and the state file explain no fault, so they are lowered to info. */
const ADVISORY_CODES: ReadonlySet<string> = new Set([
  'health.even-voters',
  'health.domain-majority',
  'health.state-ignored',
])

function healthFinding(finding: Finding): Draft {
  return { ...finding, source: 'health', severity: ADVISORY_CODES.has(finding.code) ? 'info' : finding.severity }
}

/**
 * Compares a logged data fault with the doctor's findings. A matching finding supplies the code and the remedy, and is
 * added to `mergedFindings`. Without a match, the fault keeps its code and refers to the doctor's command.
 */
function confirmWithDoctor(
  { finding, stopsStart }: LogFinding,
  { result, directory, command }: ExaminedDirectory,
  mergedFindings: Set<Finding>,
): Draft {
  if (finding.recovered || !isDataFault(finding.code)) return finding
  const { inquiry: _inquiry, ...withoutInquiry } = finding
  const { reason: predictedCode, outcome } = result.prediction
  const codes = [finding.code, ...(finding.alternatives ?? [])]
  const isCauseUnknown = finding.code === 'diagnose.start-failed'
  const candidates = result.findings.filter(
    ({ code }) => codes.includes(code) || (isCauseUnknown && code === predictedCode),
  )
  const confirmation = candidates.find(({ code }) => code === predictedCode) ?? candidates[0]
  if (confirmation === undefined) {
    const isFixed = outcome === 'serves' && stopsStart
    return {
      ...withoutInquiry,
      message: isFixed ? `${finding.message}; the files in ${directory} do not show this fault` : finding.message,
      next: command,
    }
  }
  mergedFindings.add(confirmation)
  const { alternatives: _, ...withoutAlternatives } = withoutInquiry
  return {
    ...withoutAlternatives,
    code: confirmation.code,
    message: `${finding.message}; confirmed in ${confirmation.file ?? directory}: ${confirmation.message}`,
    ...(confirmation.remedy === undefined ? {} : { remedy: confirmation.remedy }),
    next: repairCommand(result) ?? command,
  }
}

/** The doctor's findings that were not merged into a logged fault. The reason for its prediction comes first. */
function doctorFindings(
  { result, isHealthy, server, command }: ExaminedDirectory,
  mergedFindings: ReadonlySet<Finding>,
): readonly Draft[] {
  const { reason: predictedCode } = result.prediction
  const findings = result.findings.filter((finding) => !mergedFindings.has(finding))
  // The doctor can exit with 1 on findings that are only informational, such as an unknown release. They are then
  // raised to warnings.
  const isDoubtful = !isHealthy && result.findings.every(({ severity }) => severity === 'info')
  return findings
    .sort((a, b) => Number(b.code === predictedCode) - Number(a.code === predictedCode))
    .map((finding) => ({
      ...(server === null ? {} : { member: String(server) }),
      ...finding,
      severity: isDoubtful ? 'warning' : finding.severity,
      source: 'doctor',
      next: finding.code === predictedCode || forbidsStop(finding) ? (repairCommand(result) ?? command) : command,
    }))
}

/**
 * Returns the first remedy, which loses the least data, if it is a zkops command. Such a command shows its plan and
 * prompts before changing anything.
 */
function repairCommand({ remedies }: ExaminedDirectory['result']): string | undefined {
  return remedies[0]?.command.startsWith('zkops ') ? remedies[0].command : undefined
}
