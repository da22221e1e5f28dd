/* `backup restore --install`: puts the restored tree on the members of an ensemble. */

import { join } from 'node:path'
import type { Catalog } from '../../backup/catalog.ts'
import { membershipIn, originFindings } from '../../backup/origin.ts'
import { unfinishedJob } from '../../change/install/job.ts'
import { idOfSite, onEach } from '../../change/install/site.ts'
import { stageFiles } from '../../change/install/stage.ts'
import { releaseOf } from '../../config/release.ts'
import { isEnsembleMember } from '../../config/topology.ts'
import { flagOf, type RequiredProperty } from '../../datadir/write/server-needs.ts'
import { serializedSize } from '../../datadir/write/tree-bytes.ts'
import type { FoundTarget } from '../../ensemble/inventory/target.ts'
import { nextStartOf } from '../../hosts/survey/next-start.ts'
import { temporaryDirectory } from '../../io/temporary-directory.ts'
import { emptyPlan, type Loss, type Refusal, refusedChange } from '../../support/change.ts'
import { type InstallOptions, serverWork } from '../install/hosts.ts'
import { holdsData, type MemberSite } from '../install/member-site.ts'
import { highestEpoch, type Members, openAllMembers } from '../install/members.ts'
import { replaceData } from '../install/replace-data.ts'
import type { Replacement } from '../install/replacement.ts'
import { sampleOf } from '../install/served.ts'
import type { JobChange } from '../member/rehearse.ts'
import { type Repeat, withReplacementAdvice } from './replacement-advice.ts'
import { type RestoreOptions, withRestoredTree } from './restore.ts'
import { lossOnMembers, originNote, restoreRefusal } from './restore-checks.ts'
import { restoreParts } from './restore-parts.ts'
import { type RestoredTree, restoredTree } from './restored-tree.ts'
import { treeWithUnsavedData } from './unsaved-data.ts'

interface InstallRequest extends InstallOptions {
  readonly repeat: Repeat
  /** Throws if the restore would run without a prompt, and the user has not passed this name. */
  checkConfirmation(ensemble: string): void
}

/** Plans the restore, and passes it to `use`. Throws `usage` and `input.*`. */
export async function withInstalledRestore<T>(
  options: Omit<RestoreOptions, 'output'>,
  { repeat, checkConfirmation, ...install }: InstallRequest,
  use: (change: JobChange) => Promise<T>,
): Promise<T> {
  const { target, findings } = install.live
  const members = await openAllMembers(serverWork(target, install), options.acceptLoss)
  const { sites, refused } = members
  if (refused !== null) {
    const plan = emptyPlan('backup restore', { ensemble: target.ensemble })
    const attendance = { servers: target.servers, reachedIds: sites.map(idOfSite) }
    return use(refusedChange(plan, withReplacementAdvice(refused, attendance, repeat), findings))
  }

  // Building the tree takes long. Whether an interrupted restore needs a confirmation is known only afterwards.
  const needsConfirmation = sites.some(holdsData) && (await unfinishedJob(target)) === undefined
  if (needsConfirmation && target.ensemble !== null) checkConfirmation(target.ensemble)

  const destination = { target, findings, members, install }
  return withTreeForMembers(options, install, sites, use, (catalog, tree, request) =>
    planInstall(catalog, tree, destination, request),
  )
}

/** Like `withRestoredTree`, with the release of these members and with the transactions that only they have. */
export async function withTreeForMembers<T>(
  options: Omit<RestoreOptions, 'output'>,
  install: InstallOptions,
  sites: readonly MemberSite[],
  use: (change: JobChange) => Promise<T>,
  plan: (catalog: Catalog, tree: RestoredTree, request: RestoreOptions) => Promise<JobChange>,
): Promise<T> {
  const { target } = install.live
  const runningRelease = sites.flatMap(({ answer }) => releaseOf(answer?.version ?? '')?.name ?? [])[0]
  const release = options.zookeeper ?? runningRelease ?? target.zookeeper ?? undefined
  const scratch = await temporaryDirectory('zkops-restore-')
  const request = {
    ...options,
    zookeeper: release,
    output: join(scratch.directory, 'tree'),
    repository: { ...options.repository, listed: target.backup },
  }
  const buildTree = (catalog: Catalog) =>
    sites.some(holdsData) ? treeWithUnsavedData(catalog, request, install.live) : restoredTree(catalog, request)
  return withRestoredTree(request, use, (catalog, tree) => plan(catalog, tree, request), buildTree).finally(
    scratch.remove,
  )
}

