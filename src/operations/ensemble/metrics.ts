/* Reads all metrics of every member, or its response to one four-letter command. */

import { accessOf } from '../../ensemble/access.ts'
import { addressOfServer } from '../../ensemble/all-hosts.ts'
import { markTlsProblems } from '../../ensemble/examine-members.ts'
import type { FoundTarget } from '../../ensemble/inventory/target.ts'
import { type EnsembleSample, type MemberPlace, placeOf } from '../../ensemble/member-status.ts'
import { observeFound } from '../../ensemble/observe-target.ts'
import { memberKey } from '../../ensemble/overview.ts'
import { unreportedRemedy } from '../../ensemble/unreported-remedy.ts'
import { mntrOfSrvr } from '../../net/admin/four-letter-format.ts'
import { type ReadingCommand, readingQuery, responseText } from '../../net/admin/reading-commands.ts'
import { isKeeper } from '../../net/observe/keeper.ts'
import { mntrEntries } from '../../net/observe/keys.ts'
import { type ObservedMember, type ReportedState, reportedState } from '../../net/observe/model.ts'
import { type QueryResult, queryMember, type Unreported } from '../../net/observe/query.ts'
import { observeWithRelayedAdmin } from '../../net/observe/relayed-admin.ts'
import { hex64 } from '../../support/bigint.ts'
import { ZkopsError } from '../../support/errors.ts'
import { type Finding, type FindingCatalogue, findingFactory } from '../../support/finding.ts'
import { pathGlob } from '../../support/path-glob.ts'
import { quoted } from '../../support/shell-words.ts'
import { ownResponse } from './own-response.ts'

export { READING_COMMANDS } from '../../net/admin/reading-commands.ts'

export interface MemberMetrics extends ReportedState, MemberPlace {
  /** @description Null if neither the four-letter command nor the AdminServer answered. */
  readonly via: 'admin' | '4lw' | null
  /** @description By the names of mntr. An integer that does not fit a double is a string. Absent with --command. */
  readonly metrics?: Readonly<Record<string, number | string>>
  /** @description The response to --command; null if there is none. */
  readonly response?: string | null
}

export interface EnsembleMetrics extends EnsembleSample {
  readonly members: readonly MemberMetrics[]
  readonly findings: readonly Finding[]
}

export interface MetricsOptions {
  readonly live: FoundTarget
  /** A metric, or a line of a response, is kept if it matches any of these. Without patterns, all are kept. */
  readonly patterns: readonly string[]
  readonly command: ReadingCommand | undefined
  readonly ids: readonly number[] | undefined
}

/** Splits a text into lines that keep their line ends. */
const AFTER_NEWLINE = /(?<=\n)/

/** Throws `usage.*` and `input.*`. Members that do not answer are part of the result. */
export async function ensembleMetrics(options: MetricsOptions, signal: AbortSignal): Promise<EnsembleMetrics> {
  const { command, ids } = options
  const foundTarget = options.live
  const access = await accessOf(foundTarget.target)
  const { name, overview } = await observeFound(foundTarget, {
    access,
    query: observeWithRelayedAdmin,
    keeper: true,
    signal,
  })
  const selectedMembers = await markTlsProblems(selectMembers(overview.members, ids, name), { ...access, signal })

  const replies = await Promise.all(
    selectedMembers.map(async (member): Promise<Reply> => {
      const result = await queryMember(readingQuery(command ?? 'mntr'), member, { ...access, signal })
      const needsSrvr = command === undefined && result.answer === null && member.answer != null && !isKeeper(member)
      const srvr = needsSrvr ? (await ownResponse('srvr', member, { ...access, signal })).text : null
      return { member, srvr, ...result }
    }),
  )

  const matches = nameFilter(options.patterns)
  const reports = replies.map((reply) =>
    command === undefined ? metricsReport(reply, matches) : commandReport(reply, command, matches),
  )
  return {
    ensemble: name,
    at: overview.at.toISOString(),
    members: reports.map(({ entry }) => entry),
    findings: [...foundTarget.findings, ...reports.flatMap(({ findings }) => findings)],
  }
}

/**
 * Asks the members in `ids`, or else the addresses of the target, and no others. The state of the ensemble and of its
 * inventory does not affect the result. Throws as `ensembleMetrics` does.
 */
export async function serverResponses(
  { live, command = 'mntr', ids, patterns }: MetricsOptions,
  signal: AbortSignal,
): Promise<EnsembleMetrics> {
  const access = await accessOf(live.target)
  const server = ids?.length === 1 ? ids[0] : undefined
  const { name, overview } = await observeFound(live, { access, server, discover: false, keeper: true, signal })
  const matches = nameFilter(patterns)

  const reportOf = async (member: ObservedMember): Promise<MemberReport> => {
    const { text, via, unreported, isPartial = false } = await ownResponse(command, member, { ...access, signal })
    const response = text?.split(AFTER_NEWLINE).filter(matches).join('') ?? null
    const findings = unreported.map((gap) => notReported(member, gap, { hasSrvrMetrics: isPartial }))
    if (response === '' && patterns.length > 0) findings.push(nothingMatches(member, command, patterns))
    return { entry: { ...placeOf(member), ...reportedState(member), via, response }, findings }
  }
  const selectedMembers = await markTlsProblems(selectMembers(overview.members, ids, name), { ...access, signal })
  const reports = await Promise.all(selectedMembers.map(reportOf))
  return {
    ensemble: name,
    at: overview.at.toISOString(),
    members: reports.map(({ entry }) => entry),
    findings: reports.flatMap(({ findings }) => findings),
  }
}

