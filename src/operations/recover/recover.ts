/*
 * `recover plan` and `recover apply`: after a permanent quorum loss, builds new members from a survivor's data.
 *
 * 1. No survivor may be running. The authoritative one is chosen as in `data compare` (survivors.ts).
 * 2. Its tree is restored as in `snapshot build`, verifying every digest. Its /zookeeper/config lists the old members,
 *    which shows which were lost and whether writes may have been lost with them.
 * 3. The epoch is raised above any that a lost member can have had (member-texts.ts), and the new members get a
 *    survivor's settings (members.ts).
 * 4. The tree gets the new server list. The output is written atomically to one new directory, and checked as servers
 *    will load it (check-files.ts).
 *
 * The surviving directories are only read.
 */

import { bundleId } from '../../change/files/undo-bundle.ts'
import { inventoryFile } from '../../change/install/inventory.ts'
import type { Target } from '../../config/inventory/target.ts'
import { hostFindings } from '../../config/joiner/host-findings.ts'
import type { Release } from '../../config/release.ts'
import { directoryChange, removalOf } from '../../datadir/directory-change.ts'
import { isConfigName } from '../../datadir/names.ts'
import type { ReadOptions } from '../../datadir/read/read-logs.ts'
import type { DataLocation } from '../../datadir/resolve/input.ts'
import { epochTextFiles, raisedEpoch } from '../../datadir/write/member-texts.ts'
import { plannedRestore, writeRestored } from '../../datadir/write/restored.ts'
import { requirementNotes } from '../../datadir/write/server-needs.ts'
import { withMembership } from '../../datadir/write/stored-membership.ts'
import { findTarget } from '../../ensemble/inventory/target.ts'
import { resolveAllServerDirectories } from '../../input/directories.ts'
import type { MemberLocation } from '../../input/member/open.ts'
import { type MemberSelection, openInput } from '../../input/open.ts'
import { temporaryDirectory } from '../../io/temporary-directory.ts'
import { type Change, emptyPlan, makePlan, refusedChange, throwIfRefused, withNotes } from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import { listingOf } from '../config/joiner/listing.ts'
import { ownFiles } from '../config/joiner/member-files.ts'
import { copiedTexts } from '../config/joiner/service-source.ts'
import { releaseFor } from '../config/lint.ts'
import type { InstallOptions } from '../install/hosts.ts'
import { draftTree, type TreeDraft } from '../snapshot/build/draft.ts'
import { checkFiles } from './check-files.ts'
import {
  type GeneratedMember,
  generateMembers,
  type MembersOptions,
  type WantedMembers,
  wantedMembers,
} from './members.ts'
import { nextSteps } from './next-steps.ts'
import { type OldMembers, oldMembers, plainSettings } from './old-members.ts'
import { baseOf, lossOf, stepsOf } from './plan.ts'
import { readSurvivors, remoteOf, runningSurvivorRefusal, survivingServer } from './survivors.ts'

export interface RecoverOptions extends MembersOptions, ReadOptions {
  /** The survivors' data directories. */
  readonly directories: readonly string[]
  readonly config: string | undefined
  readonly logDirs: readonly string[] | undefined
  /** The value of --truth: the survivor to recover from, in place of the automatic choice. */
  readonly truth: string | undefined
  readonly output: string
  readonly epoch: number | undefined
  readonly sessions: 'keep' | 'drop'
  readonly zookeeper: string | undefined
  readonly acceptLoss: boolean
  /** The survivors that are read through their `exec`. */
  readonly members?: MemberSelection | undefined
  /** The survivors in `members` may still run, because the plan stops them. */
  readonly stopsSurvivors?: boolean
}

export type RecoverRequest = Omit<RecoverOptions, 'output'> & { readonly output: string | undefined }

