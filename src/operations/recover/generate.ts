/*
 * Generates the configuration files and the installer of each new member, with a surviving member's settings and only
 * the new servers in the server list.
 */

import { joinerFiles } from '../../config/joiner/joiner.ts'
import { settingOf } from '../../config/member.ts'
import type { NewMember } from '../../config/profiles/members.ts'
import type { Release } from '../../config/release.ts'
import type { RequiredProperty } from '../../datadir/write/server-needs.ts'
import type { Refusal } from '../../support/change.ts'
import { unitName } from '../config/generate/files.ts'
import { checkedPath } from '../config/generate/options.ts'
import type { Installer } from '../config/generate/service.ts'
import { type GeneratedJoiner, parserRefusal } from '../config/joiner/member-files.ts'
import { installerOf } from '../config/joiner/service.ts'
import { unitLike, unitOf } from '../config/joiner/unit-names.ts'
import { withRequired } from '../snapshot/build/server-settings.ts'
import type { MembersOptions, WantedMembers } from './members.ts'
import { directoryDefaults, type Origin, originOf, pathsOf, portsOf } from './placement.ts'

export interface GeneratedMember extends Pick<GeneratedJoiner, 'own' | 'files' | 'paths'> {
  readonly installer: Installer
  /** The id of the survivor whose installation this member takes over. */
  readonly survivor: number | undefined
}

/** Generates each member's files, and a refusal if the release would reject them. `bundle` is the undo id of install.sh. */
export function generateMembers(
  wanted: WantedMembers,
  release: Release,
  options: MembersOptions,
  required: readonly RequiredProperty[],
  bundle: string,
): { readonly generated: readonly GeneratedMember[]; readonly refused: Refusal | null } {
  const zookeeperHome = options.zookeeperHome && checkedPath('--zookeeper-home', options.zookeeperHome)
  const template = { release, present: wanted.groups, joiners: wanted.joiners, layout: layoutOf(wanted, release) }
  const defaults = directoryDefaults(wanted, options)

  const generated: GeneratedMember[] = []
  let refused: Refusal | null = null
  for (const [i, member] of wanted.members.entries()) {
    const own = wanted.joiners[i]!
    const origin = originOf(member, Number(own.id), wanted, { ...options, zookeeperHome })
    const { source, survivor } = origin
    const paths = { ...pathsOf(member, origin, defaults), ...portsOf(member, survivor !== undefined, wanted, release) }

    const inputs = { ...template, base: source.members[0]!, companions: source.companions, paths }
    const files = withRequired(joinerFiles(own, inputs), required, inputs.base)
    refused ??= parserRefusal(own.id, files, inputs) ?? null

    const unit = unitFor(member, own.id, origin, paths.confDir)
    const hasOwnSettings = source === survivor?.source
    const installer = installerOf({ own, files, paths, unit }, { source, zookeeperHome, hasOwnSettings }, bundle)
    generated.push({ own, files, paths, installer, survivor: survivor?.server.id })
  }
  return { generated, refused }
}

/** Keeps the survivor's way to store the server list: in zoo.cfg itself, or in a dynamic file. */
function layoutOf({ plain, base }: WantedMembers, release: Release): 'static' | 'dynamic' {
  const supportsDynamicFile = release.minor !== 4
  const copiesStaticList = !plain && settingOf(base, 'dynamicConfigFile') === undefined
  return supportsDynamicFile && !copiesStaticList ? 'dynamic' : 'static'
}

/** An existing systemd unit keeps its name. A new one is named like that of the source, unless the host is shared. */
function unitFor(member: NewMember, id: bigint, { survivor, listed, peer }: Origin, confDir: string): string {
  const newUnit = member.onHost === null ? unitLike(peer, id, confDir) : undefined
  const inventoryUnit = listed === undefined ? undefined : unitOf(listed)
  return inventoryUnit ?? survivor?.source.peer?.unit ?? newUnit ?? unitName(member)
}
