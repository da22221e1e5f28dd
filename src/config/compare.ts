/* Compares the configurations of two members semantically. */

import type { Int } from '../support/json-types.ts'
import { canonicalServer, type Ensemble, type ServerLine } from './ensemble.ts'
import { normalizeSettingValue } from './keys/meaning.ts'
import { aliasOf, defaultOf, keySpec } from './keys/table.ts'
import { displaySettingValue, type Member, type Setting, settingOf } from './member.ts'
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