export interface PlannedRecovery {
  readonly change: Change
  /** The operator's next steps, in order. */
  readonly next: readonly string[]
  /** What --install deploys. */
  readonly recovery?: Pick<OldMembers, 'lost'> & {
    readonly generated: readonly GeneratedMember[]
    /** The entries of the new server list. */
    readonly members: readonly string[]
    readonly tree: TreeDraft
    readonly release: Release
    /** The id of the undo bundle of install.sh. */
    readonly bundle: string
    /** The raised acceptedEpoch. */
    readonly accepted: bigint
  }
}

/** The mode of a new file, before the umask. */
const DEFAULT_FILE_MODE = 0o666

/**
 * Only `install` makes the output optional. `typed` is what the operator must type to confirm: the output directory or,
 * with `install`, the name of the ensemble. Throws `usage` and `input.*`.
 */
export async function prepareRecovery(
  request: RecoverRequest,
  install: InstallOptions | undefined,
): Promise<PlannedRecovery & { readonly typed: string }> {
  const { members, output = '' } = request
  const selection = install?.live ?? members
  const target = selection === undefined ? undefined : (await findTarget(selection)).target
  if (install === undefined) return { ...(await planRecover({ ...request, output }, target)), typed: output }
  const { planInstalledRecovery } = await import('./install.ts')
  return { ...(await planInstalledRecovery(request, install)), typed: target!.ensemble! }
}

/** `target` is the survivors' ensemble. Throws `usage`, `input.*`. */
export async function planRecover(options: RecoverOptions, target?: Target): Promise<PlannedRecovery> {
  const locations = await resolveAllServerDirectories(options.directories, { ...options, isChange: true })
  // The plan can stop only the survivors that it reaches through `exec`. Local ones must already be stopped.
  const mustBeStopped = options.stopsSurvivors ? locations.filter((location) => !remoteOf(location)) : locations
  const wanted = await requestedMembers(locations, options, target)
  const noPlan = emptyPlan('recover apply', { directories: options.directories }, 'No changes were made.')
  const runningRefusal = await runningSurvivorRefusal(mustBeStopped)
  if (runningRefusal !== null) return { change: refusedChange(noPlan, runningRefusal), next: [] }
  const survivors = await readSurvivors(locations, options)
  const { truth } = survivors
  if (truth === null || survivors.refused !== null) {
    return { change: refusedChange(noPlan, survivors.refused!, survivors.findings), next: [] }
  }

  const zookeeper = options.zookeeper ?? wanted.zookeeper ?? undefined
  const tree = await restoreTree(truth.location, { ...options, zookeeper })
  const oldEnsemble = await oldMembers(tree.content, wanted.base.ensemble, survivors, options.signal)
  const release = releaseFor(zookeeper ?? impliedRelease(tree))
  const bundle = bundleId('recover apply')
  const { generated, refused: configRefusal } = generateMembers(wanted, release, options, tree.required, bundle)
  const epoch = raisedEpoch(survivors.knownEpoch, options.epoch)

  const plan = makePlan({
    kind: 'recover apply',
    base: baseOf(survivors, tree, release, oldEnsemble),
    steps: stepsOf(generated, tree, epoch.accepted, survivors.knownEpoch, options.output),
    loses: lossOf(tree, survivors, oldEnsemble),
    undo: `The surviving directories are not changed; ${removalOf(options.output)}.`,
  })
  const findings = [
    ...wanted.findings,
    ...survivors.findings,
    ...tree.findings,
    ...oldEnsemble.findings(tree.content.zxid, generated),
    ...settingsFindings(wanted, generated, options),
  ]
  const refused = tree.refused ?? epoch.refused ?? configRefusal
  if (refused !== null) return { change: refusedChange(plan, refused, findings), next: [] }

  const directories = memberDirectories(generated, tree, epoch.accepted, wanted.source.mode ?? DEFAULT_FILE_MODE)
  const members = [
    ...generated.map(({ own }) => `server.${own.id}=${own.value}`),
    ...wanted.groups.map(({ key, value }) => `${key}=${value}`),
  ]
  const writeTree = async (directory: string) => {
    const content = await withMembership(tree.content, members, directory)
    return writeRestored({ ...tree, content }, directories, { ...options, accessFrom: tree.content.sources })
  }
  const write = async () => {
    // A survivor may have been started since the plan was made.
    throwIfRefused(await runningSurvivorRefusal(mustBeStopped))
    const temporary = await temporaryDirectory('zkops-recover-')
    const writeChecks = await writeTree(temporary.directory).finally(temporary.remove)
    const { verified } = await checkFiles({ ...options, directory: options.output, zookeeper: release.name })
    return [tree.check, ...writeChecks, ...verified]
  }

  const planned = plannedRestore(tree.content, directories, options)
  const change = await directoryChange(withNotes(plan, requirementNotes(tree.required)), findings, planned, write)
  const recovery = { generated, members, tree, release, bundle, accepted: epoch.accepted, lost: oldEnsemble.lost }
  return { change, recovery, next: change.refused === null ? nextSteps(generated, oldEnsemble, options) : [] }
}

