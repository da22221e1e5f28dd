/* Compares a member's configuration semantically with that of another member, or with its running settings. */

import { posix } from 'node:path'
import type { Int } from '../support/json-types.ts'
import { canonicalServer, type Ensemble, type ServerLine } from './ensemble.ts'
import { normalizeSettingValue } from './keys/meaning.ts'
import { aliasOf, defaultOf, keySpec } from './keys/table.ts'
import { displaySettingValue, effectiveOf, type Member, memberId, numberOf, type Setting, settingOf } from './member.ts'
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

/** Ignores order, comments, different spellings of equal values, and defaults that are set explicitly. */
export function compareMembers(a: Member, b: Member, release: Release): readonly Difference[] {
  const keys = new Set([a, b].flatMap(keysOf))
  const settings = [...keys].flatMap((key) => {
    const [left, right] = [sideOf(a, key, release), sideOf(b, key, release)]
    const same = normalizedSetting(key, left.value, a) === normalizedSetting(key, right.value, b)
    return same ? [] : [{ key, a: redactSide(key, left), b: redactSide(key, right) }]
  })
  return [...settings, ...jvmDifferences(a, b)]
}

function keysOf(member: Member): readonly string[] {
  const flags = [...member.flags.keys()].map((name) => name.replace(/^zookeeper\./, ''))
  const members = [...(member.dynamic?.settings ?? [])].map(({ key }) => key)
  // It does not matter which file holds the membership.
  const settings = [...member.settings.keys()].filter((key) => key !== 'dynamicConfigFile')
  return [...settings, ...members, ...flags.filter((key) => keySpec(key) !== undefined || aliasOf(key) === undefined)]
}

function sideOf(member: Member, key: string, release: Release): Side {
  const setting =
    memberSetting(member, key) ??
    settingOf(member, key) ??
    member.flags.get(key) ??
    member.flags.get(`zookeeper.${key}`)
  if (setting !== undefined) return { value: setting.value, file: setting.file, line: setting.line }
  const spec = keySpec(key)
  return { value: spec === undefined ? null : defaultOf(spec, release), file: null, line: null }
}

/** Returns the entry in the dynamic file, if there is one. */
function memberSetting({ dynamic, ensemble }: Member, key: string): Setting | undefined {
  if (dynamic === null) return undefined
  if (key.startsWith('server.')) return serverOf(key, ensemble)?.setting
  return /^(group|weight)/.test(key) ? dynamic.settings.find((one) => one.key === key) : undefined
}

function redactSide(key: string, side: Side): Side {
  return side.value === null ? side : { ...side, value: displaySettingValue(key, side.value) }
}

/** Normalizes a value, so that equivalent values compare equal. */
function normalizedSetting(key: string, value: string | null, member: Member): string | null {
  if (value === null) return key === 'dataLogDir' ? (settingOf(member, 'dataDir')?.value ?? null) : null
  const server = serverOf(key, member.ensemble)
  if (server !== undefined) return canonicalServer(server)
  if (key.startsWith('group.'))
    return value
      .split(':')
      .filter(Boolean)
      .map(Number)
      .sort((x, y) => x - y)
      .join(':')
  return normalizeSettingValue(key, value)
}

function serverOf(key: string, { servers }: Ensemble): ServerLine | undefined {
  const id = /^server\.([+-]?\d+)$/.exec(key)?.[1]
  const server = id === undefined ? undefined : servers.get(BigInt(id.replace('+', '')))
  return server?.setting.key === key ? server : undefined
}

