/* `backup restore --install`: puts the restored tree on the members of an ensemble. */

import { join } from 'node:path'
import type { Catalog } from '../../backup/catalog.ts'
import { findTargetToChange } from '../../change/ensemble/maintenance.ts'
import { onEach } from '../../change/install/site.ts'
import { ENTER_STAGE, stageFiles } from '../../change/install/stage.ts'
import { releaseOf } from '../../config/release.ts'
import { isEnsembleMember } from '../../config/topology.ts'
import { flagOf, type RequiredProperty } from '../../datadir/write/server-needs.ts'
import { serializedSize } from '../../datadir/write/tree-bytes.ts'
import type { FoundTarget } from '../../ensemble/inventory/target.ts'
import { nextStartOf } from '../../ensemble/preflight/next-start.ts'
import { temporaryDirectory } from '../../io/temporary-directory.ts'
import { emptyPlan, type Refusal, refusedChange } from '../../support/change.ts'
import { type InstallOptions, serverWork } from '../install/hosts.ts'
import { holdsData, type MemberSite } from '../install/member-site.ts'
import { highestEpoch, type Members, openAllMembers } from '../install/members.ts'
import { replaceData } from '../install/replace-data.ts'
import type { Replacement } from '../install/replacement.ts'
import { sampleOf } from '../install/served.ts'
import type { JobChange } from '../member/rehearse.ts'
import { membershipIn } from '../recover/old-members.ts'
import { type RestoreOptions, withRestoredTree } from './restore.ts'
import { lossOnMembers, originFindings, originNote, restoreRefusal } from './restore-checks.ts'
import { restoreParts } from './restore-parts.ts'
import type { RestoredTree } from './restored-tree.ts'

/** Plans the restore, and passes it to `use`. Throws `usage` and `input.*`. */
export async function withInstalledRestore<T>(
  options: Omit<RestoreOptions, 'output'>,
  install: InstallOptions,
  use: (change: JobChange) => Promise<T>,
): Promise<T> {
  const { target, findings } = await findTargetToChange(install.live)
  const members = await openAllMembers(serverWork(target, install), options.acceptLoss)
  const { sites, refused } = members
  if (refused !== null) {
    return use(refusedChange(emptyPlan('backup restore', { ensemble: target.ensemble }), refused, findings))
  }

  const runningRelease = sites.flatMap(({ answer }) => releaseOf(answer?.version ?? '')?.name ?? [])[0]
  const release = options.zookeeper ?? runningRelease ?? target.zookeeper ?? undefined
  const scratch = await temporaryDirectory('zkops-restore-')
  const request = {
    ...options,
    zookeeper: release,
    output: join(scratch.directory, 'tree'),
    repository: { ...options.repository, ensemble: target.selector.ensemble },
  }
  const destination = { target, findings, members, install }
  const plan = (catalog: Catalog, tree: RestoredTree) => planInstall(catalog, tree, destination, request)
  return withRestoredTree(request, use, plan).finally(scratch.remove)
}

/** The ensemble that receives the tree, and the options for stopping and starting its members. */
interface Destination extends Pick<FoundTarget, 'target' | 'findings'> {
  readonly members: Members
  readonly install: InstallOptions
}

async function planInstall(
  catalog: Catalog,
  restoredTree: RestoredTree,
  { target, findings, members, install }: Destination,
  request: RestoreOptions,
): Promise<JobChange> {
  const { sites, membership } = members
  const { fetched, draft } = restoredTree
  const isEnsemble = sites.length > 1 || !runsStandalone(sites[0]!)
  const knownEpoch = isEnsemble ? highestEpoch(sites) : null
  const { base, loses, files, notes, epoch, write } = restoreParts(catalog, restoredTree, knownEpoch, request)
  const treeBytes = serializedSize(draft.content.tree)
  const work = serverWork(target, install, treeBytes)
  const storedMembership = await membershipIn(draft.content, work.signal)
  const originWarnings = originFindings(storedMembership, membership)
  const answers = sites.flatMap(({ answer }) => answer ?? [])

  const writeAndUpload: Replacement['stage'] = async (leasedSites) => {
    const serverEntries = isEnsemble && membership !== null ? membership.text.split('\n') : []
    await write(serverEntries, [{ subdirectory: '', files: [] }])
    const snapshotPath = join(request.output, 'version-2', draft.name)
    await onEach(leasedSites, (site) => {
      const siteFiles = isEnsemble ? [...files, ...myidFileIfMissing(site)] : files
      return stageFiles(site, siteFiles, snapshotPath, work.signal)
    })
  }

  const replacement: Replacement = {
    kind: 'backup restore',
    key: [catalog.repository.id, fetched.timeline, base.zxid, request.sessions].join(' '),
    base: { ...base, ensemble: target.ensemble },
    tree: { acceptedEpoch: base.acceptedEpoch, sample: sampleOf(draft.content) },
    detail: draft.detail,
    loses: sites.some(holdsData) ? lossOnMembers(loses, base.zxid, answers, originWarnings.length > 0) : loses,
    notes: [
      originNote(catalog.facts.positions, fetched.timeline, storedMembership),
      ...notes,
      ...draft.required.map((property) => `every server needs ${flagOf(property)}: ${property.why}`),
    ],
    findings: [...findings, ...fetched.findings, ...draft.findings, ...originWarnings],
    refused: draft.refused ?? epoch?.refused ?? firstMemberRefusal(sites, treeBytes, draft.required),
    stagedBytes: treeBytes,
    stage: writeAndUpload,
    // These shell steps run on each member: they set its old data aside, and install the staged tree.
    put: () => [ENTER_STAGE, 'set_aside', 'put_tree link_or_copy'],
  }
  return replaceData(members, replacement, work)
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

/** Decides by the configuration or, if that is unknown, by `acceptedEpoch`, which only ensemble members write. */
function runsStandalone({ executor, survey }: MemberSite): boolean {
  const nextStart = nextStartOf(executor.id, survey)
  const isConfigUnknown = typeof nextStart === 'string'
  return isConfigUnknown ? survey.files.acceptedEpoch?.status !== 'read' : !isEnsembleMember(nextStart.config)
}
