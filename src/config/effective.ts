/* The effective value and origin of each of a member's settings. */

import type { Int } from '../support/json-types.ts'
import type { ServerLine } from './ensemble.ts'
import { defaultOf, isKnownKey, isReadBy, KEYS, keySpec } from './keys/table.ts'
import {
  configuredKeys,
  displaySettingValue,
  effectiveOf,
  type Member,
  type Setting,
  serverEntryOf,
  settingOf,
} from './member.ts'
import type { Release } from './release.ts'

export interface EffectiveValue {
  readonly key: string
  /** Null if there is no value. Passwords and digests are hidden. */
  readonly value: string | null
  /** `derived` means that the value is computed from other values. */
  readonly origin: 'file' | 'flag' | 'derived' | 'default'
  readonly file: string | null
  readonly line: Int | null
  readonly default: string | null
  /** False if the setting is present, but this release does not read it from that location. */
  readonly used: boolean
  /** The value that this one overrides, or the reason why it is not used. */
  readonly note: string | null
}

/** Returns the explicit settings in file order, followed by all other keys that the release reads. */
export function effectiveValues(member: Member, release: Release): readonly EffectiveValue[] {
  const fileSettings = [...member.settings.values(), ...(member.dynamic?.settings ?? [])]
  const flagValues = configuredKeys(member).flatMap((key) => fromFlag(key, member, release) ?? [])
  const explicitValues = [...fileSettings.map((setting) => fromFile(setting, member, release)), ...flagValues]
  const explicitKeys = new Set(explicitValues.map(({ key }) => key))
  // Keys with the place 'member' are the server, group and weight entries, which have no default to show.
  const unsetKeys = KEYS.filter(
    (definition) =>
      definition.place !== 'member' && !explicitKeys.has(definition.name) && isReadBy(definition, release),
  )
  return [...explicitValues, ...unsetKeys.map(({ name }) => fromDefault(name, member, release))]
}

function fromFile(setting: Setting, member: Member, release: Release): EffectiveValue {
  const { key, value, file, line } = setting
  const definition = keySpec(key)
  const flag = member.flags.get(`zookeeper.${key}`)
  const unusedReason = whyUnused(key, release)
  // The server copies a 'passed' key from zoo.cfg to its system property, which replaces the value of the flag.
  const overridesFlag = flag !== undefined && definition?.place === 'passed'
  const overrideNote = overridesFlag ? `overrides ${displaySettingValue(key, flag.value)} in ${flag.file}` : null
  return {
    key,
    value: displaySettingValue(key, value),
    origin: 'file',
    file,
    line,
    default: definition === undefined ? null : defaultOf(definition, release),
    used: unusedReason === null,
    note: unusedReason ?? overrideNote,
  }
}

/** The reason why a key in zoo.cfg has no effect, or null if the release reads it. */
function whyUnused(key: string, release: Release): string | null {
  const definition = keySpec(key)
  // A provider may read any key with its prefix, such as authProvider.1.
  if (definition === undefined) return isKnownKey(key) ? null : 'ZooKeeper does not read this key'
  if (!isReadBy(definition, release)) return `not supported in ${release.name}`
  return definition.place === 'flag' ? 'works only as a JVM flag' : null
}

/** Undefined unless the server reads a flag for the key, and the file does not override it. */
function fromFlag(key: string, member: Member, release: Release): EffectiveValue | undefined {
  const definition = keySpec(key)
  const flag = settingOf(member, key)
  if (!definition || !flag) return undefined
  const isFromFile = flag === member.settings.get(key)
  if (isFromFile || !isReadBy(definition, release)) return undefined

  const commonFields = { key, value: displaySettingValue(key, flag.value), file: flag.file, line: flag.line }
  return { ...commonFields, origin: 'flag', default: defaultOf(definition, release), used: true, note: null }
}

function fromDefault(key: string, member: Member, release: Release): EffectiveValue {
  const defaultValue = defaultOf(keySpec(key)!, release)
  const derivedValue = deriveValue(key, member, release, serverEntryOf(member))
  const commonFields = { key, file: null, line: null, default: defaultValue, used: true } as const
  if (derivedValue === undefined) return { ...commonFields, value: defaultValue, origin: 'default', note: null }
  return { ...commonFields, value: derivedValue.value, origin: 'derived', note: derivedValue.from }
}

/** `from` describes the origin of the value for the user. */
type DerivedValue = Readonly<Record<'value' | 'from', string>>

/** The value that an unset key takes from other keys, or from the member's server entry. */
export function deriveValue(
  key: string,
  member: Member,
  release: Release,
  ownEntry?: ServerLine,
): DerivedValue | undefined {
  const tickMs = Number(effectiveOf(member, 'tickTime', release))
  const dataDir = settingOf(member, 'dataDir')?.value
  if (key === 'dataLogDir' && dataDir !== undefined) return { value: dataDir, from: 'dataDir' }
  if (key === 'minSessionTimeout' && Number.isFinite(tickMs)) return { value: String(2 * tickMs), from: '2 ticks' }
  if (key === 'maxSessionTimeout' && Number.isFinite(tickMs)) return { value: String(20 * tickMs), from: '20 ticks' }
  if (key === 'peerType' && ownEntry !== undefined) return { value: ownEntry.role, from: 'the server entry' }
  if (key === 'clientPort' && ownEntry?.client != null) {
    return { value: String(ownEntry.client.port), from: 'the server entry' }
  }
  if (key === 'jute.maxbuffer.extrasize') {
    return { value: effectiveOf(member, 'jute.maxbuffer', release)!, from: 'jute.maxbuffer' }
  }
  return undefined
}
