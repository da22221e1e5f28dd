/*
 * Merges the known facts about an ensemble into an inventory. Existing servers are updated, and new servers are
 * appended. A server is removed only on request, and comments are preserved.
 */

import { Document, isMap, isSeq, YAMLMap, YAMLSeq } from 'yaml'
import { DEFAULT_PORTS, type InventoryEnsemble, type InventoryServer, type RawEnsemble } from './inventory.ts'
import { PORT_NAMES, putServer } from './merge-server.ts'
import type { YamlText } from './yaml.ts'
import { aliasError, type Fields, mapAt, putFields } from './yaml-edit.ts'
import { DEFAULT_STYLE, styleOf, textOf } from './yaml-style.ts'

export interface DiscoveredEnsemble extends Pick<InventoryEnsemble, 'name' | 'zookeeper' | 'servers'> {
  /** The connect string, for servers that do not report their membership. */
  readonly connect: string | null
  /** False if `connect` points to an ensemble that does not report its members. */
  readonly standalone?: boolean
  /** True if `connect` has TLS ports. */
  readonly isSecure?: boolean
  /** True if the server data is complete, so a null client port means "none" rather than "unknown". */
  readonly exact?: boolean
  readonly removed?: readonly number[]
  /** A server that gets a new id on its host keeps its other fields. */
  readonly renamed?: readonly (readonly [from: number, to: number])[]
  /** Fields to set on the ensemble, such as `exec`. An undefined one is removed. */
  readonly fields?: Fields
  /** The same for each server, by id. */
  readonly serverFields?: ReadonlyMap<number, Fields>
}

const HEADER_COMMENT = ' The ensembles that zkops manages. "zkops schema inventory" describes every field.'

export function newInventory(discovered: DiscoveredEnsemble): string {
  const document = new Document(new YAMLMap())
  document.commentBefore = HEADER_COMMENT
  document.set('ensembles', document.createNode({}))
  putEnsemble(document, undefined, discovered)
  return textOf(document, DEFAULT_STYLE)
}

/** Throws `refused.inventory-alias` if the entry to change is a YAML alias. */
export function mergedInventory(text: string, { document, value }: YamlText, discovered: DiscoveredEnsemble): string {
  const style = styleOf(text, document)
  const { default: defaultName, ensembles } = value as {
    readonly default?: string
    readonly ensembles: Readonly<Record<string, RawEnsemble>>
  }
  const [firstName, ...otherNames] = Object.keys(ensembles)
  const remainingEnsemble = renameAndRemoveServers(document, discovered) ?? ensembles[discovered.name]
  putEnsemble(document, remainingEnsemble, discovered)
  // Make the former sole ensemble the default, so that commands without --ensemble still select it.
  const addsSecondEnsemble = firstName !== undefined && otherNames.length === 0 && firstName !== discovered.name
  if (defaultName === undefined && addsSecondEnsemble) {
    document.set('default', firstName)
  }
  return textOf(document, style)
}

/**
 * Returns the resulting ensemble, or undefined if no id is removed. The old id of a renamed server is also in
 * `removed`: its entry survives under the new id, unless that id already has one.
 */
function renameAndRemoveServers(
  document: Document,
  { name, removed = [], renamed = [] }: DiscoveredEnsemble,
): RawEnsemble | undefined {
  if (removed.length === 0) return undefined
  const list = document.getIn(['ensembles', name, 'servers'])
  if (!isSeq(list) || !list.items.every(isMap)) throw aliasError(`the servers of ${name}`)
  const entryOf = (id: number): YAMLMap | undefined =>
    (list.items as YAMLMap[]).find((item) => Number(item.get('id')) === id)
  for (const [from, to] of renamed) {
    if (removed.includes(from) && entryOf(to) === undefined) entryOf(from)?.set('id', to)
  }
  const removedEntries = new Set<unknown>(removed.map(entryOf))
  list.items = list.items.filter((item) => !removedEntries.has(item))
  return document.toJS().ensembles[name]
}

function putEnsemble(document: Document, rawEnsemble: RawEnsemble | undefined, discovered: DiscoveredEnsemble): void {
  const path = ['ensembles', discovered.name]
  const isNew = rawEnsemble === undefined
  const ensembleDefaults = isNew ? commonFields(discovered) : {}
  if (isNew) document.setIn(path, document.createNode({}))
  const entry = mapAt(document, path)
  if (discovered.zookeeper !== null && rawEnsemble?.zookeeper === undefined) {
    entry.set('zookeeper', discovered.zookeeper)
  }
  if (discovered.servers.length === 0 && discovered.connect !== null) entry.set('connect', discovered.connect)
  for (const server of discovered.servers) {
    if (!entry.has('servers')) entry.set('servers', new YAMLSeq())
    const list = entry.get('servers')
    if (!isSeq(list)) throw aliasError(path.join('.'))
    const serverEntry = putServer(document, list, { ...rawEnsemble, ...ensembleDefaults }, server, discovered)
    putFields(document, serverEntry, discovered.serverFields?.get(server.id) ?? {})
  }
  putFields(document, entry, { ...ensembleDefaults, ...discovered.fields })
}

/** Returns the fields that all servers of a new ensemble share, so that they are written only once. */
function commonFields({ servers }: DiscoveredEnsemble): Pick<RawEnsemble, 'ports' | 'dataDir' | 'dataLogDir'> {
  const [first] = servers
  if (first === undefined || servers.length === 1) return {}
  const commonValue = <T>(select: (server: InventoryServer) => T) =>
    servers.every((server) => select(server) === select(first)) ? select(first) : null
  const defaultPorts: Readonly<Record<string, number>> = DEFAULT_PORTS
  const ports: Record<string, number | null> = {}
  for (const name of PORT_NAMES) {
    const port = commonValue((server) => server.ports[name])
    if (port != null && port !== defaultPorts[name]) ports[name] = port
  }
  if (servers.every((server) => server.ports.client === null && server.ports.secure !== null)) ports.client = null
  const dataDir = commonValue((server) => server.dataDir)
  const dataLogDir = commonValue((server) => server.dataLogDir)
  return {
    ...(Object.keys(ports).length === 0 ? {} : { ports }),
    ...(dataDir === null ? {} : { dataDir }),
    ...(dataLogDir === null ? {} : { dataLogDir }),
  }
}
