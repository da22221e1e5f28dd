import type { ProcessState } from '../../../hosts/survey/model.ts'
import type { PlatformState } from '../../../net/platform/model.ts'
import type { RestartRecord } from '../../../net/platform/restart-record.ts'
import type { Finding } from '../../../support/finding.ts'
import type { Count, Int, IsoTime } from '../../../support/json-types.ts'

export interface CollectedDisk {
  readonly directory: string
  readonly totalBytes: Count
  readonly freeBytes: Count
}

export interface CollectedDirectory {
  readonly setting: 'dataDir' | 'dataLogDir'
  readonly path: string
  readonly status: 'present' | 'missing' | 'denied'
  readonly owner: string | null
}

export interface CollectedLog {
  /** @description The path of the copy in the bundle. */
  readonly file: string
  /** @description The path on the member, or the command that printed the log. */
  readonly source: string
  /** @description The zone of its times; null if the host did not show one. */
  readonly timeZone: string | null
  /** @description Whether the size limit cut off a part of the period. */
  readonly truncated: boolean
  /** @description Whether these are the last lines of a stopped server, from before the period. */
  readonly older: boolean
}

export interface CollectedFile {
  readonly kind: 'config' | 'dynamic' | 'myid' | 'currentEpoch' | 'acceptedEpoch'
  /** @description The path on the member. */
  readonly source: string
  readonly status: 'read' | 'missing' | 'denied'
}

export interface CollectedUnit {
  readonly name: string
  /**
   * @description stopped: on request. inactive: it has ended without an error, or was never started. crash-loop: systemd
   * keeps restarting it. start-limit: systemd has ceased to do so.
   */
  readonly state: 'active' | 'stopped' | 'inactive' | 'failed' | 'crash-loop' | 'start-limit'
  /** @description The automatic restarts since the last start by hand. */
  readonly restarts: Count
}

export interface CollectedHeapDump {
  /** @description The path on the member. The file itself is never read. */
  readonly path: string
  readonly bytes: Count
  /** @description By the host's clock. */
  readonly writtenAt: IsoTime
}

export type ReadReason = 'not-running' | 'failed-write' | 'damage' | 'kill' | 'unlogged-start'

export interface CollectedMember {
  /** @description The id in the inventory. */
  readonly id: Count
  readonly host: string
  /** @description The name that the host reports; null if exec failed. */
  readonly hostname: string | null
  /** @description The server process: suspended by a signal, absent, or unknown if processes cannot be seen. */
  readonly process: ProcessState
  /** @description What kubectl, docker or podman reports about a member that does not respond. */
  readonly platform?: PlatformState | undefined
  /** @description The systemd unit that runs the server. */
  readonly unit?: CollectedUnit | undefined
  /** @description The latest start of the server, by the host's clock. */
  readonly startedAt?: IsoTime | undefined
  /**
   * @description What the pod, container or host shows about the previous run, if the server was restarted in the period.
   */
  readonly restart?: RestartRecord | undefined
  /** @description The latest heap dump in the period that precedes the running process. */
  readonly heapDump?: CollectedHeapDump | undefined
  /** @description The release of the jar beside the launcher of a stopped server. */
  readonly installedVersion?: string | undefined
  /**
   * @description What prevents a start on the present files and ports. Checked only for a member that does not answer.
   */
  readonly startFaults?: readonly Finding[] | undefined
  /** @description Why the member's data files had to be read. Absent if nothing suggested a fault in them. */
  readonly readReason?: ReadReason | undefined
  /**
   * @description The errors in the data files that do not prevent a start, such as lost transactions. Absent if the files
   * were not read.
   */
  readonly fileFaults?: readonly Finding[] | undefined
  /** @description Whether the member answered the health check. */
  readonly answered: boolean
  /** @description How far the host's clock is ahead, which is subtracted from its log times; null if unknown. */
  readonly clockOffsetMs: Int | null
  readonly timeZone: string | null
  /**
   * @description The JVM flags of the server process or, if there is no process, those in its launcher's files. Values
   * are redacted unless they are known not to be secrets.
   */
  readonly jvmFlags: readonly string[]
  readonly disks: readonly CollectedDisk[]
  /** @description Absent in bundles of earlier releases. */
  readonly directories?: readonly CollectedDirectory[]
  /** @description What keeps the server's user from using its files. Absent in bundles of earlier releases. */
  readonly access?: readonly Finding[]
  /**
   * @description The last transaction in the member's files. Read only while the ensemble has no leader.
   * @pattern ^0x[0-9a-f]{1,16}$
   */
  readonly lastZxid?: string | undefined
  /** @description The server's pid file, if it names another program. */
  readonly stalePidFile?: string | undefined
  readonly files: readonly CollectedFile[]
  readonly logs: readonly CollectedLog[]
  /** @description What could not be collected, and why. */
  readonly problems: readonly string[]
}

export interface Collection {
  readonly ensemble: string
  readonly collectedAt: IsoTime
  /** @description The start of the period whose logs were collected. */
  readonly since: IsoTime
  readonly members: readonly CollectedMember[]
}
