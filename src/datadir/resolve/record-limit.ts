import { dirname } from 'node:path'
import { readLauncherEnv } from '../../config/files/launcher-env.ts'
import { integerProperty } from '../../config/java/values.ts'
import type { JvmEnv } from '../../config/jvm-env.ts'
import { DEFAULT_JUTE_MAXBUFFER } from '../../formats/txnlog/scan.ts'
import type { Layout } from './layout.ts'

/** Raises the default jute.maxbuffer to the highest in the servers' JVM flags. A value that the user passed is kept. */
export function withServerLimit<T extends { readonly juteMaxbuffer: number }>(
  options: T,
  ...servers: readonly { readonly layout?: Layout | undefined }[]
): T {
  if (options.juteMaxbuffer !== DEFAULT_JUTE_MAXBUFFER) return options
  const limits = servers.map(({ layout }) => requiredMaxbuffer(jvmOf(layout)))
  return { ...options, juteMaxbuffer: Math.max(DEFAULT_JUTE_MAXBUFFER, ...limits) }
}

function jvmOf(layout: Layout | undefined): JvmEnv | null {
  if (layout?.jvm) return layout.jvm
  const configFile = layout?.config.value
  return configFile ? readLauncherEnv(dirname(configFile)) : null
}

function requiredMaxbuffer(jvm: JvmEnv | null): number {
  const bytesOf = (property: string): number => integerProperty(jvm?.properties.get(property)?.value) ?? 0
  const maxbuffer = Math.max(bytesOf('jute.maxbuffer'), DEFAULT_JUTE_MAXBUFFER)
  const serverLimit = maxbuffer + bytesOf('zookeeper.jute.maxbuffer.extrasize')
  // The readers of zkops accept twice jute.maxbuffer, so half of the server's limit is enough.
  return Math.max(maxbuffer, Math.ceil(serverLimit / 2))
}
