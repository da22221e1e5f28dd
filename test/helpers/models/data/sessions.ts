/* A mock of the sessions with running members. It serves the model's trees as the client protocol would. */
import { ZkopsError } from '../../../../src/support/errors.ts'
import type { Member, Tree } from './ensemble.ts'

/** The members that accept a session, by client port. */
export const servingMembers = new Map<number, Member>()

const keyOf = (path: string): string => (path === '/' ? '' : path)

export function childrenOf({ znodes }: Tree, path: string): string[] {
  return [...znodes.keys()]
    .filter((child) => child !== '' && child.slice(0, child.lastIndexOf('/')) === keyOf(path))
    .map((child) => child.slice(child.lastIndexOf('/') + 1))
}

/** A server stores the number of creations as cversion, and adds the deletions when it answers a client. */
export function statOf(tree: Tree, path: string) {
  const znode = tree.znodes.get(keyOf(path))
  if (znode === undefined) return null
  const numChildren = childrenOf(tree, path).length
  const times = { ctime: BigInt(znode.ctime), mtime: BigInt(znode.mtime) }
  const counts = { numChildren, cversion: 2 * znode.cversion - numChildren, dataLength: znode.data.length }
  return { ...znode, ...times, ...counts, ephemeralOwner: znode.owner }
}

function sessionOf({ id, tree }: Member) {
  const existing = (path: string) => {
    const stat = statOf(tree, path)
    if (stat === null) throw new ZkopsError('server.no-node', `${path} does not exist`)
    return stat
  }
  const getData = ({ path }) => {
    const stat = statOf(tree, path)
    return stat ? { type: 'getData', stat, data: Buffer.from(stat.data) } : { type: 'error', code: 'server.no-node' }
  }
  return {
    id: BigInt(id) << 56n,
    lastZxid: () => tree.zxid,
    sync: async () => {},
    exists: async (path) => statOf(tree, path),
    acl: async (path) => ({ stat: existing(path), acl: [{ perms: 31, scheme: 'world', id: 'anyone' }] }),
    children: async (path) => ({ stat: existing(path), names: childrenOf(tree, path) }),
    multiRead: async (requests) => requests.map(getData),
  }
}

export async function withConnection({ target }, { signal }, work) {
  const member = servingMembers.get(target.connect[0].port)
  if (member === undefined) throw new ZkopsError('server.answer', 'the scripted member accepts no session')
  const session = sessionOf(member)
  return work({ target, signal, real: (path) => path, session: () => session, read: (request) => request(session) })
}
