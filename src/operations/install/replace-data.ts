/*
 * Replaces the data of all members, and keeps their configuration: stage, stop, put, start and verify.
 *
 * A repeated run keeps the id of its undo bundles, so they hold the files from before the first run. Once a start has
 * begun, clients may have written, so a repeated run only starts and verifies.
 */

import { bundleId, UNDO_DIRECTORY } from '../../change/files/undo-bundle.ts'
import { CONTINUED, type Job, type JobData, jobChange, phase, unfinishedJob } from '../../change/install/job.ts'
import { type ServerWork, stillRuns } from '../../change/install/servers.ts'
import { holdsOnAll, idOfSite, onEach, runSwap, siteName, sitesName } from '../../change/install/site.ts'
import { newStore } from '../../change/member/edits.ts'
import { nearestEntry } from '../../change/member/host.ts'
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
import type { DataReader } from '../data/stored-data.ts'
import type { JobChange } from '../member/rehearse.ts'
import { startPhase } from './hosts.ts'
import { holdsData, type MemberSite, type Members, startAgain, stopPhase } from './members.ts'
import { ownerNotes, ownerOf, ownerRefusal } from './owner.ts'
import type { InstalledTree, Launches } from './proof.ts'
import { moveNotes, moveRefusal, transferRefusal, tryMoves } from './rehearse.ts'
import { orderText, startInOrder } from './start.ts'
import { verifyInstalled } from './verify.ts'

export interface Replacement extends Pick<Job, 'kind' | 'base' | 'loses' | 'notes' | 'findings'> {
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
  /** Those that follow a complete job. */
  readonly finish?: readonly string[]
  /** The members that are not started. */
  readonly idle?: readonly MemberSite[]
}

interface ReplacementData extends JobData {
  readonly tree: InstalledTree
  readonly launches?: Launches
}

export async function replaceData(members: Members, replacement: Replacement, work: ServerWork): Promise<JobChange> {
  const { kind, key, originals, readData, stage, finish = [], idle = [] } = replacement
  const { target, signal } = work
  const earlier = await unfinishedJob<ReplacementData>(target)
  const isMixed =
    earlier?.begun.includes('put') === true && !earlier.begun.includes('start') && !members.sites.some(isInQuorum)
  const isRepeated = isMixed && earlier.kind === kind && earlier.data.bundle !== key
  const isContinued =
    earlier?.data.key === key &&
    earlier.begun.includes('start') &&
    (await holdsOnAll(members.sites, earlier.data.bundle, '[ -e "$kept/placed" ]', signal))
  const launches = launchesOf(members.sites, earlier?.data.launches)
  const data = isContinued
    ? earlier.data
    : { key, bundle: isRepeated ? earlier.data.bundle : bundleId(kind), tree: replacement.tree, launches }
  const { bundle } = data
  let { sites } = members
  const name = sitesName(sites)
  const started = sites.filter((site) => !idle.includes(site))
  const holds = work.movePods !== undefined
  const lacksHold = !isContinued && sites.some(({ pod }) => pod?.isHeld === false)
  const awaitsRelease = !holds && !lacksHold && sites.some(({ pod }) => pod?.isHeld)
  let hasMoved = isContinued || (isRepeated && !(await holdsOnAll(sites, bundle, '[ ! -d "$kept" ]', signal)))

  const put = async (): Promise<void> => {
    const requireStopped = () =>
      onEach(
        sites,
        async (site) => (await stillRuns(site, work)) && Promise.reject(restartedError({ name: siteName(site) })),
      )
    await requireStopped().catch(async (error) => {
      if (!isMixed) await startAgain(sites, work)
      throw error
    })
    hasMoved = true
    await onEach(sites, (site) => runSwap(site, bundle, [...ownerOf(site), ...replacement.put(site)], signal))
    await requireStopped()
  }
  const stop = stopPhase(sites, work, !isMixed)
  const changes = [
    ...(stage === undefined ? [] : [phase('stage', name, replacement.detail, () => stage(sites))]),
    { ...stop, run: () => tryMoves(sites, signal).then(stop.run) },
    phase(
      'put',
      name,
      `${stage ? 'the staged tree' : replacement.detail}; the old files go into ${UNDO_DIRECTORY} on their disks`,
      put,
    ),
  ]
  const waits = !awaitsRelease && started.length > 0
  const unverified = unstartedChecks(idle, awaitsRelease, target.flags)
  const downtime = sites.some(({ answer }) => answer !== null)
    ? 'downtime: ZooKeeper is unavailable to all clients from the stop until the members have loaded the data and elected a leader'
    : 'downtime: no member runs, and none is started until all have the data'
  let orderChecks: readonly Check[] = []
  const start =
    readData === undefined
      ? startPhase(started, work, isContinued)
      : phase('start', sitesName(started), orderText(started), async () => {
          orderChecks = await startInOrder(started, { membership: members.membership, readData }, work, isContinued)
        })
  const undo = `zkops data undo ${bundle}${target.flags}${holds || lacksHold ? ' --hold' : ''} --confirm ${target.ensemble}`
  const job: Job = {
    ...replacement,
    data,
    phases: [
      ...(isContinued ? [] : changes),
      waits ? start : phase('start', name, 'left to the operator', async () => {}),
    ],
    loses: isContinued ? LOSES_NOTHING : replacement.loses,
    undo,
    undoCommand: undo,
    hasEffect: () => hasMoved,
    notes: [
      ...(isContinued
        ? [CONTINUED]
        : [
            ...directoryNotes(sites),
            ...moveNotes(sites),
            ...sites.flatMap(ownerNotes),
            downtime,
            ...replacement.notes,
          ]),
      ...members.notes,
    ],
    staysOpen: awaitsRelease,
    around: (run) =>
      withLeases(members.sites, kind, signal, (leased) => {
        sites = leased
        return run()
      }),
    async verify() {
      const checks = waits ? await verifyInstalled(started, { ...data, originals }, work) : []
      if (waits && finish.length > 0 && checks.every(({ ok }) => ok !== false)) {
        await onEach(sites, (site) => runSwap(site, bundle, finish, signal))
      }
      return [...orderChecks, ...checks, ...unverified]
    },
  }
  const refused = members.refused ?? (isContinued ? null : await changeRefusal(sites, replacement, signal))
  const hasData = sites.some((site) => holdsData(site) || counterOf(site.answer?.zxid ?? 0n) > 0n)
  const typed = hasData && !isContinued ? target.ensemble : null
  const change = { ...jobChange(job, refused, work), typed, awaitsRelease }
  if (refused !== null || !(holds || lacksHold)) return change
  const outlook = await podOutlook([isContinued ? 'start' : 'stop'], sites.map(idOfSite), work)
  const plan = withNotes(change.plan, outlook.notes)
  const unheld = holdRefusal('every pod', holds, outlook.refused)
  return unheld === null ? { ...change, plan } : refusedPreview(plan, unheld, change.findings)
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
    const own = launchOf(survey, pod !== undefined || containerOf(executor) !== undefined)
    return [executor.id, survey.process === undefined ? (earlier[executor.id] ?? own) : own]
  })
  return Object.fromEntries(entries)
}

function directoryNotes(sites: readonly MemberSite[]): readonly string[] {
  const groups = groupBy(sites, ({ dataDir, dataLogDir }) =>
    dataDir === dataLogDir ? `dataDir ${dataDir}` : `dataDir ${dataDir} and dataLogDir ${dataLogDir}`,
  )
  return [...groups].map(([directories, group]) => `replaces the data in ${directories} on ${sitesName(group)}`)
}

/** Also creates what a replaced disk lacks. */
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
