/* Summarizes a salvaged snapshot by scanning its bytes before anything is written. */

import type { ReadSnapshotOptions } from '../../../datadir/read/read-snapshot.ts'
import { INT_BYTES } from '../../../formats/jute/sizes.ts'
import { OPEN_ACL_REF } from '../../../formats/snapshot/acls.ts'
import { ROW, ROW_WORDS } from '../../../formats/snapshot/kernel/kernel.ts'
import { acquireKernel, releaseKernel } from '../../../formats/snapshot/kernel/pool.ts'
import { nodeKind, STAT } from '../../../formats/snapshot/node.ts'
import { type NodeBatch, scanSnapshot } from '../../../formats/snapshot/scan.ts'
import type { SessionTable } from '../../../formats/snapshot/sessions.ts'
import { payloadLimit } from '../../../formats/txnlog/scan.ts'
import { fromChunks } from '../../../io/pieces.ts'
import { contentBytes, type SalvagedContent } from './content.ts'

export interface Preview {
  readonly nodes: number
  /** The tree digest, and its variant for a server in a non-UTF-8 locale. */
  readonly digests: readonly bigint[]
  /** The highest czxid, mzxid or pzxid. */
  readonly maxZxid: bigint
  /** The number of znodes for each undefined ACL reference. */
  readonly undefinedLists: ReadonlyMap<bigint, number>
  /** The number of znodes for each owner that is not in the session table, for at most 1000 owners. */
  readonly unknownSessions: ReadonlyMap<bigint, number>
}

const MAX_SESSIONS = 1000

export async function previewOf(content: SalvagedContent, options: ReadSnapshotOptions): Promise<Preview> {
  const { signal, juteMaxbuffer } = options
  const read = fromChunks(contentBytes(content, signal))
  const undefinedAcls = new Map<bigint, number>()
  const unknownSessions = new Map<bigint, number>()
  const definedRefs = new Set([OPEN_ACL_REF, ...content.lists.map(([ref]) => ref)])
  let sessions: SessionTable | undefined
  const kernel = acquireKernel()
  const parts = scanSnapshot(kernel, read, { limit: payloadLimit(juteMaxbuffer), digest: true })
  for (;;) {
    const next = await parts.next()
    if (next.done) {
      const { nodes, summary } = next.value
      releaseKernel(kernel)
      const digests = [summary.digest, summary.asciiDigest]
      return { nodes, digests, maxZxid: summary.maxZxid ?? 0n, undefinedLists: undefinedAcls, unknownSessions }
    }
    const part = next.value
    if (part.kind === 'sessions') sessions = part.sessions
    if (part.kind !== 'nodes') continue
    countUndefinedAcls(part, definedRefs, undefinedAcls)
    countUnknownSessions(part, sessions, unknownSessions)
  }
}

function countUndefinedAcls(
  { view, table, count }: NodeBatch,
  definedRefs: ReadonlySet<bigint>,
  undefinedAcls: Map<bigint, number>,
): void {
  // Adjacent znodes usually have the same ACL, which saves the lookup.
  let lastRef = OPEN_ACL_REF
  for (let row = 0; row < count; row++) {
    const aclAt = table[row * ROW_WORDS + ROW.aclAt]!
    const ref = view.getBigInt64(aclAt)
    if (ref !== lastRef && !definedRefs.has(ref)) undefinedAcls.set(ref, (undefinedAcls.get(ref) ?? 0) + 1)
    else lastRef = ref
  }
}

function countUnknownSessions(
  { view, table, count }: NodeBatch,
  sessions: SessionTable | undefined,
  unknownSessions: Map<bigint, number>,
): void {
  for (let row = 0; row < count; row++) {
    const aclAt = table[row * ROW_WORDS + ROW.aclAt]!
    // Most znodes have no owner. Testing the two halves avoids a bigint for them.
    const high = view.getUint32(aclAt + STAT.ephemeralOwner)
    const low = view.getUint32(aclAt + STAT.ephemeralOwner + INT_BYTES)
    if (high === 0 && low === 0) continue
    const owner = view.getBigInt64(aclAt + STAT.ephemeralOwner)
    if (nodeKind(owner) !== 'ephemeral') continue
    if (sessions?.has(high, low)) continue
    const nodeCount = unknownSessions.get(owner)
    if (nodeCount !== undefined || unknownSessions.size < MAX_SESSIONS) unknownSessions.set(owner, (nodeCount ?? 0) + 1)
  }
}
