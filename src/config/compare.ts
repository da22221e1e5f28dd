/* Compares the configurations of two members by meaning. */

import type { Int } from '../support/json-types.ts'
import { deriveValue } from './effective.ts'
import { canonicalServer, type Ensemble, isEntryKey, type ServerLine } from './ensemble.ts'
import type { JvmEnv } from './jvm-env.ts'
import { normalizeSettingValue } from './keys/meaning.ts'
import { keySpec } from './keys/table.ts'
import { configuredKeys, displaySettingValue, effectiveOf, type Member, type Setting, settingOf } from './member.ts'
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

/** The keys and JVM options to compare. dynamicConfigFile is left out, because only the membership itself matters. */
export function comparedKeys(members: readonly Member[]): readonly string[] {
  const keys = members.flatMap((member) => [
    ...configuredKeys(member),
    ...(member.dynamic?.settings ?? []).map(({ key }) => key),
  ])
  // JVM options can be compared only if they are known for at least two members.
  const jvmOptionKeys = members.filter(({ jvm }) => jvm !== null).length > 1 ? JVM_OPTIONS.keys() : []
  return [...new Set([...keys, ...jvmOptionKeys])].filter((key) => key !== 'dynamicConfigFile')
}

/** Looks up a key or JVM option, and returns its value both for display (`side`) and for comparison (`meaning`). */
export function comparedValue(member: Member, key: string, release: Release): ComparedValue {
  const { jvm } = member
  if (jvm !== null && JVM_OPTIONS.has(key)) {
    const value = JVM_OPTIONS.get(key)!(jvm)?.toString() ?? null
    return { side: { value, file: jvm.file, line: null }, meaning: value }
  }

  const setting = findDynamicEntry(member, key) ?? settingOf(member, key) ?? findFallbackFlag(member, key)
  const value = setting?.value ?? effectiveOf(member, key, release)
  const shownValue = value ? displaySettingValue(key, value) : value
  const side = sideOf(shownValue, setting)
  const server = setting === undefined ? undefined : findServerEntry(key, member.ensemble)
  if (server !== undefined) return { side, meaning: canonicalServer(server), setting }

  // A session timeout of -1 selects the default, which is derived from tickTime.
  const isUnset = value === null || (value === '-1' && key.endsWith('SessionTimeout'))
  const valueInEffect = isUnset ? (deriveValue(key, member, release)?.value ?? null) : value
  const meaning = valueInEffect ? normalizeSettingValue(key, valueInEffect) : valueInEffect
  return { side, meaning, setting }
}

/** Finds the JVM flags that `settingOf` does not consider. */
function findFallbackFlag({ flags }: Member, key: string): Setting | undefined {
  // multiAddress.enabled is a key of zoo.cfg, for which `settingOf` ignores flags, but its JVM flag works too.
  if (key === 'multiAddress.enabled') return flags.get(`zookeeper.${key}`)
  // An unknown key may be the full name of a system property.
  return keySpec(key) ? undefined : flags.get(key)
}

export function sideOf(value: string | null, setting: Setting | undefined): Side {
  return { value, file: setting?.file ?? null, line: setting?.line ?? null }
}

function findDynamicEntry({ dynamic, ensemble }: Member, key: string): Setting | undefined {
  if (dynamic === null || !isEntryKey(key)) return undefined
  return findServerEntry(key, ensemble)?.setting ?? dynamic.settings.find((setting) => setting.key === key)
}

function findServerEntry(key: string, { servers }: Ensemble): ServerLine | undefined {
  const id = /^server\.([+-]?\d+)$/.exec(key)?.[1]
  const server = id === undefined ? undefined : servers.get(BigInt(id.replace('+', '')))
  // Keys such as server.1 and server.01 have the same id, so the entry must come from this very key.
  return server?.setting.key === key ? server : undefined
}
