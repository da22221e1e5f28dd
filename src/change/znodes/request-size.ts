/* The sizes of write requests in the client protocol. */

import type { Acl } from './model.ts'

const INT_BYTES = 4
const TTL_BYTES = 8
/** The xid and the opcode. */
const REQUEST_HEADER_BYTES = 2 * INT_BYTES
/** The permissions, and the lengths of the scheme and the id. */
const ACL_ENTRY_BYTES = 3 * INT_BYTES

/** The size of a request for one write, which must not exceed jute.maxbuffer. `acl` is given for a create. */
export function requestBytes(realPath: string, valueBytes: number, acl: readonly Acl[] = [], ttl = false): number {
  const aclBytes = acl.reduce((sum, { scheme, id }) => sum + ACL_ENTRY_BYTES + Buffer.byteLength(scheme + id), 0)
  const pathAndValueBytes = INT_BYTES + Buffer.byteLength(realPath) + INT_BYTES + valueBytes
  // A create ends with the number of ACL entries, the entries and the flags. Other writes end with a version.
  const tailBytes = aclBytes === 0 ? INT_BYTES : INT_BYTES + aclBytes + INT_BYTES
  return REQUEST_HEADER_BYTES + pathAndValueBytes + tailBytes + (ttl ? TTL_BYTES : 0)
}
