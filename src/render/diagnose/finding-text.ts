import type { DiagnosisFinding } from '../../operations/diagnose/result.ts'
import { isClientName, isNumberedName } from '../../serverlog/member-names.ts'
import { clockText, countText } from '../common/amounts.ts'
import { findingLocations, headline } from '../common/findings.ts'
import { printable, type Style } from '../common/style.ts'

/** Formats a finding as one line. A finding from a log has no location. One that is over shows its time. */
export function briefLine(finding: DiagnosisFinding, style: Style): string {
  const { source, consequenceOf, past } = finding
  const locations = source === 'log' ? [] : [...findingLocations(finding)]
  const when = past ? whenText(finding) : undefined
  if (when !== undefined) locations.push(when)
  if (consequenceOf !== undefined) locations.push(`probably from ${consequenceOf}`)
  return headline(finding, locations.join(', '), style)
}

/**
 * Formats a finding with its details. Advice is shown only for the diagnosed cause, for a fault that does not follow
 * from another one, and for a problem with the input.
 */
export function findingLines(
  finding: DiagnosisFinding,
  style: Style,
  { isCause }: { isCause: boolean },
): readonly string[] {
  const { severity, source, file, line, excerpt, alternatives, consequenceOf, remedy } = finding
  const isIndependentFault = consequenceOf === undefined && severity !== 'info'
  const isActionable = isCause || isIndependentFault || source === 'input'
  const fileName = file === '-' ? '(standard input)' : file

  const lines = [headline(finding, source === 'log' ? '' : findingLocations(finding).join(', '), style)]
  const addDetail = (label: string, text: string | undefined): void => {
    if (text) lines.push(`  ${style.color.bold(label.padEnd('evidence:'.length))} ${printable(text)}`)
  }

  if (source === 'log') addDetail('evidence:', `${fileName}:${line}: ${excerpt}`)
  addDetail('when:', whenText(finding))
  if (consequenceOf) addDetail('cause:', `probably ${consequenceOf}, above`)
  if (alternatives) {
    const codes = alternatives.join(', ')
    addDetail('unsure:', `only the data files distinguish this from ${codes}`)
  }
  if (isActionable) {
    addDetail('remedy:', remedy)
    if (isCause || source !== 'lint') addDetail('next:', nextText(finding))
  }
  return lines
}

/** The command to run next, with a shell comment if it has to run on a particular host. */
export function nextText({ next, nextHost }: DiagnosisFinding): string | undefined {
  if (nextHost === undefined) return next
  return `${next}  # on the host of ${hostOwnerText(nextHost)}`
}

function hostOwnerText(name: string): string {
  if (isNumberedName(name)) return name
  return isClientName(name) ? 'that client' : 'that server'
}

/**
 * Formats the period and the number of occurrences, without repeating the date within one day. Returns undefined for a
 * single occurrence at an unknown time.
 */
export function whenText({ time, until, count = 1 }: DiagnosisFinding): string | undefined {
  const repetitions = count > 1 ? `${countText(count)} times` : undefined
  if (time === undefined || until === undefined) return repetitions
  const from = clockText(time)
  const to = clockText(until)
  const datePrefix = from.slice(0, 'YYYY-MM-DD '.length)
  const end = to.startsWith(datePrefix) ? to.slice(datePrefix.length) : to
  const range = from === to ? from : `${from} to ${end}`
  return `${range} UTC${repetitions === undefined ? '' : `, ${repetitions}`}`
}
