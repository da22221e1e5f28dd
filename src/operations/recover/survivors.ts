/*
 * Compares the surviving directories as `data compare` does: which is authoritative, which transactions only the others
 * have, and the highest epoch that any of them has recorded.
 */

import { resolve } from 'node:path'
import { runningRefusalAt } from '../../change/files/guard.ts'
import type { DataLocation } from '../../datadir/resolve/input.ts'
import { numberIn } from '../../datadir/startup/epoch/files.ts'
import { hex64, maxOf } from '../../support/bigint.ts'
import { type Refusal, refusal } from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import { plural } from '../../support/plural.ts'
import { quoted } from '../../support/shell-words.ts'
import { type CompareDataResult, compareMembers } from '../data/compare.ts'
import { type EpochOptions, type MemberEpochs, readEpochs } from '../data/epoch/inspect.ts'
import { highestKnownEpoch } from '../data/epoch/suspicious.ts'
import { recoverFinding } from './findings.ts'
import { namesMember, remoteOf } from './remote-survivor.ts'

export interface SurvivorOptions extends EpochOptions {
  /** One of the directories, or the id of a member, to override the automatic choice. */
  readonly truth?: string | undefined
  /** Accept a directory without transaction logs. */
  readonly acceptLoss: boolean
}

export interface Survivors {
  readonly directories: CompareDataResult['directories']
  /** The authoritative survivor, whose data is recovered. Null if none can be chosen. */
  readonly truth: MemberEpochs | null
  /** The reason for that choice. */
  readonly why: string
  /** The transactions that only other survivors have, and that the recovery loses. */
  readonly droppedRanges: CompareDataResult['only']
  /** The highest current or accepted epoch of any survivor. */
  readonly knownEpoch: bigint
  readonly refused: Refusal | null
  readonly findings: readonly Finding[]
}

/** A directory lacks transactions if it ends earlier, has a diverging history, or has a gap in its logs. */
const LOST_RANGE_KINDS: readonly string[] = ['behind', 'branch', 'hole']

/** Throws `usage` if `truth` is not one of the directories, and `input.*` if a directory or log cannot be opened. */
export async function readSurvivors(locations: readonly DataLocation[], options: SurvivorOptions): Promise<Survivors> {
  const members: MemberEpochs[] = []
  for (const location of locations) members.push(await readEpochs(location, { ...options, depth: 'whole' }))
  const comparison = await compareMembers(members, { ...options, trees: false, survivors: true })
  // Damage in a sole survivor is assessed when its tree is restored.
  const soleDirectory = members.length === 1 ? members[0]!.location.directory : null
  const bestDirectory = comparison.truth ?? soleDirectory
  const automaticChoice = members.find(({ location }) => location.directory === bestDirectory) ?? null
  const authoritative = options.truth === undefined ? automaticChoice : requireMember(members, options.truth)
  const why =
    options.truth === undefined ? comparison.why : `selected with --truth (automatic choice: ${comparison.why})`
  // Transactions before the first log of the authoritative directory are in its snapshot.
  const droppedRanges = comparison.only.filter(
    ({ lacking, kind }) => lacking === authoritative?.location.directory && LOST_RANGE_KINDS.includes(kind),
  )
  return {
    directories: comparison.directories,
    truth: authoritative,
    why,
    droppedRanges,
    knownEpoch: members.map(highestEpochOf).reduce(maxOf),
    refused:
      authoritative === null
        ? noTruthRefusal(comparison)
        : (choiceRefusal(authoritative, droppedRanges, comparison, options) ??
          missingLogsRefusal(authoritative, options)),
    findings: [
      ...comparison.findings.filter(({ code }) => !ELECTION_FINDINGS.has(code)),
      ...droppedRanges.map((run) => droppedRangeFinding(run, comparison)),
    ],
  }
}

/** These findings apply only to members that restart with their existing data. */
const ELECTION_FINDINGS: ReadonlySet<string> = new Set(['compare.tail', 'compare.wrong-winner'])

