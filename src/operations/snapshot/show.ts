/* snapshot show: summarizes a tree and how far it is verified. */

import { basename } from 'node:path'
import { formatOf } from '../../datadir/read/examine-snapshot.ts'
import { type OpenTree, type TreeProof, treeProof } from '../../datadir/read/open-tree.ts'
import type { NodeKind } from '../../formats/snapshot/node.ts'
import { openInput, type TreeOptions } from '../../input/open.ts'
import { openSource } from '../../io/byte-source.ts'
import type { Compression } from '../../io/decompress.ts'
import type { Finding } from '../../support/finding.ts'
import type { Count } from '../../support/json-types.ts'
import { widestParents } from '../../znodes/disk-usage.ts'
import { openOfflineTree } from '../../znodes/offline.ts'

const PARENTS = 5

export interface ShownSnapshot {
  readonly file: string
  /** The size on disk. Undefined for a pipe. */
  readonly fileBytes: number | undefined
  readonly compression: Compression
  /** @description Inferred from the blocks after the znodes. */
  readonly format: '3.4' | '3.6' | '3.9'
  readonly dbId: bigint
}

export interface ShownTree {
  /** The base snapshot. Null if the tree is built from the logs alone. */
  readonly snapshot: ShownSnapshot | null
  /** The base names of the input files. */
  readonly source: { readonly snapshot: string | null; readonly logs: readonly string[] }
  readonly zxid: bigint | null
  readonly timeMs: number | null
  /** @description Znode count as srvr reports it: the root counts twice. */
  readonly nodes: Count
  /** @description Znodes by type. The sum is one less than nodes. */
  readonly kinds: Readonly<Record<NodeKind, Count>>
  readonly sessions: Count
  readonly acls: Count
  /** @description Total size of all znode data. */
  readonly dataBytes: Count
  /** @description Digest of the tree (version 2); null if the files contain no digests. */
  readonly digest: bigint | null
  /** @description Null if the files contain no digests. */
  readonly proof: TreeProof | null
  /** @description The znodes with the most children. */
  readonly parents: readonly { readonly path: string; readonly children: Count }[]
  readonly findings: readonly Finding[]
}

/** Throws the errors of `openTree`. */
export async function showSnapshot(options: TreeOptions): Promise<ShownTree> {
  const offline = await openOfflineTree(await openInput(options, 'tree'))
  const { tree, snapshot, logs, zxid, timeMs, digests, findings } = offline
  const { nodes, ephemerals, containers, ttls, valueBytes, sessions } = tree.counts()
  const sizes = offline.sizes('/')
  return {
    snapshot: snapshot === null ? null : await shownSnapshot(snapshot, options.signal),
    source: { snapshot: snapshot === null ? null : basename(snapshot.file), logs: logs.map((log) => basename(log)) },
    zxid,
    timeMs,
    nodes: nodes + 1,
    kinds: {
      persistent: nodes - ephemerals - containers - ttls,
      ephemeral: ephemerals,
      container: containers,
      ttl: ttls,
    },
    sessions,
    acls: tree.acls().size,
    dataBytes: valueBytes,
    digest: digests ? tree.digest() : null,
    proof: treeProof(offline),
    parents: sizes === 'missing' ? [] : widestParents(sizes, PARENTS).map(({ path, children }) => ({ path, children })),
    findings,
  }
}

async function shownSnapshot(snapshot: NonNullable<OpenTree['snapshot']>, signal: AbortSignal): Promise<ShownSnapshot> {
  const { file, dbId } = snapshot
  const source = await openSource(file, signal)
  await source.close()
  const format = formatOf(snapshot)
  return { file, fileBytes: source.sizeBytes, compression: source.compression, format, dbId }
}
