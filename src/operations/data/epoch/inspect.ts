/*
 * epoch show, epoch check: compare members' epoch files with the epoch of their data, and predict a server's reaction.
 *
 * A server requires: epoch of the last zxid <= currentEpoch <= acceptedEpoch. Values that it accepts but that cause
 * harm later are suspicious: an election prefers the higher currentEpoch regardless of the data (FastLeaderElection),
 * and a member whose acceptedEpoch is higher than the leader's does not join it.
 */

import { blankError, isBlank } from '../../../datadir/resolve/blank.ts'
import type { DataLocation } from '../../../datadir/resolve/input.ts'
import { layoutFindings } from '../../../datadir/resolve/layout-findings.ts'
import { withServerLimit } from '../../../datadir/resolve/record-limit.ts'
import { type EpochFiles, numberIn, readEpochFiles } from '../../../datadir/startup/epoch/files.ts'
import { epochAcceptance } from '../../../datadir/startup/epoch/foreign.ts'
import { signedEpochOf, simulateEpochCheck } from '../../../datadir/startup/epoch/start.ts'
import { type Reach, type ReachOptions, reachOf } from '../../../datadir/startup/reach.ts'
import { resolveAllServerDirectories, type ServersOptions } from '../../../input/directories.ts'
import { hex64, maxOf } from '../../../support/bigint.ts'
import { type Finding, hasError, makeFinding } from '../../../support/finding.ts'
import type { Int } from '../../../support/json-types.ts'
import { quoted } from '../../../support/shell-words.ts'
import { epochAccessFindings } from '../access-check.ts'
import type { EPOCH_FINDINGS } from './findings.ts'

export interface EpochOptions extends ServersOptions {
  readonly directories: readonly string[]
}

export interface EpochRow {
  readonly directory: string
  /** @description Null if the file is missing or is not a number. */
  readonly currentEpoch: Int | null
  readonly acceptedEpoch: Int | null
  /** @description The last zxid that a server reaches at startup. */
  readonly lastZxid: bigint
  readonly lastZxidEpoch: Int
  readonly leftovers: readonly string[]
  /** @description The verdict for a member of the newest release line. */
  readonly verdict: 'consistent' | 'refuses' | 'suspicious'
  /** @description What a server of the newest release line logs if it refuses to start. */
  readonly message: string | null
}

export interface EpochResult {
  readonly directories: readonly EpochRow[]
  readonly findings: readonly Finding[]
}

/** A member's epochs and data. */
export interface MemberEpochs {
  readonly location: DataLocation
  readonly files: EpochFiles
  readonly reach: Reach
}

/** Throws `input.*` when a directory or a log cannot be opened. */
export async function showEpochs(options: EpochOptions): Promise<EpochResult> {
  const members = await readMembers(options, 'quick')
  if (members.every(({ location }) => isBlank(location.layout))) throw blankError(members[0]!.location.directory)
  const rows = members.map((member) => rowOf(member, othersThan(member, members)))
  return { directories: rows.map(({ row }) => row), findings: rows.flatMap(({ findings }) => findings) }
}

export async function readMembers(
  { directories, ...options }: EpochOptions,
  depth: ReachOptions['depth'],
): Promise<MemberEpochs[]> {
  const members: MemberEpochs[] = []
  for (const location of await resolveAllServerDirectories(directories, options)) {
    members.push(await readEpochs(location, { ...options, depth }))
  }
  return members
}

export async function readEpochs(location: DataLocation, options: ReachOptions): Promise<MemberEpochs> {
  const files = await readEpochFiles(location.snapshots)
  return { location, files, reach: await reachOf(location, withServerLimit(options, location)) }
}

export const othersThan = <T>(member: T, members: readonly T[]): T[] => members.filter((other) => other !== member)