/** Refuses if a survivor is running, because it may still be part of a quorum. */
export async function runningSurvivorRefusal(dataPaths: readonly DataLocation[]): Promise<Refusal | null> {
  for (const location of dataPaths) {
    const remote = remoteOf(location)
    if (remote?.survey.process !== undefined) {
      return refusal(
        'running-server',
        `server ${remote.server.id} (${remote.server.host}) is running. Pass --install, which stops the survivors`,
      )
    }
    const refused = await runningRefusalAt(location)
    if (refused !== undefined) return { ...refused, why: `${refused.why}; stop all survivors first` }
  }
  return null
}

function requireMember(members: readonly MemberEpochs[], authoritative: string): MemberEpochs {
  const member = members.find(
    ({ location }) => resolve(location.directory) === resolve(authoritative) || namesMember(authoritative, location),
  )
  if (member !== undefined) return member
  throw new ZkopsError('usage', `--truth ${authoritative} is not one of the specified directories or members`)
}

function highestEpochOf(member: MemberEpochs): bigint {
  const { accepted, currentTmp } = member.files
  return [accepted, currentTmp].reduce((max, epoch) => maxOf(max, numberIn(epoch) ?? 0n), highestKnownEpoch(member))
}

type DroppedRange = CompareDataResult['only'][number]

/** The range is from a survivor that continues past the end of the authoritative one, but is damaged further on. */
const extendsFurther = ({ where, kind }: DroppedRange, { directories }: CompareDataResult): boolean =>
  kind === 'behind' && directories.some(({ directory, sound }) => directory === where && !sound)

/** An intact survivor is not chosen automatically over a damaged one with later transactions, which may be acknowledged. */
function choiceRefusal(
  { location }: MemberEpochs,
  droppedRanges: readonly DroppedRange[],
  comparison: CompareDataResult,
  { truth }: SurvivorOptions,
): Refusal | null {
  const later = droppedRanges.find((range) => extendsFurther(range, comparison))
  if (later === undefined || truth !== undefined) return null
  const problem = `${later.where} is damaged, but has ${plural(later.records, 'transaction')} that ${location.directory} lacks`
  const choices = `To recover them up to the damage, pass --truth ${quoted(later.where)} --accept-loss. To drop them, pass --truth ${quoted(location.directory)}`
  return refusal('no-truth', `${problem}. ${choices}`)
}

function droppedRangeFinding(run: DroppedRange, comparison: CompareDataResult): Finding {
  const { where, fromZxid, toZxid, records } = run
  const range = fromZxid === toZxid ? hex64(fromZxid) : `${hex64(fromZxid)} to ${hex64(toZxid)}`
  const message = `not recovered from this survivor: ${range} (${plural(records, 'transaction')})`
  const evidence = { fromZxid, toZxid, records }
  const remedy = extendsFurther(run, comparison)
    ? `To recover them up to the damage, pass --truth ${quoted(where)} --accept-loss.`
    : undefined
  return recoverFinding('recover.left-out', 'warning', message, { file: where, zxid: fromZxid, evidence, remedy })
}

function noTruthRefusal({ why, directories }: CompareDataResult): Refusal {
  const descriptions = directories.map(({ directory, lastZxid, sound }) => {
    return `${directory} up to ${hex64(lastZxid)}${sound ? '' : ' (damaged)'}`
  })
  const reason = `cannot determine which survivor to recover from: ${why}. Repair a damaged one (zkops data repair), or choose one with --truth`
  return refusal('no-truth', reason, { survivors: descriptions.join('; ') })
}

/** Refuses a survivor without logs: omitting a separate log directory would lose all writes since the snapshot. */
function missingLogsRefusal({ location, reach }: MemberEpochs, { acceptLoss }: SurvivorOptions): Refusal | null {
  if (acceptLoss || reach.logs.length > 0) return null
  const since = `everything since ${reach.snapshot?.file ?? 'the first transaction'} may be missing`
  const why = `${location.logs} has no transaction logs that continue from the snapshot, so ${since}. Pass their directory with --log-dir, or --accept-loss to proceed without them`
  return refusal('no-logs', why)
}
