/* Reads the server lists in the output directory: `from` is that of the old files, and `to` that of the new ones. */

import { parseDocument } from 'yaml'
import { readEnsemble } from '../../../../config/ensemble.ts'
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

/** The list in the ConfigMap or Secret that holds zoo.cfg and the dynamic file. */
export function podList(read: ReadFile): ServerList | undefined {
  const manifest = parseDocument(read(CONFIG_MAP) ?? '')
  return listIn((name) => {
    const text = manifest.getIn(['data', name]) ?? manifest.getIn(['stringData', name])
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

export function hostOf({ lines }: ServerList, id: number): string {
  return lines.get(id)!.addresses[0]!.host
}
