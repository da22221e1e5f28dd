/*
 * Replaces the data of all members, and keeps their configuration: stage, stop, put, start and verify.
 *
 * A repeated run keeps the id of its undo bundles, so they hold the files from before the first run. Once a start has
 * begun, clients may have written, so a repeated run only starts and verifies.
 */

import { bundleId, UNDO_DIRECTORY } from '../../change/files/undo-bundle.ts'
import {
  CONTINUED,
  type Job,
  type JobData,
  jobChange,
  type Phase,
  phase,
  unfinishedJob,
} from '../../change/install/job.ts'
import { type ServerWork, stillRuns } from '../../change/install/servers.ts'
import { holdsOnAll, idOfSite, onEach, runSwap, siteName, sitesName } from '../../change/install/site.ts'
import { newStore } from '../../change/member/edits.ts'
import { nearestEntry } from '../../change/member/host-files.ts'
import { withLease } from '../../change/member/lease.ts'
import { restartedError } from '../../change/member/service.ts'
import { holdRefusal } from '../../change/pods/checks.ts'
import { podOutlook } from '../../change/pods/supervisor.ts'
import { launchOf } from '../../ensemble/restart/launch.ts'
import { counterOf } from '../../formats/zxid.ts'
import { isInQuorum } from '../../net/observe/model.ts'
import { containerOf } from '../../net/platform/container.ts'
import { type Check, LOSES_NOTHING, type Refusal, refusedPreview, withNotes } from '../../support/change.ts'
import { groupBy } from '../../support/group.ts'
import type { DataReader } from '../data/data-reader.ts'
import type { JobChange } from '../member/rehearse.ts'
import { holdsData, type MemberSite, type Members } from './members.ts'
import { ownerNotes, ownerOf, ownerRefusal } from './owner.ts'
import type { InstalledTree, Launches } from './proof.ts'
import { moveNotes, moveRefusal, transferRefusal, tryMoves } from './rehearse.ts'
import { orderText, startInOrder } from './start.ts'
import { startPhase } from './steps.ts'
import { startAgain, stopPhase } from './stop.ts'
import { verifyInstalled } from './verify.ts'

export interface Replacement extends Pick<Job, 'kind' | 'base' | 'loses' | 'notes' | 'findings'> {
  /** Identifies the new data, so that a later run can recognize the same replacement. */
  readonly key: string
  readonly tree: InstalledTree
  /** The undo id whose files `put` brings back. */
  readonly originals?: string
  /** Set if the members get different data, so that it decides the order of their starts. */
  readonly readData?: DataReader
  readonly refused: Refusal | null
  /** Describes the new data. */
  readonly detail: string
  /** The size of what `stage` sends to each host. */
  readonly stagedBytes?: number
  /** Sends the new data to all hosts. */
  stage?(sites: readonly MemberSite[]): Promise<unknown>
  /** The calls of templates/exec/swap.sh that replace a member's data. */
  put(site: MemberSite): readonly string[]
  /** The calls that follow a complete job. */
  readonly finish?: readonly string[]
  /** The members that are not started. */
  readonly idle?: readonly MemberSite[]
}

interface ReplacementData extends JobData {
  readonly tree: InstalledTree
  readonly launches?: Launches
}

/** How this run relates to an unfinished one. */
interface Attempt {
  readonly data: ReplacementData
  /** An earlier run stopped while it replaced the files, so the members may have different data. */
  readonly isMixed: boolean
  /** An earlier run has replaced the files on all members, and has begun to start them. */
  readonly isContinued: boolean
  /** An earlier run has already moved files into this run's undo bundle. */
  readonly hasMoved: boolean
}

interface Hold {
  /** The pods are held by zkops, or would have to be. */
  readonly needsHold: boolean
  /** The operator holds the pods, and starts the servers by releasing them. */
  readonly awaitsRelease: boolean
}

export async function replaceData(members: Members, replacement: Replacement, work: ServerWork): Promise<JobChange> {
  const { sites } = members
  const { target, signal } = work
  const attempt = await attemptOf(members, replacement, work)
  const { isContinued } = attempt
  // A held pod runs without its server, so that its files can be replaced. With --hold, zkops holds and releases it.
  const hasHoldFlag = work.movePods !== undefined
  const hasUnheldPod = !isContinued && sites.some(({ pod }) => pod?.isHeld === false)
  const awaitsRelease = !hasHoldFlag && !hasUnheldPod && sites.some(({ pod }) => pod?.isHeld)
  const needsHold = hasHoldFlag || hasUnheldPod
  const job = new DataSwap(members, replacement, attempt, work).job({ needsHold, awaitsRelease })

  let { refused } = members
  if (!isContinued) refused ??= await changeRefusal(sites, replacement, signal)
  const hasData = sites.some((site) => holdsData(site) || counterOf(site.answer?.zxid ?? 0n) > 0n)
  // To replace existing data, the user must type the ensemble's name.
  const typed = hasData && !isContinued ? target.ensemble : null
  const change = { ...jobChange(job, refused, work), typed, awaitsRelease }
  if (refused !== null || !needsHold) return change

  const outlook = await podOutlook([isContinued ? 'start' : 'stop'], sites.map(idOfSite), work)
  const plan = withNotes(change.plan, outlook.notes)
  const podRefusal = holdRefusal('every pod', hasHoldFlag, outlook.refused)
  return podRefusal === null ? { ...change, plan } : refusedPreview(plan, podRefusal, change.findings)
}

