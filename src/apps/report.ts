/* Collects the findings of an application. */

import { CLIENT_FINDINGS } from '../ensemble/clients/findings.ts'
import { ascending } from '../support/bigint.ts'
import { type Finding, findingFactory } from '../support/finding.ts'
import { plural } from '../support/plural.ts'
import { ZNODE_FINDINGS } from '../znodes/live/findings.ts'
import { CLICKHOUSE_FINDINGS } from './clickhouse/findings.ts'
import { APP_FINDINGS } from './findings.ts'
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

/** Further znodes with the same problem are only counted. */
const MAX_LISTED = 50

/** Collects the findings of an inspection. The report of one application also passes them to its `parent`. */
export class Report {
  readonly #parent: Report | undefined
  readonly #findings: Finding[] = []
  readonly #gaps = new Map<string, Finding>()

  constructor(parent?: Report) {
    this.#parent = parent
  }

  add(...args: Parameters<typeof finding>): void {
    this.#record(finding(...args))
  }

  notChecked(path: string, message: string, remedy: string): void {
    this.add('inspect.not-checked', 'info', message, { path, remedy })
  }

  unreadable(path: string): void {
    const message = `no permission to read ${path}: its data and descendants are not inspected`
    this.#record(finding('znode.not-readable', 'warning', message, { path }), path)
  }

  /** The bytes are not quoted, because they may be a secret. */
  unparsable(path: string, expected: string, bytes: number): void {
    const message = `cannot parse ${path} (${plural(bytes, 'byte')}): expected ${expected}`
    this.#record(finding('inspect.unparsable', 'warning', message, { path, evidence: { expected, bytes } }), path)
  }

  /** False if a znode was unreadable or unparsable. */
  get complete(): boolean {
    return this.#gaps.size === 0
  }

  get isFullyChecked(): boolean {
    return this.complete && !this.#findings.some(({ code }) => code === 'inspect.not-checked')
  }

  /** The number of warnings and errors, apart from unreadable and unparsable znodes. */
  get problems(): number {
    return this.#findings.filter(({ severity }) => severity !== 'info').length
  }

  findings(): readonly Finding[] {
    const gaps = Map.groupBy([...this.#gaps.values()].sort(byPath), ({ code }) => code)
    return [...this.#findings.toSorted(byPath), ...[...gaps.values()].flatMap(capped)]
  }

  #record(newFinding: Finding, gapPath?: string): void {
    if (gapPath === undefined) this.#findings.push(newFinding)
    else this.#gaps.set(gapPath, newFinding)
    if (this.#parent !== undefined) this.#parent.#record(newFinding, gapPath)
  }
}

function byPath(a: Finding, b: Finding): number {
  return ascending(a.path ?? '', b.path ?? '')
}

function capped(findings: readonly Finding[]): readonly Finding[] {
  if (findings.length <= MAX_LISTED + 1) return findings
  const firstOmitted = findings[MAX_LISTED]!
  const omitted = findings.length - MAX_LISTED
  const message = `${omitted} more znodes have the same problem, starting with ${firstOmitted.path}`
  return [...findings.slice(0, MAX_LISTED), { ...firstOmitted, message, evidence: { omitted } }]
}

/** Formats the first few names of a list for a message. */
export function abbreviateList(names: readonly string[], max = 5): string {
  return names.slice(0, max).join(', ') + (names.length > max ? ` and ${names.length - max} more` : '')
}
