/* The settings of members, from their zoo.cfg and launchers. A server's own conf command reports only a few. */

import { type EffectiveValue, effectiveValues } from '../../config/effective.ts'
import { asLazy } from '../../config/inventory/target.ts'
import { assumeRelease } from '../../config/newer-release.ts'
import { releaseFor } from '../../config/release.ts'
import { suggestionFor } from '../../support/did-you-mean.ts'
import { isKind, ZkopsError } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import { memberConfigs } from '../config/member-configs.ts'
import { type MetricsOptions, nameFilter } from './metrics.ts'

export interface MemberSettings {
  readonly files: readonly {
    readonly file: string
    readonly zookeeper: string
    readonly values: readonly EffectiveValue[]
  }[]
  readonly findings: readonly Finding[]
}

/** Returns the reason if no member's file can be read. Throws `usage.unknown-key` if a pattern matches no setting. */
export async function memberSettings(
  { live, ids, patterns }: MetricsOptions,
  signal: AbortSignal,
): Promise<MemberSettings | ZkopsError> {
  const configs = await memberConfigs({ target: asLazy(live), ids }, signal).catch((error) => {
    if (error instanceof ZkopsError && !isKind(error, 'interrupted')) return error
    throw error
  })
  if (configs instanceof ZkopsError) return configs

  const release = releaseFor(assumeRelease(configs.zookeeper ?? undefined).zookeeper)
  const files = configs.read.map(({ member }) => ({
    file: member.file,
    zookeeper: release.name,
    values: selectSettings(effectiveValues(member, release), patterns),
  }))
  return { files, findings: configs.findings }
}

/** A pattern that is the whole name of a setting selects only that one. Throws `usage.unknown-key`. */
function selectSettings(values: readonly EffectiveValue[], patterns: readonly string[]): readonly EffectiveValue[] {
  if (patterns.length === 0) return values
  return patterns.flatMap((pattern) => {
    const named = values.filter(({ key }) => key === pattern)
    const matches = nameFilter([pattern])
    const selected = named.length > 0 ? named : values.filter(({ key }) => matches(key))
    if (selected.length > 0) return selected
    const keys = values.map(({ key }) => key)
    throw new ZkopsError('usage.unknown-key', `no setting matches ${pattern}`, {
      hint: suggestionFor(pattern, keys) ?? 'Run "zkops config explain" to list all keys.',
    })
  })
}
