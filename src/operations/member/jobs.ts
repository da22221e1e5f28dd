/* Points the planners of the offline commands at a member's copy. */

import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { listBundles } from '../../change/files/read-bundles.ts'
import { isBundleId, UNDO_DIRECTORY } from '../../change/files/undo-bundle.ts'
import { withServerLimit } from '../../datadir/resolve/record-limit.ts'
import { nextStartOf } from '../../hosts/survey/next-start.ts'
import { fetchBundle } from '../../input/member/bundles.ts'
import { unreadable } from '../../input/member/remote-files.ts'
import { NEEDS_ROOT } from '../../support/advice.ts'
import { emptyPlan, type Refusal, refusal, refusedChange } from '../../support/change.ts'
import { nullUnlessFatal, ZkopsError } from '../../support/errors.ts'
import { unfinishedBundles } from '../data/doctor/checks/unfinished.ts'
import { examine } from '../data/doctor/examine.ts'
import { repairCommand } from '../data/doctor/remedies/remedy.ts'
import { planEpochRepair } from '../data/epoch/repair.ts'
import { type InitOptions, planInit } from '../data/init.ts'
import { runningMembers } from '../data/repair/ensemble-proof.ts'
import { planRepair, type RepairOptions } from '../data/repair/repair.ts'
import { planSeed } from '../data/repair/seed.ts'
import { listUndo, planUndo, type UndoListing } from '../data/repair/undo.ts'
import { type CopyRequest, openCopy } from './copy.ts'
import type { JobChange, MemberJob, OpenedMember } from './rehearse.ts'

export { changeOnPods } from './on-pods.ts'
export { planOnMember } from './phases.ts'

type UserOptions = Partial<RepairOptions>
type WithLimit = UserOptions & { readonly juteMaxbuffer: number }

const RESYNC = 'data.resync'
const PATCH = 'log.patch'

/** An interrupted change is finished before anything else, whichever command began it. */
export function finishingFirst(kind: string, userOptions: UserOptions, plan: MemberJob['plan']): MemberJob {
  return {
    kind,
    choice: userOptions.remedy ?? userOptions.plan,
    options: userOptions,
    async plan(member, options) {
      const [bundle] = await unfinishedBundles(options.dir)
      if (bundle === undefined) return plan(member, options)
      await fetchBundle(bundle, member.files, member.location.remote)
      return repair(options)
    },
  }
}

export async function repair(options: RepairOptions): Promise<JobChange> {
  const { change, typed } = await planRepair(options)
  return { ...change, typed }
}

export function repairJob(userOptions: UserOptions): MemberJob {
  return finishingFirst('data repair', userOptions, planRepairOnCopy)
}

/**
 * Plans the repair from the member's own files. If the user chose no remedy and that plan would lose data, it is
 * planned again with the logs of the other members, which may fill the gap. If that is refused too, the first refusal
 * stands.
 */
async function planRepairOnCopy(member: OpenedMember, options: RepairOptions): Promise<JobChange> {
  const { id } = member.host.executor
  const hasPeers = isEnsembleMember(member, options)
  const refused = hasPeers ? prepareReplacedDisk(member, options) : null
  if (refused !== null) return refusedChange(emptyPlan('data repair', { directory: options.dir }), refused)

  if (options.remedy === PATCH && options.peers.length === 0) return repair(await withPeers(options, id))
  const change = await repair(options)
  const isDefaultRemedy = options.remedy === undefined && options.plan === undefined
  const mayPatchInstead = hasPeers && isDefaultRemedy && change.refused?.code === 'refused.loss'
  if (!mayPatchInstead) return change
  const patch = await repair(await withPeers(options, id))
  return patch.refused === null ? patch : change
}

function isEnsembleMember({ host, survey }: OpenedMember, { role }: RepairOptions): boolean {
  const nextStart = nextStartOf(host.executor.id, survey)
  const isConfigUnknown = typeof nextStart === 'string'
  if (isConfigUnknown) return role === 'quorum'
  // The server list is null if there is none. An unreadable list is undefined, and is assumed to name other servers.
  const isOnlyServer = nextStart.list === null || nextStart.list?.servers.size === 1
  return !isOnlyServer
}

