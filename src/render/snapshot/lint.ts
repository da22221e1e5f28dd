import type { LintSnapshotResult } from '../../operations/snapshot/lint/lint.ts'
import { bySeverity, type Finding, type Severity } from '../../support/finding.ts'
import { countOf, countText } from '../common/amounts.ts'
import { findingsText, findingText } from '../common/findings.ts'
import { isNote } from '../common/notes.ts'
import { printable, type Style } from '../common/style.ts'

interface GroupFormat {
  headline(count: number): string
  detail(finding: Finding): string
}

const GROUP_FORMATS: Readonly<Record<string, GroupFormat>> = {
  'tree.world-writable': {
    headline: (count) => `${count} subtrees are world-writable`,
    detail: ({ evidence }) => `${evidence?.perms}, ${countOf(Number(evidence?.nodes), 'znode')}`,
  },
  'tree.secret-readable': {
    headline: (count) => `${count} znodes with secrets are world-readable`,
    detail: ({ evidence }) => String(evidence?.secret),
  },
}

const PLAIN_GROUP: GroupFormat = { headline: (count) => `${count} znodes`, detail: ({ message }) => message }

/** Prints the findings, with repeated ones grouped, followed by their count. */
export function snapshotLintText({ file, logs, nodes, findings, omitted }: LintSnapshotResult, style: Style): string {
  const count = (severity: Severity) => findings.filter((finding) => finding.severity === severity).length
  const replayed = logs.length === 0 ? '' : ` and ${countOf(logs.length, 'log')}`
  const errors = count('error')
  const warnings = count('warning')
  const paint = style.color[verdictColor(errors, warnings)]
  const verdict = paint(`${countOf(errors, 'error')}, ${countOf(warnings, 'warning')}`)
  const notes = style.verbose ? [] : findings.filter(isNote)
  const shown = findings.filter((finding) => style.verbose || !isNote(finding)).toSorted(bySeverity)
  return [
    ...[...Map.groupBy(shown, groupKey).values()].map((group) => groupText(group, style)),
    findingsText(notes, style),
    ...omitted.map(({ code, count }) => `${countText(count)} more of ${code}\n`),
    `${verdict}: ${printable(file)}${replayed}, ${countOf(nodes, 'znode')}\n`,
  ].join('')
}

function verdictColor(errors: number, warnings: number): 'red' | 'yellow' | 'green' {
  if (errors > 0) return 'red'
  return warnings > 0 ? 'yellow' : 'green'
}

/** A finding without a znode path is never grouped. */
function groupKey(finding: Finding): Finding | string {
  const { severity, code, file, path, remedy } = finding
  return path === undefined ? finding : JSON.stringify([severity, code, file, remedy])
}

function groupText(group: readonly Finding[], style: Style): string {
  if (group.length === 1) return findingText(group[0]!, style)
  const { path: _path, offset: _offset, ...common } = group[0]!
  const format = GROUP_FORMATS[common.code] ?? PLAIN_GROUP
  const [headline, ...rest] = findingText({ ...common, message: format.headline(group.length) }, style).split('\n')
  const lines = group.map((finding) => `  ${printable(`${finding.path}: ${format.detail(finding)}`)}`)
  return [headline, ...lines, ...rest].join('\n')
}
