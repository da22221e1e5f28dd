/* Synthetic ClickHouse trees, for the states that take too long to record or that no available release can write. */

import { owned, type SyntheticTree, suffix } from './app-trees.ts'
import type { NodeOptions } from './snapshot.ts'

const NOW_MS = 1_763_000_000_000n
export const MINUTE = 60

/** A znode that was created this many seconds before the time of the tree. */
export function aged(seconds: number, data = ''): NodeOptions {
  const time = NOW_MS - BigInt(seconds * 1000)
  return { ctimeMs: time, mtimeMs: time, data }
}

export function under(root: string, tree: SyntheticTree): SyntheticTree {
  return Object.fromEntries(Object.entries(tree).map(([path, value]) => [`${root}/${path}`, value]))
}

export function numbered(prefix: string, from: number, to: number, value: NodeOptions = {}): SyntheticTree {
  return Object.fromEntries(Array.from({ length: to - from }, (_, i) => [prefix + suffix(from + i), value]))
}

function replica(name: string, session: bigint): SyntheticTree {
  return under(`replicas/${name}`, {
    is_active: owned(session),
    host: `host: ${name}.example.org\nport: 9009\ntcp_port: 9000\ndatabase: shop\ntable: events\nscheme: http\n`,
    log_pointer: '3',
    is_lost: '0',
    mutation_pointer: '',
    metadata: '',
    metadata_version: '0',
    queue: '',
    'parts/all_0_2_1': '',
  })
}

/** A healthy table with the replicas ch-1 and ch-2. `changes` are relative to it, and null removes a subtree. */
export function table(
  path: string,
  changes: Readonly<Record<string, SyntheticTree[string] | null>> = {},
): SyntheticTree {
  const tree = {
    metadata: '',
    columns: '',
    'blocks/all_1_2': '',
    nonincrement_block_numbers: '',
    mutations: '',
    log: '',
    'leader_election/leader_election-0': 'all (multiple leaders Ok)',
    'block_numbers/all': { cversion: 3 },
    ...numbered('log/log-', 0, 3),
    replicas: '',
    ...replica('ch-1', 1n),
    ...replica('ch-2', 2n),
    ...changes,
  }
  const removed = Object.keys(changes).filter((name) => changes[name] === null)
  const kept = Object.entries(tree).filter(([name]) => !removed.some((gone) => `${name}/`.startsWith(`${gone}/`)))
  return under(path, Object.fromEntries(kept) as SyntheticTree)
}

interface TaskOptions {
  readonly age: number
  readonly finished?: readonly string[]
  readonly active?: readonly string[]
}

/** The escaped forms of ch-1:9000 and ch-2:9000. */
export const HOSTS = ['ch%2D1:9000', 'ch%2D2:9000'] as const

export function ddlTask(
  queue: string,
  number: number,
  { age, finished = [], active = [] }: TaskOptions,
): SyntheticTree {
  const query = "CREATE USER u IDENTIFIED BY \\'hunter2\\'"
  const value = `version: 5\nquery: ${query}\nhosts: ['${HOSTS.join("','")}']\ninitiator: ${HOSTS[0]}\nsettings: a = 1\n`
  const path = `${queue}/query-${suffix(number)}`
  return {
    [path]: { ...aged(age, value), cversion: 2 },
    ...under(path, { active: '', finished: '' }),
    ...Object.fromEntries(finished.map((host) => [`${path}/finished/${host}`, aged(age, '0\n')])),
    ...Object.fromEntries(active.map((host) => [`${path}/active/${host}`, owned(2n)])),
  }
}
