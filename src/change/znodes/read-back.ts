/*
 * Reads the znodes of a batch of edits after they were written. Each ACL needs a separate request, so ACLs are sampled.
 * Znodes that one transaction created with the same ACL, and whose ACL version is still 0, form a group with one stored
 * ACL, and only one of them is read.
 */

import type { Connection } from './connection.ts'
import type { Edit } from './edits.ts'
import { type LiveZnode, pathsOf } from './model.ts'
import { readStats, readValues } from './read.ts'

/** The znodes of a batch, in its order. A list is empty if the batch's operation does not need it. */
export type ReadBack = Record<'values' | 'acls', readonly LiveZnode[]>

export async function readBack(connection: Connection, batch: readonly Edit[]): Promise<ReadBack> {
  const { op } = batch[0]!
  if (op === 'setacl') return { values: [], acls: await readAcls(connection, batch, []) }
  const values = await readValues(connection, pathsOf(batch))
  const acls = op === 'create' ? await readAcls(connection, batch, values) : []
  return { values, acls }
}

/** Returns the sample of each edit's group. If a sample has changed since `values` were read, all ACLs are read. */
async function readAcls(
  connection: Connection,
  batch: readonly Edit[],
  values: readonly LiveZnode[],
): Promise<LiveZnode[]> {
  const groups = aclGroupsOf(batch, values)
  // The last znode of each group is its sample.
  const sampleIndexByGroup = new Map(groups.map((group, index) => [group, index]))
  const sampleIndexes = [...sampleIndexByGroup.values()]
  const samples = await readStats(
    connection,
    sampleIndexes.map((index) => batch[index]!.path),
  )

  const sampleByGroup = new Map<string, LiveZnode>()
  for (const [position, sample] of samples.entries()) {
    const index = sampleIndexes[position]!
    const group = groups[index]!
    const standsForOthers = group !== sample.path
    const hasChangedBetweenReads = sample.stat?.aversion !== 0 || sample.stat.czxid !== values[index]?.stat?.czxid
    if (standsForOthers && hasChangedBetweenReads) return readStats(connection, pathsOf(batch))
    sampleByGroup.set(group, sample)
  }
  return groups.map((group) => sampleByGroup.get(group)!)
}

/** Returns a key for each edit. Znodes that must have the same ACL share one, and any other znode has its path. */
function aclGroupsOf(batch: readonly Edit[], values: readonly LiveZnode[]): string[] {
  // Reusing the previous key saves serializing the same ACL for each znode.
  let previous: { readonly czxid: bigint; readonly acl: unknown; readonly group: string } | undefined
  return batch.map((edit, index) => {
    const stat = values[index]?.stat
    if (edit.op !== 'create' || stat?.aversion !== 0) return edit.path
    const { czxid } = stat
    if (previous?.czxid !== czxid || previous.acl !== edit.acl) {
      previous = { czxid, acl: edit.acl, group: `${czxid} ${JSON.stringify(edit.acl)}` }
    }
    return previous.group
  })
}
