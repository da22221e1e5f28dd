/*
 * config joiner:
 *
 * 1. The settings and the membership are read from one member's zoo.cfg or from all members' files. If running members
 *    are queried, the membership and settings that they report are authoritative (running.ts).
 * 2. Unsafe requests are refused (config/joiner/refuse.ts).
 * 3. The new files are derived from a member's files (config/joiner/joiner.ts) and checked with the parser model.
 * 4. The plan writes the files and lists the next steps.
 */

import { join } from 'node:path'
import { createWriteChange, type Draft, diffOf, draftOf, type PlannedFiles } from '../../../change/files/write.ts'
import type { SiteFile } from '../../../change/install/stage.ts'
import { memberDefaults, serversOf } from '../../../config/inventory/from-config.ts'
import { clientAddresses, selectingFlags } from '../../../config/inventory/target.ts'
import { membershipLines } from '../../../config/joiner/joiner.ts'
import { type Member, settingOf } from '../../../config/member.ts'
import { releaseFor } from '../../../config/release.ts'
import { SUPER_DIGEST_KEY } from '../../../config/super-digest.ts'
import type { FoundTarget, Target } from '../../../ensemble/inventory/target.ts'
import { refusedChange } from '../../../support/change.ts'
import { hostPort } from '../../../support/host-port.ts'
import { quoted } from '../../../support/shell-words.ts'
import { checkedPath } from '../generate/options.ts'
import { generateJoiners, type JoinerContext } from './generate-joiners.ts'
import type { Listing } from './listing.ts'
import { nextSteps } from './next-steps.ts'
import { joinersOf } from './parse-joiners.ts'
import type { RunningMembers } from './running.ts'
import { homeText } from './service-source.ts'
import { localSource, type Source } from './source.ts'

export interface JoinerOptions {
  readonly ids: readonly number[]
  /** The values of the server entries, in the order of `ids`. */
  readonly servers: readonly string[]
  /** A zoo.cfg, or a directory with one subdirectory per member. If undefined, running members are the source. */
  readonly from: string | undefined
  /** The running ensemble to compare the files with. */
  readonly live?: FoundTarget | undefined
  readonly zookeeper: string | undefined
  readonly output: string
  /** Defaults to the directory of `config` in the inventory, or else to that of the members, or to /etc/zookeeper. */
  readonly confDir: string | undefined
  readonly dataDir: string | undefined
  readonly logDir: string | undefined
  readonly adminPort: number | undefined
  /** If undefined, the unit is copied from an existing member, or else runs /opt/zookeeper. */
  readonly zookeeperHome?: string | undefined
  /** Leaves zkops.yaml unchanged. */
  readonly keepInventory?: boolean
}

export interface PlannedJoiner extends PlannedFiles {
  /** The steps that deploy the files, in order. */
  readonly next: readonly string[]
}

/** Throws `usage`, `input.*`, `server.refused` when no running member answers. */
export async function planJoiner(options: JoinerOptions, signal: AbortSignal): Promise<PlannedJoiner> {
  const { live, output } = options
  const zookeeperHome =
    options.zookeeperHome === undefined ? undefined : checkedPath('--zookeeper-home', options.zookeeperHome)
  const running = live === undefined ? undefined : await queryMembers(live, signal)
  const context = await readContext(options, running)
  const { source, release, listing } = context
  const sourceMember = source.members[0]!

  const joiners = joinersOf(options, sourceMember)
  const { generated, installers, refused, findings } = generateJoiners(joiners, { ...options, zookeeperHome }, context)

  const inventory = refused === undefined ? listing?.update(generated, options.keepInventory !== true) : undefined
  const drafts = [
    ...generated.flatMap(({ files, directory }, i) => draftsOf(installers[i]?.files ?? files, directory, source)),
    ...(inventory?.drafts ?? []),
  ]
  const origin = {
    from: sourceMember.file,
    zookeeper: release.line,
    joining: joiners.map(({ id, value }) => `server.${id}=${value}`),
  }
  // If the inventory is changed too, removing the output directory is not a complete undo.
  const root = inventory?.drafts.length ? '.' : output
  const change = createWriteChange('config joiner', drafts, origin, root, [...(running?.findings ?? []), ...findings])
  if (refused !== undefined) {
    return { change: refusedChange(change.plan, refused, change.findings), diffs: [], next: [] }
  }

  const stepContext = {
    flags: reconfigAddFlags(sourceMember, running?.target),
    listed: inventory?.ids ?? [],
    home: homeText({ source, zookeeperHome }),
  }
  return { change, diffs: drafts.flatMap(diffOf), next: generated.flatMap((joiner) => nextSteps(joiner, stepContext)) }
}

/** Reads what the new servers must match. Either `from` or `running` is defined. */
async function readContext(
  { from, zookeeper }: JoinerOptions,
  running: RunningMembers | undefined,
): Promise<JoinerContext> {
  const release = releaseFor(zookeeper ?? running?.zookeeper ?? undefined)
  const source = from === undefined ? await running!.source() : localSource(from)
  if (running === undefined) {
    return { source, release, present: membershipLines(source.members[0]!), live: [], listing: undefined }
  }
  return { source, release, present: running.lines, live: running.settings, listing: await loadListing(running.target) }
}

async function queryMembers(live: FoundTarget, signal: AbortSignal): Promise<RunningMembers> {
  const { runningMembers } = await import('./running.ts')
  return runningMembers(live, signal)
}

async function loadListing(target: Target): Promise<Listing | undefined> {
  const { listingOf } = await import('./listing.ts')
  return listingOf(target)
}

function draftsOf(files: readonly SiteFile[], directory: string, source: Source): readonly Draft[] {
  return files.flatMap(({ name, bytes }) => {
    // The copied files may contain secrets and get the source's mode. The install script gets the default.
    const mode = name === 'install.sh' ? undefined : source.mode
    return draftOf(join(directory, name), Buffer.from(bytes), mode) ?? []
  })
}

/** The flags with which `reconfig add` reaches the ensemble and logs in as its superuser. */
function reconfigAddFlags(sourceMember: Member, target: Target | undefined): string {
  const hasLogin = target?.auth != null || target?.sasl != null
  const login = hasLogin ? '' : superuserFlag(sourceMember)
  if (target !== undefined) return selectingFlags(target) + login
  const addresses = clientAddresses(serversOf(sourceMember.ensemble, memberDefaults(sourceMember)), false).map(hostPort)
  if (addresses.length === 0) return login
  return ` --connect ${quoted([...new Set(addresses)].join(','))}${login}`
}

function superuserFlag(member: Member): string {
  const userAndDigest = settingOf(member, SUPER_DIGEST_KEY)?.value ?? ''
  const user = /^([^:]+):/.exec(userAndDigest)?.[1]
  return user === undefined ? '' : ` --auth-user ${quoted(user)}`
}
