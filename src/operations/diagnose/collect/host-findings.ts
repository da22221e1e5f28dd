/* Findings from the state of the members' hosts. */

import { posix } from 'node:path'
import { DEFAULT_RELEASE_LINE, releaseOf } from '../../../config/release.ts'
import { assumptionFindings, obstacleFindings } from '../../../datadir/access/access-findings.ts'
import { type ListedDirectories, parseListing } from '../../../datadir/access/ls-listing.ts'
import { judgeStart } from '../../../datadir/access/obstacles.ts'
import { accessAdvice } from '../../../datadir/access/remedies.ts'
import { numberIn } from '../../../datadir/startup/epoch/files.ts'
import { simulateEpochCheck } from '../../../datadir/startup/epoch/start.ts'
import { DATA_FINDINGS } from '../../../datadir/startup/findings.ts'
import { epochIn } from '../../../hosts/survey/epochs.ts'
import { SERVER_LOG_FINDINGS } from '../../../serverlog/findings.ts'
import { numberedName } from '../../../serverlog/member-names.ts'
import { type Finding, findingFactory } from '../../../support/finding.ts'
import { listText } from '../../../support/plural.ts'
import { quoted } from '../../../support/shell-words.ts'
import type { Draft } from '../draft.ts'
import { areServing } from '../live/present.ts'
import type { Present } from '../result.ts'
import { type Bundle, contentOf, listingOf, type MemberFile } from './bundle.ts'
import { collectFinding } from './findings.ts'
import type { CollectedMember } from './result.ts'

const knownFinding = findingFactory({ ...DATA_FINDINGS, ...SERVER_LOG_FINDINGS })

export function hostFindings(bundle: Bundle, present: Present): readonly Draft[] {
  const memberFindings = bundle.members.flatMap((member) => {
    const config = member.files.find(({ kind, status }) => kind === 'config' && status === 'read')?.source
    const host = { id: member.id, name: numberedName(member.id) }
    const inquiry = config === undefined ? undefined : { command: 'data doctor', args: quoted(config), host }
    const listedFaults = [
      ...missingDirectories(member),
      ...accessFaults(bundle, member, areServing(present, [member.id])),
      ...epochFaults(bundle, member),
    ]
    const faults = withStartFaults(listedFaults, member)
    // The doctor would show nothing more about a loss that has already happened.
    const withInquiry = (finding: Finding): Omit<Draft, 'source'> =>
      finding.code === 'data.earlier-loss' ? finding : { ...finding, inquiry }
    return [...faults, ...fileFindings(member, faults)].map(withInquiry)
  })
  return [...duplicateIds(bundle), ...memberFindings].map((finding) => ({
    ...finding,
    source: 'host',
  }))
}

/** The simulated start adds its fault only if the listing shows none, because the remedies for those are more precise. */
function withStartFaults(
  listedFaults: readonly Finding[],
  { id, startFaults = [] }: CollectedMember,
): readonly (Finding & Pick<Draft, 'blocksStart'>)[] {
  const listedErrors = listedFaults.filter(({ severity }) => severity === 'error')
  const missingDirectory = listedErrors.find(({ code }) => code === 'data.missing')
  // Without its directory, nothing else about the files of a member is known.
  if (missingDirectory !== undefined) return [{ ...missingDirectory, blocksStart: true }]

  const isSimulated = ({ code }: Finding): boolean => startFaults.some((fault) => fault.code === code)
  const simulatedFaults = startFaults
    .filter((fault) => isNew(fault, listedFaults))
    .map((fault) => ({ ...fault, member: String(id), message: `server ${id} cannot start: ${reasonOf(fault)}` }))
  const faults = listedErrors.length > 0 ? listedFaults : [...listedFaults, ...simulatedFaults]
  return faults.map((fault) => (isSimulated(fault) ? { ...fault, blocksStart: true } : fault))
}

/** Lint reports a rejected configuration. */
function isNew({ code }: Finding, knownFaults: readonly Finding[]): boolean {
  return code !== 'data.config' && !knownFaults.some((known) => known.code === code)
}

/** The bundles of earlier releases have the reason only in the message. */
function reasonOf({ evidence, message }: Finding): string {
  return typeof evidence?.reason === 'string' ? evidence.reason : message.replace(/^the server does not start: /, '')
}

/** What the data files have shown beyond `knownFaults`, or a warning if they were due to be read and were not. */
function fileFindings(
  { id, readReason, fileFaults, access = [] }: CollectedMember,
  knownFaults: readonly Finding[],
): readonly Finding[] {
  const member = String(id)
  if (knownFaults.some(({ code }) => code === 'data.missing')) return []
  // The repair that starts a stopped member reads its files again.
  if (fileFaults === undefined && (readReason === 'failed-write' || readReason === 'damage')) {
    const message = `the data files of server ${id} may lack writes, and could not be read in time`
    const remedy = `Before any restart, run: zkops data doctor --member ${id}`
    return [collectFinding('diagnose.not-collected', 'warning', message, { member, remedy })]
  }
  const newFaults = (fileFaults ?? []).filter((fault) => isNew(fault, [...knownFaults, ...access]))
  return newFaults.map((fault) => {
    const isNamed = fault.message.includes(`server ${id}`)
    return { ...fault, member, message: isNamed ? fault.message : `server ${id}: ${fault.message}` }
  })
}

