/* Fetches a member's files, applies a change to the copy with the local code, and simulates the start before and after. */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { listBundles } from '../../change/files/undo-bundle.ts'
import { type Rehearsal, wasPut } from '../../change/member/apply.ts'
import { editsOf, type MemberCopy } from '../../change/member/edits.ts'
import { selectorOf } from '../../config/inventory/target.ts'
import { readMemberFiles } from '../../datadir/member-files.ts'
import type { ReadOptions } from '../../datadir/read/read-logs.ts'
import { withServerLimit } from '../../datadir/resolve/record-limit.ts'
import { reportedReleaseLine } from '../../datadir/resolve/releases.ts'
import { resolveServer } from '../../datadir/resolve/server.ts'
import type { LiveOptions, Target } from '../../ensemble/inventory/target.ts'
import type { Loaded } from '../../ensemble/stop/files.ts'
import { DEFAULT_JUTE_MAXBUFFER } from '../../formats/txnlog/scan.ts'
import { completeCopy } from '../../input/member/bundles.ts'
import { type MemberLocation, openMembers, type RemoteCopy } from '../../input/member/open.ts'
import { ACCESS_HINT, unreadable } from '../../input/member/remote-files.ts'
import { type Change, type Check, emptyPlan, idleChange } from '../../support/change.ts'
import type { TaskContext } from '../../support/progress.ts'
import { type Examination, examine } from '../data/doctor/doctor.ts'
import { copyOptions } from '../data/doctor/member.ts'
import type { Prediction } from '../data/doctor/prediction.ts'
import { loadedBy } from '../data/doctor/running.ts'
import { hasQuarantinedLogs, unfinishedBundles } from '../data/doctor/unfinished.ts'
import { type MemberTree, readMemberTree } from '../data/member-tree.ts'
import { startChecks } from '../data/repair/apply.ts'
import type { RepairOptions } from '../data/repair/repair.ts'
import type { DataReader } from '../data/stored-data.ts'

export interface MemberRequest extends TaskContext {
  readonly id: number
  readonly live: LiveOptions
  /** False leaves the member stopped. */
  readonly starts: boolean
  /** The value of --hold. Undefined for a command without that flag. */
  readonly hold?: boolean | undefined
  /** The member whose data all others receive. That change has its own gate in place of those for the quorum. */
  readonly keeper?: number
  readonly waitMs: number | undefined
  readonly accept: readonly string[]
  /** Shared by the parts of a change, so that each member is read once. */
  readonly readData?: DataReader
}

export interface OpenedMember extends MemberCopy {
  readonly location: MemberLocation
}

export interface JobChange extends Change {
  /** The text that the user must type to accept a loss. */
  readonly typed?: string | null | undefined
  /** The change leaves it to the operator to release pods, so it cannot verify them. */
  readonly awaitsRelease?: boolean
}

/** One of the commands that change a data directory. */
export interface MemberJob {
  readonly kind: string
  /** The remedy or the bundle that the user has selected. */
  readonly choice?: string | number | undefined
  /** The flags of the command that also apply to the simulated start. */
  readonly options?: Partial<RepairOptions>
  /** `options` select the copy for the doctor and for `planRepair`. */
  plan(member: OpenedMember, options: RepairOptions): Promise<JobChange>
  /** Saves the tree of the stopped member, and describes the result. */
  beforePut?(member: OpenedMember): Promise<string>
}

/** What a simulated start shows. The tree itself is not kept. */
interface Outlook extends Pick<Prediction, 'server' | 'lastZxid' | 'nodes'> {
  readonly checks: readonly Check[]
  readonly loaded: Loaded | undefined
}

