/* Compares a member's configuration semantically with that of another member, or with its running settings. */

import { posix } from 'node:path'
import type { Int } from '../support/json-types.ts'
import { deriveValue } from './effective.ts'
import { canonicalServer, type Ensemble, isEntryKey, type ServerLine } from './ensemble.ts'
import type { JvmEnv } from './jvm-env.ts'
import { normalizeSettingValue } from './keys/meaning.ts'
import { keySpec } from './keys/table.ts'
import {
  configuredKeys,
  displaySettingValue,
  effectiveOf,
  type Member,
  memberId,
  type Setting,
  settingOf,
} from './member.ts'
import type { Release } from './release.ts'

export interface Side {
  /** Null if the key is not set and has no default. */
  readonly value: string | null
  /** Null if the value is the default. */
  readonly file: string | null
  readonly line: Int | null
}

export interface Difference {
  readonly key: string
  readonly a: Side
  readonly b: Side
}

export interface ComparedValue {
  /** Secrets are hidden. */
  readonly side: Side
  /** Equal for equivalent values, and null if the key has no value. */
  readonly meaning: string | null
  readonly setting?: Setting | undefined
}

const JVM_OPTIONS = new Map<string, (jvm: JvmEnv) => string | number | null>([
  ['-Xmx', (jvm) => jvm.heapBytes],
  ['-Xms', (jvm) => jvm.startHeapBytes],
  ['-XX:MaxDirectMemorySize', (jvm) => jvm.directBytes],
  ['JVM flags', (jvm) => jvm.others.toSorted().join(' ')],
])

/** Ignores order, comments, different spellings of equal values, and defaults that are set explicitly. */
export function compareMembers(a: Member, b: Member, release: Release): readonly Difference[] {
  return comparedKeys([a, b]).flatMap((key) => {
    const left = comparedValue(a, key, release)
    const right = comparedValue(b, key, release)
    return left.meaning === right.meaning ? [] : [{ key, a: left.side, b: right.side }]
  })
}

/** The keys and JVM options that can differ. It does not matter which file holds the membership. */
export function comparedKeys(members: readonly Member[]): readonly string[] {
  const keys = members.flatMap((member) => [
    ...configuredKeys(member),
    ...(member.dynamic?.settings ?? []).map(({ key }) => key),
  ])
  const options = members.filter(({ jvm }) => jvm !== null).length > 1 ? JVM_OPTIONS.keys() : []
  return [...new Set([...keys, ...options])].filter((key) => key !== 'dynamicConfigFile')
}

export function comparedValue(member: Member, key: string, release: Release): ComparedValue {
  const { jvm } = member
  if (jvm !== null && JVM_OPTIONS.has(key)) {
    const value = JVM_OPTIONS.get(key)!(jvm)?.toString() ?? null
    return { side: { value, file: jvm.file, line: null }, meaning: value }
  }

  const setting = dynamicEntry(member, key) ?? settingOf(member, key) ?? otherFlag(member, key)
  const value = setting?.value ?? effectiveOf(member, key, release)
  const isUnset = value === null || (value === '-1' && key.endsWith('SessionTimeout'))
  const inEffect = isUnset ? (deriveValue(key, member, release)?.value ?? null) : value
  const server = setting && serverOf(key, member.ensemble)
  const meaning = server ? canonicalServer(server) : inEffect && normalizeSettingValue(key, inEffect)
  return { side: sideOf(value && displaySettingValue(key, value), setting), meaning, setting }
}

/** Finds the JVM flags that `settingOf` does not consider. */
function otherFlag({ flags }: Member, key: string): Setting | undefined {
  // The parser reads multiAddress.enabled itself, but its flag works too.
  if (key === 'multiAddress.enabled') return flags.get(`zookeeper.${key}`)
  return keySpec(key) ? undefined : flags.get(key)
}

function sideOf(value: string | null, setting: Setting | undefined): Side {
  return { value, file: setting?.file ?? null, line: setting?.line ?? null }
}

function dynamicEntry({ dynamic, ensemble }: Member, key: string): Setting | undefined {
  if (dynamic === null || !isEntryKey(key)) return undefined
  return serverOf(key, ensemble)?.setting ?? dynamic.settings.find((setting) => setting.key === key)
}

function serverOf(key: string, { servers }: Ensemble): ServerLine | undefined {
  const id = /^server\.([+-]?\d+)$/.exec(key)?.[1]
  const server = id === undefined ? undefined : servers.get(BigInt(id.replace('+', '')))
  return server?.setting.key === key ? server : undefined
}