// Shell tests on a member. `$kept` is its undo bundle, in which swap.sh creates `placed` after putting the files.
const FILES_ARE_PLACED = '[ -e "$kept/placed" ]'
const BUNDLE_IS_ABSENT = '[ ! -d "$kept" ]'

async function attemptOf(
  members: Members,
  { kind, key, tree }: Replacement,
  { target, signal }: ServerWork,
): Promise<Attempt> {
  const earlier = await unfinishedJob<ReplacementData>(target)
  const isMixed =
    earlier?.begun.includes('put') === true && !earlier.begun.includes('start') && !members.sites.some(isInQuorum)
  const isContinued =
    earlier?.data.key === key &&
    earlier.begun.includes('start') &&
    (await holdsOnAll(members.sites, earlier.data.bundle, FILES_ARE_PLACED, signal))
  if (isContinued) return { data: earlier.data, isMixed, isContinued, hasMoved: true }

  // The key of an undo is the bundle that it restores. Undoing the interrupted run is not a repetition of it.
  const isRepeated = isMixed && earlier.kind === kind && earlier.data.bundle !== key
  const launches = launchesOf(members.sites, earlier?.data.launches)
  const bundle = isRepeated ? earlier.data.bundle : bundleId(kind)
  const hasMoved = isRepeated && !(await holdsOnAll(members.sites, bundle, BUNDLE_IS_ABSENT, signal))
  return { data: { key, bundle, tree, launches }, isMixed, isContinued, hasMoved }
}

/** The phases of a replacement, and the state that they share while they run. */
class DataSwap {
  readonly #members: Members
  readonly #replacement: Replacement
  readonly #attempt: Attempt
  readonly #work: ServerWork
  /** Once the job runs, each site has its lease. */
  #sites: readonly MemberSite[]
  #hasMoved: boolean
  #orderChecks: readonly Check[] = []

  constructor(members: Members, replacement: Replacement, attempt: Attempt, work: ServerWork) {
    this.#members = members
    this.#replacement = replacement
    this.#attempt = attempt
    this.#work = work
    this.#sites = members.sites
    this.#hasMoved = attempt.hasMoved
  }