function nothingMatches(member: ObservedMember, command: ReadingCommand, patterns: readonly string[]): Finding {
  const message = `the response to ${command} has no line that matches ${patterns.join(' or ')}`
  const address = quoted(addressOfServer(member.address.host, member.address.clientPort ?? member.address.securePort))
  const remedy =
    command === 'conf'
      ? `Servers report only some settings. To read zoo.cfg, pass --connect ${address} to "zkops config get".`
      : 'Run the command without a pattern to see all lines.'
  return metricsFinding('metrics.not-reported', 'warning', message, { member: memberKey(member), remedy })
}

function selectMembers(
  members: readonly ObservedMember[],
  ids: MetricsOptions['ids'],
  ensembleName: string,
): readonly ObservedMember[] {
  if (ids === undefined) return members
  const knownIds = members.map((member) => placeOf(member).id)
  const unknownId = ids.find((id) => !knownIds.includes(id))
  if (unknownId !== undefined) throw new ZkopsError('usage', `${ensembleName} has no known server ${unknownId}`)
  return members.filter((member) => ids.some((id) => placeOf(member).id === id))
}

interface Reply extends QueryResult {
  readonly member: ObservedMember
  /** The response to srvr, which is requested only if the metrics are not available. */
  readonly srvr: string | null
}

interface MemberReport {
  readonly entry: MemberMetrics
  readonly findings: readonly Finding[]
}

type NameFilter = (name: string) => boolean

function metricsReport(reply: Reply, matches: NameFilter): MemberReport {
  const { member, answer, unreported } = reply
  const mntr = answer === null ? null : responseText('mntr', answer)
  const metrics = Object.fromEntries(metricsOf(reply, mntr).filter(([name]) => matches(name)))
  const entry = { ...describeMember(reply), metrics }

  const hasSrvrMetrics = (member.answer?.metrics.size ?? 0) > 0
  // The initial observation of a ClickHouse Keeper includes its mntr, so nothing is missing if this query fails.
  if (hasSrvrMetrics && isKeeper(member)) return { entry, findings: [] }
  return { entry, findings: unreported.map((gap) => notReported(member, gap, { hasSrvrMetrics })) }
}

function commandReport(reply: Reply, command: ReadingCommand, matches: NameFilter): MemberReport {
  const { member, answer, unreported } = reply
  const text = answer === null ? null : responseText(command, answer)
  const response = text?.split(AFTER_NEWLINE).filter(matches).join('') ?? null
  return {
    entry: { ...describeMember(reply), response },
    findings: unreported.map((gap) => notReported(member, gap)),
  }
}

function describeMember({ member, answer }: Reply): MemberMetrics {
  return { ...placeOf(member), ...reportedState(member), via: answer?.via ?? null }
}

/**
 * A pattern matches any part of a name. `|` separates alternatives, and both `*` and `.*` match any text, as in
 * `avg.*latency|watch`. Case and underscores are ignored, because the AdminServer spells names differently.
 */
export function nameFilter(patterns: readonly string[]): NameFilter {
  const normalize = (text: string): string => text.toLowerCase().replaceAll('_', '')
  const globs = patterns
    .flatMap((pattern) => pattern.split('|'))
    .map((pattern) => pathGlob(`**${normalize(pattern).replace(/\.?\*/g, '**')}**`))
  return (name) => globs.length === 0 || globs.some((matches) => matches(normalize(name)))
}

/** A double represents every integer of up to 15 digits exactly. */
const NUMBER_WITHIN_DOUBLE = /^-?\d{1,15}(\.\d+)?(E[+-]?\d+)?$/i

/** Without mntr and the AdminServer, a member still has the metrics of srvr. */
function metricsOf(reply: Reply, mntr: string | null): (readonly [string, number | string])[] {
  const entries = mntr === null ? srvrEntries(reply) : mntrEntries(mntr)
  return [...entries].map(([name, value]) => {
    const isNumber = NUMBER_WITHIN_DOUBLE.test(String(value))
    return [`zk_${name}`, isNumber ? Number(value) : value]
  })
}

/** The observed values replace those of the response, because they do not count the connection of the query. */
function srvrEntries({ member: { answer }, srvr }: Reply): ReadonlyMap<string, number | string> {
  const entries = new Map<string, number | string>([...mntrEntries(mntrOfSrvr(srvr ?? '')), ...(answer?.metrics ?? [])])
  if (srvr !== null && answer?.zxid != null) entries.set('last_processed_zxid', hex64(answer.zxid))
  return entries
}

function notReported(member: ObservedMember, gap: Unreported, { hasSrvrMetrics = false } = {}): Finding {
  const effect = hasSrvrMetrics ? 'only the metrics of srvr are available' : 'no response is available'
  const details = { member: memberKey(member), remedy: unreportedRemedy(gap) }
  return metricsFinding('metrics.not-reported', hasSrvrMetrics ? 'info' : 'warning', `${effect}: ${gap.why}`, details)
}

export const METRICS_FINDINGS = {
  'metrics.not-reported': {
    summary: 'A member does not report all its metrics, or does not answer a four-letter command.',
    cause:
      'The member is down or has no leader, or the command is not whitelisted and the AdminServer does not answer.',
    evidence: 'The member.',
    remedy: 'Check the member with "zkops status". If it serves, add the command to 4lw.commands.whitelist.',
    source: 'FourLetterCommands, Commands',
  },
} satisfies FindingCatalogue

const metricsFinding = findingFactory(METRICS_FINDINGS)
