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

import { join } from 'node:path'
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
import { ascending } from '../../support/bigint.ts'
import {
  type Change,
  emptyPlan,
  type Loss,
  makePlan,
  type PlanBase,
  refusedChange,
  reversibleStep,
  throwIfRefused,
  withNotes,
} from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import { distinctBy } from '../../support/group.ts'
import { listingOf } from '../config/joiner/listing.ts'
import { ownFiles } from '../config/joiner/member-files.ts'
import { copiedTexts } from '../config/joiner/service.ts'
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
import { readSurvivors, remoteOf, runningSurvivorRefusal, type Survivors, survivingServer } from './survivors.ts'

export interface RecoverOptions extends MembersOptions, ReadOptions {
  /** The survivors' data directories. */
  readonly directories: readonly string[]
  readonly config: string | undefined
  readonly logDirs: readonly string[] | undefined
  readonly truth: string | undefined
  readonly output: string
  readonly epoch: number | undefined
  readonly sessions: 'keep' | 'drop'
  readonly zookeeper: string | undefined
  readonly acceptLoss: boolean
  /** The survivors that are read through their `exec`. */
  readonly members?: MemberSelection | undefined
  /** Those may still run, because the plan stops them. */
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
    readonly bundle: string
    readonly accepted: bigint
  }
}

/** The mode of a new file, before the umask. */
const DEFAULT_FILE_MODE = 0o666

/** Only `install` makes the output optional. Throws `usage` and `input.*`. */
export async function prepareRecovery(
  request: RecoverRequest,
  install: InstallOptions | undefined,
): Promise<PlannedRecovery & { readonly typed: string }> {
  const { members, output = '' } = request
  const selection = install?.live ?? members
  const target = selection && (await findTarget(selection)).target
  if (install === undefined) return { ...(await planRecover({ ...request, output }, target)), typed: output }
  const { planInstalledRecovery } = await import('./install.ts')
  return { ...(await planInstalledRecovery(request, install)), typed: target!.ensemble! }
}

/** `target` is the survivors' ensemble. Throws `usage`, `input.*`. */
export async function planRecover(options: RecoverOptions, target?: Target): Promise<PlannedRecovery> {
  const locations = await resolveAllServerDirectories(options.directories, { ...options, isChange: true })
  const dataPaths = locations.filter((location) => !(options.stopsSurvivors && remoteOf(location)))
  const wanted = await requestedMembers(locations, options, target)
  const noPlan = emptyPlan('recover apply', { directories: options.directories }, 'No changes were made.')
  const running = await runningSurvivorRefusal(dataPaths)
  if (running !== null) return { change: refusedChange(noPlan, running), next: [] }
  const survivors = await readSurvivors(locations, options)
  const { truth } = survivors
  if (truth === null || survivors.refused !== null) {
    return { change: refusedChange(noPlan, survivors.refused!, survivors.findings), next: [] }
  }

  const zookeeper = options.zookeeper ?? wanted.zookeeper ?? undefined
  const tree = await restoreTree(truth.location, { ...options, zookeeper })
  const old = await oldMembers(tree.content, wanted.base.ensemble, survivors, options.signal)
  // /zookeeper/config was added in 3.5, so a tree without it is from 3.4.
  const release = releaseFor(zookeeper ?? (tree.content.tree.lookup('/zookeeper/config') ? undefined : '3.4'))
  const bundle = bundleId('recover apply')
  const { generated, refused: rejected } = generateMembers(wanted, release, options, tree.required, bundle)
  const epoch = raisedEpoch(survivors.knownEpoch, options.epoch)

  const plan = makePlan({
    kind: 'recover apply',
    base: baseOf(survivors, tree, release, old),
    steps: stepsOf(generated, tree, epoch.accepted, survivors.knownEpoch, options.output),
    loses: lossOf(tree, survivors, old),
    undo: `The surviving directories are not changed; ${removalOf(options.output)}.`,
  })
  const findings = [
    ...wanted.findings,
    ...survivors.findings,
    ...tree.findings,
    ...old.findings(tree.content.zxid, generated),
    ...settingsFindings(wanted, generated, options),
  ]
  const refused = tree.refused ?? epoch.refused ?? rejected
  if (refused !== null) return { change: refusedChange(plan, refused, findings), next: [] }

  const epochs = epochTextFiles(tree.content.zxid, epoch.accepted)
  const mode = wanted.source.mode ?? DEFAULT_FILE_MODE
  const directories = generated.map(({ own, installer: { files } }) => ({
    subdirectory: String(own.id),
    files: [...files.map((file) => (file.name === 'myid' ? file : { ...file, mode })), ...epochs],
  }))
  const members = [
    ...generated.map(({ own }) => `server.${own.id}=${own.value}`),
    ...wanted.groups.map(({ key, value }) => `${key}=${value}`),
  ]
  const writeTree = async (directory: string) => {
    const content = await withMembership(tree.content, members, directory)
    return writeRestored({ ...tree, content }, directories, { ...options, accessFrom: tree.content.sources })
  }
  const write = async () => {
    throwIfRefused(await runningSurvivorRefusal(dataPaths))
    const temporary = await temporaryDirectory('zkops-recover-')
    const writeChecks = await writeTree(temporary.directory).finally(temporary.remove)
    const { verified } = await checkFiles({ ...options, directory: options.output, zookeeper: release.name })
    return [tree.check, ...writeChecks, ...verified]
  }

  const planned = plannedRestore(tree.content, directories, options)
  const change = await directoryChange(withNotes(plan, requirementNotes(tree.required)), findings, planned, write)
  const recovery = { generated, members, tree, release, bundle, accepted: epoch.accepted, lost: old.lost }
  return { change, recovery, next: change.refused === null ? nextSteps(generated, old, options) : [] }
}

