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
import { ensembleSentence } from '../ensemble/status.ts'
import { canarySentence } from './canary.ts'
import { notCheckedLines } from './not-checked.ts'

export function healthNagios(result: HealthResult, maxBytes = Infinity): string {
  const notes = notCheckedLines(result.checks).map(
    (message): Finding => ({ code: 'health.not-checked', severity: 'info', message }),
  )
  // The worst finding may be a consequence, such as no-spare, which names no member.
  const down = result.members.filter(({ state }) => state === 'down')
  const names = down.map(({ id, host, clientPort }) =>
    id === null ? hostText(host, clientPort) : `server ${id} (${host})`,
  )
  const outage = down.length > 0 && down.length < result.members.length ? `; down: ${names.join(', ')}` : ''
  return nagiosText(
    ensembleSentence(result) + outage,
    { ...result, findings: [...result.findings, ...notes] },
    maxBytes,
  )
}

export function canaryNagios(result: CanaryResult, maxBytes = Infinity): string {
  return nagiosText(`canary: ${canarySentence(result)}`, result, maxBytes)
}

/** NRPE 2 passes on 1,024 bytes, including a terminating null byte. */
const NRPE_BYTES = 1023

/** The member metrics that stay on the first line if not all fit. */
const KEY_METRICS: readonly string[] = ['up', 'latency', 'outstanding', 'lag', 'connections', 'znodes']

/** The first line and the problems fit into an NRPE 2 packet. Further performance data follows the details. */
function nagiosText(sentence: string, { status, findings, metrics }: CheckOutcome, maxBytes: number): string {
  const problems = findings.filter(({ severity }) => severity !== 'info')
  const [worst] = problems
  const reason = worst === undefined || status === 'ok' ? '' : ` - ${findingLine(worst)}`
  const packet = Math.min(NRPE_BYTES, maxBytes)
  const summary = truncated(`ZOOKEEPER ${status.toUpperCase()}: ${sanitize(sentence + reason)}`, packet / 2)
  const details = [...problems, ...findings.filter(({ severity }) => severity === 'info')].map(
    (finding) => `${finding.severity} ${finding.code}: ${sanitize(findingLine(finding))}`,
  )

  // The problems may take up to three quarters of the rest of the packet from the performance data.
  const free = packet - sizeOf([summary, '|'])
  const budget = free - Math.min(sizeOf(details.slice(0, problems.length)), (free * 3) / 4)
  const fits = sizeOf(metrics.map(perfText)) <= budget
  const perfdata = (fits ? metrics : metrics.toSorted((a, b) => rankOf(a) - rankOf(b))).map(perfText)
  const leading = takeWithinBytes(perfdata, budget)
  const first = leading.length === 0 ? summary : `${summary} | ${leading.join(' ')}`

  const lines = takeWithinBytes([first, ...details], maxBytes)
  const detailLines = lines.length === 1 ? [...lines, 'more performance data'] : lines
  const trailing = takeWithinBytes(perfdata.slice(leading.length), maxBytes - sizeOf([...detailLines, '|']))
  return trailing.length === 0 ? `${lines.join('\n')}\n` : `${detailLines.join('\n')} | ${trailing.join(' ')}\n`
}

function rankOf({ name, host }: HealthMetric): number {
  if (host === null) return -1
  return KEY_METRICS.includes(name) ? KEY_METRICS.indexOf(name) : KEY_METRICS.length
}

/** Counts one separator byte after each part. */
const sizeOf = (parts: readonly string[]): number => parts.reduce((sum, part) => sum + Buffer.byteLength(part) + 1, 0)

function takeWithinBytes(parts: readonly string[], bytes: number): readonly string[] {
  let used = 0
  return parts.filter((part) => {
    used += sizeOf([part])
    return used <= bytes
  })
}

function truncated(text: string, bytes: number): string {
  if (Buffer.byteLength(text) <= bytes) return text
  const { read } = new TextEncoder().encodeInto(text, new Uint8Array(Math.floor(bytes) - 3))
  return `${text.slice(0, read)}...`
}

type CheckOutcome = Pick<HealthResult, 'status' | 'findings' | 'metrics'>

/** The output of a check that could not run, for example because of invalid flags or unreadable files. */
export function nagiosUnknown(message: string): string {
  return `ZOOKEEPER UNKNOWN: ${sanitize(message)}\n`
}

const findingLine = ({ member, message }: Finding): string =>
  member === undefined || startsWithMember(message, member) ? message : `server ${member}: ${message}`

/** A `|` would start the perfdata. */
const sanitize = (text: string): string => printable(text).replaceAll('|', '/')

function perfText({ name, member, host, value, unit, warn, critical }: HealthMetric): string {
  const suffix = member ?? host?.replace(/[='\s|]/g, '_')
  const label = suffix === undefined ? name : `${name}_${suffix}`
  return `'${label}'=${value}${unit};${warn ?? ''};${critical ?? ''};0;`
}