export function rowOf(
  member: MemberEpochs,
  others: readonly MemberEpochs[],
): { row: EpochRow; findings: readonly Finding[] } {
  const { location, files, reach } = member
  const start = simulateEpochCheck(files, reach.lastZxid, 'tmp', location.snapshots)
  const blocked = files.leftovers.length === 0 ? [] : epochAccessFindings(location, reach.lastZxid)
  const findings = [
    ...reach.findings.filter(({ severity }) => severity === 'error'),
    ...(start.outcome === 'refuses' ? refusalFindings(member, others, start) : suspiciousEpochs(member, others)),
    ...(blocked.length === 0 ? leftovers(member) : blocked),
    ...layoutFindings(location.layout),
  ]
  const isSuspicious = findings.some(({ severity }) => severity !== 'info')
  const verdictIfServing = isSuspicious ? 'suspicious' : 'consistent'
  const verdict = start.outcome === 'refuses' ? 'refuses' : verdictIfServing
  const number = (value: bigint | null) => (value === null ? null : Number(value))
  const row = {
    directory: location.directory,
    currentEpoch: number(numberIn(files.current)),
    acceptedEpoch: number(numberIn(files.accepted)),
    lastZxid: reach.lastZxid,
    lastZxidEpoch: Number(signedEpochOf(reach.lastZxid)),
    leftovers: files.leftovers,
    verdict,
    message: start.outcome === 'refuses' ? start.message : null,
  } as const
  return { row, findings }
}

const SUMMARIES = {
  unreadable: 'an epoch file does not contain a valid number',
  hidden: 'currentEpoch.tmp exists but cannot be opened',
  'current-behind': 'currentEpoch is lower than the epoch of the last zxid',
  'accepted-behind': 'acceptedEpoch is lower than currentEpoch',
} as const

function refusalFindings(
  member: MemberEpochs,
  others: readonly MemberEpochs[],
  { why, message }: { readonly why: keyof typeof SUMMARIES; readonly message: string },
): Finding[] {
  const { location, reach } = member
  const foreign = foreignDataFindings(member, others)
  const remedy = `Write the value derived from the data: zkops epoch repair ${quoted(location.directory)}`
  const code = `epoch.${why}` satisfies keyof typeof EPOCH_FINDINGS
  const details = { file: location.directory, zxid: reach.lastZxid, remedy: hasError(foreign) ? undefined : remedy }
  const refusal = makeFinding(code, 'error', `${SUMMARIES[why]}: the member refuses to start ("${message}")`, details)
  return [refusal, ...foreign]
}

/** The parts of a member that the epoch checks need. */
interface JudgedEpochs {
  readonly location: Pick<DataLocation, 'directory'>
  readonly files: EpochFiles
  readonly reach: Pick<Reach, 'lastZxid' | 'empty'>
}

/** Reports values that a server accepts silently, and their consequences. */
export function suspiciousEpochs(member: JudgedEpochs, others: readonly MemberEpochs[]): Finding[] {
  return [
    ...foreignDataFindings(member, others),
    ...temporaryEpochFindings(member),
    ...currentAheadFindings(member, others),
    ...acceptedAheadFindings(member, others),
  ]
}

/** A member that starts despite a low currentEpoch uses currentEpoch.tmp. */
function temporaryEpochFindings({ location, files, reach }: JudgedEpochs): Finding[] {
  const file = location.directory
  const own = signedEpochOf(reach.lastZxid)
  const current = numberIn(files.current)
  const tmp = numberIn(files.currentTmp)
  if (current === null || current >= own || tmp === null) return []

  const servers = {
    '3.4-3.5.9': 'refuses (The current epoch, … is older than the last zxid)',
    '3.5.10+': 'uses currentEpoch.tmp',
  }
  const details = { file, zxid: reach.lastZxid, evidence: { servers } }
  if (tmp < own) {
    const message = `a server uses epoch ${tmp} from currentEpoch.tmp although the data is from epoch ${own}: the next start succeeds, but the one after it fails`
    const remedy = `Write epoch ${own}: zkops epoch repair ${quoted(file)}`
    return [makeFinding('epoch.tmp-too-low', 'warning', message, { ...details, remedy })]
  }
  const message = `currentEpoch ${current} is lower than epoch ${own} of the data, so a server uses epoch ${tmp} from currentEpoch.tmp instead`
  return [makeFinding('epoch.tmp-taken', 'info', message, details)]
}