/** A resync creates what a replaced disk lacks. Any other repair is refused, because the disk may only be unmounted. */
function prepareReplacedDisk({ host, location: { layout } }: OpenedMember, options: RepairOptions): Refusal | null {
  const myid = join(options.dir, 'myid')
  const lacksId = !existsSync(myid) && (!existsSync(layout.snapshots) || readdirSync(layout.snapshots).length === 0)
  if (options.remedy === RESYNC) {
    for (const store of [layout.snapshots, layout.logs]) mkdirSync(store, { recursive: true })
    if (lacksId) writeFileSync(myid, `${host.executor.id}\n`)
    return null
  }

  if (!lacksId && existsSync(layout.dataLogDir.value)) return null
  const emptyDirectory = lacksId ? host.dataDir : host.dataLogDir
  const next = options.othersServe
    ? `run: ${repairCommand(options, RESYNC)}`
    : 'repair the other members first, because a resync needs their quorum. If a majority is lost, see: zkops help recover'
  return refusal('other-command', `${emptyDirectory} has no data. Check its mount. If the disk was replaced, ${next}`)
}

/** Adds the logs of the other members that can be read, which may have the records that this one has lost. */
async function withPeers(options: RepairOptions, ownId: number): Promise<RepairOptions> {
  const { live, signal, progress } = options
  if (live === undefined) return options
  const logsOf = async (id: number): Promise<string | null> => {
    const { location } = await openCopy({ id, live, signal, progress })
    await location.remote.fetchAll()
    return existsSync(location.logs) ? location.logs : null
  }
  const others = live.target.servers.filter(({ id }) => id !== ownId)
  const logs = await Promise.all(others.map(({ id }) => logsOf(id).catch(nullUnlessFatal)))
  return { ...options, peers: [...options.peers, ...logs.filter((path) => path !== null)] }
}

export function epochJob(userOptions: WithLimit): MemberJob {
  return finishingFirst('epoch repair', userOptions, async ({ location }, options) => {
    const work = withServerLimit({ ...options, juteMaxbuffer: userOptions.juteMaxbuffer }, location)
    const examination = await examine(options)
    options.onExamined?.(examination, null)
    const peerEvidence = await runningMembers(options.live!, examination, work)
    return planEpochRepair({
      ...work,
      config: undefined,
      directories: [options.dir],
      copy: location,
      running: peerEvidence,
    })
  })
}

export function seedJob(userOptions: WithLimit): MemberJob {
  return finishingFirst('data seed', userOptions, ({ location }, options) => {
    const work = withServerLimit({ ...options, juteMaxbuffer: userOptions.juteMaxbuffer }, location)
    return planSeed({
      ...work,
      location: { ...location, snapshots: location.layout.snapshots },
      zookeeper: userOptions.server,
    })
  })
}

/** The plan lists the directories and files with the owners on the member, so those of the copy are dropped. */
export function initJob(role: InitOptions['role']): MemberJob {
  return {
    kind: 'data init',
    async plan({ host }, { dir: directory, logDir }) {
      const change = await planInit({ directory, logDir, myid: host.executor.id, role })
      // This writes only to the local copy, not to the member.
      if (change.refused === null) await change.apply()
      return { ...change, plan: { ...change.plan, steps: [] }, findings: [] }
    },
  }
}

/** `args` may name a bundle by its id or by its path on the member. Throws `usage` for any other path. */
export function undoJob(args: readonly string[]): MemberJob {
  const ids = args.map((arg) => basename(arg))
  const path = args.find((_, i) => !isBundleId(ids[i]!))
  if (path !== undefined) throw new ZkopsError('usage', `cannot use both --member and "${path}": pass one of them`)
  return {
    kind: 'data undo',
    choice: ids[0],
    async plan({ files, location }, { dir }) {
      const bundle = (await listBundles(dir)).findLast(({ id }) => ids.length === 0 || id === ids[0])
      if (bundle !== undefined) await fetchBundle(bundle, files, location.remote)
      return planUndo({ args: ids, root: dir })
    },
  }
}

export async function listMemberUndo(request: CopyRequest): Promise<UndoListing> {
  const { location, files } = await openCopy({ ...request, onlyReads: true })
  // An undo directory that cannot be read must not be reported as empty.
  const deniedPath =
    files.manifests.size === 0 ? files.denied.find((path) => path.includes(`/${UNDO_DIRECTORY}`)) : undefined
  if (deniedPath !== undefined) throw unreadable(location.remote.server, deniedPath, 'permission denied', NEEDS_ROOT)
  return listUndo({ args: [], root: location.directory })
}
