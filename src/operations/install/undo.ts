/* `data undo --ensemble`: gives all members the data that they had before a restore, or aborts an unfinished one. */

import { basename } from 'node:path'
import { isBundleId, isEnsembleBundle, UNDO_DIRECTORY } from '../../change/files/undo-bundle.ts'
import { unfinishedJob } from '../../change/install/job.ts'
import { holdsOnAll, onEach, sitesName } from '../../change/install/site.ts'
import { isQuorum } from '../../config/ensemble.ts'
import { MARKER_NAME } from '../../datadir/resolve/stores.ts'
import { emptyPlan, idleChange, LOSES_NOTHING, type Refusal, refusal, refusedChange } from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'
import { dataReader } from '../data/data-reader.ts'
import type { JobChange } from '../member/rehearse.ts'
import { type InstallOptions, serverWork } from './hosts.ts'
import type { MemberSite } from './member-site.ts'
import { highestEpoch, type Members, openAllMembers } from './members.ts'
import { replaceData } from './replace-data.ts'
import type { Replacement } from './replacement.ts'

const KIND = 'data undo'

type EarlierJob = Awaited<ReturnType<typeof unfinishedJob>>

/** `args` may name the bundle (default: the newest). Throws `usage` and `input.*`. */
export async function planEnsembleUndo(args: readonly string[], options: InstallOptions): Promise<JobChange> {
  requireValidArguments(args)
  const { target, findings } = options.live
  const work = serverWork(target, options)
  const acceptLoss = false
  const members = await openAllMembers(work, acceptLoss)
  const { sites } = members
  const earlierJob = await unfinishedJob(target)
  const id = args[0] ?? defaultBundle(earlierJob, sites)
  const base = { ensemble: target.ensemble, bundle: id ?? null }
  if (members.refused !== null) return refusedChange(emptyPlan(KIND, base), members.refused, findings)
  if (id === undefined) return idleChange(emptyPlan(KIND, base), findings)

  const refused = missingBundleRefusal(id, sites, earlierJob)
  const idle = await sitesToLeaveStopped(id, members, options.signal)
  // Clients and membership versions have seen the epochs of the restored ensemble, so the old files get the highest.
  const epoch = highestEpoch(sites)
  const replacement: Replacement = {
    kind: KIND,
    key: id,
    base,
    tree: { acceptedEpoch: epoch },
    originals: id,
    readData: dataReader(options.live, options),
    detail: `the files of ${id}`,
    loses: { ...LOSES_NOTHING, uncounted: 'the writes since that change, which stay in a new undo bundle' },
    notes: ['restart the clients: they are not notified that the tree has changed'],
    findings,
    refused,
    // `put` and `finish` are shell commands that run on each member.
    put: () => [`revert ${id}`, `put_back ${id} "$data/${MARKER_NAME}"`, `raise_epoch ${epoch}`, 'mark_placed'],
    finish: [`on_disks remove_bundle ${id}`],
    idle,
  }
  return replaceData(members, replacement, work)
}

function requireValidArguments(args: readonly string[]): void {
  const invalidArgument = args.find((arg, i) => i > 0 || !isEnsembleBundle(arg) || !isBundleId(arg))
  if (invalidArgument !== undefined) {
    throw new ZkopsError('usage', `"${invalidArgument}" is not the undo id of a restore`, {
      hint: 'To undo a change to one member, pass --member.',
    })
  }
}

/** The bundle of an interrupted job, or else that of the newest restore. */
function defaultBundle(earlierJob: EarlierJob, sites: readonly MemberSite[]): string | undefined {
  const interruptedId = interruptedBundle(earlierJob)
  if (interruptedId !== undefined && isEnsembleBundle(interruptedId)) return interruptedId
  // While a restore is unfinished, an older one is never the default.
  if (earlierJob?.kind === 'backup restore') return undefined
  return newestRestoreId(sites)
}

function missingBundleRefusal(id: string, sites: readonly MemberSite[], earlierJob: EarlierJob): Refusal | null {
  // A member that an interrupted restore has not reached still has its original files, so it needs no bundle.
  if (id === interruptedBundle(earlierJob)) return null
  const sitesWithoutBundle = sites.filter((site) => !ensembleBundleIds(site).includes(id))
  if (sitesWithoutBundle.length === 0) return null
  return refusal('undo-bundle', `the undo bundle ${id} is missing on ${sitesName(sitesWithoutBundle)}`)
}

/**
 * Members without data could outvote those that have it, so they are not started. If the members with data are not a
 * quorum, none is started.
 */
async function sitesToLeaveStopped(
  id: string,
  { sites, membership }: Members,
  signal: AbortSignal,
): Promise<readonly MemberSite[]> {
  const hadData = await onEach(sites, (site) => holdsOnAll([site], id, hadDataCondition(id), signal))
  const sitesWithData = sites.filter((_, i) => hadData[i])
  const voterIds = sitesWithData
    .filter(({ executor }) => executor.role !== 'observer')
    .map(({ executor }) => BigInt(executor.id))
  const hasQuorum = membership === null ? voterIds.length > sites.length / 2 : isQuorum(membership, new Set(voterIds))
  return hasQuorum ? sites.filter((site) => !sitesWithData.includes(site)) : sites
}

const ensembleBundleIds = ({ files }: MemberSite): string[] =>
  [...files.manifests.keys()].map((path) => basename(path)).filter(isEnsembleBundle)

function newestRestoreId(sites: readonly MemberSite[]): string | undefined {
  const restores = sites.flatMap(ensembleBundleIds).filter((id) => id.endsWith('-restore'))
  return restores.sort().at(-1)
}

/** The undo id that an unfinished job has begun to work on. */
function interruptedBundle(earlierJob: EarlierJob): string | undefined {
  // The key of an undo is the id that it undoes.
  if (earlierJob?.kind === KIND) return earlierJob.data.key
  return earlierJob?.begun.includes('stop') ? earlierJob.data.bundle : undefined
}

/** A shell condition: the member had a snapshot or a log before the change, whether or not they were moved since. */
function hadDataCondition(id: string): string {
  const hasKeptSnapshot = 'ls "$from"/old-1-version-2/snapshot.*'
  const hasUnmovedSnapshot = '{ [ ! -e "$from/moved" ] && ls "$data"/version-2/snapshot.*; }'
  const hasKeptLog = `ls "$logs/${UNDO_DIRECTORY}/${id}"/old-1-version-2/log.*`
  return `from=$data/${UNDO_DIRECTORY}/${id}; ${hasKeptSnapshot} || ${hasUnmovedSnapshot} || ${hasKeptLog}`
}
