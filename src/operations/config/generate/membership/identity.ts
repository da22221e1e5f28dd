/*
 * Matches the members of an old server list (`from`) with those of a new one (`to`). A member is moved if its id gets
 * another host, and renumbered if its host gets another id.
 */

import type { ServerLine } from '../../../../config/ensemble.ts'
import { hostOf, type ServerList } from './lists.ts'

export interface Renumbering {
  readonly host: string
  readonly oldId: number
  readonly newId: number
  /** The new entries under the ids that their hosts already have. */
  readonly lines: ServerList['lines']
}

function sharesHost(line: ServerLine, other: ServerLine): boolean {
  return line.addresses.some(({ host }) =>
    other.addresses.some((otherAddress) => otherAddress.host.toLowerCase() === host.toLowerCase()),
  )
}

/** The ids whose host changes. The files do not show whether that is another machine or only another name. */
export function movedIds(from: ServerList, to: ServerList): number[] {
  const keptEntries = [...to.lines].filter(([id]) => from.lines.has(id))
  return keptEntries.filter(([id, line]) => !sharesHost(from.lines.get(id)!, line)).map(([id]) => id)
}

/** Finds the first host that has a different id in the new list, although it keeps its myid and its data. */
export function renumbering(from: ServerList, to: ServerList): Renumbering | undefined {
  const entries = [...to.lines].map(([newId, line]) => ({ newId, line, oldId: previousId(newId, from, to) }))
  const renumberedEntry = entries.find(({ oldId, newId }) => oldId !== undefined && oldId !== newId)
  if (renumberedEntry === undefined) return undefined
  const { oldId, newId } = renumberedEntry
  return { host: hostOf(to, newId), oldId: oldId!, newId, lines: linesWithOldIds(entries, from) }
}

interface MatchedEntry {
  readonly line: ServerLine
  readonly newId: number
  /** Undefined for a new member. */
  readonly oldId: number | undefined
}

function idsOnHost({ lines }: ServerList, line: ServerLine): number[] {
  return [...lines].filter(([, other]) => sharesHost(other, line)).map(([id]) => id)
}

/** The id that a member of the new list had in the old one, judging by its address. */
function previousId(newId: number, from: ServerList, to: ServerList): number | undefined {
  const line = to.lines.get(newId)!
  const oldIds = idsOnHost(from, line)
  const newIds = idsOnHost(to, line)
  const hostKeepsIds = newIds.every((id) => oldIds.includes(id))
  if (hostKeepsIds) return newId
  if (oldIds.length === 1 && newIds.length === 1) return oldIds[0]
  // Members that share a host differ in their ports.
  return oldIds.find((id) => from.lines.get(id)!.addresses[0]!.quorumPort === line.addresses[0]!.quorumPort)
}

/** Existing members get their old ids back. A new member whose id is one of those gets the next unused id. */
function linesWithOldIds(entries: readonly MatchedEntry[], from: ServerList): ServerList['lines'] {
  const takenIds = new Set(entries.map(({ oldId }) => oldId))
  let highestId = Math.max(...from.lines.keys(), ...entries.map(({ oldId, newId }) => oldId ?? newId))
  const lines = new Map<number, ServerLine>()
  for (const { oldId, newId, line } of entries) {
    if (oldId === undefined && takenIds.has(newId)) {
      highestId++
      lines.set(highestId, line)
    } else {
      lines.set(oldId ?? newId, line)
    }
  }
  return lines
}
