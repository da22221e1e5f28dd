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
  const running = live === undefined ? undefined : await (await import('./running.ts')).runningMembers(live, signal)
  const release = releaseFor(options.zookeeper ?? running?.zookeeper ?? undefined)
  const source = from === undefined ? await running!.source() : localSource(from)
  const base = source.members[0]!
  const listing = running && (await import('./listing.ts')).listingOf(running.target)
  const context = {
    source,
    release,
    present: running?.lines ?? membershipLines(base),
    live: running?.settings ?? [],
    listing,
  }
  const joiners = joinersOf(options, base)
  const { generated, installers, refused, findings } = generateJoiners(joiners, { ...options, zookeeperHome }, context)

  const inventory = refused === undefined ? listing?.update(generated, options.keepInventory !== true) : undefined
  const drafts = [
    ...generated.flatMap(({ files, directory }, i) => draftsOf(installers[i]?.files ?? files, directory, source)),
    ...(inventory?.drafts ?? []),
  ]
  const origin = {
    from: base.file,
    zookeeper: release.line,
    joining: joiners.map(({ id, value }) => `server.${id}=${value}`),
  }
  // If the inventory is changed too, removing the output directory is not a complete undo.
  const root = inventory?.drafts.length ? '.' : output
  const change = createWriteChange('config joiner', drafts, origin, root, [...(running?.findings ?? []), ...findings])
  if (refused !== undefined) {
    return { change: refusedChange(change.plan, refused, change.findings), diffs: [], next: [] }
  }

  const steps = {
    flags: addFlags(base, running?.target),
    listed: inventory?.ids ?? [],
    home: homeText({ source, zookeeperHome }),
  }
  return { change, diffs: drafts.flatMap(diffOf), next: generated.flatMap((joiner) => nextSteps(joiner, steps)) }
}

function draftsOf(files: readonly SiteFile[], directory: string, source: Source): readonly Draft[] {
  return files.flatMap(({ name, bytes }) => {
    const mode = name === 'install.sh' ? undefined : source.mode
    return draftOf(join(directory, name), Buffer.from(bytes), mode) ?? []
  })
}

type PathOptions = Pick<JoinerOptions, 'confDir' | 'dataDir' | 'logDir' | 'adminPort'>

interface JoinerContext extends Pick<JoinerInputs, 'release' | 'present'> {
  readonly source: Source
  readonly live: readonly LiveSetting[]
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
  const base = members[0]!
  const service = { source, zookeeperHome }
  const peer = peerOf(service)
  const shared = { base, release, present, joiners, companions, hasOtherLauncher: peer !== undefined }

  const generated = joiners.map((own): GeneratedJoiner => {
    const { host } = own.line.addresses[0]!
    const listed = listing?.serverAt(Number(own.id), host)
    const paths = pathsOf(host, options, listed, peer)
    const directory = joiners.length === 1 ? output : join(output, String(own.id))
    const lines = [...readEnsemble(present).servers.values(), ...joiners.map(({ line }) => line)]
    const sharesHost = lines.some((line) => line !== own.line && line.addresses[0]?.host === host)
    const unit = (listed && unitOf(listed)) ?? freeUnitName(peer, own.id, paths.confDir, sharesHost)
    return { own, paths, directory, unit, sharesHost, files: joinerFiles(own, { ...shared, paths }) }
  })

  const { paths } = generated[0]!
  const inherited = options.dataDir === undefined && paths.dataDir === settingOf(base, 'dataDir')?.value
  const inputs: JoinerInputs = { ...shared, paths: inherited ? { ...paths, dataDir: undefined } : paths }
  const refused =
    refuseJoiners(inputs, members, live) ??
    generated.flatMap((joiner) => parserRefusal(joiner.own.id, joiner.files, { paths: joiner.paths, release }) ?? [])[0]
  const installers = refused === undefined ? generated.map((joiner) => installerOf(joiner, service)) : []
  const findings = [
    ...(source.findings ?? []),
    ...ownFiles(base),
    ...reconfigFindings(base, release),
    ...joiners.flatMap(({ line }) => hostFindings(base, line, copiedTexts(service))),
    ...serviceFindings(service),
  ]
  return { generated, installers, refused, findings }
}

/** Flags take precedence over the inventory, and the inventory over the member that is copied. */
function pathsOf(
  host: string,
  options: PathOptions,
  listed: InventoryServer | undefined,
  peer: Peer | undefined,
): JoinerPaths {
  const config = listed?.config ?? peer?.config ?? '/etc/zookeeper/zoo.cfg'
  return {
    confDir: options.confDir ?? dirname(config),
    configName: peer && basename(config),
    dataDir: options.dataDir ?? listed?.dataDir ?? undefined,
    logDir: options.logDir ?? listed?.dataLogDir ?? undefined,
    adminPort: options.adminPort,
    securePort: (listed?.clientHost === host && listed.ports.secure) || undefined,
  }
}

function freeUnitName(peer: Peer | undefined, id: bigint, confDir: string, sharesHost: boolean): string {
  const copied = unitLike(peer, id, confDir) ?? DEFAULT_UNIT
  const isTaken = sharesHost && copied === (peer?.unit ?? DEFAULT_UNIT)
  return isTaken ? `zookeeper-${id}.service` : copied
}

/** The flags with which `reconfig add` reaches the ensemble and logs in as its superuser. */
function addFlags(base: Member, target: Target | undefined): string {
  const hasLogin = (target?.auth ?? target?.sasl) != null
  const user = !hasLogin ? /^([^:]+):/.exec(settingOf(base, SUPER_DIGEST_KEY)?.value ?? '')?.[1] : undefined
  const login = user === undefined ? '' : ` --auth-user ${quoted(user)}`
  if (target !== undefined) return `${target.flags}${login}`
  const addresses = clientAddresses(serversOf(base.ensemble, memberDefaults(base)), false).map(hostPort)
  if (addresses.length === 0) return login
  return ` --connect ${quoted([...new Set(addresses)].join(','))}${login}`
}

function joinersOf({ ids, servers }: JoinerOptions, base: Member): readonly Joiner[] {
  if (ids.length !== servers.length) {
    throw new ZkopsError('usage', `cannot pair ${ids.length} --id with ${servers.length} --server values`, {
      hint: "Pass one --server for each --id: --id 4 --server 'zk4:2888:3888;2181'.",
    })
  }
  if (new Set(ids).size < ids.length) throw new ZkopsError('usage', 'duplicate id in --id')
  return servers.map((text, i) => {
    // The entry may start with its id, as it does for reconfig add.
    const [, named, own] = /^(?:(?:server\.)?(\d+)\s*=)?(.*)$/s.exec(text.trim())!
    if (named !== undefined && Number(named) !== ids[i]) {
      throw new ZkopsError('usage', `--server ${text} does not match --id ${ids[i]}`)
    }
    const joiner = completeJoiner(BigInt(ids[i]!), own!.trim(), base)
    if (joiner !== undefined) return joiner
    throw new ZkopsError('usage', `invalid --server "${text}": expected a server entry`, {
      hint: "For example --server 'zk4:2888:3888:participant;2181'.",
    })
  })
}

function reconfigFindings(base: Member, release: Release): readonly Finding[] {
  if (isOn(base, 'reconfigEnabled', release)) return []
  const message = `reconfigEnabled is not true in ${base.file}`
  return [joinerFinding('joiner.reconfig-disabled', 'warning', message, { file: base.file })]
}
