/* The directories that a server would use, and its system properties. */

import type { LoadedMember } from '../../config/files/load.ts'
import { parseJvmFlags } from '../../config/jvm-env.ts'
import type { Release } from '../../config/release.ts'
import { rootOf } from '../data-files.ts'
import type { Layout, LayoutOptions } from '../resolve/layout.ts'
import { loadConfig, resolveRole, systemProperties } from '../resolve/server.ts'
import { directoriesByUse, type Role } from './settings.ts'

export interface ServerPaths {
  /** The path as the user passed it. */
  readonly dir: string
  readonly dataDir: string
  /** The version-2 directory with the snapshots and epoch files. `logs` is the one with the transaction logs. */
  readonly snapshots: string
  readonly logs: string
  readonly config: LoadedMember | null
  readonly role: Role
  readonly properties: ReadonlyMap<string, string>
  /** The maximum heap, or null if it is unknown. */
  readonly heapBytes: number | null
  readonly layout: Layout
}

export interface ServerPathOptions extends Omit<LayoutOptions, 'directory'> {
  readonly dir: string
  readonly role?: Role | undefined
  /** `-Dkey=value`, or without the `-D`. */
  readonly jvmFlags: readonly string[]
  /** Set by `withLogDir`. */
  readonly layout?: Layout | undefined
}

export function findServerPaths(
  options: ServerPathOptions & { readonly layout: Layout },
  release: Release,
): ServerPaths {
  const { dir, jvmFlags, layout } = options
  const config = loadConfig(layout)
  const role = resolveRole(layout, config, options.role).value
  return {
    dir,
    dataDir: rootOf(layout.snapshots),
    ...directoriesByUse(release, role, layout.snapshots, layout.logs),
    config,
    role,
    properties: systemProperties({ config, layout }, jvmFlags, release),
    heapBytes: parseJvmFlags('--jvm-flag', jvmFlags).heapBytes ?? config?.member.jvm?.heapBytes ?? null,
    layout,
  }
}
