/*
 * config joiner:
 *
 * 1. The settings and the membership are read from one member's zoo.cfg or from all members' files. If running members
 *    are queried, the membership and settings that they report are authoritative (running.ts).
 * 2. Unsafe requests are refused (config/joiner/refuse.ts).
 * 3. The new files are derived from a member's files (config/joiner/joiner.ts) and checked with the parser model.
 * 4. The plan writes the files and lists the next steps.
 */

import { basename, dirname, join } from 'node:path'
import { createWriteChange, type Draft, diffOf, draftOf, type PlannedFiles } from '../../../change/files/write.ts'
import type { SiteFile } from '../../../change/install/site.ts'
import { readEnsemble } from '../../../config/ensemble.ts'
import { memberDefaults, serversOf } from '../../../config/inventory/from-config.ts'
import type { InventoryServer } from '../../../config/inventory/inventory.ts'
import { clientAddresses } from '../../../config/inventory/target.ts'
import { completeJoiner, type Joiner } from '../../../config/joiner/addresses.ts'
import { joinerFinding } from '../../../config/joiner/findings.ts'
import { hostFindings } from '../../../config/joiner/host-findings.ts'
import { type JoinerInputs, type JoinerPaths, joinerFiles, membershipLines } from '../../../config/joiner/joiner.ts'
import { type LiveSetting, refuseJoiners } from '../../../config/joiner/refuse.ts'
import { isOn, type Member, settingOf } from '../../../config/member.ts'
import type { Release } from '../../../config/release.ts'
import { SUPER_DIGEST_KEY } from '../../../config/super-digest.ts'
import type { LiveOptions, Target } from '../../../ensemble/inventory/target.ts'
import { type Refusal, refusedChange } from '../../../support/change.ts'
import { ZkopsError } from '../../../support/errors.ts'
import type { Finding } from '../../../support/finding.ts'
import { hostPort } from '../../../support/host-port.ts'
import { quoted } from '../../../support/shell-words.ts'
import { checkedPath } from '../generate/options.ts'
import type { Installer } from '../generate/service.ts'
import { releaseFor } from '../lint.ts'
import type { Listing } from './listing.ts'
import { type GeneratedJoiner, ownFiles, parserRefusal } from './member-files.ts'
import { nextSteps } from './next-steps.ts'
import type { Peer } from './peer.ts'
import type { RunningMembers } from './running.ts'
import {
  copiedTexts,
  DEFAULT_UNIT,
  homeText,
  installerOf,
  peerOf,
  serviceFindings,
  unitLike,
  unitOf,
} from './service.ts'
import { localSource, type Source } from './source.ts'

