/* Compares a member's files with the settings that the running member reports. */
import { posix } from 'node:path'
import type { Difference, Side } from './compare.ts'
import { canonicalServer, type Ensemble, type ServerLine } from './ensemble.ts'
import { normalizeSettingValue } from './keys/meaning.ts'
import { effectiveOf, type Member, memberId, numberOf, type Setting, settingOf } from './member.ts'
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
    return [{ key, a: sideOf(configured), b: { value: reported, file: running.name, line: null } }]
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

function sideOf({ value, setting }: ConfiguredValue): Side {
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
    const a = sideOf({ value: file?.setting.value ?? null, setting: file?.setting })
    return [{ key: `server.${id}`, a, b: { value: live?.setting.value ?? null, file: name, line: null } }]
  })
}
