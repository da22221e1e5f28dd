/*
 * Completes znode paths from a snapshot. The user is waiting, so only the newest snapshot of a directory is read,
 * without logs, and the search ends after READ_MS with the paths found so far.
 */

import { findSnapshots } from '../../../datadir/data-files.ts'
import { readSnapshot } from '../../../datadir/read/read-snapshot.ts'
import { ROW, ROW_WORDS } from '../../../formats/snapshot/kernel/kernel.ts'
import { type NodeRows, pathAt } from '../../../formats/snapshot/node.ts'
import { noProgress } from '../../../support/progress.ts'
import type { Candidate } from './model.ts'

const READ_MS = 80
const MAX_CANDIDATES = 1000
const JUTE_MAXBUFFER = 1 << 20
const SLASH = 0x2f
/** The length field that precedes a path. */
const LENGTH_BYTES = 4

/** The children of the path before the last slash of `typed`. A znode that has children ends with a slash. */
export async function znodeCandidates(input: string, typed: string): Promise<readonly Candidate[]> {
  const deadline = performance.now() + READ_MS
  const [snapshot] = await findSnapshots(input)
  const parentPrefix = Buffer.from(typed.slice(0, typed.lastIndexOf('/') + 1) || '/')
  const prefix = Buffer.from(typed || '/')
  const hasChildrenByPath = new Map<string, boolean>()
  const options = { juteMaxbuffer: JUTE_MAXBUFFER, signal: new AbortController().signal, progress: noProgress }
  for await (const part of readSnapshot(snapshot!, options)) {
    if (part.kind !== 'nodes') continue
    collectChildren(part, prefix, parentPrefix.length, hasChildrenByPath)
    if (performance.now() > deadline || hasChildrenByPath.size >= MAX_CANDIDATES) break
  }
  return [...hasChildrenByPath].map(([path, hasChildren]) => ({ value: hasChildren ? `${path}/` : path }))
}

/** Records each matching child, whose name starts at `nameStart`, and whether it has children itself. */
function collectChildren(
  rows: NodeRows & { readonly count: number },
  prefix: Uint8Array,
  nameStart: number,
  hasChildrenByPath: Map<string, boolean>,
): void {
  for (let row = 0; row < rows.count; row++) {
    if (!beginsWith(rows, row, prefix)) continue
    const path = pathAt(rows, row)
    const end = path.indexOf(SLASH, nameStart)
    const name = Buffer.from(end === -1 ? path : path.subarray(0, end)).toString()
    if (name !== '/') hasChildrenByPath.set(name, end !== -1 || hasChildrenByPath.get(name) === true)
  }
}

/** Compares in place, to avoid an allocation for each of the many paths that do not match. */
function beginsWith({ bytes, table }: NodeRows, row: number, prefix: Uint8Array): boolean {
  const at = table[row * ROW_WORDS + ROW.at]! + LENGTH_BYTES
  if (table[row * ROW_WORDS + ROW.dataAt]! - at < prefix.length) return false
  for (let i = prefix.length - 1; i >= 0; i--) if (bytes[at + i] !== prefix[i]) return false
  return true
}
