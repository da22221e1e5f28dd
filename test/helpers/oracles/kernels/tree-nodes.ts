import { crc32 } from 'node:zlib'
import { DIGEST_STAT, type NodeKind, nodeKind } from '../../../../src/formats/snapshot/node.ts'
import {
  CHARSET,
  type Charset,
  type Stat,
  statBytesOf,
  type TreeCounts,
  type ValueLocation,
} from '../../../../src/tree/kernel/tree-kernel.ts'

/** A znode. Strings hold one byte per character. */
export interface PlainNode {
  readonly row: number
  readonly path: string
  /** The child names, as in the server's DataNode. */
  readonly children: Set<string>
  stat: { -readonly [K in keyof Stat]: Stat[K] }
  acl: bigint
  value: ValueLocation
  /** CRC-32 of path and value, by charset. */
  crcs: readonly number[]
  /** The node's contribution to the tree digest. */
  digest: number
}

/** Mirrors the nodes, ephemerals and counters of DataTree, and the digest of NodeHashMapImpl. */
export interface PlainNodes {
  get(path: string): PlainNode | undefined
  byRow(row: number): PlainNode
  all(): Iterable<PlainNode>
  /** Paths by session. */
  readonly ephemerals: Map<bigint, Set<string>>
  put(path: string, acl: bigint, stat: Stat, data: Uint8Array | null, value: ValueLocation): PlainNode
  remove(node: PlainNode): void
  /** Updates the digest after a change to the node's stat. */
  changed(node: PlainNode): void
  setValue(node: PlainNode, data: Uint8Array | null, value: ValueLocation): void
  digest(): bigint
  digestOf(node: PlainNode): number
  charset(): Charset
  setCharset(charset: Charset): void
  counts(): Omit<TreeCounts, 'sessions'>
}

const NON_ASCII = /[^\0-\x7f]/

export function plainNodes(extendedTypes: boolean, containers: boolean): PlainNodes {
  const byPath = new Map<string, PlainNode>()
  const byRow = new Map<number, PlainNode>()
  const ephemerals = new Map<bigint, Set<string>>()
  let lastRow = 0
  let charset: Charset = 'utf8'
  let treeDigest = 0n

  /** Servers leave the znodes below /zookeeper out of the digest. */
  const digestOf = ({ path, crcs, stat }: PlainNode): number =>
    path.startsWith('/zookeeper/') ? 0 : crc32(statBytesOf(stat, DIGEST_STAT), crcs[CHARSET[charset]]!)
  const changed = (node: PlainNode) => {
    const digest = digestOf(node)
    treeDigest += BigInt(digest - node.digest)
    node.digest = digest
  }
  const kindOf = (owner: bigint) => {
    const kind = nodeKind(owner)
    // A server without support for a type treats its owner as a session.
    if (kind === 'container' && !containers) return 'ephemeral'
    if (kind === 'ttl' && !extendedTypes) return 'ephemeral'
    return kind
  }
  const crcsOf = (path: string, data: Uint8Array | null) =>
    Object.keys(CHARSET).map((candidate) =>
      crc32(data ?? new Uint8Array(), crc32(encodePath(path, candidate as Charset))),
    )

  return {
    ephemerals,
    get: (path) => byPath.get(path),
    byRow: (row) => byRow.get(row)!,
    all: () => byPath.values(),
    digestOf,
    changed,
    put(path, acl, stat, data, value) {
      const row = ++lastRow
      const children = new Set<string>()
      const node = { row, path, children, stat: { ...stat }, acl, value, crcs: crcsOf(path, data), digest: 0 }
      changed(node)
      byPath.set(path, node)
      byRow.set(node.row, node)
      if (kindOf(stat.ephemeralOwner) === 'ephemeral') {
        const paths = ephemerals.get(stat.ephemeralOwner) ?? new Set()
        ephemerals.set(stat.ephemeralOwner, paths.add(path))
      }
      return node
    },
    remove(node) {
      byPath.delete(node.path)
      byRow.delete(node.row)
      treeDigest -= BigInt(node.digest)
      const paths = ephemerals.get(node.stat.ephemeralOwner)
      paths?.delete(node.path)
      if (paths?.size === 0) ephemerals.delete(node.stat.ephemeralOwner)
    },
    setValue(node, data, value) {
      node.value = value
      node.crcs = crcsOf(node.path, data)
      changed(node)
    },
    digest: () => BigInt.asIntN(64, treeDigest),
    charset: () => charset,
    setCharset(newCharset) {
      charset = newCharset
      for (const node of byPath.values()) changed(node)
    },
    counts() {
      const nodes = [...byPath.values()]
      const kinds = nodes.map(({ stat }) => kindOf(stat.ephemeralOwner))
      const count = (wanted: NodeKind) => kinds.filter((kind) => kind === wanted).length
      return {
        nodes: nodes.length,
        ephemerals: count('ephemeral'),
        containers: count('container'),
        ttls: count('ttl'),
        notAscii: nodes.filter(({ path }) => NON_ASCII.test(path)).length,
        valueBytes: nodes.reduce((total, { value }) => total + Math.max(0, value.length), 0),
        pathUnits: nodes.reduce((total, { path }) => total + Buffer.from(path, 'latin1').toString('utf8').length, 0),
      }
    },
  }
}

/** Encodes a path like a JVM with that charset: unmappable characters become question marks. */
function encodePath(path: string, charset: Charset): Uint8Array {
  const bytes = Buffer.from(path, 'latin1')
  if (charset === 'utf8') return bytes
  const highestCharacter = charset === 'ascii' ? '\x7f' : '\xff'
  return Buffer.from(
    Array.from(bytes.toString('utf8'), (character) => (character <= highestCharacter ? character : '?')).join(''),
    'latin1',
  )
}
