/* Facts from outside the configuration files. A rule reports nothing if a fact that it needs is missing. */

export interface DirectoryFacts {
  readonly exists: boolean
  /** Directories with the same device number are on the same file system. */
  readonly device: number | null
  /** The names of the disks under the file system; empty if they are unknown. */
  readonly disks: readonly string[]
  readonly freeBytes: number | null
  /** The file system type in /proc/mounts. */
  readonly fileSystem: string | null
  readonly mountOptions: readonly string[]
  /** True for a spinning disk, or null if unknown. */
  readonly rotational: boolean | null
  readonly logs: number
  readonly snapshots: number
  /** Size of the newest snapshot. */
  readonly snapshotBytes: number | null
}

export interface HostFacts {
  /** The memory available to the JVM: the RAM, or the cgroup limit. */
  readonly ramBytes: number
  readonly swapBytes: number
  readonly swappiness: number | null
  readonly openFiles: number | null
  /** The major version of a Java executable (default: the one that a launcher finds), or undefined if unknown. */
  javaVersion?(executable: string | undefined): number | undefined
}

export interface Facts {
  /** Keyed by the path as it is written in the configuration. */
  readonly directories: ReadonlyMap<string, DirectoryFacts>
  /** The machine that zkops runs on. */
  readonly host: HostFacts | null
  /** Failure domain (rack, zone, site) by member id. */
  readonly zones: ReadonlyMap<bigint, string>
  /** Addresses that host names resolve to. */
  readonly addresses: ReadonlyMap<string, readonly string[]>
}

export const NO_FACTS: Facts = {
  directories: new Map(),
  host: null,
  zones: new Map(),
  addresses: new Map(),
}

export function zonesOf(servers: readonly { id: number | bigint; zone?: string | null | undefined }[]): Facts['zones'] {
  return new Map(servers.flatMap(({ id, zone }) => (zone ? [[BigInt(id), zone]] : [])))
}