/** The new members that the flags or the inventory name, with the settings of the survivors at `locations`. */
async function requestedMembers(
  locations: readonly DataLocation[],
  options: RecoverOptions,
  target: Target | undefined,
): Promise<WantedMembers> {
  const servers = await Promise.all(locations.map((location) => survivingServer(location, options.signal)))
  const from = options.from ?? options.directories.find(isConfigName)
  const listed = target && { inventory: inventoryFile(target), ensemble: target.selector.ensemble }
  if (target?.source.kind === 'host' && options.servers.length === 0) {
    throw new ZkopsError('usage', 'specify the new members with --server: an address leads only to the old ones')
  }
  return wantedMembers({ ...options, from, ...listed }, servers.flat(), target && listingOf(target))
}

async function restoreTree(location: DataLocation, options: RecoverOptions): Promise<TreeDraft> {
  const { snapshots, logs } = location
  const opened = remoteOf(location) && (location as MemberLocation)
  const input = await openInput(
    { ...options, opened, location: snapshots, logDir: logs, config: undefined, mayLackLogs: true },
    'tree',
  )
  return draftTree({ ...options, ...input, zookeeper: options.zookeeper, until: {}, compression: 'none' })
}

function baseOf(survivors: Survivors, tree: TreeDraft, release: Release, old: OldMembers): PlanBase {
  return {
    truth: survivors.truth!.location.directory,
    why: survivors.why,
    zxid: tree.content.zxid,
    timeMs: tree.source.timeMs,
    zookeeper: release.line,
    survivors: survivors.directories.map(({ directory, myid, currentEpoch, acceptedEpoch, lastZxid }) => {
      return { directory, myid, currentEpoch, acceptedEpoch, lastZxid }
    }),
    lost: old.lost,
    snapshot: tree.source.snapshot,
    logs: tree.source.logs,
    proof: tree.proof,
  }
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

function stepsOf(
  generated: readonly GeneratedMember[],
  tree: TreeDraft,
  accepted: bigint,
  known: bigint,
  output: string,
) {
  return [
    ...generated.map(({ own }, i) => {
      const target = join(output, String(own.id), 'version-2', tree.name)
      return reversibleStep('write', target, i === 0 ? tree.detail : 'identical copy')
    }),
    reversibleStep(
      'raise epoch',
      join(output, '*', 'version-2/acceptedEpoch'),
      `${accepted}: the highest epoch known to the survivors is ${known}, and no lost member can have reached the new one`,
    ),
    ...generated.map(({ own, installer: { files } }) => {
      const names = files.map(({ name }) => name).join(', ')
      return reversibleStep('configure', join(output, String(own.id)), `server.${own.id}=${own.value} (${names})`)
    }),
  ]
}

/** The known loss. Unless a majority survived, an unknown number of transactions after the last zxid is lost too. */
function lossOf({ loses, content }: TreeDraft, { droppedRanges }: Survivors, { majority }: OldMembers): Loss {
  // Two survivors may have the same range.
  const runs = distinctBy(droppedRanges, (run) => `${run.fromZxid} ${run.toZxid}`)
  const txns = runs.reduce((sum, { records }) => sum + records, loses.txns)
  const firstZxids = runs.map(({ fromZxid }) => fromZxid)
  const lastZxids = runs.map(({ toZxid }) => toZxid)
  if (loses.firstZxid !== null) {
    firstZxids.push(loses.firstZxid)
    lastZxids.push(loses.lastZxid!)
  }
  if (!majority) firstZxids.push(content.zxid + 1n)
  return {
    ...loses,
    txns,
    firstZxid: firstZxids.sort(ascending)[0] ?? null,
    lastZxid: majority ? (lastZxids.sort(ascending).at(-1) ?? null) : null,
  }
}
