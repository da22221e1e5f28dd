import { CLIENT_FINDINGS } from '../ensemble/clients/findings.ts'
import { bySeverity, type Finding, findingFactory } from '../support/finding.ts'
import { groupBy } from '../support/group.ts'
import { plural } from '../support/plural.ts'
import { ZNODE_FINDINGS } from '../znodes/live/findings.ts'
import { CLICKHOUSE_FINDINGS } from './clickhouse/findings.ts'
import { APP_FINDINGS } from './findings.ts'
import { compareText } from './node.ts'
import { PATRONI_FINDINGS } from './patroni/findings.ts'
import { PULSAR_FINDINGS } from './pulsar/findings.ts'
import { SOLR_FINDINGS } from './solr/findings.ts'

const finding = findingFactory({
  ...APP_FINDINGS,
  ...CLICKHOUSE_FINDINGS,
  ...CLIENT_FINDINGS,
  ...PATRONI_FINDINGS,
  ...PULSAR_FINDINGS,
  ...SOLR_FINDINGS,
  ...ZNODE_FINDINGS,
})

/** Collects the findings of an inspection. */
export interface Report {
  add(...args: Parameters<typeof finding>): void
  unreadable(path: string): void
  /** The bytes are not quoted, because they may be a secret. */
  unparsable(path: string, expected: string, bytes: number): void
  /** False if a znode was unreadable or unparsable. */
  readonly complete: boolean
  findings(): readonly Finding[]
}

/** Further znodes with the same problem are only counted. */
const MAX_LISTED = 50

export function createReport(): Report {
  const findings: Finding[] = []
  const gaps = new Map<string, Finding>()
  return {
    add: (...args) => void findings.push(finding(...args)),
    unreadable(path) {
      const message = `no permission to read ${path}: its data and descendants are not inspected`
      gaps.set(path, finding('znode.not-readable', 'warning', message, { path }))
    },
    unparsable(path, expected, bytes) {
      const message = `cannot parse ${path} (${plural(bytes, 'byte')}): expected ${expected}`
      gaps.set(path, finding('inspect.unparsable', 'warning', message, { path, evidence: { expected, bytes } }))
    },
    get complete() {
      return gaps.size === 0
    },
    findings: () => [
      ...findings.toSorted(byPath),
      ...[...groupBy([...gaps.values()].sort(byPath), ({ code }) => code).values()].flatMap(capped),
    ],
  }
}

function byPath(a: Finding, b: Finding): number {
  return compareText(a.path ?? '', b.path ?? '')
}

function capped(findings: readonly Finding[]): readonly Finding[] {
  if (findings.length <= MAX_LISTED + 1) return findings
  const [next, omitted] = [findings[MAX_LISTED]!, findings.length - MAX_LISTED]
  const message = `${omitted} more znodes have the same problem, starting with ${next.path}`
  return [...findings.slice(0, MAX_LISTED), { ...next, message, evidence: { omitted } }]
}

export function worstFirst(findings: readonly Finding[]): readonly Finding[] {
  return findings.toSorted(bySeverity)
}

/** Formats the first few names of a list for a message. */
export function abbreviateList(names: readonly string[]): string {
  return names.slice(0, 5).join(', ') + (names.length > 5 ? ` and ${names.length - 5} more` : '')
}
