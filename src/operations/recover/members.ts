/* Generates the new members' configurations, with a survivor's settings and only the new servers as members. */

import { loadMember } from '../../config/files/load.ts'
import { readMember } from '../../config/files/read-member.ts'
import { completeJoiner, type Joiner, joinerFiles } from '../../config/joiner/joiner.ts'
import { type Member, type Setting, settingOf } from '../../config/member.ts'
import { memberLine, type NewMember, newMembers } from '../../config/profiles/members.ts'
import type { MemberPaths } from '../../config/profiles/values.ts'
import type { Release } from '../../config/release.ts'
import { isAdminOptIn } from '../../config/topology.ts'
import type { RequiredProperty } from '../../datadir/write/server-needs.ts'
import type { Refusal } from '../../support/change.ts'
import type { Finding } from '../../support/finding.ts'
import { inventoryMembers } from '../config/generate/from-inventory.ts'
import { companionsOf, type JoinerOutput, parserRefusal } from '../config/joiner/member-files.ts'
import { withRequired } from '../snapshot/build/server-settings.ts'

export interface MembersOptions {
  /** A survivor's zoo.cfg. */
  readonly from: string | undefined
  /** `ID=HOST…` entries, which are ignored if there is an inventory. */
  readonly servers: readonly string[]
  readonly inventory: string | undefined
  readonly ensemble: string | undefined
  /** Paths on the new members. Undefined keeps the survivor's path. */
  readonly confDir: string
  readonly dataDir: string | undefined
  readonly dataLogDir: string | undefined
}

export interface WantedMembers {
  readonly base: Member
  /** True if no survivor's zoo.cfg was supplied, so minimal settings are used. */
  readonly plain: boolean
  readonly members: readonly NewMember[]
  readonly joiners: readonly Joiner[]
  /** Group and weight lines. */
  readonly groups: readonly Setting[]
  readonly zookeeper: string | null
  readonly findings: readonly Finding[]
}

export interface GeneratedMember extends JoinerOutput, MemberPaths {}

export const PLAIN_SETTINGS = 'tickTime=2000\ninitLimit=10\nsyncLimit=5\n'
export const CONF_DIR_NOTE =
  "the servers must read zoo.cfg from the directory below. If theirs differs, as Debian's /etc/zookeeper/conf does, pass --conf-dir"
const PLAIN_DATA_DIR = '/var/lib/zookeeper'

/** Throws `usage` for an invalid server entry, and `input.*` for an unreadable file. */
export function wantedMembers({ from, servers, inventory, ensemble }: MembersOptions): WantedMembers {
  const base = from === undefined ? loadMember('zoo.cfg', Buffer.from(PLAIN_SETTINGS)).member : readMember(from).member
  const wanted =
    inventory === undefined
      ? { members: servers.map(memberLine), settings: [], zookeeper: null, findings: [] }
      : inventoryMembers(inventory, ensemble)
  const members = newMembers(wanted.members)
  const entriesById = new Map(wanted.members.map(({ server }) => [BigInt(server.split('=', 1)[0]!), server]))
  return {
    base,
    plain: from === undefined,
    members,
    zookeeper: wanted.zookeeper,
    findings: wanted.findings,
    joiners: members.map((member) => joinerFor(member, entriesById.get(member.id)!.replace(/^[^=]*=\s*/, ''), base)),
    groups: wanted.settings.map((text) => {
      const [key = '', value = ''] = text.split('=')
      return { key, value, file: inventory!, line: 0 }
    }),
  }
}

/** The client address defaults to that of a survivor. If the survivor has no plaintext port, none is added. */
function joinerFor(member: NewMember, given: string, base: Member): Joiner {
  const { id, line, value, onHost } = member
  const derived = given.includes(';') ? undefined : completeJoiner(id, given, base)
  if (derived !== undefined && onHost === null) return derived
  // Members that share a host keep their distinct default ports.
  if (derived?.line.client === null) return { id, line: { ...line, client: null }, value: value.split(';', 1)[0]! }
  return { id, line, value }
}

/** Generates each member's files, and a refusal if servers of the release would reject them. */
export function generateMembers(
  { base, plain, members, joiners, groups }: WantedMembers,
  release: Release,
  given: MembersOptions,
  required: readonly RequiredProperty[],
): { readonly generated: readonly GeneratedMember[]; readonly refused: Refusal | null } {
  const companions = plain ? [] : companionsOf(base)
  // Keep the survivor's layout: a static list or a dynamic file.
  const layout = release.minor === 4 || (!plain && base.dynamic === null) ? 'static' : 'dynamic'
  const firstAdminPort = Number(settingOf(base, 'admin.serverPort')?.value ?? 8080)
  let refused: Refusal | null = null
  const generated = members.map(({ own: paths, onHost, adminPort }, i): GeneratedMember => {
    const own = joiners[i]!
    const perMember = (directory: string) => (onHost === null ? directory : `${directory}/${own.id}`)
    const dataDir = paths.dataDir ?? perMember(given.dataDir ?? settingOf(base, 'dataDir')?.value ?? PLAIN_DATA_DIR)
    const logs = given.dataLogDir ?? settingOf(base, 'dataLogDir')?.value
    const logDir = paths.logDir ?? (logs === undefined ? undefined : perMember(logs))
    const confDir = paths.confDir ?? perMember(given.confDir)
    // Setting the port enables the AdminServer in releases where it is off by default.
    const setsAdminPort = onHost !== null || (plain && isAdminOptIn(release))
    const admin = adminPort ?? (setsAdminPort ? firstAdminPort + (onHost ?? 0) : undefined)
    const inputs = { base, release, present: groups, joiners, companions, layout } as const
    const at = { confDir, dataDir, logDir, adminPort: release.minor === 4 ? undefined : admin }
    const files = withRequired(joinerFiles(own, { ...inputs, paths: at }), required, base)
    refused ??= parserRefusal([{ own, files }], { paths: at, release }) ?? null
    return { own, dataDir, logDir: logDir ?? null, confDir, files }
  })
  return { generated, refused }
}
