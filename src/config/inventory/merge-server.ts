/*
 * Adds or updates one server in the YAML list of an ensemble. `current` is the server as the inventory describes it,
 * and `desired` as it was discovered. Only the fields that differ are written.
 */

import { type Document, isMap, type YAMLMap, type YAMLSeq } from 'yaml'
import { DEFAULT_PORTS, type InventoryServer, inventoryEnsemble, type RawEnsemble } from './inventory.ts'
import { aliasError } from './yaml-edit.ts'

export const PORT_NAMES = ['quorum', 'election', 'client', 'secure', 'admin'] as const

type Field = readonly [key: string, value: unknown]

export function putServer(
  document: Document,
  list: YAMLSeq,
  ensemble: RawEnsemble,
  desired: InventoryServer,
  { exact }: { readonly exact?: boolean },
): YAMLMap {
  const { id, host } = desired
  let entry = list.items.find((item): item is YAMLMap => isMap(item) && Number(item.get('id')) === id)
  const rawServer = (ensemble.servers ?? []).find((server) => Number(server.id) === id)
  if (rawServer !== undefined && entry === undefined) throw aliasError(`servers: ${id}`)

  // The server is compared with its inherited defaults applied, so that its entry does not repeat them.
  const current = inventoryEnsemble('', { ...ensemble, servers: [rawServer ?? { id, host }] }).servers[0]!
  const updates = [...differences(current, desired)]
  if (losesClientPort(current, desired, exact)) updates.push(['ports.client', null])

  if (entry === undefined) {
    entry = document.createNode({ id, host }, { flow: true })
    list.add(entry)
  }
  for (const field of updates) putServerField(document, entry, id, field)
  return entry
}

/**
 * A null client port usually means unknown. It means that there is none if the discovered data is exact, or if the
 * server has a TLS port and the inventory has only the default plaintext port.
 */
function losesClientPort(current: InventoryServer, desired: InventoryServer, isExact = false): boolean {
  if (current.ports.client === null || desired.ports.client !== null) return false
  return isExact || (desired.ports.secure !== null && current.ports.client === DEFAULT_PORTS.client)
}

/** The key of a port has the form `ports.NAME`. */
function putServerField(document: Document, entry: YAMLMap, id: number, [key, value]: Field): void {
  const [field, port] = key.split('.') as [string, string?]
  if (port === undefined) {
    entry.set(field, document.createNode(value, { flow: true }))
    return
  }
  const ports = entry.get(field, true)
  if (ports === undefined) entry.set(field, document.createNode({}, { flow: true }))
  else if (!isMap(ports)) throw aliasError(`${field} of server ${id}`)
  entry.setIn([field, port], value ?? document.createNode(null))
}

/** Returns the known fields that are missing or different in the inventory. Null and undefined mean unknown. */
function differences(current: InventoryServer, desired: InventoryServer): readonly Field[] {
  const fields = (server: InventoryServer): readonly Field[] => {
    const { host, clientHost, addresses, role, group, weight, ports, dataDir, dataLogDir } = server
    return Object.entries({
      host,
      clientHost: clientHost === host ? null : clientHost,
      addresses,
      role,
      group,
      weight,
      dataDir,
      dataLogDir,
      clientAddress: server.clientAddress,
      config: server.config,
      ...Object.fromEntries(PORT_NAMES.map((name) => [`ports.${name}`, ports[name]])),
    })
  }
  const before = new Map(fields(current))
  return fields(desired).filter(
    ([key, value]) => value != null && JSON.stringify(value) !== JSON.stringify(before.get(key)),
  )
}
