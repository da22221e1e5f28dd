/*
 * acls => count:int ACL*        -1: null                          data.ACL, data.Id; all releases
 *   ACL => perms:int scheme:ustring id:ustring
 */
import { type JuteReader, juteReader } from '../../jute/reader.ts'
import { type JuteWriter, juteWriter } from '../../jute/writer.ts'
import type { Acl, AclList } from '../types.ts'

export function readAcls(input: JuteReader): AclList {
  return input.vector(readAcl)
}

function readAcl(input: JuteReader): Acl {
  return { perms: input.int(), scheme: input.buffer(), id: input.buffer() }
}

export function writeAcls(output: JuteWriter, acls: AclList): void {
  output.count(acls === null ? null : acls.length)
  for (const { perms, scheme, id } of acls ?? []) {
    output.int(perms)
    output.buffer(scheme)
    output.buffer(id)
  }
}

export const decodeAcls = (bytes: Uint8Array): AclList => readAcls(juteReader(bytes))

export function encodeAcls(acls: AclList): Uint8Array {
  const output = juteWriter()
  writeAcls(output, acls)
  return output.result()
}

/** A copy that stays valid when the read buffer is reused. */
export function copyAcls(acls: readonly Acl[]): readonly Acl[] {
  return acls.map(({ perms, scheme, id }) => ({ perms, scheme: scheme?.slice() ?? null, id: id?.slice() ?? null }))
}
