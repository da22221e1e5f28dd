/*
 * `recover plan` and `recover apply`: after a permanent quorum loss, builds new members from a survivor's data.
 *
 * 1. No survivor may be running. The authoritative one is chosen as in `data compare` (survivors.ts).
 * 2. Its tree is restored as in `snapshot build`, verifying every digest. Its /zookeeper/config lists the old members,
 *    which shows which were lost and whether writes may have been lost with them.
 * 3. The epoch is raised above any that a lost member can have had (member-texts.ts), and the new members get a
 *    survivor's settings (generate.ts).
 * 4. The tree gets the new server list. The output is written atomically to one new directory, and checked as servers
 *    will load it (check-files.ts).
 *
 * The surviving directories are only read.
 */

import { inventoryFile } from '../../change/install/inventory.ts'
import type { Target } from '../../config/inventory/target.ts'
import { directoryChange } from '../../datadir/directory-change.ts'
import { isConfigName } from '../../datadir/names.ts'
import type { DataLocation } from '../../datadir/resolve/input.ts'
import { epochTextFiles } from '../../datadir/write/member-texts.ts'
import { plannedRestore, writeRestored } from '../../datadir/write/restored.ts'
import { requirementNotes } from '../../datadir/write/server-needs.ts'
import { withMembership } from '../../datadir/write/stored-membership.ts'
import { resolveAllServerDirectories } from '../../input/directories.ts'
import { temporaryDirectory } from '../../io/temporary-directory.ts'
import { type Change, type Check, emptyPlan, refusedChange, throwIfRefused, withNotes } from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'
import { listingOf } from '../config/joiner/listing.ts'
import type { InstallOptions } from '../install/hosts.ts'
import type { TreeDraft } from '../snapshot/build/draft.ts'
import { checkFiles } from './check-files.ts'
import { draftRecovery, type Recovery } from './draft.ts'
import type { GeneratedMember } from './generate.ts'
import { type WantedMembers, wantedMembers } from './members.ts'
import { nextSteps } from './next-steps.ts'
import type { RecoverOptions, RecoverRequest } from './options.ts'
import { remoteOf, survivingServer } from './remote-survivor.ts'
import { readSurvivors, runningSurvivorRefusal } from './survivors.ts'

export interface PlannedRecovery {
  readonly change: Change
  /** The operator's next steps, in order. */
  readonly next: readonly string[]
  /** What --install deploys. */
  readonly recovery?: Recovery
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
  const target = (install?.live ?? (await members?.target.live()))?.target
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

  const { plan, findings, refused, recovery, oldEnsemble } = await draftRecovery(
    truth.location,
    survivors,
    wanted,
    options,
  )
  if (refused !== null) return { change: refusedChange(plan, refused, findings), next: [] }

  const { generated, tree, accepted } = recovery
  const directories = memberDirectories(generated, tree, accepted, wanted.source.mode ?? DEFAULT_FILE_MODE)
  const write = async () => {
    // A survivor may have been started since the plan was made.
    throwIfRefused(await runningSurvivorRefusal(mustBeStopped))
    return writeAndVerify(recovery, directories, options)
  }

  const planned = plannedRestore(tree.content, directories, options)
  const change = await directoryChange(withNotes(plan, requirementNotes(tree.required)), findings, planned, write)
  return { change, recovery, next: change.refused === null ? nextSteps(generated, oldEnsemble, options) : [] }
}

async function writeAndVerify(
  { tree, members, release }: Recovery,
  directories: ReturnType<typeof memberDirectories>,
  options: RecoverOptions,
): Promise<readonly Check[]> {
  await using temporary = await temporaryDirectory('zkops-recover-')
  const content = await withMembership(tree.content, members, temporary.directory)
  const writeChecks = await writeRestored({ ...tree, content }, directories, options)
  const { verified } = await checkFiles({ ...options, directory: options.output, zookeeper: release.name })
  return [tree.check, ...writeChecks, ...verified]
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
