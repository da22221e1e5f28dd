import { integerProperty } from '../java/values.ts'
import { keySpec } from '../keys/table.ts'
import type { KeySpec } from '../keys/types.ts'
import type { Setting } from '../member.ts'
import { memberRule } from './rule.ts'

/** Keys whose range is checked by a separate rule. */
const CHECKED_BY_OTHER_RULES = new Set([
  ...['tickTime', 'snapCount', 'preAllocSize', 'jute.maxbuffer', 'fsync.warningthresholdms'],
  ...['autopurge.purgeInterval', 'autopurge.snapRetainCount'],
])

export const rule = memberRule(
  {
    id: 'E4',
    code: 'config.wrong-value',
    level: 'MEDIUM',
    summary: 'A value has the wrong type or is outside the reasonable range.',
    cause:
      'A number has a unit or other suffix or is negative, or a boolean is "yes" instead of "true". Servers validate few values at startup: they use the default, assume false, or fail later.',
    evidence: 'The value and the expected range.',
    remedy: 'Use a value that "zkops config explain KEY" describes.',
    source: 'QuorumPeerConfig; the classes that read the properties',
  },
  function* (member) {
    for (const setting of [...member.settings.values(), ...member.flags.values()]) {
      const spec = specOf(setting, member.flags)
      const problem = spec === undefined ? undefined : problemWith(spec, setting.value)
      if (problem !== undefined) yield { setting, ...problem }
    }
  },
)

/** Returns the spec that applies to a setting, which depends on whether it is a JVM flag or a file entry. */
function specOf(setting: Setting, flags: ReadonlyMap<string, Setting>): KeySpec | undefined {
  if (flags.get(setting.key) !== setting) {
    const spec = keySpec(setting.key)
    return spec?.place === 'flag' || spec?.place === 'member' ? undefined : spec
  }
  const spec = keySpec(setting.key.replace(/^zookeeper\./, ''))
  const property = spec?.place === 'passed' ? `zookeeper.${spec.name}` : spec?.name
  return property === setting.key ? spec : undefined
}

function problemWith(spec: KeySpec, value: string) {
  const { name, type, place, min, max } = spec
  if (type === 'boolean') {
    if (/^(true|false)$/i.test(value)) return undefined
    return { message: `${name}=${value} is neither true nor false`, evidence: { value }, level: 'HIGH' } as const
  }
  if (name.startsWith('jute.maxbuffer')) {
    if (integerProperty(value) !== undefined) return undefined
    const message = `${name}=${value} is not a 32-bit number of bytes, so the server uses the default`
    return { message, evidence: { value }, level: 'HIGH' } as const
  }
  if (!['int', 'long', 'port', 'decimal'].includes(type)) return undefined
  if (!/^[+-]?\d+(\.\d+)?$/.test(value)) {
    // The parser already rejects the file if one of its own keys is not a number.
    if (place === 'own') return undefined
    return { message: `${name}=${value} is not a number`, evidence: { value }, level: 'HIGH' } as const
  }
  const number = Number(value)
  if (CHECKED_BY_OTHER_RULES.has(name) || (number >= (min ?? number) && number <= (max ?? number))) return undefined
  const expectedRange = min === null ? `at most ${max}` : max === null ? `at least ${min}` : `${min} to ${max}`
  return { message: `${name}=${value} is out of range: expected ${expectedRange}`, evidence: { value, min, max } }
}
