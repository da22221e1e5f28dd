/* The ACL table, errors and findings of a live tree. */

import type { AclTable } from '../../formats/snapshot/acls.ts'
import type { AclList } from '../../formats/txnlog/types.ts'
import type { Acl } from '../../net/client/session.ts'
import { ZkopsError } from '../../support/errors.ts'
import { type Finding, findingFactory } from '../../support/finding.ts'
import { LOG_IN_TO_READ, ZNODE_FINDINGS } from './findings.ts'

const liveFinding = findingFactory(ZNODE_FINDINGS)

/** The ACLs that were read, indexed by the reference that znodes carry. */
interface LiveAcls extends AclTable {
  /** Returns the reference of an ACL. Pass null for an ACL that may not be read. */
  ref(acl: readonly Acl[] | null): bigint
}

export function liveAcls(): LiveAcls {
  const refs = new Map<string, bigint>()
  const lists = new Map<bigint, AclList>()
  return {
    get count() {
      return lists.size
    },
    list: (ref) => lists.get(ref),
    refs: () => lists.keys(),
    ref: (acl) =>
      refs.getOrInsertComputed(JSON.stringify(acl), () => {
        const ref = BigInt(refs.size + 1)
        const list = acl?.map(({ perms, scheme, id }) => ({ perms, scheme: Buffer.from(scheme), id: Buffer.from(id) }))
        lists.set(ref, list ?? null)
        return ref
      }),
  }
}

const SURROGATE = /[\ud800-\udfff]/

/** Sorts by UTF-8 bytes. Without surrogates, that is the order of the far faster default sort. */
export function sortedByBytes(names: readonly string[]): string[] {
  if (!names.some((name) => SURROGATE.test(name))) return names.toSorted()
  return names.toSorted((a, b) => Buffer.compare(Buffer.from(a), Buffer.from(b)))
}

export function notReadable(paths: readonly string[]): readonly Finding[] {
  if (paths.length === 0) return []
  const path = sortedByBytes(paths)[0]!
  const message = `no permission to read ${paths.length} ${paths.length === 1 ? 'znode' : 'znodes'} (first: ${path})`
  return [liveFinding('znode.not-readable', 'warning', message, { path })]
}

export function noAccess(path: string): ZkopsError {
  return new ZkopsError('input.not-readable', `cannot read ${path}: permission denied by its ACL`, {
    hint: LOG_IN_TO_READ,
  })
}

export function noZnode(path: string, hint: string = missingZnodeHint(path)): ZkopsError {
  return new ZkopsError('input.no-znode', `${path} does not exist on the servers`, { hint })
}

function missingZnodeHint(path: string): string {
  const limited = /^\/zookeeper\/quota(\/.*)/.exec(path)?.[1]
  if (limited !== undefined) return `No quota is set on ${limited}.`
  if (path.includes('*')) return 'To select znodes by a pattern, pass --match to "zkops find" or "zkops rm -r".'
  return 'Run "zkops znode ls" to list the existing znodes.'
}

export function cannotSync(): ZkopsError {
  return new ZkopsError('server.not-read-only', 'cannot sync: the server is in read-only mode, without a quorum', {
    hint: 'Omit --sync to read its possibly stale data, or connect to a member that has a quorum.',
  })
}

export function readOnlyFinding(): Finding {
  return liveFinding('znode.read-only', 'warning', 'the server is in read-only mode, so its data may be stale')
}

/** The default response size limit of clients (jute.maxbuffer). */
const PACKET_BYTES = 1_048_575
/** The typical size of a lock or queue entry's name, including its length prefix. */
const LIKELY_NAME_BYTES = 48

/** Warns about a long child list before it is requested. */
export function wideFinding(path: string, numChildren: number): Finding | undefined {
  if (numChildren * LIKELY_NAME_BYTES <= PACKET_BYTES) return undefined
  const message = `${path} has ${numChildren} children: the child list may exceed the packet limit of clients (jute.maxbuffer)`
  const evidence = { children: numChildren, jutemaxbuffer: PACKET_BYTES }
  return liveFinding('znode.wide', 'warning', message, { path, evidence })
}