  job({ needsHold, awaitsRelease }: Hold): Job {
    const { sites, notes: memberNotes } = this.#members
    const { kind, loses, idle = [] } = this.#replacement
    const { data, isContinued } = this.#attempt
    const { target, signal } = this.#work
    const sitesToStart = awaitsRelease ? [] : sites.filter((site) => !idle.includes(site))
    const changes = isContinued ? [] : this.#changePhases()
    const notes = isContinued ? [CONTINUED] : changeNotes(sites, this.#replacement)
    const undo = `zkops data undo ${data.bundle}${target.flags}${needsHold ? ' --hold' : ''} --confirm ${target.ensemble}`
    return {
      ...this.#replacement,
      data,
      phases: [...changes, this.#startPhase(sitesToStart)],
      loses: isContinued ? LOSES_NOTHING : loses,
      undo,
      undoCommand: undo,
      hasEffect: () => this.#hasMoved,
      notes: [...notes, ...memberNotes],
      staysOpen: awaitsRelease,
      around: (run) =>
        withLeases(sites, kind, signal, (leased) => {
          this.#sites = leased
          return run()
        }),
      verify: async () => [
        ...(await this.#verify(sitesToStart)),
        ...unstartedChecks(idle, awaitsRelease, target.flags),
      ],
    }
  }

  #changePhases(): readonly Phase[] {
    const { stage, detail } = this.#replacement
    const name = sitesName(this.#sites)
    const phases: Phase[] = []
    if (stage !== undefined) phases.push(phase('stage', name, detail, () => stage(this.#sites)))

    const stop = stopPhase(this.#sites, this.#work, { mayRestart: !this.#attempt.isMixed })
    phases.push({ ...stop, run: () => tryMoves(this.#sites, this.#work.signal).then(stop.run) })

    const putDetail = `${stage ? 'the staged tree' : detail}; the old files go into ${UNDO_DIRECTORY} on their disks`
    phases.push(phase('put', name, putDetail, () => this.#put()))
    return phases
  }

  async #put(): Promise<void> {
    try {
      await this.#requireStopped()
    } catch (error) {
      // No file has changed yet, so the servers can resume, unless an earlier run has left them with different data.
      if (!this.#attempt.isMixed) await startAgain(this.#sites, this.#work)
      throw error
    }
    this.#hasMoved = true
    await this.#runOnAll((site) => [...ownerOf(site), ...this.#replacement.put(site)])
    await this.#requireStopped()
  }

  async #requireStopped(): Promise<void> {
    await onEach(this.#sites, async (site) => {
      if (await stillRuns(site, this.#work)) throw restartedError({ name: siteName(site) })
    })
  }

  async #runOnAll(callsFor: (site: MemberSite) => readonly string[]): Promise<void> {
    await onEach(this.#sites, (site) => runSwap(site, this.#attempt.data.bundle, callsFor(site), this.#work.signal))
  }

  #startPhase(sitesToStart: readonly MemberSite[]): Phase {
    const { membership } = this.#members
    const { readData } = this.#replacement
    const { isContinued } = this.#attempt
    if (sitesToStart.length === 0) return phase('start', sitesName(this.#sites), 'left to the operator', async () => {})
    if (readData === undefined) return startPhase(sitesToStart, this.#work, { mayRun: isContinued })
    return phase('start', sitesName(sitesToStart), orderText(sitesToStart), async () => {
      this.#orderChecks = await startInOrder(sitesToStart, { membership, readData }, this.#work, isContinued)
    })
  }

  /** Also runs the final calls of the replacement, unless a check has failed. */
  async #verify(sitesToStart: readonly MemberSite[]): Promise<readonly Check[]> {
    if (sitesToStart.length === 0) return []
    const { originals, finish = [] } = this.#replacement
    const checks = await verifyInstalled(sitesToStart, { ...this.#attempt.data, originals }, this.#work)
    if (finish.length > 0 && checks.every(({ ok }) => ok !== false)) await this.#runOnAll(() => finish)
    return [...this.#orderChecks, ...checks]
  }
}

function changeNotes(sites: readonly MemberSite[], replacement: Replacement): readonly string[] {
  const downtime = sites.some(({ answer }) => answer !== null)
    ? 'downtime: ZooKeeper is unavailable to all clients from the stop until the members have loaded the data and elected a leader'
    : 'downtime: no member runs, and none is started until all have the data'
  return [...directoryNotes(sites), ...moveNotes(sites), ...sites.flatMap(ownerNotes), downtime, ...replacement.notes]
}

function unstartedChecks(idle: readonly MemberSite[], awaitsRelease: boolean, flags: string): readonly Check[] {
  const check = 'every member serves'
  if (idle.length > 0) {
    const detail = `${sitesName(idle)} had no data, and stayed stopped. For the next step, run: zkops diagnose --collect${flags}`
    return [{ check, ok: false, detail }]
  }
  const detail = 'the files are ready, and the pods are held. Repeat this command with --hold, or after their release'
  return awaitsRelease ? [{ check, ok: null, detail }] : []
}

async function changeRefusal(
  sites: readonly MemberSite[],
  { refused, stage, stagedBytes = 0 }: Replacement,
  signal: AbortSignal,
): Promise<Refusal | null> {
  return (
    refused ??
    sites.map((site) => moveRefusal(site, stagedBytes)).find(Boolean) ??
    (stage === undefined ? null : ownerRefusal(sites)) ??
    (await transferRefusal(sites, stage !== undefined, signal))
  )
}

/** An interrupted run may have seen the process of a member that it has since stopped. */
function launchesOf(sites: readonly MemberSite[], earlier: Launches = {}): Launches {
  const entries = sites.map(({ executor, survey, pod }) => {
    const currentLaunch = launchOf(survey, pod !== undefined || containerOf(executor) !== undefined)
    return [executor.id, survey.process === undefined ? (earlier[executor.id] ?? currentLaunch) : currentLaunch]
  })
  return Object.fromEntries(entries)
}

function directoryNotes(sites: readonly MemberSite[]): readonly string[] {
  const groups = groupBy(sites, ({ dataDir, dataLogDir }) =>
    dataDir === dataLogDir ? `dataDir ${dataDir}` : `dataDir ${dataDir} and dataLogDir ${dataLogDir}`,
  )
  return [...groups].map(([directories, group]) => `replaces the data in ${directories} on ${sitesName(group)}`)
}

/** Takes the lease of each site in turn, and runs `work` while all are held. Missing data directories are created. */
function withLeases<T>(
  [site, ...others]: readonly MemberSite[],
  kind: string,
  signal: AbortSignal,
  work: (leased: readonly MemberSite[]) => Promise<T>,
): Promise<T> {
  if (site === undefined) return work([])
  const { files, survey, dataDir, dataLogDir } = site
  const directories = [...new Set([dataDir, dataLogDir])]
    .filter((root) => !files.entries.has(`${root}/version-2`))
    .flatMap((root) => newStore(root, { host: site, files, survey }))
  const owner = directories.find(({ path }) => path === dataDir) ?? nearestEntry(files, dataDir)!
  return withLease({ host: site, files, directories, owner }, kind, signal, ({ lease }) =>
    withLeases(others, kind, signal, (leased) => work([{ ...site, lease: lease! }, ...leased])),
  )
}