export interface JoinerOptions {
  readonly ids: readonly number[]
  /** The values of the server entries, in the order of `ids`. */
  readonly servers: readonly string[]
  /** A zoo.cfg, or a directory with one subdirectory per member. If undefined, running members are the source. */
  readonly from: string | undefined
  /** The running ensemble to compare the files with. */
  readonly live?: LiveOptions | undefined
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
  const { from, live, output } = options
  const zookeeperHome =
    options.zookeeperHome === undefined ? undefined : checkedPath('--zookeeper-home', options.zookeeperHome)
  const running = live === undefined ? undefined : await queryMembers(live, signal)
  const release = releaseFor(options.zookeeper ?? running?.zookeeper ?? undefined)
  const source = from === undefined ? await running!.source() : localSource(from)
  const sourceMember = source.members[0]!
  const listing = running === undefined ? undefined : await loadListing(running.target)
  const context = {
    source,
    release,
    present: running?.lines ?? membershipLines(sourceMember),
    live: running?.settings ?? [],
    listing,
  }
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

async function queryMembers(live: LiveOptions, signal: AbortSignal): Promise<RunningMembers> {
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

type PathOptions = Pick<JoinerOptions, 'confDir' | 'dataDir' | 'logDir' | 'adminPort'>

/** `present` has the entries of the current membership. */
interface JoinerContext extends Pick<JoinerInputs, 'release' | 'present'> {
  readonly source: Source
  /** The settings that the running members report. */
  readonly live: readonly LiveSetting[]
  /** The ensemble's entry in zkops.yaml, if it has one. */
  readonly listing: Listing | undefined
}

interface GeneratedJoiners {
  readonly generated: readonly GeneratedJoiner[]
  /** Empty after a refusal. */
  readonly installers: readonly Installer[]
  readonly refused: Refusal | undefined
  readonly findings: readonly Finding[]
}

/** Generates the files of servers that join together. */
export function generateJoiners(
  joiners: readonly Joiner[],
  options: PathOptions & Pick<JoinerOptions, 'output' | 'zookeeperHome'>,
  { source, release, present, live, listing }: JoinerContext,
): GeneratedJoiners {
  const { members, companions } = source
  const { output, zookeeperHome } = options
  const sourceMember = members[0]!
  const service = { source, zookeeperHome }
  const peer = peerOf(service)
  const commonInputs = {
    base: sourceMember,
    release,
    present,
    joiners,
    companions,
    hasOtherLauncher: peer !== undefined,
  }

  const generated = joiners.map((joiner): GeneratedJoiner => {
    const { host } = joiner.line.addresses[0]!
    const listedServer = listing?.serverAt(Number(joiner.id), host)
    const paths = pathsOf(host, options, listedServer, peer)
    const directory = joiners.length === 1 ? output : join(output, String(joiner.id))
    const lines = [...readEnsemble(present).servers.values(), ...joiners.map(({ line }) => line)]
    const sharesHost = lines.some((line) => line !== joiner.line && line.addresses[0]?.host === host)
    const listedUnit = listedServer === undefined ? undefined : unitOf(listedServer)
    const unit = listedUnit ?? freeUnitName(peer, joiner.id, paths.confDir, sharesHost)
    return { own: joiner, paths, directory, unit, sharesHost, files: joinerFiles(joiner, { ...commonInputs, paths }) }
  })

  const { paths } = generated[0]!
  // A joiner on a member's host needs its own dataDir, and the check takes any defined one as such. A dataDir that the
  // inventory only repeats from the copied member must not pass, so the check sees it as unset.
  const inheritsDataDir = options.dataDir === undefined && paths.dataDir === settingOf(sourceMember, 'dataDir')?.value
  const checkedInputs: JoinerInputs = {
    ...commonInputs,
    paths: inheritsDataDir ? { ...paths, dataDir: undefined } : paths,
  }
  const refused =
    refuseJoiners(checkedInputs, members, live) ??
    generated.flatMap((joiner) => parserRefusal(joiner.own.id, joiner.files, { paths: joiner.paths, release }) ?? [])[0]
  const installers = refused === undefined ? generated.map((joiner) => installerOf(joiner, service)) : []
  const findings = [
    ...(source.findings ?? []),
    ...ownFiles(sourceMember),
    ...reconfigFindings(sourceMember, release),
    ...joiners.flatMap(({ line }) => hostFindings(sourceMember, line, copiedTexts(service))),
    ...serviceFindings(service),
  ]
  return { generated, installers, refused, findings }
}

/** Flags take precedence over the inventory, and the inventory over the member that is copied. */
function pathsOf(
  host: string,
  options: PathOptions,
  listedServer: InventoryServer | undefined,
  peer: Peer | undefined,
): JoinerPaths {
  const config = listedServer?.config ?? peer?.config ?? '/etc/zookeeper/zoo.cfg'
  const listedSecurePort = listedServer?.clientHost === host ? listedServer.ports.secure : null
  return {
    confDir: options.confDir ?? dirname(config),
    configName: peer === undefined ? undefined : basename(config),
    dataDir: options.dataDir ?? listedServer?.dataDir ?? undefined,
    logDir: options.logDir ?? listedServer?.dataLogDir ?? undefined,
    adminPort: options.adminPort,
    securePort: listedSecurePort || undefined,
  }
}

/** Names the unit like the copied member's, unless another server on the same host would have that name. */
function freeUnitName(peer: Peer | undefined, id: bigint, confDir: string, sharesHost: boolean): string {
  const copiedName = unitLike(peer, id, confDir) ?? DEFAULT_UNIT
  const isTaken = sharesHost && copiedName === (peer?.unit ?? DEFAULT_UNIT)
  return isTaken ? `zookeeper-${id}.service` : copiedName
}

/** The flags with which `reconfig add` reaches the ensemble and logs in as its superuser. */
function reconfigAddFlags(sourceMember: Member, target: Target | undefined): string {
  const hasLogin = target?.auth != null || target?.sasl != null
  const login = hasLogin ? '' : superuserFlag(sourceMember)
  if (target !== undefined) return `${target.flags}${login}`
  const addresses = clientAddresses(serversOf(sourceMember.ensemble, memberDefaults(sourceMember)), false).map(hostPort)
  if (addresses.length === 0) return login
  return ` --connect ${quoted([...new Set(addresses)].join(','))}${login}`
}

function superuserFlag(member: Member): string {
  const userAndDigest = settingOf(member, SUPER_DIGEST_KEY)?.value ?? ''
  const user = /^([^:]+):/.exec(userAndDigest)?.[1]
  return user === undefined ? '' : ` --auth-user ${quoted(user)}`
}

/** The entry may start with `ID=` or `server.ID=`, as it does for reconfig add. */
const OPTIONAL_ID_AND_ENTRY = /^(?:(?:server\.)?(\d+)\s*=)?(.*)$/s

function joinersOf({ ids, servers }: JoinerOptions, sourceMember: Member): readonly Joiner[] {
  if (ids.length !== servers.length) {
    throw new ZkopsError('usage', `cannot pair ${ids.length} --id with ${servers.length} --server values`, {
      hint: "Pass one --server for each --id: --id 4 --server 'zk4:2888:3888;2181'.",
    })
  }
  if (new Set(ids).size < ids.length) throw new ZkopsError('usage', 'duplicate id in --id')
  return servers.map((text, i) => {
    const [, entryId, entry] = OPTIONAL_ID_AND_ENTRY.exec(text.trim())!
    if (entryId !== undefined && Number(entryId) !== ids[i]) {
      throw new ZkopsError('usage', `--server ${text} does not match --id ${ids[i]}`)
    }
    const joiner = completeJoiner(BigInt(ids[i]!), entry!.trim(), sourceMember)
    if (joiner !== undefined) return joiner
    throw new ZkopsError('usage', `invalid --server "${text}": expected a server entry`, {
      hint: "For example --server 'zk4:2888:3888:participant;2181'.",
    })
  })
}

function reconfigFindings(sourceMember: Member, release: Release): readonly Finding[] {
  if (isOn(sourceMember, 'reconfigEnabled', release)) return []
  const message = `reconfigEnabled is not true in ${sourceMember.file}`
  return [joinerFinding('joiner.reconfig-disabled', 'warning', message, { file: sourceMember.file })]
}
