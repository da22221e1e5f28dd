/*
 * Recognizes the ensemble of a recorded change. ZooKeeper has no cluster id, and an address alone is unreliable: the
 * next command may name another member, and a forwarded port may lead to another ensemble.
 */
import { lookup } from 'node:dns/promises'
import { areApart, type Scope } from '../../config/inventory/scope.ts'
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

interface RecordedChange {
  readonly scopes?: readonly Scope[] | undefined
  readonly data: { readonly identity: EnsembleIdentity }
}

const MAX_WITNESSES = 5
/** The root's children are listed as possible witnesses only if there are fewer than this. */
const TOO_MANY_TO_LIST = 1000

/** Reads the identity of the connected ensemble. `realPath` is the server path of the subtree that is changed. */
export async function identityOf(connection: Connection, realPath: string): Promise<EnsembleIdentity> {
  const addresses = await resolveServerAddresses(connection)
  const [root] = await readStats(withChroot(connection, null), ['/'])
  const rootStat = root!.stat
  const witnessPaths = await chooseWitnesses(connection, realPath, rootStat?.numChildren)
  return {
    addresses,
    membership: await readMembershipHash(connection),
    rootZxid: rootStat === undefined ? null : hex64(rootStat.pzxid),
    witnesses: await readCreationStamps(connection, witnessPaths),
  }
}

async function resolveServerAddresses({ target }: Connection): Promise<string[]> {
  const resolvedAddresses = await Promise.all(
    target.connect.map(async ({ host, port }) => {
      const records = await lookup(host, { all: true }).catch(() => [])
      return records.map(({ address }) => hostPort({ host: address, port }))
    }),
  )
  return [...new Set([...target.connect.map(hostPort), ...resolvedAddresses.flat()])]
}

/**
 * Chooses top-level znodes that the change leaves in place. `rootChildCount` is undefined if the root is unreadable.
 */
async function chooseWitnesses(
  connection: Connection,
  realPath: string,
  rootChildCount: number | undefined,
): Promise<string[]> {
  const topLevelAncestor = `/${realPath.split('/')[1]}`
  const paths = new Set([topLevelAncestor])
  if (rootChildCount !== undefined && rootChildCount < TOO_MANY_TO_LIST) {
    const listing = await connection.read((session) =>
      session.children('/').catch(ignoreCodes('server.no-node', 'server.no-auth')),
    )
    for (const name of listing?.names ?? []) paths.add(`/${name}`)
  }
  return [...paths]
    .filter((path) => path !== connection.systemPath && path !== '/' && !isWithin(path, realPath))
    .slice(0, MAX_WITNESSES)
}

async function readMembershipHash(connection: Connection): Promise<string> {
  const config = await connection.read((session) =>
    session.get(`${connection.systemPath}/config`).catch(ignoreCodes('server.no-node', 'server.no-auth')),
  )
  const servers = (config?.toString() ?? '').split('\n').filter((line) => line.startsWith('server.'))
  return sha256(servers.toSorted().join('\n'))
}

async function readCreationStamps(connection: Connection, paths: readonly string[]): Promise<Record<string, string>> {
  const znodes = await readStats(withChroot(connection, null), paths)
  return Object.fromEntries(
    znodes.flatMap(({ path, stat }) => (stat === undefined ? [] : [[path, `${hex64(stat.czxid)} ${stat.ctime}`]])),
  )
}

/**
 * Decides whether the connected ensemble is the recorded one. It is `doubtful` if address and members are the same, but
 * none of the recorded witnesses still exists with its creation zxid and time.
 */
export async function compareEnsemble(
  connection: Connection,
  current: EnsembleIdentity,
  { scopes, data }: RecordedChange,
): Promise<'same' | 'doubtful' | 'other'> {
  // A chart gives its pods the same addresses everywhere, and a restore gives them the same witnesses.
  if (areApart(scopes, connection.target.scopes)) return 'other'
  const recorded = data.identity
  const sharesAddress = recorded.addresses.some((address) => current.addresses.includes(address))
  // A copy of the data, such as a sandbox, has the same witnesses, so it is first ruled out by its address and members.
  if (!sharesAddress && recorded.membership !== current.membership) return 'other'
  const paths = Object.keys(recorded.witnesses)
  const currentStamps = await readCreationStamps(connection, paths)
  if (paths.some((path) => currentStamps[path] === recorded.witnesses[path])) return 'same'
  if (!sharesAddress) return 'other'

  // Only the address matches. The root's zxid never decreases in one ensemble, so a lower one shows another ensemble.
  const { rootZxid: recordedZxid } = recorded
  const { rootZxid: currentZxid } = current
  const hasGoneBack = recordedZxid !== null && currentZxid !== null && BigInt(currentZxid) < BigInt(recordedZxid)
  if (hasGoneBack) return 'other'
  if (paths.length === 0) return 'same'
  return recorded.membership === current.membership ? 'doubtful' : 'other'
}