/** The files of each member besides its snapshot. `mode` applies to the configuration files, which may contain secrets. */
function memberDirectories(
  generated: readonly GeneratedMember[],
  tree: TreeDraft,
  acceptedEpoch: bigint,
  mode: number,
) {
  const epochFiles = epochTextFiles(tree.content.zxid, acceptedEpoch)
  return generated.map(({ own, installer }) => {
    const configFiles = installer.files.map((file) => (file.name === 'myid' ? file : { ...file, mode }))
    return { subdirectory: String(own.id), files: [...configFiles, ...epochFiles] }
  })
}

/** /zookeeper/config was added in 3.5, so a tree without it is from 3.4. */
function impliedRelease({ content }: TreeDraft): string | undefined {
  return content.tree.lookup('/zookeeper/config') ? undefined : '3.4'
}

/** The new members that the flags or the inventory name, with the settings of the survivors at `locations`. */
async function requestedMembers(
  locations: readonly DataLocation[],
  options: RecoverOptions,
  target: Target | undefined,
): Promise<WantedMembers> {
  const servers = await Promise.all(locations.map((location) => survivingServer(location, options.signal)))
  const from = options.from ?? options.directories.find(isConfigName)
  if (target === undefined) return wantedMembers({ ...options, from }, servers.flat())

  const inventoryOptions = { inventory: inventoryFile(target), ensemble: target.selector.ensemble }
  if (target.source.kind === 'host' && options.servers.length === 0) {
    throw new ZkopsError('usage', 'specify the new members with --server: an address leads only to the old ones')
  }
  return wantedMembers({ ...options, from, ...inventoryOptions }, servers.flat(), listingOf(target))
}

async function restoreTree(location: DataLocation, options: RecoverOptions): Promise<TreeDraft> {
  const { snapshots, logs } = location
  const opened = remoteOf(location) === undefined ? undefined : (location as MemberLocation)
  const input = await openInput(
    { ...options, opened, location: snapshots, logDir: logs, config: undefined, mayLackLogs: true },
    'tree',
  )
  return draftTree({ ...options, ...input, zookeeper: options.zookeeper, until: {}, compression: 'none' })
}

/** Reports the copied settings that may not suit the new hosts. */
function settingsFindings(
  wanted: WantedMembers,
  generated: readonly GeneratedMember[],
  options: RecoverOptions,
): readonly Finding[] {
  const copied = copiedTexts({ source: wanted.source, zookeeperHome: options.zookeeperHome })
  const general = wanted.plain ? [plainSettings()] : ownFiles(wanted.base)
  const onNewHosts = generated.filter(({ survivor }) => survivor === undefined)
  return [...general, ...onNewHosts.flatMap(({ own }) => hostFindings(wanted.base, own.line, copied))]
}
