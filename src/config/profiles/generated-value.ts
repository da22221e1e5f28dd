/* A generated setting with its reason, and the inputs from which the settings of a member are computed. */

import { isReadBy, keySpec } from '../keys/table.ts'
import type { Release } from '../release.ts'
import type { NewMember } from './members.ts'
import type { SpaceInputs } from './space.ts'

export interface GeneratedValue {
  /** A key of zoo.cfg or of the dynamic file, or the text of a JVM flag before its value. */
  readonly key: string
  readonly value: string
  readonly place: 'zoo.cfg' | 'dynamic' | 'java.env'
  readonly why: string
}

export interface MemberPaths {
  readonly confDir: string
  readonly dataDir: string
  /** Null if the logs are in dataDir. */
  readonly logDir: string | null
}

export interface ValueInputs extends SpaceInputs {
  readonly release: Release
  readonly members: readonly NewMember[]
  /** Enables the Prometheus metrics provider. */
  readonly metrics: boolean
  /** Each member gets a job that purges in place of autopurge. */
  readonly hasPurgeJob?: boolean
  /** The value of --heap. */
  readonly heapBytes?: number | undefined
  /** The values of --jvm-flag, without -Xmx. */
  readonly jvmFlags?: readonly string[]
}

export function isSupportedBy(release: Release, key: string): boolean {
  const spec = keySpec(key)
  return spec === undefined || isReadBy(spec, release)
}
