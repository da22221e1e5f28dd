/* A change that loses transactions needs the user's consent to exactly that range. */

import { hex64 } from '../../../support/bigint.ts'
import type { Loss, Refusal } from '../../../support/change.ts'
import { plural } from '../../../support/plural.ts'
import { quoted } from '../../../support/shell-words.ts'

export function isLoss({ txns, firstZxid, znodes }: Loss): boolean {
  return txns > 0 || firstZxid !== null || znodes.length > 0
}

/** The discarded zxid range, as the user must type it for --confirm. */
export function rangeOf({ firstZxid, lastZxid }: Loss, directory: string): string {
  return firstZxid === null || lastZxid === null ? directory : `${hex64(firstZxid)}..${hex64(lastZxid)}`
}

/** `provable` is true if the running members have not been queried, but could confirm that nothing is lost. */
export function needsConsent(loses: Loss, typed: string, command: string, provable: boolean = false): Refusal {
  const { txns, firstZxid, lastZxid, bytes } = loses
  const count = txns === 0 ? '' : ` (${plural(txns, 'transaction')})`
  const proof = provable
    ? 'to check the other members, add --connect HOST:PORT of one of them, or --ensemble NAME; '
    : ''
  const risk = provable
    ? `the change discards this member's copy of ${typed}${count}, and the other members were not checked for these writes`
    : `the change discards ${typed}${count}; the writes among them that no other server has would be lost`
  const why = `${risk}; ${proof}to accept the loss, run: ${command} --accept-loss --confirm ${quoted(typed)}`
  return { code: 'refused.loss', why, counterexample: { txns, firstZxid, lastZxid, bytes } }
}
