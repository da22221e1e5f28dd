/* Compares the hosts of two server lists. A host keeps its myid and its data even if the new list changes its id. */
import type { ServerLine } from '../../../../config/ensemble.ts'
import type { ServerList } from './server-lists.ts'

export interface Renumbering {
  readonly host: string
  readonly oldId: number
  readonly newId: number
  /** The new entries under the ids that their hosts already have. */
  readonly lines: ServerList['lines']
}

export function hostOf({ lines }: ServerList, id: number): string {
  return lines.get(id)!.addresses[0]!.host
}

function sharesHost(one: ServerLine, other: ServerLine): boolean {
  return one.addresses.some(({ host }) =>
    other.addresses.some((otherAddress) => otherAddress.host.toLowerCase() === host.toLowerCase()),
  )
}

/** The ids whose host changes. The files do not show whether that is another machine or only another name. */
export function movedIds(from: ServerList, to: ServerList): number[] {
  return [...to.lines].flatMap(([id, line]) => (from.lines.has(id) && !sharesHost(from.lines.get(id)!, line) ? id : []))
}

/** Finds the first host that has a different id in the new list. */
export function renumbering(from: ServerList, to: ServerList): Renumbering | undefined {
  const idsOn = ({ lines }: ServerList, line: ServerLine): number[] =>
    [...lines].flatMap(([id, other]) => (sharesHost(other, line) ? id : []))
  const entries = [...to.lines].map(([newId, line]) => {
    const [before, after] = [idsOn(from, line), idsOn(to, line)]
    // Members that share a host differ in their ports.
    const isSame = (id: number): boolean =>
      (before.length === 1 && after.length === 1) ||
      from.lines.get(id)!.addresses[0]!.quorumPort === line.addresses[0]!.quorumPort
    const isKept = after.every((id) => before.includes(id))
    return { newId, line, oldId: isKept ? newId : before.find(isSame) }
  })
  const first = entries.find(({ oldId, newId }) => oldId !== undefined && oldId !== newId)
  if (first === undefined) return undefined
  const taken = new Set(entries.map(({ oldId }) => oldId))
  let highest = Math.max(
    ...from.lines.keys(),
    ...entries.flatMap(({ oldId, newId }) => oldId ?? (taken.has(newId) ? [] : newId)),
  )
  const lines = new Map(
    entries.map(({ oldId, newId, line }) => [oldId ?? (taken.has(newId) ? ++highest : newId), line]),
  )
  return { host: hostOf(to, first.newId), oldId: first.oldId!, newId: first.newId, lines }
}
