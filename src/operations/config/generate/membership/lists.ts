/* Reads the server lists in the old and the new files, and finds the members whose host or id differs. */

import { parseDocument } from 'yaml'
import { readEnsemble, type ServerLine } from '../../../../config/ensemble.ts'
import { parseProperties } from '../../../../config/java/properties.ts'
import { type Setting, settingsOf } from '../../../../config/member.ts'
import type { ParsedMembership } from '../../../../quorum/membership.ts'
import { votersOf } from '../../../../quorum/quorum.ts'
import { listText } from '../../../../quorum/rolling-change.ts'
import type { GeneratedMember } from '../extras/extra.ts'
import type { Output, ReadFile } from '../output.ts'

export const CONFIG_MAP = 'kubernetes/configmap.yaml'

export interface ServerList extends ParsedMembership {
  readonly reconfig: boolean
  /** The same zoo.cfg has a dataLogDir. */
  readonly hasLogDir: boolean
}

/** The list in the ConfigMap, which holds zoo.cfg and the dynamic file under `data`. */
export function podList(read: ReadFile): ServerList | undefined {
  const manifest = parseDocument(read(CONFIG_MAP) ?? '')
  return listIn((name) => {
    const text = manifest.getIn(['data', name])
    return typeof text === 'string' ? text : undefined
  })
}

/** The lists in the directories of these members. A directory that a removed member has left behind does not count. */
export function memberLists(read: ReadFile, ids: readonly number[]): ServerList[] {
  const directories = ids.flatMap((id) => {
    const list = listIn((name) => read(`${id}/${name}`))
    return list === undefined ? [] : [{ id, list }]
  })
  // A member that another list omits was removed. If that rules out every directory, all of them count.
  const currentDirectories = directories.filter(({ id }) => directories.every(({ list }) => list.servers.has(id)))
  return (currentDirectories.length > 0 ? currentDirectories : directories).map(({ list }) => list)
}

/** Reads the lists in the members' directories. If the old lists disagree, `from` is one that differs from `to`. */
export function serverLists(
  { before, after }: Output,
  generated: readonly GeneratedMember[],
): { readonly from: ServerList | undefined; readonly to: ServerList } {
  const ids = generated.map(({ member }) => Number(member.id))
  const oldLists = memberLists(before, ids)
  const to = memberLists(after, ids)[0]!
  return { from: oldLists.find((list) => listText(list) !== listText(to)) ?? oldLists[0], to }
}

/** An ejected ConfigMap may hold the files in another form. The members' directories have the same ids and roles. */
export function podLists(output: Output, generated: readonly GeneratedMember[]): ReturnType<typeof serverLists> {
  const to = podList(output.after)
  if (to !== undefined) return { from: podList(output.before), to }
  const lists = serverLists(output, generated)
  // Without an old ConfigMap, no pods were deployed, whatever the members' directories contain.
  return output.before(CONFIG_MAP) === undefined ? { ...lists, from: undefined } : lists
}

/** Undefined if the files are missing or list no voter. */
function listIn(read: ReadFile): ServerList | undefined {
  const settings = (name: string): readonly Setting[] =>
    settingsOf(name, parseProperties(Buffer.from(read(name) ?? '')))
  const config = settings('zoo.cfg')
  const value = (key: string): string | undefined => config.findLast((setting) => setting.key === key)?.value
  const isDynamic = value('dynamicConfigFile') !== undefined
  const { servers, groups, weights } = readEnsemble(isDynamic ? settings('zoo.cfg.dynamic') : config)
  const lines = new Map([...servers].map(([id, line]) => [Number(id), line]))
  const list = {
    lines,
    servers: new Map([...lines].map(([id, { role }]) => [id, role])),
    groups: new Map([...groups].map(([group, ids]) => [Number(group), ids.map(Number)])),
    weights: new Map([...weights].map(([id, weight]) => [Number(id), Number(weight)])),
    reconfig: value('reconfigEnabled')?.toLowerCase() === 'true',
    hasLogDir: value('dataLogDir') !== undefined,
  }
  return votersOf(list).length > 0 ? list : undefined
}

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
