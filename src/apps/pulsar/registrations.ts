/* Reads the znodes in which a Pulsar broker announces itself or claims a bundle, and matches them to brokers. */

import { type Context, parseValue } from '../application.ts'
import { type Format, type JsonObject, jsonObject, stringOrNull } from '../format.ts'
import type { TreeNode } from '../node.ts'

const REGISTRATION: Format<JsonObject> = { name: 'the JSON of a Pulsar broker', parse: jsonObject }

const URL_FIELDS = ['webServiceUrl', 'httpUrl', 'pulsarServiceUrl', 'nativeUrl'].flatMap((name) => [name, `${name}Tls`])

/** The znode of a broker or of an owned bundle, with the broker addresses in its value. */
export interface Registration {
  readonly node: TreeNode
  readonly json: JsonObject | null
  readonly addresses: readonly (string | null)[]
}

export async function readRegistrations(
  nodes: readonly TreeNode[],
  { values, report }: Context,
): Promise<readonly Registration[]> {
  const rawValues = await values.all(nodes.map(({ path }) => path))
  return nodes.flatMap((node, i) => {
    const json = parseValue(report, node.path, rawValues[i]!, REGISTRATION)
    return json === undefined
      ? []
      : [{ node, json, addresses: URL_FIELDS.map((field) => parseUrlAuthority(json?.[field])) }]
  })
}

export function parseUrlAuthority(url: unknown): string | null {
  return /^[\w+]+:\/\/([^/]+)/.exec(stringOrNull(url) ?? '')?.[1] ?? null
}

export type BrokerLookup = (addresses: Registration['addresses'], node: TreeNode) => string | undefined

/** Finds a broker by one of its addresses, or by its session if its registration cannot be parsed. */
export function createBrokerLookup(brokers: readonly Registration[]): BrokerLookup {
  const brokerIdByKey = new Map<string | bigint | null, string>()
  for (const { node, addresses } of brokers) {
    for (const key of [...addresses, node.name, node.session]) brokerIdByKey.set(key, node.name)
  }
  // An absent address or session is null, and must not match any broker.
  brokerIdByKey.delete(null)
  return (addresses, { session }) =>
    [...addresses, session].map((key) => brokerIdByKey.get(key)).find((id) => id !== undefined)
}
