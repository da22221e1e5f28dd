/* Orders the refusals of a change, so that the user is never asked to accept a risk in vain. Pure. */

import type { Refusal } from '../../support/change.ts'
import type { MemberRequest } from './rehearse.ts'

/** In the order in which they are asked for. Only the last prints a whole command, which nothing may refuse any more. */
const CONSENT_CODES: readonly string[] = ['refused.standalone', 'refused.no-spare', 'refused.loss']

export const asksForConsent = ({ code }: Refusal): boolean => CONSENT_CODES.includes(code)

/** The first refusal that no consent overrides, or else the first request for consent, with that to a loss last. */
export function firstToReport(refusals: readonly (Refusal | null)[]): Refusal | null {
  const rankOf = ({ code }: Refusal): number => CONSENT_CODES.indexOf(code)
  return refusals.filter((refused) => refused !== null).sort((a, b) => rankOf(a) - rankOf(b))[0] ?? null
}

/** The refusal of a loss ends with the command that accepts it, which must keep the user's other choices. */
export function withUserFlags(
  consent: Refusal,
  { starts, hold, accept }: Pick<MemberRequest, 'starts' | 'hold' | 'accept'>,
): Refusal {
  let { why } = consent
  if (!starts) why += ' --no-start'
  if (hold) why += ' --hold'
  for (const risk of accept) why += ` --accept ${risk}`
  return { ...consent, why }
}
