/* Limits what commands may do through a server that is not a member of the ensemble in its server list. */

import type { Target } from '../../config/inventory/target.ts'
import { type Refusal, refusal } from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'
import { quoted } from '../../support/shell-words.ts'
import { warn } from '../../support/warn.ts'
import type { Discovery, Outsider, Way } from './model.ts'
import type { Standing } from './standing.ts'

/** A copy keeps only the servers that `way` reaches on its own host, so that nothing leads to the original members. */
export function withStanding(discovery: Discovery, way: Way, standing: Standing): Discovery {
  if (standing.kind === 'member') return discovery
  if (standing.kind === 'copy') {
    const members = discovery.members.filter(({ reach }) => reach.kind === 'confirmed' && reach.way === way)
    return { ...discovery, members, sharedExec: undefined, outsider: standing }
  }
  warn(`${standing.why}.`)
  return standing.kind === 'unlisted' ? { ...discovery, outsider: standing } : discovery
}

export function outsiderError({ kind, why, memberAddress = 'ssh://HOST' }: Outsider): ZkopsError {
  const ownUse = kind === 'copy' ? ' To run this copy, give it a server list of its own.' : ''
  return new ZkopsError('refused.wrong-member', why, {
    hint: `To work on that ensemble, name a member: --connect ${quoted(memberAddress)}.${ownUse}`,
  })
}

/** Through a server that is not a member, a change may stop and start only that server. */
export function outsiderRefusal(source: Target['source'] | undefined, id: number): Refusal | null {
  if (source?.kind !== 'host' || source.notMember === undefined) return null
  const { notMember, ownId } = source
  return id === ownId ? null : refusal('wrong-member', `${notMember.message}. ${notMember.hint}`)
}
