/* Pairs the values of --id and --server, and completes each entry from an existing member. Throws `usage`. */

import { completeJoiner, type Joiner } from '../../../config/joiner/addresses.ts'
import type { Member } from '../../../config/member.ts'
import { ZkopsError } from '../../../support/errors.ts'
import type { JoinerOptions } from './joiner.ts'

/** The entry may start with `ID=` or `server.ID=`, as it does for reconfig add. */
const OPTIONAL_ID_AND_ENTRY = /^(?:(?:server\.)?(\d+)\s*=)?(.*)$/s

export function joinersOf({ ids, servers }: JoinerOptions, sourceMember: Member): readonly Joiner[] {
  if (ids.length !== servers.length) {
    throw new ZkopsError('usage', `cannot pair ${ids.length} --id with ${servers.length} --server values`, {
      hint: "Pass one --server for each --id: --id 4 --server 'zk4:2888:3888;2181'.",
    })
  }
  if (new Set(ids).size < ids.length) throw new ZkopsError('usage', 'duplicate id in --id')
  return servers.map((text, i) => {
    const [, entryId, entry] = OPTIONAL_ID_AND_ENTRY.exec(text.trim())!
    if (entryId !== undefined && Number(entryId) !== ids[i]) {
      throw new ZkopsError('usage', `--server ${text} does not match --id ${ids[i]}`)
    }
    const joiner = completeJoiner(BigInt(ids[i]!), entry!.trim(), sourceMember)
    if (joiner !== undefined) return joiner
    throw new ZkopsError('usage', `invalid --server "${text}": expected a server entry`, {
      hint: "For example --server 'zk4:2888:3888:participant;2181'.",
    })
  })
}
