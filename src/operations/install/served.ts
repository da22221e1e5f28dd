/* Compares a sample of the installed znodes with those that a server serves, while clients may be writing. */
import { posix } from 'node:path'
import type { SnapshotContent } from '../../datadir/write/tree-bytes.ts'
import { type Comparison, unknown } from '../../ensemble/restart/compare.ts'
import type { ZnodeStat } from '../../formats/wire/records.ts'
import { epochOf } from '../../formats/zxid.ts'
import type { Session } from '../../net/client/types.ts'
import { hex64 } from '../../support/bigint.ts'
import { ignoreCodes } from '../../support/errors.ts'

/** Journals store a sample, so its zxids are hexadecimal strings. */
export interface TreeSample {
  readonly zxid: string
  /** The czxid, mzxid and pzxid by path. Every ancestor is included. Journals of earlier releases have none. */
  readonly stats?: Readonly<Record<string, readonly string[]>>
}

/** Null for a znode that does not exist, and undefined for one that its ACL hides. */
export type ServedStats = ReadonlyMap<string, ZxidStat | null | undefined>
type ZxidStat = Pick<ZnodeStat, (typeof FIELDS)[number]>

const FIELDS = ['czxid', 'mzxid', 'pzxid'] as const
const ASCII_PATH = /^\/[ -~]*$/
const SAMPLE_SIZE = 100

/**
 * Picks about SAMPLE_SIZE evenly spaced znodes, with their ancestors. Ephemeral znodes may expire at once, and a
 * starting server changes /zookeeper, so the sample has neither.
 */
export function sampleOf({ tree, zxid }: SnapshotContent): TreeSample {
  const rows = tree.kernel.rows()
  const stats: Record<string, readonly string[]> = {}
  /** Adds a znode after its ancestors. Returns false if any of them cannot be compared. */
  const addWithAncestors = (path: string): boolean => {
    if (path in stats) return true
    const stat = tree.lookup(path)?.stat
    const isComparable = stat?.ephemeralOwner === 0n && path !== '/zookeeper' && ASCII_PATH.test(path)
    if (!isComparable) return false
    const hasAncestors = path === '/' || addWithAncestors(posix.dirname(path))
    if (!hasAncestors) return false
    stats[path] = FIELDS.map((field) => hex64(stat[field]))
    return true
  }
  addWithAncestors('/')
  for (let i = 0; i < rows.length; i += Math.ceil(rows.length / SAMPLE_SIZE)) {
    addWithAncestors(Buffer.from(tree.kernel.pathOf(rows[i]!)).toString())
  }
  return { zxid: hex64(zxid), stats }
}

/** Children are read before their parents, so that a parent shows every deletion that was seen. */
export async function readSample(session: Session, { stats = {} }: TreeSample): Promise<ServedStats> {
  const paths = Object.keys(stats).reverse()
  const replies = await Promise.all(paths.map((path) => session.exists(path).catch(ignoreCodes('server.no-auth'))))
  return new Map(paths.map((path, i) => [path, replies[i]]))
}

/** Only a write since the start may explain a difference. `acceptedEpoch` is null for a standalone server. Pure. */
export function compareServed(sample: TreeSample, acceptedEpoch: number | null, served: ServedStats): Comparison {
  const zxid = BigInt(sample.zxid)
  const isAfterStart = (other: bigint): boolean =>
    acceptedEpoch === null ? other > zxid : epochOf(other) > acceptedEpoch
  for (const [path, installedZxids] of Object.entries(sample.stats ?? {})) {
    const stat = served.get(path)
    const parent = served.get(posix.dirname(path))
    // The znode is missing (null), and its parent is readable. A client's deletion would have raised the parent's
    // pzxid.
    if (stat === null && parent != null && !isAfterStart(parent.pzxid)) {
      return { answer: 'no', why: `it lacks ${path}, which no client has deleted since the start` }
    }
    // Neither a missing nor a hidden znode has zxids to compare.
    if (stat == null) continue
    for (const [i, field] of FIELDS.entries()) {
      const servedZxid = stat[field]
      // A starting server deletes the ephemeral znodes of unknown sessions at the zxid that it has loaded.
      const isFromStartup = field === 'pzxid' && servedZxid === zxid
      if (hex64(servedZxid) === installedZxids[i] || isAfterStart(servedZxid) || isFromStartup) continue
      return { answer: 'no', why: `${path} has the ${field} ${hex64(servedZxid)} instead of ${installedZxids[i]}` }
    }
  }
  // If ACLs hide every znode (undefined), nothing was compared.
  return [...served.values()].some((stat) => stat !== undefined) ? { answer: 'yes' } : unknown('none is readable')
}
