/* Synthetic trees and logs for the inspect commands. No real application wrote them. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { onTestFinished } from 'vitest'
import type { InspectOptions } from '../../../src/operations/inspect/inspect.ts'
import type { Finding } from '../../../src/support/finding.ts'
import { noProgress } from '../../../src/support/progress.ts'
import { parentPath } from '../../../src/support/znode-path.ts'
import { type NodeOptions, node, snapshot } from './snapshot.ts'

export type SyntheticTree = Readonly<Record<string, string | Uint8Array | NodeOptions>>

export const suffix = (number: number): string => String(number).padStart(10, '0')
export const uuid = (number: number): string => `00000000-0000-4000-8000-${String(number).padStart(12, '0')}`
export const hex32 = (number: number): string => String(number).padStart(32, 'a')
export const curator = (token: string, number: number): string => `_c_${uuid(number)}-${token}${suffix(number)}`
export const owned = (session: bigint, data: string | Uint8Array = ''): NodeOptions => ({
  ephemeralOwner: session,
  data,
})

/** A directory that is removed after the test. */
export function temporaryDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), 'zkops-inspect-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  return directory
}

/** Adds the missing parents. Znodes are created in the order given, and each parent has had 100 children. */
export function writeTree(tree: SyntheticTree, directory = temporaryDirectory(), zxid = 0x1000n): string {
  const nodes = new Map<string, NodeOptions>([['/', { data: '', cversion: 100 }]])
  const add = (path: string, options: NodeOptions): void => {
    if (!nodes.has(parentPath(path))) add(parentPath(path), {})
    nodes.set(path, { data: '', cversion: 100, czxid: BigInt(nodes.size), ...options })
  }
  for (const [path, value] of Object.entries(tree)) {
    add(path, typeof value === 'string' || value instanceof Uint8Array ? { data: value } : value)
  }
  const file = join(directory, `snapshot.${zxid.toString(16)}`)
  const stored = [...nodes].map(([path, options]) => node(path === '/' ? '' : path, options))
  writeFileSync(file, snapshot(stored, { blocks: { digest: null, lastZxid: null } }))
  return file
}

export function offline(
  location: string,
  root?: string,
  history?: { limit: number; since?: { timeMs: number } },
): InspectOptions {
  return {
    input: { tree: { location, juteMaxbuffer: 1_048_575 }, history },
    root,
    signal: new AbortController().signal,
    progress: noProgress,
  }
}

/** With `limit`, the history is read too. */
export function offlineAt(
  location: string,
  zxid: string,
  { root, limit }: { root?: string; limit?: number } = {},
): InspectOptions {
  const tree = { location, juteMaxbuffer: 1_048_575, at: { zxid: BigInt(zxid) } }
  return {
    ...offline(location, root),
    input: { tree, history: limit === undefined ? undefined : { limit } },
  }
}

/** The warnings and errors, as "SEVERITY CODE PATH". */
export function problemsOf({ findings }: { readonly findings: readonly Finding[] }): readonly string[] {
  return findings
    .filter(({ severity }) => severity !== 'info')
    .map(({ severity, code, path }) => `${severity} ${code} ${path}`)
}

export function kafkaRoot(root: string): SyntheticTree {
  return {
    [`${root}/controller_epoch`]: '3',
    [`${root}/controller`]: owned(1n, '{"version":2,"brokerid":1,"kraftControllerEpoch":-1}'),
    [`${root}/brokers/ids/1`]: owned(1n, '{"version":5,"endpoints":["SSL://one:9093"]}'),
    [`${root}/brokers/ids/2`]: owned(2n, '{"version":1,"host":"two","port":9092}'),
    [`${root}/brokers/topics`]: '',
  }
}

export function instanceJson(name: string, id: string, more: object = {}): string {
  const head = { name, id, address: 'host', port: 80, sslPort: null, payload: null }
  return JSON.stringify({ ...head, registrationTimeUTC: 1, serviceType: 'DYNAMIC', uriSpec: null, ...more })
}

const field = (tag: number, text: string): number[] => [tag, text.length, ...Buffer.from(text)]

/** ActiveNodeInfo with the ports 8020 and 8019. */
export function nameNode(id: string): Uint8Array {
  return Uint8Array.of(...field(10, 'ns'), ...field(18, id), ...field(26, `${id}.test`), 32, 0xd4, 0x3e, 40, 0xd3, 0x3e)
}

export function resourceManager(id: string): Uint8Array {
  return Uint8Array.of(...field(10, 'cluster'), ...field(18, id))
}

/** HBase's Master message with port 1 and start code 2, without the writer's frame. */
export function hbaseMaster(host: string): Uint8Array {
  return Uint8Array.of(...Buffer.from('PBUF'), 10, host.length + 6, ...field(10, host), 16, 1, 24, 2)
}
