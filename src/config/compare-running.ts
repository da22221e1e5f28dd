/* Compares a member's files with the settings that the running server reports. */

import { posix } from 'node:path'
import { comparedValue, type Difference, type Side, sideOf } from './compare.ts'
import { canonicalServer, type Ensemble, type ServerLine } from './ensemble.ts'
import { normalizeSettingValue } from './keys/meaning.ts'
import { type Member, memberId, UNSET_SERVER_ID } from './member.ts'
import type { Release } from './release.ts'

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

/** Compares the settings that the member reports. In each difference, `a` is from the files and `b` from the server. */
export function compareRunning(member: Member, running: RunningValues, release: Release): readonly Difference[] {
  const ownEntry = member.ensemble.servers.get(memberId(member) ?? BigInt(running.id ?? UNSET_SERVER_ID))
  const settingDifferences = [...running.settings].flatMap(([key, rawValue]): Difference[] => {
    const reportedValue = toConfigForm(key, rawValue)
    if (reportedValue === undefined) return []
    const configuredSide = findConfiguredSide(key, member, ownEntry, release)
    if (configuredSide === undefined) return []
    // A null value means that the key is unset and has no default, so any reported value differs from it.
    if (configuredSide.value !== null && isInEffect(key, configuredSide.value, reportedValue, running.cwd)) return []
    return [{ key, a: configuredSide, b: { value: reportedValue, file: running.name, line: null } }]
  })
  if (running.membership === null) return settingDifferences
  return [...settingDifferences, ...membershipDifferences(member, running.membership, running.name)]
}

/**
 * Whether the reported value is equivalent to the configured one. A server reports a relative directory appended to its
 * working directory, so if `cwd` is unknown, only the end of the path is compared.
 */
function isInEffect(key: string, configuredText: string, reportedValue: string, cwd: string | undefined): boolean {
  const wantedValue = normalizeSettingValue(key, configuredText)
  const actualValue = normalizeSettingValue(key, reportedValue)
  if (wantedValue === actualValue) return true
  const isRelativeDirectory = isDirectoryKey(key) && !wantedValue.startsWith('/')
  if (!isRelativeDirectory) return false
  return cwd === undefined
    ? actualValue.endsWith(`/${wantedValue}`)
    : posix.resolve(cwd, wantedValue) === posix.resolve(cwd, actualValue)
}

const isDirectoryKey = (key: string): boolean => key === 'dataDir' || key === 'dataLogDir'

/** The server reports peerType as the ordinal of its LearnerType. */
const OBSERVER_ORDINAL = '1'

/** Converts a reported value to its zoo.cfg form. Returns undefined for a disabled client port, which has none. */
function toConfigForm(key: string, rawValue: string): string | undefined {
  if (isDirectoryKey(key)) return rawValue.replace(/\/version-2\/?$/, '')
  if (key === 'peerType') return rawValue === OBSERVER_ORDINAL ? 'observer' : 'participant'
  const isDisabled = (key === 'secureClientPort' || key === 'clientPort') && !/^[1-9]/.test(rawValue)
  return isDisabled ? undefined : rawValue
}

/** Returns the configured value or the default, or undefined for a key that is not compared. */
function findConfiguredSide(
  key: string,
  member: Member,
  ownEntry: ServerLine | undefined,
  release: Release,
): Side | undefined {
  if (ownEntry !== undefined) {
    const entryValue = valueInEntry(key, ownEntry)
    if (entryValue != null) return sideOf(String(entryValue), ownEntry.setting)
  }
  const { meaning, setting } = comparedValue(member, key, release)
  return COMPARED_RUNNING_KEYS.includes(key) ? sideOf(meaning, setting) : undefined
}

/** The value that a `server.N` entry gives a key. Both null and undefined mean that the entry gives none. */
function valueInEntry(key: string, { addresses, client, role }: ServerLine): string | number | null | undefined {
  if (key === 'quorumPort' || key === 'electionPort') return addresses[0]?.[key]
  if (key === 'clientPort') return client?.port
  return key === 'peerType' ? role : undefined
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

function membershipDifferences(member: Member, membership: Ensemble, name: string): readonly Difference[] {
  const configuredServers = member.ensemble.servers
  const runningServers = membership.servers
  const ids = [...new Set([...configuredServers.keys(), ...runningServers.keys()])].sort((a, b) => (a < b ? -1 : 1))
  return ids.flatMap((id): Difference[] => {
    const fileEntry = configuredServers.get(id)
    const runningEntry = runningServers.get(id)
    if (fileEntry !== undefined && runningEntry !== undefined && isSameEntry(fileEntry, runningEntry)) return []
    const a = sideOf(fileEntry?.setting.value ?? null, fileEntry?.setting)
    return [{ key: `server.${id}`, a, b: { value: runningEntry?.setting.value ?? null, file: name, line: null } }]
  })
}

/** The client address is compared only if both entries have one. */
function isSameEntry(a: ServerLine, b: ServerLine): boolean {
  if (a.client != null && b.client != null) return canonicalServer(a) === canonicalServer(b)
  return canonicalServer({ ...a, client: null }) === canonicalServer({ ...b, client: null })
}
