/*
 * Creates the files of a new member from those of an existing one. A joiner must list all current members and itself
 * so that it finds the leader, and it must not be able to form an ensemble of its own:
 *
 *   a voter     lists the current members and itself as a participant. Voters join one at a time, because several
 *               empty servers that list each other could outvote the servers that have the data.
 *   observers   list the current members and all joining observers. Any number can join at once.
 *
 * In 3.6 and later, db.autocreate=false (without an `initialize` file) also stops an empty joiner from voting.
 */

import { isAdminOptIn } from '../admin-server.ts'
import { isEntryKey, type ServerLine } from '../ensemble.ts'
import { formatEntry } from '../java/properties.ts'
import { flagAssignment, flagFileName } from '../jvm-env.ts'
import { keySpec } from '../keys/table.ts'
import { type Member, type Setting, settingOf } from '../member.ts'
import { isSince, type Release } from '../release.ts'
import { rewriteProperties } from '../rewrite.ts'
import { hostKind } from '../topology.ts'
import { type Joiner, reboundSettings } from './addresses.ts'
import type { KeyValue } from './host-findings.ts'

export interface JoinerPaths {
  /** The directory in which zoo.cfg will be installed. */
  readonly confDir: string
  /** The name under which it will be installed (default: zoo.cfg). */
  readonly configName?: string | undefined
  /** Undefined keeps the value of the existing members. */
  readonly dataDir: string | undefined
  readonly logDir: string | undefined
  readonly adminPort: number | undefined
  readonly securePort?: number | undefined
}

export interface JoinerInputs {
  /** The member whose configuration is copied. */
  readonly base: Member
  /** The server, group and weight entries of the current members. */
  readonly present: readonly Setting[]
  /** All servers that join together. */
  readonly joiners: readonly Joiner[]
  readonly paths: JoinerPaths
  readonly release: Release
  /** The member's launcher and logging files. */
  readonly companions: readonly JoinerFile[]
  /** Selects the file that holds the membership (default: the dynamic file). */
  readonly layout?: 'static' | 'dynamic'
  /** The launcher may not read the files beside zoo.cfg, so db.autocreate is set in zoo.cfg. */
  readonly hasOtherLauncher?: boolean
}

export interface JoinerFile {
  readonly name: 'zoo.cfg' | 'zoo.cfg.dynamic' | 'myid' | (typeof COMPANION_NAMES)[number]
  readonly bytes: Uint8Array
  /** The file has values that other users could not read on the existing member. */
  readonly isPrivate?: boolean
}

/** The files next to zoo.cfg that a new member needs too. */
export const COMPANION_NAMES = [
  'zookeeper-env.sh',
  'java.env',
  'environment',
  'logback.xml',
  'log4j.properties',
] as const
export const DYNAMIC_NAME = 'zoo.cfg.dynamic'
const LINE_FEED = 0x0a
const AUTOCREATE = 'zookeeper.db.autocreate'

export function joinerFiles(joiner: Joiner, inputs: JoinerInputs): readonly JoinerFile[] {
  const { present, joiners, layout } = inputs
  const entries = [...present, ...joiners.map(({ id, value }) => ({ key: `server.${id}`, value }))]
  const membershipText = entries.map(({ key, value }) => `${formatEntry(key, value)}\n`).join('')
  const isStatic = layout === 'static'
  return [
    { name: 'zoo.cfg', bytes: buildZooCfg(joiner, inputs, isStatic ? entries : []) },
    ...(isStatic ? [] : [{ name: DYNAMIC_NAME, bytes: Buffer.from(membershipText, 'latin1') } as const]),
    { name: 'myid', bytes: Buffer.from(`${joiner.id}\n`) },
    ...buildCompanionFiles(inputs),
  ]
}

/**
 * A member's server, group and weight entries in file order. Server entries are taken from `ensemble`, where wildcard
 * hosts may have been resolved.
 */
export function membershipLines({ settings, dynamic, ensemble }: Member): readonly Setting[] {
  const entries = new Map([...ensemble.servers.values()].map(({ setting }) => [setting.key, setting]))
  return [...settings.values(), ...(dynamic?.settings ?? [])]
    .filter(({ key }) => isEntryKey(key))
    .map((setting) => entries.get(setting.key) ?? setting)
}