export interface RehearsedJob extends Rehearsal, Omit<JobChange, 'apply'> {
  /** The copy, with the change applied. */
  readonly copy: OpenedMember
  /** The plan relies on the other members for writes that the new files lack. */
  readonly reliesOnOthers: boolean
  /** The member has been emptied, so it may start only while the others serve. */
  readonly needsQuorum: boolean
  /** An interrupted run has already changed the files. */
  readonly isResumed: boolean
  /** The server would start without data, and is not the first member of a new ensemble. */
  readonly isEmpty: boolean
  /** It has the epoch of an election, so it is a member that has lost its logs rather than an emptied one. */
  readonly hasVoted: boolean
  /** Undefined for a member that does not respond, unless the planner has simulated that start. */
  readonly before: Outlook | undefined
  readonly after: Outlook | undefined
}

export interface Circumstances {
  readonly target: Target
  readonly responds: boolean
  readonly othersServe: boolean
  /** The member's version, or those of its peers if that is unknown. */
  readonly versions: readonly string[]
}

type CopyRequest = Pick<MemberRequest, 'id' | 'live' | 'signal' | 'progress'> & { readonly onlyReads?: boolean }

/** The files are fetched when they are read. Throws `usage`, `input.*`, `refused.*` and `server.*`. */
export async function openCopy(
  { id, live, signal, progress, onlyReads }: CopyRequest,
  reuse?: RemoteCopy,
): Promise<OpenedMember> {
  const selection = { ...selectorOf(live), ids: [id] }
  const options = {
    juteMaxbuffer: DEFAULT_JUTE_MAXBUFFER,
    mayEvict: false,
    mayBeMissing: true,
    isChange: !onlyReads && reuse === undefined,
    reuse,
    signal,
    progress,
  }
  const location = (await openMembers(selection, options))[0]!
  return { ...(await completeCopy(location, signal)), location }
}

/** Reads the tree of a copy with the server's own limit on records. */
export async function readCopy(
  { location }: OpenedMember,
  { signal, progress }: Pick<MemberRequest, 'signal' | 'progress'>,
): Promise<{ readonly tree: MemberTree; readonly work: ReadOptions }> {
  await location.remote.fetchAll()
  const work = withServerLimit({ juteMaxbuffer: DEFAULT_JUTE_MAXBUFFER, signal, progress }, location)
  return { tree: await readMemberTree(location, work), work }
}

/** A simulation that lacks one of the data files would be wrong. Throws `input.*`. */
async function fetchDataFiles({ remote }: MemberLocation): Promise<void> {
  const hidden = remote.listing.files.find(({ path, isReadable }) => !isReadable && path.includes('/version-2/'))
  if (hidden !== undefined) throw unreadable(remote.server, hidden.path, 'permission denied', ACCESS_HINT)
  await remote.fetchAll()
}

async function repairOptionsOf(
  job: MemberJob,
  location: MemberLocation,
  { live, signal, progress }: MemberRequest,
  now: Circumstances,
): Promise<RepairOptions> {
  const { releases } = await resolveServer(location.layout, { ...job.options, signal })
  return {
    jvmFlags: [],
    peers: [],
    acceptLoss: false,
    live,
    signal,
    progress,
    ...job.options,
    ...copyOptions(location),
    server: job.options?.server ?? reportedReleaseLine(releases, now.versions),
  }
}

/** Simulates starts on a copy. A start replays the whole tree, so those that the planner simulates are reused. */
class StartSimulator {
  /** The options for the planner, through which it reports its own simulations. */
  readonly options: RepairOptions
  /** The latest simulation on the present files of the copy. */
  latest: Outlook | undefined
  private readonly location: MemberLocation

  constructor(location: MemberLocation, options: RepairOptions) {
    this.location = location
    this.options = {
      ...options,
      onExamined: (examination, reaches) => {
        this.latest = outlookOf(examination, reaches)
      },
    }
  }

  /** Returns the latest simulation, or else runs one. Undefined if the data directory does not exist. */
  async outlook(): Promise<Outlook | undefined> {
    if (this.latest === undefined && existsSync(this.location.directory)) {
      this.latest = outlookOf(await examine(this.options))
    }
    return this.latest
  }

