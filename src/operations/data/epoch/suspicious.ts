/* Finds epoch values that a server accepts at startup, but that cause harm in a later election. */

import type { DataLocation } from '../../../datadir/resolve/input.ts'
import { type EpochFiles, numberIn } from '../../../datadir/startup/epoch/files.ts'
import { epochAcceptance } from '../../../datadir/startup/epoch/foreign.ts'
import { signedEpochOf } from '../../../datadir/startup/epoch/start.ts'
import type { Reach } from '../../../datadir/startup/reach.ts'
import { hex64, maxOf } from '../../../support/bigint.ts'
import { type Finding, makeFinding } from '../../../support/finding.ts'
import { quoted } from '../../../support/shell-words.ts'
import type { MemberEpochs } from './inspect.ts'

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

/** Reports a member whose currentEpoch is too low, and which starts only because it falls back to currentEpoch.tmp. */
function temporaryEpochFindings({ location, files, reach }: JudgedEpochs): Finding[] {
  const directory = location.directory
  const dataEpoch = signedEpochOf(reach.lastZxid)
  const currentEpoch = numberIn(files.current)
  const tmpEpoch = numberIn(files.currentTmp)
  if (currentEpoch === null || currentEpoch >= dataEpoch || tmpEpoch === null) return []

  const behaviourByRelease = {
    '3.4-3.5.9': 'refuses (The current epoch, … is older than the last zxid)',
    '3.5.10+': 'uses currentEpoch.tmp',
  }
  const details = { file: directory, zxid: reach.lastZxid, evidence: { servers: behaviourByRelease } }
  if (tmpEpoch < dataEpoch) {
    const message = `a server uses epoch ${tmpEpoch} from currentEpoch.tmp although the data is from epoch ${dataEpoch}: the next start succeeds, but the one after it fails`
    const remedy = `Write epoch ${dataEpoch}: zkops epoch repair ${quoted(directory)}`
    return [makeFinding('epoch.tmp-too-low', 'warning', message, { ...details, remedy })]
  }
  const message = `currentEpoch ${currentEpoch} is lower than epoch ${dataEpoch} of the data, so a server uses epoch ${tmpEpoch} from currentEpoch.tmp instead`
  return [makeFinding('epoch.tmp-taken', 'info', message, details)]
}

/** Reports a currentEpoch that is more than one above the data's epoch, and that no other member has reached. */
function currentAheadFindings({ location, files, reach }: JudgedEpochs, others: readonly MemberEpochs[]): Finding[] {
  const directory = location.directory
  const dataEpoch = signedEpochOf(reach.lastZxid)
  const currentEpoch = numberIn(files.current)
  if (currentEpoch === null || currentEpoch <= dataEpoch + 1n) return []
  if (others.some((other) => highestKnownEpoch(other) >= currentEpoch)) return []

  // No other member has reached this epoch, so they would all discard what this member lacks.
  const newerMember = others.find((other) => other.reach.lastZxid > reach.lastZxid)
  if (newerMember !== undefined && !reach.empty) {
    const message = `currentEpoch ${currentEpoch} outranks ${newerMember.location.directory}, which has newer data, up to ${hex64(newerMember.reach.lastZxid)}: this member would win an election, and the others would discard what it lacks`
    const remedy =
      'Do not start this member with its current data. Compare all members with "zkops data compare" to see whether it has writes that the others lack.'
    return [makeFinding('epoch.current-ahead', 'error', message, { file: directory, zxid: reach.lastZxid, remedy })]
  }

  const message = reach.empty
    ? `currentEpoch is ${currentEpoch}, but there is no data: this member would win an election against members with lower epochs, which would then discard their data`
    : `currentEpoch ${currentEpoch} is ${currentEpoch - dataEpoch} higher than epoch ${dataEpoch} of the last zxid ${hex64(reach.lastZxid)}: an election prefers this member to one with newer data`
  const remedy =
    'Before starting this member, compare it with the others: run "zkops epoch show" with all data directories.'
  const code = reach.empty ? 'epoch.without-data' : 'epoch.current-ahead'
  return [makeFinding(code, 'warning', message, { file: directory, zxid: reach.lastZxid, remedy })]
}

/** Reports an acceptedEpoch that is more than one above the acceptedEpoch of every other member. */
function acceptedAheadFindings(member: JudgedEpochs, others: readonly MemberEpochs[]): Finding[] {
  const acceptedEpoch = numberIn(member.files.accepted)
  const highestPeerEpoch = others.map((other) => numberIn(other.files.accepted) ?? 0n).reduce(maxOf, 0n)
  if (others.length === 0 || acceptedEpoch === null || acceptedEpoch <= highestPeerEpoch + 1n) return []

  const message = `acceptedEpoch ${acceptedEpoch} is higher than that of all other members (${highestPeerEpoch}): this member cannot join a leader elected without it ("Leaders epoch, … is less than accepted epoch, ${acceptedEpoch}")`
  const remedy = others.every((other) => outranks(member, other))
    ? 'Do not restart the leader: this member would win the election and replace the data of the others. Compare all members with "zkops data compare".'
    : 'If the other members were wiped or restored, keep the data of this member. Otherwise restart the leader with "zkops roll restart" while this member is running, so that the next epoch is higher.'
  return [makeFinding('epoch.accepted-ahead', 'warning', message, { file: member.location.directory, remedy })]
}

/** An election compares currentEpoch, and then the last zxid. */
function outranks(member: JudgedEpochs, other: JudgedEpochs): boolean {
  const epochLead = highestKnownEpoch(member) - highestKnownEpoch(other)
  return epochLead === 0n ? member.reach.lastZxid > other.reach.lastZxid : epochLead > 0n
}

/** The highest epoch that a member is known to have been in. */
export function highestKnownEpoch({ files, reach }: JudgedEpochs): bigint {
  return maxOf(numberIn(files.current) ?? 0n, signedEpochOf(reach.lastZxid))
}

/** What is at risk when a member starts with data from another ensemble. */
export const ENSEMBLE_DATA = "the ensemble's data, which this member replaces if it wins an election"

/** The highest epoch that each peer knows. An emptied peer has epoch 0, which shows nothing, so it is left out. */
export function peerEpochs(peers: readonly JudgedEpochs[]): readonly bigint[] {
  return peers
    .map(({ files, reach }) =>
      [files.accepted, files.current].map((file) => numberIn(file) ?? 0n).reduce(maxOf, signedEpochOf(reach.lastZxid)),
    )
    .filter((epoch) => epoch > 0n)
}

/** Reports data from an epoch that the member's own epoch files, or its peers, have never accepted. */
export function foreignDataFindings(
  { location: { directory }, files, reach }: JudgedEpochs,
  peers: readonly JudgedEpochs[],
): Finding[] {
  const epochs = peerEpochs(peers)
  const acceptance = epochAcceptance(files, reach.lastZxid, epochs)
  if (acceptance.answer !== 'no') return []
  const remedy =
    acceptance.source === 'files'
      ? 'Do not raise the epoch files. Run "zkops data doctor" for the repairs.'
      : 'Compare all members with "zkops data compare" before you start this member or restart another.'
  // A single peer may just have been down during the last election, so its evidence alone gives only a note.
  const severity = acceptance.source === 'peers' && epochs.length === 1 ? 'info' : 'error'
  const message = `${acceptance.why}: the data may be from another ensemble, and would replace that of the other members in an election`
  return [makeFinding('epoch.foreign-data', severity, message, { file: directory, zxid: reach.lastZxid, remedy })]
}