function currentAheadFindings({ location, files, reach }: JudgedEpochs, others: readonly MemberEpochs[]): Finding[] {
  const file = location.directory
  const own = signedEpochOf(reach.lastZxid)
  const current = numberIn(files.current)
  if (current === null || current <= own + 1n) return []
  if (others.some((other) => highestKnownEpoch(other) >= current)) return []

  // No other member has reached this epoch, so they would all discard what this member lacks.
  const newer = others.find((other) => other.reach.lastZxid > reach.lastZxid)
  if (newer !== undefined && !reach.empty) {
    const message = `currentEpoch ${current} outranks ${newer.location.directory}, which has newer data, up to ${hex64(newer.reach.lastZxid)}: this member would win an election, and the others would discard what it lacks`
    const remedy =
      'Do not start this member with its current data. Run zkops data compare on all directories to see whether it has writes that the others lack.'
    return [makeFinding('epoch.current-ahead', 'error', message, { file, zxid: reach.lastZxid, remedy })]
  }

  const message = reach.empty
    ? `currentEpoch is ${current}, but there is no data: this member would win an election against members with lower epochs, which would then discard their data`
    : `currentEpoch ${current} is ${current - own} higher than epoch ${own} of the last zxid ${hex64(reach.lastZxid)}: an election prefers this member to one with newer data`
  const remedy =
    'Before starting this member, compare it with the others: run zkops epoch show with all data directories.'
  const code = reach.empty ? 'epoch.without-data' : 'epoch.current-ahead'
  return [makeFinding(code, 'warning', message, { file, zxid: reach.lastZxid, remedy })]
}

function acceptedAheadFindings(member: JudgedEpochs, others: readonly MemberEpochs[]): Finding[] {
  const accepted = numberIn(member.files.accepted)
  const highest = others.reduce((highestSoFar, other) => maxOf(highestSoFar, numberIn(other.files.accepted) ?? 0n), 0n)
  if (others.length === 0 || accepted === null || accepted <= highest + 1n) return []

  const message = `acceptedEpoch ${accepted} is higher than that of all other members (${highest}): this member cannot join a leader elected without it ("Leaders epoch, … is less than accepted epoch, ${accepted}")`
  const remedy = others.every((other) => outranks(member, other))
    ? 'Do not restart the leader: this member would win the election and replace the data of the others. Run zkops data compare on all directories.'
    : "If the other members were wiped or restored, keep this member's data. Otherwise restart the leader with zkops roll restart while this member is running, so that the next epoch is higher."
  return [makeFinding('epoch.accepted-ahead', 'warning', message, { file: member.location.directory, remedy })]
}

/** An election compares currentEpoch, and then the last zxid. */
function outranks(member: JudgedEpochs, other: JudgedEpochs): boolean {
  const lead = highestKnownEpoch(member) - highestKnownEpoch(other)
  return lead === 0n ? member.reach.lastZxid > other.reach.lastZxid : lead > 0n
}

function leftovers({ location, files, reach }: MemberEpochs): Finding[] {
  const current = numberIn(files.current)
  if (files.leftovers.length === 0 || (current !== null && current < signedEpochOf(reach.lastZxid))) return []
  const names = files.leftovers.join(', ')
  const message = `an interrupted write left ${names}, which servers ignore`
  return [{ code: 'epoch.leftover', severity: 'info', message, file: location.directory }]
}

/** The highest epoch that a member is known to have been in. */
export function highestKnownEpoch({ files, reach }: JudgedEpochs): bigint {
  return maxOf(numberIn(files.current) ?? 0n, signedEpochOf(reach.lastZxid))
}

/** What is at risk when a member starts with such data. */
export const ENSEMBLE_DATA = "the ensemble's data, which this member replaces if it wins an election"

/** The highest epoch that each member knows. An emptied member is no witness. */
export function peerEpochs(peers: readonly JudgedEpochs[]): readonly bigint[] {
  return peers
    .map(({ files, reach }) =>
      [files.accepted, files.current].map((file) => numberIn(file) ?? 0n).reduce(maxOf, signedEpochOf(reach.lastZxid)),
    )
    .filter((epoch) => epoch > 0n)
}

export function foreignDataFindings(
  { location: { directory }, files, reach }: JudgedEpochs,
  peers: readonly JudgedEpochs[],
): Finding[] {
  const epochs = peerEpochs(peers)
  const acceptance = epochAcceptance(files, reach.lastZxid, epochs)
  if (acceptance.answer !== 'no') return []
  const remedy =
    acceptance.source === 'files'
      ? 'Do not raise the epoch files. Run zkops data doctor for the repairs.'
      : 'Run zkops data compare on the directories of all members before you start this member or restart another.'
  // A single peer may just have been down during the last election.
  const severity = acceptance.source === 'peers' && epochs.length === 1 ? 'info' : 'error'
  const message = `${acceptance.why}: the data may be from another ensemble, and would replace that of the other members in an election`
  return [makeFinding('epoch.foreign-data', severity, message, { file: directory, zxid: reach.lastZxid, remedy })]
}
