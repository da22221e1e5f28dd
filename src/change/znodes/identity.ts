/*
 * Recognizes the ensemble of a recorded change. ZooKeeper has no cluster id, and an address alone is unreliable: the
 * next command may name another member, and a forwarded port may lead to another ensemble.
 */
import { lookup } from 'node:dns/promises'
import { hex64 } from '../../support/bigint.ts'
import { ignoreCodes } from '../../support/errors.ts'
import { hostPort } from '../../support/host-port.ts'
import { sha256 } from '../../support/sha256.ts'
import { isWithin } from '../../support/znode-path.ts'
import { type Connection, withChroot } from './connection.ts'
import { readStats } from './read.ts'

export interface EnsembleIdentity {
  /** The server addresses, both as specified and as resolved. */
  readonly addresses: readonly string[]
  /** A hash of the server entries in /zookeeper/config. */
  readonly membership: string
  /** The zxid of the last change to the root's children, which never decreases. Null if the root is unreadable. */
  readonly rootZxid: string | null
  /** The creation zxid and time of top-level znodes that the change leaves in place, keyed by server path. */
  readonly witnesses: Readonly<Record<string, string>>
}

const WITNESSES = 5
const LISTED_CHILDREN = 1000

/** `realPath` is the subtree that is changed. */
export async function identityOf(connection: Connection, realPath: string): Promise<EnsembleIdentity> {
  const { target } = connection
  const resolved = await Promise.all(
    target.connect.map(async ({ host, port }) =>
      (await lookup(host, { all: true }).catch(() => [])).map(({ address }) => hostPort({ host: address, port })),
    ),
  )

  const [root] = await readStats(withChroot(connection, null), ['/'])
  const listable = (root!.stat?.numChildren ?? LISTED_CHILDREN) < LISTED_CHILDREN
  const listed = listable
    ? await connection.read((session) => session.children('/').catch(ignoreCodes('server.no-node', 'server.no-auth')))
    : undefined
  const paths = [...new Set([`/${realPath.split('/')[1]}`, ...(listed?.names ?? []).map((name) => `/${name}`)])]
  const candidates = paths.filter((path) => path !== connection.systemPath && path !== '/' && !isWithin(path, realPath))

  const config = await connection.read((session) =>
    session.get(`${connection.systemPath}/config`).catch(ignoreCodes('server.no-node', 'server.no-auth')),
  )
  const servers = (config?.toString() ?? '').split('\n').filter((line) => line.startsWith('server.'))
  return {
    addresses: [...new Set([...target.connect.map(hostPort), ...resolved.flat()])],
    membership: sha256(servers.toSorted().join('\n')),
    rootZxid: root!.stat === undefined ? null : hex64(root!.stat.pzxid),
    witnesses: await readCreationStamps(connection, candidates.slice(0, WITNESSES)),
  }
}

async function readCreationStamps(connection: Connection, paths: readonly string[]): Promise<Record<string, string>> {
  const znodes = await readStats(withChroot(connection, null), paths)
  return Object.fromEntries(
    znodes.flatMap(({ path, stat }) => (stat === undefined ? [] : [[path, `${hex64(stat.czxid)} ${stat.ctime}`]])),
  )
}

/** `doubtful`: the address is the same, but none of the znodes in `witnesses` exists. */
export async function compareEnsemble(
  connection: Connection,
  current: EnsembleIdentity,
  recorded: EnsembleIdentity,
): Promise<'same' | 'doubtful' | 'other'> {
  const sharesAddress = recorded.addresses.some((address) => current.addresses.includes(address))
  // A copy of the data, such as a sandbox, has the same witnesses but other members.
  if (!sharesAddress && recorded.membership !== current.membership) return 'other'
  const paths = Object.keys(recorded.witnesses)
  const found = await readCreationStamps(connection, paths)
  if (paths.some((path) => found[path] === recorded.witnesses[path])) return 'same'
  if (!sharesAddress) return 'other'

  const { rootZxid: recordedZxid } = recorded
  const { rootZxid: now } = current
  const hasGoneBack = recordedZxid !== null && now !== null && BigInt(now) < BigInt(recordedZxid)
  if (hasGoneBack) return 'other'
  return paths.length === 0 ? 'same' : 'doubtful'
}
