/* Compares the data, stats and ACLs that a drill's server serves with those in the backup. */

import type { FetchedPointInTime } from '../../backup/fetch.ts'
import { targetAt } from '../../ensemble/inventory/target.ts'
import { openInput } from '../../input/open.ts'
import { passwordFile } from '../../sandbox/files.ts'
import type { SandboxSpec } from '../../sandbox/state.ts'
import { pipelined } from '../../support/pipelined.ts'
import type { TaskContext } from '../../support/progress.ts'
import { sha256 } from '../../support/sha256.ts'
import { withLiveTree } from '../../znodes/live/source.ts'
import { openOfflineTree } from '../../znodes/offline.ts'
import { isAbsent, type TreeSource, type Znode } from '../../znodes/source.ts'

const CLIENT_TIMEOUT_MS = 40_000

export async function compareWithBackup(
  sandbox: SandboxSpec,
  fetched: FetchedPointInTime,
  { signal, progress }: TaskContext,
): Promise<TreeComparison> {
  const { juteMaxbuffer } = fetched
  // The expected tree comes from the stored objects, and not from the snapshot that the server has loaded.
  const input = await openInput({ location: fetched.directory, juteMaxbuffer, signal, progress }, 'tree')
  const expectedTree = await openOfflineTree(input)
  const live = await targetAt({
    connect: `127.0.0.1:${sandbox.servers[0]!.clientPort}`,
    authUser: 'super',
    passwordFile: passwordFile(sandbox),
    timeoutMs: CLIENT_TIMEOUT_MS,
  })
  const context = { signal, prompt: async () => '' }
  return withLiveTree(live, context, { path: '/', sync: false, progress }, (servedTree) =>
    compareServed(expectedTree, servedTree),
  )
}

interface TreeComparison {
  readonly count: number
  /** The first difference. */
  readonly difference: string | undefined
}

/** A server rewrites the membership and the quota statistics when it starts. */
const isServerManaged = (path: string): boolean => /^\/zookeeper\/(config$|quota\/.*zookeeper_stats$)/.test(path)

/** Compares the tree that a server serves with the tree in a backup. */
async function compareServed(expectedTree: TreeSource, servedTree: TreeSource): Promise<TreeComparison> {
  const scan = expectedTree.scan('/')
  const selection = await scan.select((node) => !isServerManaged(scan.path(node)))
  const nodes = selection === 'missing' ? [] : selection
  const hashes: string[] = new Array(nodes.length)
  for await (const { index, bytes } of scan.values(nodes)) hashes[index] = hashOf(bytes)

  const compare = async (index: number): Promise<string | undefined> => {
    const znode = scan.znode(nodes[index])
    const { path } = znode
    const [servedZnode, data] = await Promise.all([servedTree.stat(path, { acl: true }), servedTree.data(path)])
    if (isAbsent(servedZnode)) return `${path} is ${servedZnode}`
    if (isAbsent(data)) return `${path} is ${data}`
    if (hashOf(data) !== hashes[index]) return `the data of ${path} differs`
    const servedFields = fieldsOf(servedZnode, servedTree)
    const expectedFields = fieldsOf(znode, expectedTree)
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
