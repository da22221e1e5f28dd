/* The model of a member, built from its files: settings with their source lines, JVM flags, and the membership. */

import { isSecretName, SECRET_WORD } from '../support/secrets.ts'
import type { Ensemble, ServerLine } from './ensemble.ts'
import type { PropertiesFile } from './java/properties.ts'
import { integerProperty, javaTrim } from './java/values.ts'
import type { JvmEnv } from './jvm-env.ts'
import { defaultOf, keySpec } from './keys/table.ts'
import type { Release } from './release.ts'

export interface Setting {
  readonly key: string
  readonly value: string
  readonly file: string
  readonly line: number
  /** The value was written with trailing whitespace. */
  readonly padded?: true
}

export type MyId =
  | { readonly state: 'missing'; readonly unchecked?: true }
  | { readonly state: 'bad'; readonly text: string | null }
  | { readonly state: 'id'; readonly id: bigint }

export interface Member {
  /** A platform generates or mounts the files, so an edit on the member does not last. */
  readonly isGenerated?: boolean
  /** The memory that the server can have. Known only if the files were read from its host. */
  readonly memoryBytes?: number | undefined
  /** The path of the configuration file, as given. */
  readonly file: string
  readonly properties: PropertiesFile
  /** The effective entries of the file: keys are trimmed, and the last duplicate wins. */
  readonly settings: ReadonlyMap<string, Setting>
  /** `-D` flags by full property name. */
  readonly flags: ReadonlyMap<string, Setting>
  /** The server may have JVM flags that are not in `flags`. */
  readonly hasUnknownFlags?: boolean
  /** The major version of the server's Java, if it is known. */
  readonly java?: number | undefined
  /** Null if the JVM flags are unknown. */
  readonly jvm: JvmEnv | null
  readonly dynamic: { readonly file: string; readonly settings: readonly Setting[] } | null
  readonly ensemble: Ensemble
  readonly myid: MyId
  /** A `.dynamic.next` file exists next to the configuration file. */
  readonly hasNextDynamicFile: boolean
  /** Files can be created in the directory of the configuration file. */
  readonly writable: boolean
}

/** The entries of a file as settings, trimmed as a server trims them. */
export function settingsOf(file: string, properties: PropertiesFile): readonly Setting[] {
  return properties.entries.map(({ key, value, line }) => ({
    key: javaTrim(key),
    value: javaTrim(value),
    file,
    line,
    ...(/[ \t]$/.test(value) ? { padded: true as const } : {}),
  }))
}

/** The keys that a member sets in its file or by JVM flags. The prefix `zookeeper.` is removed from flag names. */
export function configuredKeys({ settings, flags }: Member): readonly string[] {
  return [...new Set([...settings.keys(), ...[...flags.keys()].map((name) => name.replace(/^zookeeper\./, ''))])]
}

/** Looks up a key in the member's file and JVM flags. The file takes precedence where both work. */
export function settingOf(member: Member, key: string): Setting | undefined {
  // A 'flag' key works only as a JVM flag. A 'passed' key also works in the file, because the server passes it on as
  // the property `zookeeper.KEY`, as it does with every unknown key. All other keys are looked up only in the file.
  const place = keySpec(key)?.place ?? 'passed'
  if (place === 'flag') return member.flags.get(key)
  const fileSetting = member.settings.get(key)
  if (fileSetting !== undefined || place !== 'passed') return fileSetting

  const prefixedFlag = member.flags.get(`zookeeper.${key}`)
  if (prefixedFlag !== undefined) return prefixedFlag
  // Only this property also works without the prefix.
  return key === 'fsync.warningthresholdms' ? member.flags.get(key) : undefined
}

/** Returns the configured value or else the default, or null if there is neither. */
export function effectiveOf(member: Member, key: string, release: Release): string | null {
  const setting = settingOf(member, key)
  if (setting !== undefined) return setting.value
  const definition = keySpec(key)
  return definition === undefined ? null : defaultOf(definition, release)
}

/** The effective value as an integer, or null if there is no value or it is not an integer. */
export function numberOf(member: Member, key: string, release: Release): number | null {
  const value = effectiveOf(member, key, release)
  // The server reads these keys with Integer.getInteger, which also accepts hexadecimal and octal numbers.
  if (value !== null && key.startsWith('jute.maxbuffer')) return integerProperty(value) ?? null
  return value !== null && /^[+-]?\d+$/.test(value) ? Number(value) : null
}

export function isOn(member: Member, key: string, release: Release): boolean {
  return effectiveOf(member, key, release)?.toLowerCase() === 'true'
}

export function isNetty(member: Member): boolean {
  return settingOf(member, 'serverCnxnFactory')?.value.endsWith('NettyServerCnxnFactory') === true
}

export function memberId(member: Pick<Member, 'myid'>): bigint | null {
  return member.myid.state === 'id' ? member.myid.id : null
}

/** QuorumPeerConfig.UNSET_SERVERID, the id of a server without a myid file. */
export const UNSET_SERVER_ID = -1n

/** The member's own `server.N` entry. */
export function serverEntryOf(member: Member): ServerLine | undefined {
  return member.ensemble.servers.get(memberId(member) ?? UNSET_SERVER_ID)
}

/** An assignment inside a value, as in a line of java.env that was pasted into zoo.cfg. */
const EMBEDDED_SECRET = new RegExp(`${SECRET_WORD}=`, 'i')

/** Returns a value for display, with secrets hidden. */
export function displaySettingValue(key: string, value: string): string {
  return isSecretName(key) || EMBEDDED_SECRET.test(value) ? '(hidden)' : value
}
