import { hex64 } from '../../support/bigint.ts'
import { bySeverity, type Finding } from '../../support/finding.ts'
import { plural } from '../../support/plural.ts'
import { isNote } from './notes.ts'
import { printable, SEVERITY_COLORS, type Style } from './style.ts'

/** The summary line for output that only --verbose prints. `count` is a phrase such as `3 notes`. */
export function hiddenText(count: string, { color }: Style): string {
  return `${count} ${color.dim('(--verbose for details)')}\n`
}

/**
 * The findings of a result, worst first. Without --verbose, repeated ones are grouped and notes are only counted.
 * `passedCount` is the number of passed checks to include in that count line.
 */
export function findingsText(findings: readonly Finding[], style: Style, passedCount: number = 0): string {
  const worstFirst = findings.toSorted(bySeverity)
  if (style.verbose) return worstFirst.map((finding) => findingText(finding, style)).join('')
  const shownFindings = worstFirst.filter((finding) => !isNote(finding))
  const groups = Map.groupBy(shownFindings, (finding) =>
    JSON.stringify([finding.severity, finding.code, finding.remedy, serversOf(finding)]),
  )

  const noteCount = findings.length - shownFindings.length
  const counts: string[] = []
  if (passedCount > 0) counts.push(`${plural(passedCount, 'check')} passed`)
  if (noteCount > 0) counts.push(plural(noteCount, 'note'))
  const countLine = counts.length === 0 ? '' : hiddenText(counts.join(', '), style)
  return [...groups.values()].map((group) => groupText(group, style)).join('') + countLine
}

/**
 * Formats one finding as text:
 *
 *     error log.checksum: checksum of the record does not fit (log.1, offset 132, zxid 0x5)
 *       servers: 3.4+ refuses (CRC check failed)
 *       remedy: …
 */
export function findingText(finding: Finding, style: Style): string {
  return groupText([finding], style)
}

/** Formats findings that share a code and remedy: each message once with all its locations, then the remedy. */
function groupText(group: readonly Finding[], style: Style): string {
  const { remedy } = group[0]!
  const byMessage = [...Map.groupBy(group, ({ message }) => message).values()]
  const headlines = byMessage.map((repeats) => `${headline(repeats[0]!, locationsText(repeats), style)}\n`)
  const detailLine = (label: string, text: string | undefined): string =>
    text === undefined ? '' : `  ${style.color.bold(label)} ${printable(text)}\n`
  return headlines.join('') + detailLine('servers:', serversOf(group[0]!)) + detailLine('remedy:', remedy)
}

/** The first line of a finding. `locations` may be empty. */
export function headline({ severity, code, message }: Finding, locations: string, { color }: Style): string {
  const locationText = locations === '' ? '' : color.dim(` (${printable(locations)})`)
  return `${color[SEVERITY_COLORS[severity]](severity)} ${code}: ${printable(message)}${locationText}`
}

/** Joins the distinct locations. If all of them are servers, they are shortened to a form such as `servers 1, 2`. */
function locationsText(findings: readonly Finding[]): string {
  const locations = [...new Set(findings.map((finding) => findingLocations(finding).join(', ')))].filter(Boolean)
  const areServers = locations.length > 1 && locations.every((location) => /^server [^,]+$/.test(location))
  return areServers
    ? `servers ${locations.map((location) => location.slice('server '.length)).join(', ')}`
    : locations.join('; ')
}

/** Lists the locations that a finding refers to, such as its server, file and zxid. */
export function findingLocations(finding: Finding): readonly string[] {
  return [
    finding.member === undefined ? undefined : `server ${finding.member}`,
    finding.file,
    finding.offset === undefined ? undefined : `offset ${finding.offset}`,
    finding.zxid === undefined ? undefined : `zxid ${hex64(finding.zxid)}`,
    finding.path,
    finding.key,
  ].filter((location) => location !== undefined)
}

/** Describes how each server release behaves in this situation. Undefined if that is unknown. */
export function serversOf({ evidence }: Finding): string | undefined {
  const servers = evidence?.servers
  if (typeof servers !== 'object' || servers === null) return undefined
  return mergeLatestReleases(Object.entries(servers))
    .map(([releases, behavior]) => `${releases} ${behavior}`)
    .join('; ')
}

type ReleaseBehavior = readonly [releases: string, behavior: unknown]

/** If the last two entries have the same behaviour, their ranges "3.4-3.9" and "3.10+" become "3.4+". */
function mergeLatestReleases(entries: readonly ReleaseBehavior[]): readonly ReleaseBehavior[] {
  if (entries.length < 2) return entries
  const [earlierReleases, earlierBehavior] = entries.at(-2)!
  const [latestReleases, latestBehavior] = entries.at(-1)!
  if (!latestReleases.endsWith('+') || latestBehavior !== earlierBehavior) return entries
  return [...entries.slice(0, -2), [earlierReleases.replace(/-.*/, '+'), earlierBehavior]]
}
