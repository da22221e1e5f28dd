/* The results of surveying a member's host. A value that could not be read is undefined or has an error status. */

import type { Inode, Permission } from '../../datadir/access/permissions.ts'
import type { ServerUser } from '../../datadir/access/server-user.ts'
import type { DataDirectory, DiskSpace } from '../../datadir/access/start-evidence.ts'
import type { StrayLink } from '../../support/owner/control.ts'
import type { Installation, Unit } from '../installation/model.ts'
import type { StartInputs } from './inputs.ts'

export type ProcessState = 'running' | 'suspended' | 'absent' | 'unknown'

/** Bounds on how far a clock is ahead of this machine's. The lower bound is off by only the transfer time. */
export interface ClockReading {
  readonly minMs: number
  readonly maxMs: number
}

export interface RemoteFile {
  readonly path: string
  readonly status: 'read' | 'missing' | 'denied' | 'failed'
  /** One character per byte. */
  readonly content: string
  readonly modifiedMs: number | undefined
  /** Why reading it failed. */
  readonly error: string | undefined
}

/** `next` is zoo.cfg.dynamic.next, a membership that is proposed but not committed. */
export const SURVEYED_FILES = ['config', 'dynamic', 'next', 'myid', 'currentEpoch', 'acceptedEpoch'] as const

export interface ServerProcess {
  readonly pid: number
  readonly uid: number | undefined
  /** Measured by the host's clock. */
  readonly startedAtMs: number | undefined
  /** Later than `startedAtMs` if the process began as a script, which may have written zoo.cfg. */
  readonly javaStartedAtMs?: number | undefined
  /** The start of its host, by the same clock. */
  readonly bootedAtMs?: number | undefined
  readonly umask?: number | undefined
  readonly swappedBytes: number | undefined
  readonly openFiles: number | undefined
  readonly maxOpenFiles: number | undefined
  readonly cwd: string | undefined
  /** The argument of its main class, as it was written. */
  readonly config?: string | undefined
  readonly javaVersion: string | undefined
  /** The dataLogDir in which the process has a transaction log open. */
  readonly logDirectory: string | undefined
  /** The transaction logs that it has open for writing. Empty if its descriptors are hidden. */
  readonly openLogs: readonly { readonly path: string; readonly isDeleted: boolean }[]
  /** It has the mount namespace of `exec`, so both see the same file at a path. */
  readonly sharesMounts: boolean
  /** It is in a deeper pid namespace than `exec`. */
  readonly isInContainer: boolean
}

export interface OpenedPath {
  readonly readable: Permission
  readonly mode: number
  /** The last change of its content or attributes. Unlike the modification time, a copy does not preserve it. */
  readonly changedMs: number
}

export interface DiskUsage extends DiskSpace {
  readonly totalBytes: number
  readonly usedBytes: number
}

export interface Directory extends DataDirectory {
  readonly status: 'present' | 'missing' | 'denied'
  readonly owner: Inode | undefined
  /** A link on the way that root must not follow. */
  readonly strayLink?: StrayLink | undefined
  /** Whether the server can create files in it. */
  readonly writable: Permission
  /** The free space excludes what is reserved for root. */
  readonly disk: DiskUsage | undefined
  /** The source directory of the server's mount that contains the data files, such as a container's volume. */
  readonly mountRoot?: string | undefined
  /** The mount point of its disk, if neither fstab nor a mount unit names that. */
  readonly manualMount?: string | undefined
  /** The path of version-2, or else its own, without symbolic links. */
  readonly realPath?: string | undefined
  /** The number in its myid file. */
  readonly myid: number | undefined
}

/** The information needed to locate the logs and interpret their timestamps. Collected only for a diagnosis. */
export interface LoggingFacts {
  readonly utcOffset: string
  readonly zoneNames: readonly string[]
  /** The files that the process has open for writing. */
  readonly openFiles: readonly { readonly descriptor: number; readonly path: string }[]
  readonly configs: readonly RemoteFile[]
  /** The output of ls for the data directories. */
  readonly listing: string
}

