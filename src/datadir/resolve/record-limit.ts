import { dirname } from 'node:path'
import { readLauncherEnv } from '../../config/files/launcher-env.ts'
import { integerProperty } from '../../config/java/values.ts'
import { DEFAULT_JUTE_MAXBUFFER } from '../../formats/txnlog/scan.ts'
import type { Layout } from './layout.ts'

/** Raises the default jute.maxbuffer to the highest in the servers' JVM flags. Any other value was passed, and stays. */
export function withServerLimit<T extends { readonly juteMaxbuffer: number }>(
  options: T,
  ...servers: readonly { readonly layout?: Layout | undefined }[]
): T {
  if (options.juteMaxbuffer !== DEFAULT_JUTE_MAXBUFFER) return options
  const limits = servers.map(({ layout }) => {
    const jvm = layout?.jvm ?? (layout?.config.value ? readLauncherEnv(dirname(layout.config.value)) : null)
    const value = (name: string): number => integerProperty(jvm?.properties.get(name)?.value) ?? 0
    const maxbuffer = Math.max(value('jute.maxbuffer'), DEFAULT_JUTE_MAXBUFFER)
    // Readers accept twice the value, which must cover a larger extra size.
    return Math.max(maxbuffer, Math.ceil((maxbuffer + value('zookeeper.jute.maxbuffer.extrasize')) / 2))
  })
  return { ...options, juteMaxbuffer: Math.max(DEFAULT_JUTE_MAXBUFFER, ...limits) }
}
