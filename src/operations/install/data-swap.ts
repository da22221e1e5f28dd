/*
 * The job that replaces the data of all members. It sends the new data to the hosts (stage), stops the servers, moves
 * their files into an undo bundle and the new ones into place (put), and starts them. A lease on each member's
 * directory keeps other changes out meanwhile.
 */

import { UNDO_DIRECTORY } from '../../change/files/undo-bundle.ts'
import { CONTINUED, type Job, type Phase, phase } from '../../change/install/job.ts'
import { type ServerWork, stillRuns } from '../../change/install/servers.ts'
import { onEach, runSwap, siteName, sitesName } from '../../change/install/site.ts'
import { newStore } from '../../change/member/edits.ts'
import { withLease } from '../../change/member/lease.ts'
import { restartedError } from '../../change/member/service.ts'
import { type Check, LOSES_NOTHING } from '../../support/change.ts'
import type { MemberSite } from './member-site.ts'
import type { Members } from './members.ts'
import { ownerNotes } from './owner.ts'
import { moveNotes, tryMoves } from './rehearse.ts'
import type { Attempt } from './replace-attempt.ts'
import type { Replacement } from './replacement.ts'
import { orderText, startInOrder } from './start.ts'
import { startPhase } from './steps.ts'
import { startAgain, stopPhase } from './stop.ts'
import { verifyInstalled } from './verify.ts'

export interface Hold {
  /** The pods are held by zkops, or would have to be. */
  readonly needsHold: boolean
  /** The operator holds the pods, and starts the servers by releasing them. */
  readonly awaitsRelease: boolean
}

/** The phases of a replacement, and the state that they share while they run. */
export class DataSwap {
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
    const undo = `zkops data undo ${data.bundle}${needsHold ? ' --hold' : ''} --confirm ${target.ensemble}`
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
      verify: async () => [...(await this.#verify(sitesToStart)), ...unstartedChecks(idle, awaitsRelease)],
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
    await this.#runOnAll((site) => this.#replacement.put(site))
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

function unstartedChecks(idle: readonly MemberSite[], awaitsRelease: boolean): readonly Check[] {
  const check = 'every member serves'
  if (idle.length > 0) {
    const detail = `${sitesName(idle)} had no data, and stayed stopped. For the next step, run: zkops diagnose --collect`
    return [{ check, ok: false, detail }]
  }
  const detail = 'the files are ready, and the pods are held. Repeat this command with --hold, or after their release'
  return awaitsRelease ? [{ check, ok: null, detail }] : []
}

function directoryNotes(sites: readonly MemberSite[]): readonly string[] {
  const groups = Map.groupBy(sites, ({ dataDir, dataLogDir }) =>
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
  return withLease({ host: site, files, directories }, kind, signal, ({ lease }) =>
    withLeases(others, kind, signal, (leased) => work([{ ...site, lease: lease! }, ...leased])),
  )
}
