/* The system properties that a server needs in order to load a tree unchanged. */
import { ROW, ROW_WORDS } from '../../formats/snapshot/kernel/kernel.ts'
import { type NodeRows, nodeKind, STAT } from '../../formats/snapshot/node.ts'
import { DEFAULT_JUTE_MAXBUFFER } from '../../formats/txnlog/scan.ts'
import { plural } from '../../support/plural.ts'
import type { Tree } from '../../tree/tree.ts'

export interface TreeRequirements {
  readonly ttls: number
  /** The size of the largest value. */
  readonly largest: number
}

export interface RequiredProperty {
  readonly name: 'zookeeper.extendedTypesEnabled' | 'jute.maxbuffer'
  readonly value: string
  /** Why the property is required, and what happens without it. */
  readonly why: string
}

export const NO_REQUIREMENTS: TreeRequirements = { ttls: 0, largest: 0 }

/** The first byte of a TTL znode's owner. Testing it avoids a bigint for all other znodes. */
const EXTENDED_TYPE_MARK = 0xff
const MIB = 1 << 20
/** A request or response also contains the path and the stat. */
const HEADROOM_BYTES = 64 << 10

export function treeRequirements({ kernel }: Tree): TreeRequirements {
  const { ttls, valueBytes } = kernel.counts()
  // No value can exceed the limit unless their sum does, so a small tree is not searched.
  return { ttls, largest: valueBytes > DEFAULT_JUTE_MAXBUFFER ? kernel.largestValue() : 0 }
}

/** Adds the znodes of one batch of a snapshot. */
export function addRowRequirements(
  { ttls, largest }: TreeRequirements,
  { view, table }: NodeRows,
  count: number,
): TreeRequirements {
  for (let rowStart = 0; rowStart < count * ROW_WORDS; rowStart += ROW_WORDS) {
    const ownerAt = table[rowStart + ROW.aclAt]! + STAT.ephemeralOwner
    if (view.getUint8(ownerAt) === EXTENDED_TYPE_MARK && nodeKind(view.getBigInt64(ownerAt)) === 'ttl') ttls++
    largest = Math.max(largest, view.getInt32(table[rowStart + ROW.dataAt]!))
  }
  return { ttls, largest }
}

export function requiredProperties({ ttls, largest }: TreeRequirements): readonly RequiredProperty[] {
  const required: RequiredProperty[] = []
  if (ttls > 0) {
    const why = `the tree has ${plural(ttls, 'TTL znode')}. Without it, the leader deletes them at startup and the followers keep them`
    required.push({ name: 'zookeeper.extendedTypesEnabled', value: 'true', why })
  }
  if (largest > DEFAULT_JUTE_MAXBUFFER) {
    const why = `the largest value has ${largest} bytes. Without it, servers and Java clients fail with "Unreasonable length" or "Packet len"`
    required.push({ name: 'jute.maxbuffer', value: String(Math.ceil((largest + HEADROOM_BYTES) / MIB) * MIB), why })
  }
  return required
}

export const flagOf = ({ name, value }: RequiredProperty): string => `-D${name}=${value}`

/** Builds the notes for a plan whose generated files set these properties. */
export function requirementNotes(required: readonly RequiredProperty[]): string[] {
  return required.map(
    (property) => `start every server with ${flagOf(property)}, as the generated files do: ${property.why}`,
  )
}