function sourceOf({ files }: CollectedMember, wanted: MemberFile): string | undefined {
  return files.find(({ kind }) => kind === wanted)?.source
}

export function myidOf(bundle: Bundle, member: CollectedMember): bigint | null {
  const id = numberIn(epochIn(contentOf(bundle, member, 'myid')))
  return id !== null && id >= 0n && id <= Number.MAX_SAFE_INTEGER ? id : null
}

function duplicateIds(bundle: Bundle): readonly Finding[] {
  // A member without a valid myid forms a group of its own.
  const byId = Map.groupBy(bundle.members, (member) => myidOf(bundle, member) ?? member)
  return [...byId].flatMap(([myid, duplicates]) => {
    if (duplicates.length < 2) return []
    const wrong = duplicates.filter(({ id }) => BigInt(id) !== myid)
    const expected = listText(wrong.map(({ id, host }) => `${host} as server ${id}`))
    const message = `the myid files of ${listText(duplicates.map(({ host }) => host))} have the same id, ${myid}; the inventory lists ${expected}`
    const corrections = wrong.map(
      (duplicate) => `${duplicate.id} to ${sourceOf(duplicate, 'myid')} on ${duplicate.host}`,
    )
    const remedy = `If the inventory is right, write ${listText(corrections)}.`
    const member = String(wrong[0]?.id ?? myid)
    return [knownFinding('diagnose.duplicate-id', 'error', message, { member, remedy })]
  })
}

function missingDirectories({ id, host, directories = [], answered }: CollectedMember): readonly Finding[] {
  const remedy =
    'Check that its disk is attached and mounted ("findmnt", "lsblk"): on an empty directory, the server would start without its transactions. If the data is lost, see: zkops help replace-a-dead-disk'
  return directories.flatMap(({ setting, path, status }) => {
    if (status !== 'missing' || answered) return []
    const message = `${setting} ${path} does not exist on server ${id} (${host})`
    return [knownFinding('data.missing', 'error', message, { member: String(id), remedy })]
  })
}

/** For a serving member, the health check reports the permissions. A nearly full disk explains a stopped one. */
function accessFaults(bundle: Bundle, member: CollectedMember, isServing: boolean): readonly Finding[] {
  // Bundles of earlier releases store no verdict, but the listing and the free space.
  const findings = member.access ?? accessFindings(member.id, parseListing(listingOf(bundle, member), member))
  return findings.flatMap((finding): Finding[] => {
    const isDiskFull = finding.code === 'data.disk-full'
    if (isServing && !isDiskFull) return []
    // The member is running, so the fault has not stopped it yet.
    if (member.answered) return [{ ...finding, severity: 'warning' }]
    return [{ ...finding, severity: isDiskFull ? 'error' : finding.severity }]
  })
}

/** A running server has passed these checks, and may be writing the files. */
function epochFaults(bundle: Bundle, member: CollectedMember): readonly Finding[] {
  if (member.process !== 'absent' || member.answered) return []
  const read = (kind: MemberFile) => epochIn(contentOf(bundle, member, kind))
  const current = read('currentEpoch')
  const accepted = read('acceptedEpoch')
  const files = { current, accepted, currentTmp: epochIn(undefined), updating: false, leftovers: [] }
  // Without the last zxid, only the rules that hold for every zxid and release apply.
  const start = simulateEpochCheck(files, 0n, 'plain', posix.dirname(sourceOf(member, 'currentEpoch') ?? ''))
  if (start.outcome === 'serves') return []
  // A server derives a missing acceptedEpoch from the last zxid, so the outcome is then unknown.
  if (start.why !== 'unreadable' && accepted.state === 'missing') return []
  const code = start.why === 'unreadable' ? 'data.epoch-unreadable' : 'data.epoch-accepted'
  const message = `server ${member.id} cannot start with ${start.file}: ${start.message}`
  return [knownFinding(code, 'error', message, { member: String(member.id) })]
}

export function accessFindings(id: number, { user, dataDir, dataLogDir }: ListedDirectories): readonly Finding[] {
  if (dataDir === undefined || dataLogDir === undefined) return []
  const release = releaseOf(DEFAULT_RELEASE_LINE)!
  const { obstacles } = judgeStart({ release, role: 'quorum', snapshots: dataDir, logs: dataLogDir })
  const instruct = (script: string): string => `If ${user!.source} is the server's user, run "${script}" as root.`
  const findings = obstacleFindings(obstacles, `server ${id}`, (group) =>
    accessAdvice(group, user, [dataDir, dataLogDir], instruct),
  )
  return [...findings, ...assumptionFindings(user, [dataLogDir, dataDir])].map((finding) => ({
    ...finding,
    member: String(id),
  }))
}
