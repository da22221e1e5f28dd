/* The shapes of data that have made commands slow. Each grows in proportion to `scale`, which is 100 for about 100 MB. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { OP } from '../../src/formats/txnlog/ops.ts'
import { log, OPEN_ACL, text, txn } from '../../test/helpers/builders/log.ts'
import { BASE, snapshot } from '../../test/helpers/builders/snapshot.ts'
import { type Entry, kafkaTree, writeEntries } from '../generate-applications.ts'
import { generateLock } from '../generate-lock.ts'
import { numbers } from '../generate-log.ts'
import { generateSmallLogs } from '../generate-small-logs.ts'
import { generateTree } from '../generate-tree.ts'

export interface Shape {
  /** The subtree that holds most of the data. */
  readonly parent: string
  /** Writes a data directory. */
  write(directory: string, scale: number): void | Promise<void>
  /** The znodes for a live server, from `parent` down. Absent if only the files have this shape. */
  tree?(scale: number): Entry[]
}

const EMPTY_TREE: readonly Entry[] = [[''], ['/zookeeper'], ['/zookeeper/quota']]
const LARGE_VALUE_BYTES = 500_000

const numbered = (i: number): string => String(i).padStart(10, '0')

function childrenOf(parent: string, count: number, child: (i: number) => readonly [string, string]): Entry[] {
  const children = Array.from({ length: count }, (_, i) => child(i))
  return [[parent], ...children.map(([name, data]): Entry => [`${parent}/${name}`, data])]
}

const wideTree = (count: number): Entry[] => childrenOf('/wide', count, (i) => [`item-${numbered(i)}`, `{"id":${i}}`])

function largeTree(count: number): Entry[] {
  const random = numbers(13)
  const replica = () => ({ core: `core-${Math.floor(random() * 1e12)}`.padEnd(21, '0'), state: 'active' })
  const replicas = LARGE_VALUE_BYTES / (JSON.stringify(replica()).length + 1)
  return childrenOf('/large', count, (i) => [`state-${i}`, JSON.stringify(Array.from({ length: replicas }, replica))])
}

/** The snapshot has the first half of the tree. The log creates the other half, and then sets every value. */
function writeTree(directory: string, tree: readonly Entry[]): void {
  const half = Math.ceil(tree.length / 2)
  mkdirSync(join(directory, 'version-2'), { recursive: true })
  writeEntries(join(directory, 'version-2/snapshot.1'), [...EMPTY_TREE, ...tree], EMPTY_TREE.length + half)
  const znodes = tree.map(([path, data = '']) => ({ path: text(path), data: Buffer.from(data) }))
  const created = { kind: 'create', acl: OPEN_ACL, ephemeral: false, parentCversion: -1 } as const
  const writes = [
    ...znodes.slice(half).map((znode) => [OP.create, { ...created, ...znode }] as const),
    ...znodes.map((znode) => [OP.setData, { kind: 'setData', version: 1, ...znode }] as const),
  ]
  const txns = writes.map(([type, body], i) => txn(BigInt(i + 2), type, body))
  writeFileSync(join(directory, 'version-2/log.2'), log(txns))
}

export const SHAPES: Readonly<Record<string, Shape>> = {
  mixed: {
    parent: '/brokers',
    write: (directory, scale) => generateTree(directory, scale * 1000, scale * 3200),
    tree: (scale) => [...kafkaTree('', scale * 500)].slice(1),
  },
  'small-logs': { parent: '/brokers', write: (directory, scale) => generateSmallLogs(directory, scale * 30) },
  waiters: {
    parent: '/lock',
    write(directory, scale) {
      generateLock(directory, scale * 100, scale * 1000)
      writeFileSync(
        join(directory, 'version-2/snapshot.0'),
        snapshot(BASE, { blocks: { digest: null, lastZxid: null } }),
      )
    },
    tree: (scale) => childrenOf('/lock', scale * 100, (i) => [`_c_${'0'.repeat(36)}-lock-${numbered(i)}`, 'client']),
  },
  wide: {
    parent: '/wide',
    write: (directory, scale) => writeTree(directory, wideTree(scale * 2000)),
    tree: (scale) => wideTree(scale * 1000),
  },
  'large-values': {
    parent: '/large',
    write: (directory, scale) => writeTree(directory, largeTree(scale * 2)),
    tree: (scale) => largeTree(scale * 2),
  },
}