/** The ensemble that receives the tree, and the options for stopping and starting its members. */
interface Destination extends Pick<FoundTarget, 'target' | 'findings'> {
  readonly members: Members
  readonly install: InstallOptions
}

async function planInstall(
  catalog: Catalog,
  restored: RestoredTree,
  { target, findings, members, install }: Destination,
  request: RestoreOptions,
): Promise<JobChange> {
  const { sites, membership } = members
  const { fetched, draft } = restored
  const isEnsemble = formsEnsemble(sites)
  const knownEpoch = isEnsemble ? highestEpoch(sites) : null
  const parts = restoreParts(catalog, restored, knownEpoch, request)
  const { base, notes, epoch } = parts

  const treeBytes = serializedSize(draft.content.tree)
  const work = serverWork(target, install, treeBytes)
  const storedMembership = await membershipIn(draft.content, work.signal)
  const originWarnings = originFindings(storedMembership, membership)
  const snapshotPath = join(request.output, 'version-2', draft.name)

  const replacement: Replacement = {
    kind: 'backup restore',
    key: [catalog.repository.id, fetched.timeline, base.zxid, request.sessions].join(' '),
    base: { ...base, ensemble: target.ensemble },
    tree: { acceptedEpoch: base.acceptedEpoch, sample: sampleOf(draft.content) },
    detail: draft.detail,
    loses: installLoss(parts, sites, originWarnings.length > 0),
    notes: [
      originNote(catalog.facts.positions, fetched.timeline, storedMembership),
      ...notes,
      ...draft.required.map((property) => `every server needs ${flagOf(property)}: ${property.why}`),
    ],
    findings: [...findings, ...fetched.findings, ...draft.findings, ...originWarnings],
    refused: draft.refused ?? epoch?.refused ?? firstMemberRefusal(sites, treeBytes, draft.required),
    stagedBytes: treeBytes,
    stage: (leasedSites) => writeAndUpload({ parts, snapshotPath, isEnsemble, membership }, leasedSites, work.signal),
    // These shell steps run on each member: they set its old data aside, and install the staged tree.
    put: () => ['enter_stage', 'set_aside', 'put_tree link_or_copy'],
  }
  return replaceData(members, replacement, work)
}

type RestoreParts = ReturnType<typeof restoreParts>

interface Upload {
  readonly parts: RestoreParts
  /** The local file to which `parts.write` writes the tree. */
  readonly snapshotPath: string
  readonly isEnsemble: boolean
  readonly membership: Members['membership']
}

/** Writes the snapshot on this machine, and stages it on each member. */
async function writeAndUpload(
  { parts, snapshotPath, isEnsemble, membership }: Upload,
  sites: readonly MemberSite[],
  signal: AbortSignal,
): Promise<void> {
  const { files, write } = parts
  const serverEntries = isEnsemble && membership !== null ? membership.text.split('\n') : []
  await write(serverEntries, [{ subdirectory: '', files: [] }])
  await onEach(sites, (site) => {
    const siteFiles = isEnsemble ? [...files, ...myidFileIfMissing(site)] : files
    return stageFiles(site, siteFiles, snapshotPath, signal)
  })
}

/** The loss of the restore itself, and of any data that it replaces on the members. */
export function installLoss(
  { loses, base }: RestoreParts,
  sites: readonly MemberSite[],
  hasOriginWarning: boolean,
): Loss {
  if (!sites.some(holdsData)) return loses
  const answers = sites.flatMap(({ answer }) => answer ?? [])
  return lossOnMembers(loses, base.zxid, answers, hasOriginWarning)
}

function firstMemberRefusal(
  sites: readonly MemberSite[],
  treeBytes: number,
  requiredProperties: readonly RequiredProperty[],
): Refusal | null {
  const refusals = sites.map((site) => restoreRefusal(site, treeBytes, requiredProperties))
  return refusals.find((refused) => refused !== null) ?? null
}

function myidFileIfMissing({ survey, executor }: MemberSite) {
  if (survey.dataDir?.myid !== undefined) return []
  return [{ name: 'myid', bytes: Buffer.from(`${executor.id}\n`) }]
}

const formsEnsemble = (sites: readonly MemberSite[]): boolean => sites.length > 1 || !runsStandalone(sites[0]!)

/** Decides by the configuration or, if that is unknown, by `acceptedEpoch`, which only ensemble members write. */
function runsStandalone({ executor, survey }: MemberSite): boolean {
  const nextStart = nextStartOf(executor.id, survey)
  const isConfigUnknown = typeof nextStart === 'string'
  return isConfigUnknown ? survey.files.acceptedEpoch?.status !== 'read' : !isEnsembleMember(nextStart.config)
}
