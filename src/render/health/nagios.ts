/*
 * The Nagios plugin output format: one line `SERVICE STATUS: text | perfdata`, then details.
 *
 *   'label'=value[unit];warn;critical;min;max      unit: none, ms, B, c (a counter)
 *
 * Perfdata thresholds are exclusive and those of zkops are inclusive. The difference is not visible in a graph.
 */
import { startsWithMember } from '../../ensemble/overview.ts'
import type { CanaryResult } from '../../operations/health/canary/run.ts'
import type { HealthResult } from '../../operations/health/check.ts'
import type { HealthMetric } from '../../operations/health/metrics.ts'
import type { Finding } from '../../support/finding.ts'
import { hostText } from '../../support/host-port.ts'
import { printable } from '../common/style.ts'
import { ensembleSentence } from '../ensemble/sentence.ts'
import { joinedBytes, takeWithinBytes, truncated } from './byte-budget.ts'
import { canarySentence } from './canary.ts'
import { notCheckedLines } from './not-checked.ts'

type CheckOutcome = Pick<HealthResult, 'status' | 'findings' | 'metrics'>

export function healthNagios(result: HealthResult, maxBytes = Infinity): string {
  const notes = notCheckedLines(result.checks).map(
    (message): Finding => ({ code: 'health.not-checked', severity: 'info', message }),
  )
  const sentence = ensembleSentence(result) + downMembersNote(result)
  return nagiosText(sentence, { ...result, findings: [...result.findings, ...notes] }, maxBytes)
}

/** The summary lists the members that are down, because the worst finding, such as no-spare, may name none. */
function downMembersNote({ members }: HealthResult): string {
  const downMembers = members.filter(({ state }) => state === 'down')
  if (downMembers.length === 0 || downMembers.length === members.length) return ''
  const names = downMembers.map(({ id, host, clientPort }) =>
    id === null ? hostText(host, clientPort) : `server ${id} (${host})`,
  )
  return `; down: ${names.join(', ')}`
}

export function canaryNagios(result: CanaryResult, maxBytes = Infinity): string {
  return nagiosText(`canary: ${canarySentence(result)}`, result, maxBytes)
}

/** NRPE 2 passes on 1,024 bytes, including a terminating null byte. */
const NRPE_BYTES = 1023
/** The share of the packet that the summary may fill. */
const MAX_SUMMARY_SHARE = 0.5
/** The largest share of the space after the summary that is reserved for problems instead of performance data. */
const MAX_PROBLEM_SHARE = 0.75

/** The member metrics that stay on the first line if not all fit. */
const KEY_METRICS: readonly string[] = ['up', 'latency', 'outstanding', 'lag', 'connections', 'znodes']

/** The first line and the problems fit into an NRPE 2 packet. Further performance data follows the details. */
function nagiosText(sentence: string, { status, findings, metrics }: CheckOutcome, maxBytes: number): string {
  const problems = findings.filter(({ severity }) => severity !== 'info')
  const problemLines = problems.map(detailLine)
  const noteLines = findings.filter(({ severity }) => severity === 'info').map(detailLine)

  // Divide the packet: the summary comes first, then the problems, and the performance data gets the rest.
  const packetBytes = Math.min(NRPE_BYTES, maxBytes)
  const summary = truncated(summaryText(status, sentence, problems[0]), packetBytes * MAX_SUMMARY_SHARE)
  const freeBytes = packetBytes - joinedBytes([summary, '|'])
  const problemBytes = Math.min(joinedBytes(problemLines), freeBytes * MAX_PROBLEM_SHARE)
  const { leadingData, remainingData } = splitPerfdata(metrics, freeBytes - problemBytes)

  const firstLine = leadingData.length === 0 ? summary : `${summary} | ${leadingData.join(' ')}`
  const lines = takeWithinBytes([firstLine, ...problemLines, ...noteLines], maxBytes)
  return withTrailingPerfdata(lines, remainingData, maxBytes)
}

function summaryText(status: CheckOutcome['status'], sentence: string, worstProblem: Finding | undefined): string {
  const reason = worstProblem === undefined || status === 'ok' ? '' : ` - ${messageWithMember(worstProblem)}`
  return `ZOOKEEPER ${status.toUpperCase()}: ${sanitize(sentence + reason)}`
}

function detailLine(finding: Finding): string {
  return `${finding.severity} ${finding.code}: ${sanitize(messageWithMember(finding))}`
}

/** If not all metrics fit on the first line, the most important ones get its space. */
function splitPerfdata(metrics: readonly HealthMetric[], firstLineBytes: number) {
  const allFit = joinedBytes(metrics.map(perfdataEntry)) <= firstLineBytes
  const orderedMetrics = allFit ? metrics : metrics.toSorted((a, b) => metricRank(a) - metricRank(b))
  const perfdata = orderedMetrics.map(perfdataEntry)
  const leadingData = takeWithinBytes(perfdata, firstLineBytes)
  return { leadingData, remainingData: perfdata.slice(leadingData.length) }
}

function withTrailingPerfdata(lines: readonly string[], perfdata: readonly string[], maxBytes: number): string {
  // The second `|` must follow a detail line, so one is added if there is none.
  const linesWithDetail = lines.length === 1 ? [...lines, 'more performance data'] : lines
  const trailingData = takeWithinBytes(perfdata, maxBytes - joinedBytes([...linesWithDetail, '|']))
  if (trailingData.length === 0) return `${lines.join('\n')}\n`
  return `${linesWithDetail.join('\n')} | ${trailingData.join(' ')}\n`
}

/** The metrics of the whole ensemble come first, then KEY_METRICS, then the others. */
function metricRank({ name, host }: HealthMetric): number {
  if (host === null) return -1
  return KEY_METRICS.includes(name) ? KEY_METRICS.indexOf(name) : KEY_METRICS.length
}

/** The output of a check that could not run, for example because of invalid flags or unreadable files. */
export function nagiosFailure(status: 'critical' | 'unknown', message: string): string {
  return `ZOOKEEPER ${status.toUpperCase()}: ${sanitize(message)}\n`
}

const messageWithMember = ({ member, message }: Finding): string =>
  member === undefined || startsWithMember(message, member) ? message : `server ${member}: ${message}`

/** Escapes control characters, and replaces `|`, which Nagios would take for the start of the perfdata. */
const sanitize = (text: string): string => printable(text).replaceAll('|', '/')

function perfdataEntry({ name, member, host, value, unit, warn, critical }: HealthMetric): string {
  // A member's metric is labelled with its id or else its host. A metric of the ensemble has neither.
  const suffix = member ?? host?.replace(/[='\s|]/g, '_')
  const label = suffix === undefined ? name : `${name}_${suffix}`
  return `'${label}'=${value}${unit};${warn ?? ''};${critical ?? ''};0;`
}