export interface RunningValues {
  /** A display name such as `server 3`. */
  readonly name: string
  readonly id: number | null
  /** The output of `conf`, by zoo.cfg key. */
  readonly settings: ReadonlyMap<string, string>
  /** The committed membership, or null if the member does not report it. */
  readonly membership: Ensemble | null
  /** The working directory of the process, if it is known. */
  readonly cwd?: string | undefined
}

/** Compares only the settings that the member reports. */
export function compareRunning(member: Member, running: RunningValues, release: Release): readonly Difference[] {
  const own = member.ensemble.servers.get(memberId(member) ?? BigInt(running.id ?? -1))
  const settings = [...running.settings].flatMap(([key, raw]): Difference[] => {
    const reported = runningValue(key, raw)
    if (reported === undefined) return []
    const configured = configuredValue(key, member, own, release)
    if (configured === undefined) return []
    if (configured.value !== null && isInEffect(key, configured.value, reported, running.cwd)) return []
    return [{ key, a: configured, b: { value: reported, file: running.name, line: null } }]
  })
  return [...settings, ...(running.membership === null ? [] : membershipDifferences(member, running))]
}

/** A server reports a relative directory appended to its working directory. If that is unknown, any will do. */
function isInEffect(key: string, configured: string, reported: string, cwd: string | undefined): boolean {
  const wanted = normalizeSettingValue(key, configured)
  const actual = normalizeSettingValue(key, reported)
  if (wanted === actual) return true
  const isRelativeDirectory = isDirectory(key) && !wanted.startsWith('/')
  if (!isRelativeDirectory) return false
  return cwd === undefined ? actual.endsWith(`/${wanted}`) : posix.resolve(cwd, wanted) === posix.resolve(cwd, actual)
}

const isDirectory = (key: string): boolean => key === 'dataDir' || key === 'dataLogDir'

/** Converts a reported value to its zoo.cfg form. Returns undefined if it has none. */
function runningValue(key: string, raw: string): string | undefined {
  if (isDirectory(key)) return raw.replace(/\/version-2\/?$/, '')
  if (key === 'peerType') return raw === '1' ? 'observer' : 'participant'
  const isDisabled = (key === 'secureClientPort' || key === 'clientPort') && !/^[1-9]/.test(raw)
  return isDisabled ? undefined : raw
}

/** Returns the configured value or the default, or undefined for a key that is not compared. */
function configuredValue(key: string, member: Member, own: ServerLine | undefined, release: Release): Side | undefined {
  const { quorumPort, electionPort } = own?.addresses[0] ?? {}
  const entry = { quorumPort, electionPort, clientPort: own?.client?.port, peerType: own?.role }
  const inEntry = new Map(Object.entries(entry)).get(key)
  if (inEntry != null) return sideOf(String(inEntry), own!.setting)
  const { meaning, setting } = comparedValue(member, key, release)
  return COMPARED_RUNNING_KEYS.includes(key) ? sideOf(meaning, setting) : undefined
}

const COMPARED_RUNNING_KEYS = [
  'tickTime',
  'initLimit',
  'syncLimit',
  'minSessionTimeout',
  'maxSessionTimeout',
  'maxClientCnxns',
  'dataDir',
  'dataLogDir',
  'clientPort',
  'secureClientPort',
  'electionAlg',
]

function membershipDifferences(member: Member, { name, membership }: RunningValues): readonly Difference[] {
  const configuredServers = member.ensemble.servers
  const runningServers = membership!.servers
  const ids = [...new Set([...configuredServers.keys(), ...runningServers.keys()])].sort((a, b) => (a < b ? -1 : 1))
  return ids.flatMap((id): Difference[] => {
    const file = configuredServers.get(id)
    const live = runningServers.get(id)
    if (file !== undefined && live !== undefined && isSameEntry(file, live)) return []
    const a = sideOf(file?.setting.value ?? null, file?.setting)
    return [{ key: `server.${id}`, a, b: { value: live?.setting.value ?? null, file: name, line: null } }]
  })
}

/** The client address is compared only if both entries have one. */
function isSameEntry(a: ServerLine, b: ServerLine): boolean {
  if (a.client != null && b.client != null) return canonicalServer(a) === canonicalServer(b)
  return canonicalServer({ ...a, client: null }) === canonicalServer({ ...b, client: null })
}
