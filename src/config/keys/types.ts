import type { ReleaseLine } from '../release.ts'

export type KeyType =
  'int' | 'long' | 'decimal' | 'boolean' | 'yes-no' | 'port' | 'path' | 'host' | 'class' | 'list' | 'text' | 'password'

/**
 * Where a key takes effect. `own`: the parser consumes it, in zoo.cfg only. `passed`: the parser passes it on as the
 * system property `zookeeper.<key>`, which `-D` also sets. `flag`: only `-D` works, and zoo.cfg has no effect.
 * `member`: server, group and weight entries, in zoo.cfg or the dynamic file.
 */
export type KeyScope = 'own' | 'passed' | 'flag' | 'member'

export interface KeySpec {
  readonly name: string
  readonly place: KeyScope
  readonly type: KeyType
  readonly unit: string | null
  /** Null if there is no default, or if it is derived from other keys as `what` describes. */
  readonly default: string | null
  /** The release lines and releases with a different default. A release takes precedence over its release line. */
  readonly defaults: Readonly<Partial<Record<ReleaseLine | `${ReleaseLine}.${number}`, string | null>>>
  /** The value that describes the releases that do not read the key, if the default does not. */
  readonly implied?: string
  /** The recommended range. The server does not enforce it. */
  readonly min: number | null
  readonly max: number | null
  /** The first release of each release line that reads the key. */
  readonly since: string
  /** The last release line that reads the key, if it was removed later. */
  readonly until: ReleaseLine | null
  /** Names that appear in the documentation but that no server reads. */
  readonly aliases: readonly string[]
  readonly what: string
  readonly source: string
}

/** The columns are name, type and unit (`int ms`), default, first release, and description. */
export type KeyRow = readonly [
  name: string,
  type: string,
  defaultValue: string | null,
  since: string,
  what: string,
  more?: Partial<Pick<KeySpec, 'place' | 'until' | 'defaults' | 'implied' | 'min' | 'max' | 'aliases' | 'source'>>,
]

export function keySpecs(place: KeyScope, source: string, rows: readonly KeyRow[]): readonly KeySpec[] {
  return rows.map(([name, kind, defaultValue, since, what, more]) => {
    const [type, unit] = kind.split(' ') as [KeyType, string?]
    return {
      name,
      place,
      type,
      unit: unit ?? null,
      default: defaultValue,
      defaults: {},
      min: type === 'port' ? 0 : null,
      max: type === 'port' ? 65_535 : null,
      since,
      until: null,
      aliases: [],
      what,
      source,
      ...more,
    }
  })
}
