/* The interface to the member that is backed up, whether its files are local or remote. */

import type { RestoreMarker } from '../../../backup/restore-marker.ts'
import { zxidFromName } from '../../../datadir/names.ts'
import { epochOf } from '../../../formats/zxid.ts'
import { ascending } from '../../../support/bigint.ts'
import type { Finding } from '../../../support/finding.ts'

export interface SourceFile {
  readonly kind: 'log' | 'snapshot'
  readonly name: string
  readonly zxid: bigint
}

export interface Listing {
  /** Both lists are in zxid order. */
  readonly logs: readonly SourceFile[]
  readonly snapshots: readonly SourceFile[]
  /** The epochs are read before the directories, so the files are at least as new. */
  readonly currentEpoch: number | null
  readonly acceptedEpoch: number | null
  /** When the member joined its current epoch, according to the modification time of the currentEpoch file. */
  readonly joinedMs?: number | undefined
  readonly marker: RestoreMarker | undefined
  /** The member's myid, and the number of voters in its configuration. A standalone server has one voter. */
  readonly id?: number | undefined
  readonly voters?: number | undefined
  /** The hosts in its server list. */
  readonly memberHosts?: readonly string[]
  /** Warnings that the listing may be incomplete. */
  readonly findings: readonly Finding[]
}

export interface Source {
  /** For example `zk1:/var/lib/zookeeper`. */
  readonly label: string
  /** The host of the files, unless it is unknown or has a new name in every run. */
  readonly host?: string | undefined
  /** Set if the data comes from a server that serves clients, and so was current when it was read. */
  readonly isServing?: true
  list(): Promise<Listing>
  /** A local path with the content of the file, uncompressed if it is a log. Undefined if the file has been purged. */
  open(file: SourceFile): Promise<string | undefined>
  /** Whether a running server is detected on the data directory. */
  isRunning(): Promise<boolean>
  close(): Promise<void>
}

/** Whether the transaction was committed without a quorum, so that no leader can discard it. */
export function isStandalone({ currentEpoch, marker, voters }: Listing, zxid: bigint): boolean {
  const isStandaloneRestore = currentEpoch === null && marker?.acceptedEpoch === null
  return voters === 1 || epochOf(zxid) === 0n || isStandaloneRestore
}

const DATA_FILE_NAME = /^\w+\.[0-9a-f]+(\.gz|\.snappy)?$/

/** Selects the files that a server wrote, and compressed ones. Copies such as `log.5.bak` are left out. */
export function sourceFiles(names: readonly string[], kind: SourceFile['kind']): SourceFile[] {
  const files = names.toSorted().flatMap((name) => {
    const zxid = DATA_FILE_NAME.test(name) ? zxidFromName(name, kind) : undefined
    return zxid === undefined ? [] : [{ kind, name, zxid }]
  })
  // Of several logs with one zxid, the first by name is kept, which is the uncompressed one.
  const sorted = files.sort((a, b) => ascending(a.zxid, b.zxid))
  return kind === 'log' ? sorted.filter(({ zxid }, i) => zxid !== sorted[i - 1]?.zxid) : sorted
}
