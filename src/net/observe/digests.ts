/*
 * Reads the data tree digests that a member keeps (3.6 and later): one for every 128th zxid, up to the newest 1,024.
 * On the same release, different digests at the same zxid mean that the data differs.
 */

import { id64From } from './fields.ts'
import type { ObservedMember, ObserveOptions } from './model.ts'
import { queryMember } from './query.ts'

/** Digests by zxid. `readDigests` returns null if the member does not report them. */
export type Digests = ReadonlyMap<bigint, bigint>

export async function readDigests(member: ObservedMember, options: ObserveOptions): Promise<Digests | null> {
  const { answer } = await queryMember({ command: 'hash', fourLetterWord: 'hash' }, member, options)
  if (answer === null) return null
  return answer.via === 'admin' ? parseAdminDigests(answer.body.digests) : parseHashResponse(answer.ports[0]!.text)
}

function parseAdminDigests(list: unknown): Digests | null {
  if (!Array.isArray(list)) return null
  return new Map(
    list.flatMap((entry: Record<string, unknown> | null): [bigint, bigint][] => {
      const zxid = id64From(entry?.zxid)
      const digest = id64From(entry?.digest)
      return zxid === null || digest === null ? [] : [[zxid, digest]]
    }),
  )
}

/** Parses lines of the form `<zxid in hex>: <digest>`. Returns null for any other non-empty text. */
function parseHashResponse(text: string): Digests | null {
  const lines = text.split('\n').filter((line) => line.trim() !== '')
  const pairs = lines.map((line) => /^(?:0x)?([0-9a-f]{1,16}): (-?\d{1,20})$/i.exec(line.trim()))
  if (pairs.includes(null)) return null
  return new Map(pairs.map((pair) => [BigInt(`0x${pair![1]}`), BigInt.asUintN(64, BigInt(pair![2]!))]))
}