/** Copies the base's zoo.cfg except for per-member settings, keeping comments and order. */
function buildZooCfg({ line }: Joiner, inputs: JoinerInputs, staticEntries: readonly KeyValue[]): Uint8Array {
  const { base, hasOtherLauncher } = inputs
  const edits = new Map<string, string | null>([
    ...reboundSettings(base, line),
    ...membershipEdits(line, inputs, staticEntries),
    ...pathAndPortEdits(line, inputs),
  ])
  if (hasOtherLauncher && needsAutocreateOff(inputs)) edits.set('db.autocreate', 'false')
  return rewriteProperties(base.properties, edits)
}

/** A null value removes the key. */
type Edit = readonly [key: string, value: string | null]

/** The keys that are not copied: the old membership, and the client address and role, which the new entry specifies. */
const isPerMemberKey = (key: string): boolean =>
  ['clientPort', 'clientPortAddress', 'peerType'].includes(key) || isEntryKey(key)

/** Replaces the membership of the base. `staticEntries` is empty if the membership goes into the dynamic file. */
function* membershipEdits(
  line: ServerLine,
  { base, paths, release }: JoinerInputs,
  staticEntries: readonly KeyValue[],
): Generator<Edit> {
  for (const key of base.settings.keys()) {
    if (isPerMemberKey(key)) yield [key, null]
  }
  if (line.role === 'observer') yield ['peerType', 'observer']
  yield ['dynamicConfigFile', staticEntries.length === 0 ? `${paths.confDir}/${DYNAMIC_NAME}` : null]

  // 3.4 cannot parse client addresses in server entries, so they are cut off, and the joiner's own is set by its keys.
  for (const { key, value } of staticEntries) yield [key, release.minor === 4 ? value.split(';', 1)[0]! : value]
  if (release.minor === 4 && line.client !== null) {
    const { host, port } = line.client
    yield ['clientPort', String(port)]
    if (hostKind(host) !== 'wildcard') yield ['clientPortAddress', host]
  } else {
    // Without this, a participant that lists no other member would run standalone.
    yield ['standaloneEnabled', 'false']
  }
}

function* pathAndPortEdits(line: ServerLine, { base, paths, release }: JoinerInputs): Generator<Edit> {
  const securePort = line.secureClient?.port ?? paths.securePort
  if (securePort && base.settings.has('secureClientPort')) yield ['secureClientPort', String(securePort)]
  if (paths.dataDir !== undefined) yield ['dataDir', paths.dataDir]
  if (paths.logDir !== undefined) yield ['dataLogDir', paths.logDir]
  if (paths.adminPort === undefined) return
  yield ['admin.serverPort', String(paths.adminPort)]
  if (isAdminOptIn(release) && settingOf(base, 'admin.enableServer') === undefined) yield ['admin.enableServer', 'true']
}

/** Whether the release has db.autocreate, and the copied JVM flags do not already set it to false. */
function needsAutocreateOff({ base, release }: JoinerInputs): boolean {
  return base.flags.get(AUTOCREATE)?.value !== 'false' && isSince(release, keySpec('db.autocreate')!.since)
}

/** Copies the launcher and logging files, and appends the db.autocreate=false flag to one of them if it is needed. */
function buildCompanionFiles(inputs: JoinerInputs): readonly JoinerFile[] {
  const { base, companions, hasOtherLauncher } = inputs
  if (hasOtherLauncher || !needsAutocreateOff(inputs)) return companions
  const name = flagFileName(base.jvm)
  const oldBytes = companions.find((file) => file.name === name)?.bytes ?? new Uint8Array()
  const separator = oldBytes.length === 0 || oldBytes.at(-1) === LINE_FEED ? '' : '\n'
  const assignment = flagAssignment(base.jvm, `-D${AUTOCREATE}=false`)
  const addedText = `${separator}# Keep this server from voting until it has data.\n${assignment}\n`
  const flagFile = { name, bytes: Buffer.concat([oldBytes, Buffer.from(addedText)]) }
  return [flagFile, ...companions.filter((file) => file.name !== name)]
}