  /** Ignores the survey's dataDir, which shows the directories before they are created and given to the server's user. */
  async simulateWithNewDirectories(): Promise<void> {
    const { remote } = this.location
    const survey = { ...remote.survey, dataDir: undefined }
    this.latest = outlookOf(await examine({ ...this.options, remote: { ...remote, survey } }))
  }
}

export async function rehearse(
  job: MemberJob,
  member: OpenedMember,
  request: MemberRequest,
  now: Circumstances,
): Promise<RehearsedJob> {
  const { location } = member
  const { directory } = location
  await fetchDataFiles(location)
  const simulator = new StartSimulator(location, await repairOptionsOf(job, location, request, now))

  const bundles = await listBundles(directory)
  const isInterrupted = (await unfinishedBundles(directory)).length > 0
  const command = `${job.kind} ${job.choice ?? ''}`
  const isPut = !isInterrupted && (await wasPut(now.target, request.id, command, bundles))
  const isResumed = isPut && (starts(await simulator.outlook()) || job.kind === 'data undo')
  const { apply, ...planned }: JobChange = isResumed
    ? idleChange(emptyPlan(job.kind, { directory }))
    : await job.plan(member, simulator.options)
  const before = now.responds ? await simulator.outlook() : simulator.latest

  let journal: string | null = null
  if (planned.refused === null && planned.plan.steps.length > 0) {
    simulator.latest = undefined
    journal = (await apply()).journal
  }
  const edits = await editsOf(member, bundles, journal)
  if (edits.directories.length > 0) await simulator.simulateWithNewDirectories()
  const after = planned.refused === null ? await simulator.outlook() : simulator.latest

  const { isEmpty, mayHaveDiscarded, hasVoted } = await remainingData(location, after, edits, now)
  const isUnconfirmed = request.keeper === undefined && planned.typed == null
  return {
    ...planned,
    copy: member,
    typed: planned.typed?.replace(member.root, ''),
    edits,
    command,
    isResumed,
    isEmpty,
    hasVoted,
    before,
    after,
    startsBefore: starts(before),
    startsAfter: starts(after),
    reliesOnOthers: isUnconfirmed && (isEmpty || mayHaveDiscarded),
    needsQuorum: isUnconfirmed && isEmpty && !hasVoted,
  }
}

interface RemainingData extends Pick<RehearsedJob, 'isEmpty' | 'hasVoted'> {
  /** This change or an earlier one has quarantined logs whose transactions the member may now lack. */
  readonly mayHaveDiscarded: boolean
}

async function remainingData(
  { directory, layout }: MemberLocation,
  after: Outlook | undefined,
  edits: Rehearsal['edits'],
  now: Circumstances,
): Promise<RemainingData> {
  // A server without data has the zxid 0, or -1 with db.autocreate=false.
  const loadsNoData = after?.lastZxid != null && BigInt.asIntN(64, after.lastZxid) <= 0n
  const isEmpty = loadsNoData && !existsSync(join(layout.dataLogDir.value, 'initialize'))
  // Without a quorum to prove it and without consent, a new change has discarded no transaction.
  const mayHaveDiscarded = (now.othersServe || edits.swap?.kind !== 'create') && (await hasQuarantinedLogs(directory))
  const hasVoted = existsSync(directory) && ((await readMemberFiles(directory)).currentEpoch ?? 0n) > 0n
  return { isEmpty, mayHaveDiscarded, hasVoted }
}

const starts = (outlook: Outlook | undefined): boolean => outlook?.checks.every(({ ok }) => ok !== false) ?? false

function outlookOf(examination: Examination, reaches: bigint | null = null): Outlook {
  const { server, lastZxid, nodes } = examination.result.prediction
  return { server, lastZxid, nodes, checks: startChecks(examination.result, reaches), loaded: loadedBy(examination) }
}
