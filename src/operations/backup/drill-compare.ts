/* Compares the tree that a server serves with the tree in a backup. */

import { pipelined } from '../../support/pipelined.ts'
import { sha256 } from '../../support/sha256.ts'
import { isAbsent, type TreeSource, type Znode } from '../../znodes/source.ts'

export interface TreeComparison {
  readonly count: number
  /** The first difference. */
  readonly difference: string | undefined
}

/** A server rewrites the membership and the quota statistics when it starts. */
const isServerManaged = (path: string): boolean => /^\/zookeeper\/(config$|quota\/.*zookeeper_stats$)/.test(path)

export async function compareServed(expected: TreeSource, served: TreeSource): Promise<TreeComparison> {
  const scan = expected.scan('/')
  const selected = await scan.select((node) => !isServerManaged(scan.path(node)))
  const nodes = selected === 'missing' ? [] : selected
  const hashes: string[] = new Array(nodes.length)
  for await (const { index, bytes } of scan.values(nodes)) hashes[index] = hashOf(bytes)
  const compare = async (index: number): Promise<string | undefined> => {
    const znode = scan.znode(nodes[index])
    const { path } = znode
    const [found, data] = await Promise.all([served.stat(path, { acl: true }), served.data(path)])
    if (isAbsent(found) || isAbsent(data)) return `${path} is ${isAbsent(found) ? found : data}`
    if (hashOf(data) !== hashes[index]) return `the data of ${path} differs`
    const [servedFields, expectedFields] = [fieldsOf(found, served), fieldsOf(znode, expected)]
    const field = Object.keys(expectedFields).find((name) => expectedFields[name] !== servedFields[name])
    return field === undefined ? undefined : `the ${field} of ${path} differs`
  }
  // Equal child counts mean that the server has no additional znode.
  for await (const [, difference] of pipelined([...nodes.keys()], compare)) {
    if (difference !== undefined) return { count: nodes.length, difference }
  }
  return { count: nodes.length, difference: undefined }
}

const hashOf = (bytes: Uint8Array | null): string => sha256(bytes ?? '').slice(0, 12)

function fieldsOf(
  { path, type, stat, children, aclRef }: Znode,
  { acls }: TreeSource,
): Readonly<Record<string, unknown>> {
  const text = (bytes: Uint8Array | null): string => Buffer.from(bytes ?? []).toString()
  const acl = acls.list(aclRef)?.map(({ perms, scheme, id }) => `${text(scheme)}:${text(id)}:${perms}`)
  return {
    ...stat,
    // Clients see an ephemeralOwner of 0 for container and TTL znodes.
    ephemeralOwner: type === 'ephemeral' ? stat.ephemeralOwner : 0n,
    // A server adds /zookeeper/config when it loads data written by 3.4.
    ...(path === '/zookeeper' ? { cversion: 0 } : { 'number of children': children }),
    ACL: acl?.join(),
  }
}
