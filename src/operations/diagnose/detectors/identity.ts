/* Findings for servers that use the same id. */

import type { History, Member, MemberEvent } from '../../../serverlog/members.ts'
import { listText } from '../../../support/plural.ts'
import { restartAfter } from '../incidents/later-states.ts'
import type { Problem } from '../problem.ts'

const DUPLICATE_ID = 'diagnose.duplicate-id'

export function duplicateIds({ members }: History): readonly Problem[] {
  return [...Map.groupBy(members, ({ id, name }) => id ?? name).values()].flatMap((duplicates): Problem[] => {
    const mergedEvents = duplicates.flatMap(({ events }) => events).sort((a, b) => a.order - b.order)
    const claims = mergedEvents.filter(({ kind }) => kind === 'duplicate-id')
    return duplicates.length === 1 ? claimedId(duplicates[0]!, claims) : sharedId(duplicates, claims)
  })
}

/** Only one log has this id. `claims` are its records of being contacted by another server with the same id. */
function claimedId({ name }: Member, claims: readonly MemberEvent[]): Problem[] {
  if (claims.length === 0) return []
  const recovery = restartAfter(claims.at(-1)!)
  const severity = recovery ? 'warning' : 'error'
  const message = `${name} was contacted by a server with the same id, as when two servers have this myid, or the server.N entry of another member leads to this one`
  return [{ code: DUPLICATE_ID, severity, message, events: claims, shown: claims[0]!, recovery }]
}

/** The logs of several servers show the same id. */
function sharedId(duplicates: readonly Member[], claims: readonly MemberEvent[]): Problem[] {
  // Standalone servers do not use their ids.
  if (claims.length === 0 && duplicates.every(({ role }) => role === 'standalone')) return []

  const { id } = duplicates[0]!
  const firstStates = duplicates.flatMap(({ states }) => states.slice(0, 1)).sort((a, b) => a.order - b.order)
  const events = claims.length > 0 ? claims : firstStates
  const outsiders = duplicates.filter(({ states }) => !states.some(({ kind }) => kind === 'serving'))
  const outsiderText = outsiders.length === 1 ? `; the one of ${outsiders[0]!.origin} never joined` : ''
  const message = `the servers of ${listText(duplicates.map(({ origin }) => origin))} had the id ${id} at the same time${outsiderText}`
  // Quotes the best evidence: a logged conflict, the server that never joined, or else the one that started last.
  const shown = claims[0] ?? outsiders[0]?.states[0] ?? firstStates.at(-1)!
  return [{ code: DUPLICATE_ID, severity: 'error', message, events, shown, involved: duplicates }]
}
