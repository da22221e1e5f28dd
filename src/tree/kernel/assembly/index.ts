/*
 * The data tree of a server in its own WebAssembly memory. It loads snapshot nodes, applies log records and maintains
 * the tree digest. Snapshot and log bytes are read directly into this memory, and records are framed here by the log
 * kernel's functions, so only names and ACLs are copied.
 *
 *   memory => static data, table of records, read buffer, heap (rows, lists, tables)
 *
 * Its oracle is test/helpers/oracles/kernels/tree.ts.
 */
import { makeCrcTables } from '../../../formats/kernel/assembly/crc32'
import { frame, oddStep, stopAt, stopKind } from '../../../formats/kernel/assembly/index'
import { adler32, endOfNonZero, search } from '../../../formats/kernel/assembly/scan'
import { openAcls } from './acls'
import { openApply } from './apply'
import { openHeap } from './heap'
import { openLoad } from './load'
import { openNodes } from './nodes'
import { openRows } from './rows'
import { openSessions } from './sessions'

export { adler32, endOfNonZero, frame, oddStep, search, stopAt, stopKind }
export { aclBucketCount, aclBuckets, addAcl, purgeAcls } from './acls'
export { warm } from './ahead'
export { deleteRow, ignoredBad, ignoredNodeExists, ignoredNoNode, ignoredRest } from './apply'
export { full, heapEnd } from './heap'
export { highestTime, highestZxid, loadNodes, loadStop } from './load'
export { findPath, slotCount, slotTable } from './lookup'
export { listMissingAt, setRules, setSource } from './nodes'
export { pathAt, writePath } from './paths'
export {
  applied,
  compared,
  expectedDigest,
  firstZxid,
  highestBefore,
  lastTime,
  lastZxid,
  mismatches,
  openReplay,
  replay,
  replayStop,
  setMatching,
  snapshotDigest,
  undigested,
} from './replay'
export {
  charset,
  containerNodes,
  digestIn,
  digestWithPzxid,
  ephemeralNodes,
  nextOf,
  nodes,
  notAsciiNodes,
  pathUnits,
  setTypes,
  treeDigest,
  ttlNodes,
  valueBytes,
} from './rows'
export { putSession, sessionCapacity, sessionCount, sessionTable } from './sessions'

/** Resets to an empty tree. The heap begins at `heap`. */
export function open(heap: u32): bool {
  const pages = <i32>((<u64>heap + 0xffff + 0x10000) >> 16) - memory.size()
  if (pages > 0 && memory.grow(pages) < 0) return false
  makeCrcTables()
  openHeap(heap)
  openRows()
  openAcls()
  openSessions()
  openLoad()
  openApply()
  openNodes()
  return true
}