function jvmDifferences(a: Member, b: Member): readonly Difference[] {
  if (a.jvm === null || b.jvm === null) return []
  const flags = [
    ['-Xmx', a.jvm.heapBytes, b.jvm.heapBytes],
    ['-Xms', a.jvm.startHeapBytes, b.jvm.startHeapBytes],
    ['-XX:MaxDirectMemorySize', a.jvm.directBytes, b.jvm.directBytes],
    ['JVM flags', [...a.jvm.others].sort().join(' '), [...b.jvm.others].sort().join(' ')],
  ] as const
  const side = (value: string | number | null, file: string): Side => ({
    value: value === null ? null : String(value),
    file,
    line: null,
  })
  return flags.flatMap(([key, left, right]) =>
    left === right ? [] : [{ key, a: side(left, a.jvm!.file), b: side(right, b.jvm!.file) }],
  )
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

interface ConfiguredValue {
  readonly value: string | null
  readonly setting: Setting | undefined
}

/** Compares only the settings that the member reports. */
export function compareRunning(member: Member, running: RunningValues, release: Release): readonly Difference[] {
  const own = member.ensemble.servers.get(memberId(member) ?? BigInt(running.id ?? -1))
  const settings = [...running.settings].flatMap(([key, raw]): Difference[] => {
    const reported = runningValue(key, raw)
    const configured = reported === undefined ? undefined : configuredValue(key, member, own, release)
    if (reported === undefined || configured === undefined) return []
    if (configured.value !== null && isInEffect(key, configured.value, reported, running.cwd)) return []
    return [{ key, a: configuredSide(configured), b: { value: reported, file: running.name, line: null } }]
  })
  return [...settings, ...(running.membership === null ? [] : membershipDifferences(member, running))]
}

/** A server reports a relative directory appended to its working directory. If that is unknown, any will do. */
function isInEffect(key: string, configured: string, reported: string, cwd: string | undefined): boolean {
  const [wanted, actual] = [normalizeSettingValue(key, configured), normalizeSettingValue(key, reported)]
  if (wanted === actual || !isDirectory(key) || wanted.startsWith('/')) return wanted === actual
  return cwd === undefined ? actual.endsWith(`/${wanted}`) : posix.resolve(cwd, wanted) === posix.resolve(cwd, actual)
}

const isDirectory = (key: string): boolean => key === 'dataDir' || key === 'dataLogDir'

function configuredSide({ value, setting }: ConfiguredValue): Side {
  return { value, file: setting?.file ?? null, line: setting?.line ?? null }
}

/** Converts a reported value to its zoo.cfg form. Returns undefined if it has none. */
function runningValue(key: string, raw: string): string | undefined {
  if (isDirectory(key)) return raw.replace(/\/version-2\/?$/, '')
  if (key === 'peerType') return raw === '1' ? 'observer' : 'participant'
  const isDisabled = (key === 'secureClientPort' || key === 'clientPort') && !/^[1-9]/.test(raw)
  return isDisabled ? undefined : raw
}

/** Returns the configured value or the default, or undefined for a key that is not compared. */
function configuredValue(
  key: string,
  member: Member,
  own: ServerLine | undefined,
  release: Release,
): ConfiguredValue | undefined {
  const setting = settingOf(member, key)
  const plain = { value: effectiveOf(member, key, release), setting }
  if (key === 'clientPort')
    return own?.client == null ? plain : { value: String(own.client.port), setting: own.setting }
  if (key === 'quorumPort' || key === 'electionPort') {
    const port = own?.addresses[0]?.[key] ?? null
    return port === null ? undefined : { value: String(port), setting: own!.setting }
  }
  if (key === 'peerType') return own === undefined ? undefined : { value: own.role, setting: own.setting }
  if (key === 'dataLogDir')
    return setting === undefined ? { value: effectiveOf(member, 'dataDir', release), setting } : plain
  if (key === 'minSessionTimeout') return ticks(2, plain, member, release)
  if (key === 'maxSessionTimeout') return ticks(20, plain, member, release)
  return COMPARED.includes(key) ? plain : undefined
}

const COMPARED = ['tickTime', 'initLimit', 'syncLimit', 'maxClientCnxns', 'dataDir', 'secureClientPort', 'electionAlg']

/** A value of -1 is equivalent to an unset key. */
function ticks(number: number, plain: ConfiguredValue, member: Member, release: Release): ConfiguredValue {
  if (plain.value !== null && plain.value !== '-1') return plain
  const tick = numberOf(member, 'tickTime', release)
  return { value: tick === null ? null : String(number * tick), setting: plain.setting }
}

function membershipDifferences(member: Member, { name, membership }: RunningValues): readonly Difference[] {
  const configuredServers = member.ensemble.servers
  const runningServers = membership!.servers
  const ids = [...new Set([...configuredServers.keys(), ...runningServers.keys()])].sort((a, b) => (a < b ? -1 : 1))
  return ids.flatMap((id): Difference[] => {
    const [file, live] = [configuredServers.get(id), runningServers.get(id)]
    const withClient = file?.client != null && live?.client != null
    const text = (line: ServerLine | undefined) =>
      line === undefined ? null : canonicalServer(withClient ? line : { ...line, client: null })
    if (text(file) === text(live)) return []
    const a = configuredSide({ value: file?.setting.value ?? null, setting: file?.setting })
    return [{ key: `server.${id}`, a, b: { value: live?.setting.value ?? null, file: name, line: null } }]
  })
}
