/*
 * Generates and checks the files of joiners, the servers that will join an existing ensemble. Their settings are
 * copied from the first member of the source. If that member's host was inspected, `peer` describes its installation.
 */

import { basename, dirname, join } from 'node:path'
import { readEnsemble } from '../../../config/ensemble.ts'
import type { InventoryServer } from '../../../config/inventory/inventory.ts'
import type { Joiner } from '../../../config/joiner/addresses.ts'
import type { LiveSetting } from '../../../config/joiner/ambiguous-settings.ts'
import { joinerFinding } from '../../../config/joiner/findings.ts'
import { hostFindings } from '../../../config/joiner/host-findings.ts'
import type { JoinerInputs, JoinerPaths } from '../../../config/joiner/inputs.ts'
import { joinerFiles } from '../../../config/joiner/joiner.ts'
import { refuseJoiners } from '../../../config/joiner/refuse.ts'
import { isOn, type Member, settingOf } from '../../../config/member.ts'
import type { Release } from '../../../config/release.ts'
import type { Refusal } from '../../../support/change.ts'
import type { Finding } from '../../../support/finding.ts'
import type { Installer } from '../generate/service.ts'
import type { JoinerOptions } from './joiner.ts'
import type { Listing } from './listing.ts'
import { clientFiles, type GeneratedJoiner, ownFiles, parserRefusal } from './member-files.ts'
import type { Peer } from './peer.ts'
import { installerOf } from './service.ts'
import { copiedTexts, peerOf, type ServiceInputs, serviceFindings } from './service-source.ts'
import { type Source, withStoresOf } from './source.ts'
import { DEFAULT_UNIT, unitLike, unitOf } from './unit-names.ts'

type PathOptions = Pick<JoinerOptions, 'confDir' | 'dataDir' | 'logDir' | 'adminPort'>
type GenerateOptions = PathOptions & Pick<JoinerOptions, 'output' | 'zookeeperHome'>

/** The inputs that are the same for all joiners. */
type SharedInputs = Omit<JoinerInputs, 'paths'>

/** `present` has the entries of the current membership. */
export interface JoinerContext extends Pick<JoinerInputs, 'release' | 'present'> {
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
  options: GenerateOptions,
  context: JoinerContext,
): GeneratedJoiners {
  const { source, release, present } = context
  const service = { source, zookeeperHome: options.zookeeperHome }
  const inputs: SharedInputs = {
    base: source.members[0]!,
    release,
    present,
    joiners,
    companions: source.companions,
    hasOtherLauncher: peerOf(service) !== undefined,
  }

  const generated = joiners.map((joiner) => generateJoiner(joiner, inputs, options, context))
  const paths = pathsToCheck(generated[0]!.paths, options, inputs.base)
  const refused =
    refuseJoiners({ ...inputs, paths }, source.members, context.live) ?? firstParserRefusal(generated, release)
  const installerFor = (joiner: GeneratedJoiner): Installer =>
    installerOf(joiner, { ...service, source: withStoresOf(joiner.own.line, source) })
  const installers = refused === undefined ? generated.map(installerFor) : []
  return { generated, installers, refused, findings: copyFindings(inputs, service) }
}

function generateJoiner(
  joiner: Joiner,
  inputs: SharedInputs,
  options: GenerateOptions,
  { source, listing }: JoinerContext,
): GeneratedJoiner {
  const { output, zookeeperHome } = options
  const peer = peerOf({ source, zookeeperHome })
  const { host } = joiner.line.addresses[0]!
  const listedServer = listing?.serverAt(Number(joiner.id), host)
  const paths = pathsOf(host, options, listedServer, peer)
  const directory = inputs.joiners.length === 1 ? output : join(output, String(joiner.id))

  const sharesHost = hasOtherServerOnHost(joiner, inputs)
  const listedUnit = listedServer === undefined ? undefined : unitOf(listedServer)
  const unit = listedUnit ?? freeUnitName(peer, joiner.id, paths.confDir, sharesHost)
  const files = joinerFiles(joiner, { ...inputs, paths, companions: withStoresOf(joiner.line, source).companions })
  return { own: joiner, paths, directory, unit, sharesHost, files }
}

function hasOtherServerOnHost(joiner: Joiner, { present, joiners }: SharedInputs): boolean {
  const { host } = joiner.line.addresses[0]!
  const lines = [...readEnsemble(present).servers.values(), ...joiners.map(({ line }) => line)]
  return lines.some((line) => line !== joiner.line && line.addresses[0]?.host === host)
}

/**
 * A joiner on a member's host needs its own dataDir, and `refuseJoiners` accepts any that is set. One that the
 * inventory only repeats from the copied member is therefore presented as unset.
 */
function pathsToCheck(paths: JoinerPaths, options: PathOptions, sourceMember: Member): JoinerPaths {
  const inheritsDataDir = options.dataDir === undefined && paths.dataDir === settingOf(sourceMember, 'dataDir')?.value
  return inheritsDataDir ? { ...paths, dataDir: undefined } : paths
}

function firstParserRefusal(generated: readonly GeneratedJoiner[], release: Release): Refusal | undefined {
  const refusals = generated.flatMap(({ own, files, paths }) => parserRefusal(own.id, files, { paths, release }) ?? [])
  return refusals[0]
}

function copyFindings(
  { base: sourceMember, release, joiners }: SharedInputs,
  service: ServiceInputs,
): readonly Finding[] {
  return [
    ...(service.source.findings ?? []),
    ...ownFiles(sourceMember),
    ...clientFiles(sourceMember, service.source.companions),
    ...reconfigFindings(sourceMember, release),
    ...joiners.flatMap(({ line }) => hostFindings(sourceMember, line, copiedTexts(service))),
    ...serviceFindings(service),
  ]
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

function reconfigFindings(sourceMember: Member, release: Release): readonly Finding[] {
  if (isOn(sourceMember, 'reconfigEnabled', release)) return []
  const message = `reconfigEnabled is not true in ${sourceMember.file}`
  return [joinerFinding('joiner.reconfig-disabled', 'warning', message, { file: sourceMember.file })]
}