/** Flags, variables and file contents may contain secrets. */
export interface Survey {
  /** Why `exec` failed. Everything else is then unknown. */
  readonly failure?: string
  readonly hostname: string
  /** Equal for two surveys of the same server. */
  readonly identity: string
  readonly clock: ClockReading | undefined
  readonly state: ProcessState
  readonly process: ServerProcess | undefined
  /** No ZooKeeper process at all is visible on the host. */
  readonly seesNoServer?: boolean
  /** Only if it was requested. */
  readonly installation?: Installation | undefined
  /** The release that the next start of a stopped server runs, if its launcher has the jar of exactly one. */
  readonly installedVersion?: string | undefined
  /** The names of ZooKeeper's own jars beside the launcher of a stopped server. */
  readonly installedJars?: readonly string[] | undefined
  /** The units that exist to run this server. Unlike `installation`, they are in every survey of a host with systemd. */
  readonly units?: readonly Unit[]
  /** A further unit may run this server. */
  readonly hasUndecidedUnits?: boolean
  /** The memory that the server can have: the host's, or a lower limit of its control group or unit. */
  readonly memoryBytes?: number | undefined
  /** The user for whom permissions are judged. */
  readonly user: ServerUser | undefined
  /** The user of `exec`. */
  readonly callerUid?: number | undefined
  /** The JVM arguments of the process, or else `launcherFlags`. */
  readonly flags: readonly string[]
  /** Whether `flags` is complete, so that any flag missing from it is known to be unset. */
  readonly flagsComplete: boolean
  /** The flags that the launcher's files pass to the server. For a stopped server, those of its next start if they are known. */
  readonly launcherFlags: readonly string[]
  /** A few variables of the process, and those that its launcher's files set. */
  readonly variables: ReadonlyMap<string, string>
  /** The files of the units that may run this server, and its environment files. */
  readonly launchers: readonly RemoteFile[]
  /**
   * A `matched` file names the member's data directory, or matches its port and myid. Only a survey for a
   * diagnosis has a `guessed` file, which may be another server's.
   */
  readonly configSource: 'inventory' | 'matched' | 'guessed' | undefined
  readonly files: Readonly<Partial<Record<(typeof SURVEYED_FILES)[number], RemoteFile>>>
  /** zoo.cfg is a bind mount of a file that has since been replaced or deleted, so a restart would read another. */
  readonly isConfigDetached?: boolean
  readonly configDir: Directory | undefined
  /** The directory in the configuration on disk, or else the one that the caller passed. */
  readonly dataDir: Directory | undefined
  readonly dataLogDir: Directory | undefined
  /** `configDir`, `dataDir`, `dataLogDir`, and the directories that the caller passed. */
  readonly directories: readonly Directory[]
  /** In a container: the dataDir of its image if that is in use, and then the dataLogDir if that is too. */
  readonly imageDirectories?: readonly string[]
  /** The configuration, launcher and JAAS files and the TLS stores that exist. */
  readonly paths: ReadonlyMap<string, OpenedPath>
  /** Those that certainly do not exist. */
  readonly absent: readonly string[]
  /** The existing file that `zkServer.sh start` would truncate for the output of the server. */
  readonly outputFile?: { readonly path: string; readonly writable: Permission } | undefined
  /** What has changed of all that the start of its process has read. Undefined in a container. */
  readonly inputs?: StartInputs | undefined
  /** The units that its unit requires, and that do not exist or are masked. */
  readonly missingUnits?: readonly string[]
  /** The configuration with which the server on the client port was started, if that file is gone. */
  readonly lostConfig?: string | undefined
  /** The unit that has started the process, if that has since been deleted or masked. */
  readonly lostUnit?: string | undefined
  /** The names of the jars that the process has open. Empty if they are hidden, and in a container. */
  readonly openJars?: readonly string[]
  readonly logging: LoggingFacts
}

export const dataPathsOf = ({ dataDir, dataLogDir }: Survey): readonly string[] =>
  [dataDir, dataLogDir].flatMap((directory) => directory?.path ?? [])
