import { basename } from 'node:path'
import { byLevel } from '../../config/rules/rule.ts'
import type { FileVerdict, LintResult } from '../../operations/config/lint.ts'
import { type Finding, findingIdentity } from '../../support/finding.ts'
import { plural } from '../../support/plural.ts'
import { hiddenText } from '../common/findings.ts'
import { printable, SEVERITY_COLORS, type Style } from '../common/style.ts'

const MAX_NAMES = 7

/** These notes state limitations of the result, so they are printed even without --verbose. */
const LIMITATION_CODES: ReadonlySet<string> = new Set([
  'config.dynamic-file',
  'config.generated',
  'config.live-not-seen',
  'config.newer-release',
  'config.separate-ensembles',
  'config.server-user',
  'config.store-not-checked',
])

/** Text under the heading of the files that it applies to. */
interface Entry {
  readonly files: readonly string[]
  readonly text: string
}

/**
 * Prints the verdicts, the findings (worst first) and a summary. Findings that several files share are printed
 * once. A note is only counted, unless it `fails` the run.
 */
export function lintText(result: LintResult, style: Style, fails: (finding: Finding) => boolean): string {
  const groups = groupIdentical(result.findings)
  const isShown = ([finding]: readonly Finding[]): boolean =>
    style.verbose || finding!.severity !== 'info' || LIMITATION_CODES.has(finding!.code) || fails(finding!)
  const verdicts = verdictEntries(result, style)
  const findings = groups.filter(isShown).map((group) => findingEntry(group, result.files, style))
  const body = entriesText([...verdicts, ...findings], result, style)
  if (verdicts.length === 0) return body

  const hiddenNotes = groups.filter((group) => !isShown(group)).flat()
  const summary = summaryOf(result, groups, style)
  if (hiddenNotes.length === 0) return `${body}\n${summary}\n`
  return `${body}\n${notCheckedText(hiddenNotes)}${hiddenText(summary, style)}`
}

/** Consecutive entries about the same files share a heading. */
function entriesText(entries: readonly Entry[], result: LintResult, { color }: Style): string {
  let output = ''
  let previousHeading: string | undefined
  for (const { files, text } of entries) {
    const heading = headingOf(files, result)
    if (heading !== previousHeading) output += `${color.bold(heading)}\n`
    output += text
    previousHeading = heading
  }
  return output
}

/** Groups identical findings. Within a level, those about explicit settings precede those about defaults. */
function groupIdentical(findings: readonly Finding[]): readonly (readonly Finding[])[] {
  const sorted = findings.toSorted((a, b) => byLevel(a, b) || lineOf(a) - lineOf(b))
  return [...Map.groupBy(sorted, findingIdentity).values()]
}

function headingOf(files: readonly string[], { files: allFiles, findings }: LintResult): string {
  // Files of different ensembles are not members of one.
  const noun = findings.some(({ code }) => code === 'config.separate-ensembles') ? 'files' : 'members'
  const listedFiles = files.slice(0, MAX_NAMES)
  if (files.length > MAX_NAMES) listedFiles.push('…')
  const names = printable(listedFiles.join(', '))
  return files.length > 1 && files.length === allFiles.length ? `all ${allFiles.length} ${noun} (${names})` : names
}

function verdictEntries({ verdicts, findings }: LintResult, style: Style): readonly Entry[] {
  const emptyFiles = new Set(findings.filter(({ evidence }) => evidence?.noConfiguration).map(({ file }) => file))
  const shownVerdicts = verdicts.filter(({ file }) => !emptyFiles.has(file))
  const byFile = Map.groupBy(shownVerdicts, ({ file }) => file)
  const byText = Map.groupBy([...byFile.keys()].sort(), (file) => verdictText(byFile.get(file)!, style))
  return [...byText].map(([text, files]) => ({ files, text }))
}

function verdictText(verdicts: readonly FileVerdict[], { color }: Style): string {
  const releases = (subset: readonly FileVerdict[]): string => subset.map(({ zookeeper }) => zookeeper).join(', ')
  const acceptances = verdicts.filter(({ accepted }) => accepted)
  const refusals = verdicts.filter(({ accepted }) => !accepted)

  let text = acceptances.length === 0 ? '' : `  ${color.green('accepted')} by ${releases(acceptances)}\n`
  for (const [error, group] of Map.groupBy(refusals, ({ serverError }) => serverError ?? '')) {
    text += `  ${color.red('refused')} by ${releases(group)}: ${printable(error)}\n`
  }
  return text
}

/** If all members share a finding in an auxiliary file, it is listed under their configuration files. */
function findingEntry(group: readonly Finding[], configs: readonly string[], { color }: Style): Entry {
  const first = group[0]!
  const { severity, level = severity, code, key, message, file = '', evidence, remedy } = first
  const files = [...new Set(group.map((finding) => finding.file ?? configs[0] ?? ''))].sort()
  const isCommon = files.length > 1 && files.length === configs.length
  const hasLine = evidence?.line !== undefined && group.every((finding) => lineOf(finding) === lineOf(first))

  const linePrefix = hasLine ? `line ${evidence.line}: ` : ''
  const keyPrefix = key === undefined || message.includes(key) ? '' : `${key}: `
  const auxiliaryFileNote = isCommon && !configs.includes(file) ? ` (in ${basename(file)})` : ''
  const description = `${linePrefix}${keyPrefix}${message}${auxiliaryFileNote}`

  const label = color[SEVERITY_COLORS[severity]](level.toLowerCase().padEnd('medium'.length))
  const remedyLine = remedy === undefined ? '' : `         ${color.dim(printable(remedy))}\n`
  const text = `  ${label} ${printable(description)} ${color.dim(`[${code}]`)}\n${remedyLine}`
  return { files: isCommon ? configs.toSorted() : files, text }
}

/** Sums up in one line what the hidden notes say was not checked. A note without a key is about the data. */
function notCheckedText(notes: readonly Finding[]): string {
  const subjects = new Set<string>()
  for (const { code, key } of notes) {
    if (code === 'config.jvm-flags-not-checked') subjects.add('JVM flags')
    if (code === 'config.not-checked') subjects.add(key ?? 'data')
  }
  return subjects.size === 0 ? '' : `not checked: ${[...subjects].join(', ')}\n`
}

function summaryOf(result: LintResult, groups: readonly (readonly Finding[])[], { color }: Style): string {
  const counts = (['error', 'warning', 'info'] as const).map((severity) => {
    const count = groups.filter(([finding]) => finding!.severity === severity).length
    return plural(count, severity === 'info' ? 'note' : severity)
  })
  const ignoredCount = groupIdentical(result.ignored).length
  if (ignoredCount > 0) counts.push(`${ignoredCount} ignored`)
  const verdict = result.accepted ? color.green('accepted') : color.red('refused')
  return `${verdict} by ${result.zookeeper}: ${plural(result.files.length, 'file')}, ${counts.join(', ')}`
}

/** A finding without a line is sorted after all others. */
function lineOf({ evidence }: Finding): number {
  return typeof evidence?.line === 'number' ? evidence.line : Number.MAX_SAFE_INTEGER
}
