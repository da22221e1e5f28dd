/* Merges the findings of the logs, the hosts, the doctor, lint and the health check. */

import { type Finding, forbidsStop } from '../../support/finding.ts'
import { quoted } from '../../support/shell-words.ts'
import type { Draft } from './draft.ts'
import { isStandingRisk } from './finding-roles.ts'
import type { ExaminedDirectory } from './inputs/directories.ts'
import { incomplete } from './inputs/inputs.ts'
import type { LiveState } from './live/present.ts'
import type { LogFinding } from './log-findings.ts'
import { isDataFault } from './problem.ts'
import { orderDiagnosisFindings } from './ranking/order.ts'

export interface Parts {
  readonly logs: readonly LogFinding[]
  readonly hosts: readonly Draft[]
  /** The ends of earlier processes that only the hosts show. */
  readonly restarts: readonly Draft[]
  readonly directories: readonly ExaminedDirectory[]
  readonly lint: readonly Finding[]
  readonly configs: readonly string[]
  readonly health: readonly Finding[]
  readonly notes: readonly Draft[]
  readonly present: LiveState | undefined
}

export function compose(parts: Parts): readonly Draft[] {
  const { logs, hosts, restarts, directories, lint, configs, health, notes, present } = parts
  const checks = logs.map((log) => checkAgainstFiles(log, directories))
  const fromLogs = checks.map(({ log }) => log)
  const mergedFindings = new Set(checks.flatMap(({ confirmation }) => confirmation ?? []))

  const lintCommand = ['zkops config lint', ...configs.map(quoted)].join(' ')
  const others: readonly Draft[] = [
    ...hosts,
    ...directories.flatMap((examined) => doctorFindings(examined, mergedFindings)),
    ...lint.map((finding): Draft => ({ ...finding, source: 'lint', next: lintCommand })),
    ...health.map(healthFinding),
    ...notes,
  ]
  return orderDiagnosisFindings(fromLogs, others, present, restarts)
}

/** These warnings about the ensemble's layout and the state file explain no fault, so they are lowered to info. */
const ADVISORY_CODES: ReadonlySet<string> = new Set([
  'health.even-voters',
  'health.domain-majority',
  'health.state-ignored',
])

function healthFinding(finding: Finding): Draft {
  const isAdvice = ADVISORY_CODES.has(finding.code) || isStandingRisk(finding)
  return { ...finding, source: 'health', severity: isAdvice ? 'info' : finding.severity }
}

interface CheckedFault {
  readonly log: LogFinding
  /** The doctor's finding for the same fault. It is merged into `log`, and must not be reported again. */
  readonly confirmation?: Finding
}

/** Compares an unresolved data fault in a log with what the doctor found in that member's directory. */
function checkAgainstFiles(log: LogFinding, directories: readonly ExaminedDirectory[]): CheckedFault {
  const { finding } = log
  const examined = directories.find(({ member }) => member === log.member)
  if (examined === undefined || finding.recovered || !isDataFault(finding.code)) return { log }

  const confirmation = findConfirmation(finding, examined)
  if (confirmation === undefined) return { log: { ...log, finding: unconfirmedFault(log, examined) } }
  return { log: { ...log, finding: confirmedFault(finding, confirmation, examined) }, confirmation }
}

/** Among several matching findings, the reason for the doctor's prediction is preferred. */
function findConfirmation(fault: Draft, { result }: ExaminedDirectory): Finding | undefined {
  const predictedCode = result.prediction.reason
  const codes = [fault.code, ...(fault.alternatives ?? [])]
  const isCauseUnknown = fault.code === 'diagnose.start-failed'
  const candidates = result.findings.filter(
    ({ code }) => codes.includes(code) || (isCauseUnknown && code === predictedCode),
  )
  return candidates.find(({ code }) => code === predictedCode) ?? candidates[0]
}

/** The fault keeps its code, and refers to the doctor's full report. */
function unconfirmedFault(
  { finding, stopsStart }: LogFinding,
  { result, directory, command }: ExaminedDirectory,
): Draft {
  const { inquiry: _inquiry, ...fault } = finding
  const isFixed = result.prediction.outcome === 'serves' && stopsStart
  const message = isFixed ? `${finding.message}; the files in ${directory} do not show this fault` : finding.message
  return { ...fault, message, next: command }
}

/** The confirmation supplies the code and the remedy. */
function confirmedFault(
  finding: Draft,
  confirmation: Finding,
  { result, directory, command }: ExaminedDirectory,
): Draft {
  const { inquiry: _inquiry, alternatives: _alternatives, ...fault } = finding
  return {
    ...fault,
    code: confirmation.code,
    message: `${finding.message}; confirmed in ${confirmation.file ?? directory}: ${confirmation.message}`,
    ...(confirmation.remedy === undefined ? {} : { remedy: confirmation.remedy }),
    next: repairCommand(result) ?? command,
  }
}

/** These findings of the doctor describe what was copied, and not the server. */
const MISSING_DIRECTORIES: Readonly<Record<string, string>> = {
  'data.dir-unknown': 'dataDir',
  'data.log-dir-unknown': 'dataLogDir',
}

/** The doctor's findings that were not merged into a logged fault. The reason for its prediction comes first. */
function doctorFindings(
  { result, isHealthy, server, directory, command }: ExaminedDirectory,
  mergedFindings: ReadonlySet<Finding>,
): readonly Draft[] {
  const { reason: predictedCode } = result.prediction
  // Logs that were not copied are no fault of the server.
  const lacksLogDir = result.findings.some(({ code }) => code === 'data.log-dir-unknown')
  const isFromCopy = ({ code }: Finding): boolean => lacksLogDir && code === 'data.no-logs'
  const findings = result.findings.filter((finding) => !mergedFindings.has(finding) && !isFromCopy(finding))
  // The doctor can exit with 1 on findings that are only informational, such as an unknown release. They are then
  // raised to warnings.
  const isDoubtful = !isHealthy && result.findings.every(({ severity }) => severity === 'info')
  return findings
    .sort((a, b) => Number(b.code === predictedCode) - Number(a.code === predictedCode))
    .map((finding): Draft => {
      const missingDirectory = MISSING_DIRECTORIES[finding.code]
      if (missingDirectory !== undefined) {
        const message = `the check of ${directory} is incomplete, because ${finding.message}`
        return incomplete('warning', message, undefined, `Pass the server's ${missingDirectory} as another argument.`)
      }
      return {
        ...(server === null ? {} : { member: String(server) }),
        ...finding,
        severity: isDoubtful ? 'warning' : finding.severity,
        source: 'doctor',
        next: finding.code === predictedCode || forbidsStop(finding) ? (repairCommand(result) ?? command) : command,
      }
    })
}

/**
 * Returns the first remedy, which loses the least data, if it is a zkops command. Such a command shows its plan and
 * prompts before changing anything.
 */
function repairCommand({ remedies }: ExaminedDirectory['result']): string | undefined {
  return remedies[0]?.command.startsWith('zkops ') ? remedies[0].command : undefined
}
