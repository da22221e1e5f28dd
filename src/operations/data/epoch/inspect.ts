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
import { signedEpochOf, simulateEpochCheck } from '../../../datadir/startup/epoch/start.ts'
import { type Reach, type ReachOptions, reachOf } from '../../../datadir/startup/reach.ts'
import { resolveAllServerDirectories, type ServersOptions } from '../../../input/directories.ts'
import { type Finding, hasError, makeFinding } from '../../../support/finding.ts'
import type { Int } from '../../../support/json-types.ts'
import { quoted } from '../../../support/shell-words.ts'
import { epochAccessFindings } from '../access-check.ts'
import type { EPOCH_FINDINGS } from './findings.ts'
import { foreignDataFindings, suspiciousEpochs } from './suspicious.ts'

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
  const reports = members.map((member) => rowOf(member, othersThan(member, members)))
  return { directories: reports.map(({ row }) => row), findings: reports.flatMap(({ findings }) => findings) }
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

/** Judges one member's epoch files against its data and the other members, and returns its row and findings. */
export function rowOf(
  member: MemberEpochs,
  others: readonly MemberEpochs[],
): { row: EpochRow; findings: readonly Finding[] } {
  const { location, files, reach } = member
  // The `tmp` rules are those of the newest releases, which fall back to currentEpoch.tmp.
  const start = simulateEpochCheck(files, reach.lastZxid, 'tmp', location.snapshots)
  const accessFindings = files.leftovers.length === 0 ? [] : epochAccessFindings(location, reach.lastZxid)
  const findings = [
    ...reach.findings.filter(({ severity }) => severity === 'error'),
    ...(start.outcome === 'refuses' ? refusalFindings(member, others, start) : suspiciousEpochs(member, others)),
    ...(accessFindings.length === 0 ? leftoverFindings(member) : accessFindings),
    ...layoutFindings(location.layout),
  ]
  const isSuspicious = findings.some(({ severity }) => severity !== 'info')
  const verdictIfServing = isSuspicious ? 'suspicious' : 'consistent'
  const verdict = start.outcome === 'refuses' ? 'refuses' : verdictIfServing
  const numberOrNull = (value: bigint | null) => (value === null ? null : Number(value))
  const row = {
    directory: location.directory,
    currentEpoch: numberOrNull(numberIn(files.current)),
    acceptedEpoch: numberOrNull(numberIn(files.accepted)),
    lastZxid: reach.lastZxid,
    lastZxidEpoch: Number(signedEpochOf(reach.lastZxid)),
    leftovers: files.leftovers,
    verdict,
    message: start.outcome === 'refuses' ? start.message : null,
  } as const
  return { row, findings }
}

const REFUSAL_SUMMARIES = {
  unreadable: 'an epoch file does not contain a valid number',
  hidden: 'currentEpoch.tmp exists but cannot be opened',
  'current-behind': 'currentEpoch is lower than the epoch of the last zxid',
  'accepted-behind': 'acceptedEpoch is lower than currentEpoch',
} as const

function refusalFindings(
  member: MemberEpochs,
  others: readonly MemberEpochs[],
  { why, message }: { readonly why: keyof typeof REFUSAL_SUMMARIES; readonly message: string },
): Finding[] {
  const { location, reach } = member
  const foreignFindings = foreignDataFindings(member, others)
  const remedy = `Write the value derived from the data: zkops epoch repair ${quoted(location.directory)}`
  const code = `epoch.${why}` satisfies keyof typeof EPOCH_FINDINGS
  const details = {
    file: location.directory,
    zxid: reach.lastZxid,
    // A repair would let data from another ensemble win an election, so none is suggested for such data.
    remedy: hasError(foreignFindings) ? undefined : remedy,
  }
  const refusal = makeFinding(
    code,
    'error',
    `${REFUSAL_SUMMARIES[why]}: the member refuses to start ("${message}")`,
    details,
  )
  return [refusal, ...foreignFindings]
}

/** Notes temporary epoch files as harmless, unless currentEpoch is too low: a server then reads currentEpoch.tmp. */
function leftoverFindings({ location, files, reach }: MemberEpochs): Finding[] {
  const currentEpoch = numberIn(files.current)
  if (files.leftovers.length === 0 || (currentEpoch !== null && currentEpoch < signedEpochOf(reach.lastZxid))) return []
  const names = files.leftovers.join(', ')
  const message = `an interrupted write left ${names}, which servers ignore`
  return [{ code: 'epoch.leftover', severity: 'info', message, file: location.directory }]
}
