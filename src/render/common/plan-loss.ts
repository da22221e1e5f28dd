/* Describes the data that a plan discards. */

import { hex64 } from '../../support/bigint.ts'
import type { Loss, Plan } from '../../support/change.ts'
import { plural } from '../../support/plural.ts'
import { printable } from './style.ts'

const SHOWN_ZNODES = 20
/** Starts a further line, aligned with the text after the label "loses:". */
const CONTINUATION = '\n         '

/** Describes the known loss, followed by `loses.uncounted`, which names what may be lost but cannot be counted. */
export function planLossText({ kind, loses }: Plan): string {
  const changesZnodes = kind.startsWith('znode ')
  const hasKnownLoss = changesZnodes ? loses.znodes.length > 0 : hasCountedLoss(loses)
  const countedLoss = changesZnodes ? lostEphemeralsText(loses) : countedLossText(loses)
  if (kind === 'data purge' && loses.txns > 0) return `no current data, only the history of ${countedLoss}`
  if (loses.uncounted === undefined) return countedLoss
  const possibleLoss = `possibly ${printable(loses.uncounted)}`
  return hasKnownLoss ? `${countedLoss}${CONTINUATION}and ${possibleLoss}` : possibleLoss
}

export const hasCountedLoss = ({ txns, firstZxid, znodes, bytes }: Loss): boolean =>
  txns > 0 || bytes > 0 || znodes.length > 0 || firstZxid !== null

function countedLossText(loss: Loss): string {
  if (!hasCountedLoss(loss)) return 'nothing'
  const { txns, firstZxid, lastZxid, znodes, bytes } = loss
  // A range that spans epochs cannot be counted. `txns` is 0 then, so the number is left out.
  const txnsText = txns === 0 && firstZxid !== null ? 'transactions' : plural(txns, 'transaction')
  const range = lostRangeText(firstZxid, lastZxid)
  const firstPaths = znodes.slice(0, SHOWN_ZNODES).map(printable).join(' ')
  const more = znodes.length > SHOWN_ZNODES ? ` and ${znodes.length - SHOWN_ZNODES} more` : ''
  if (txns === 0 && bytes === 0 && firstZxid === null) return `znodes: ${firstPaths}${more}`
  const paths = znodes.length === 0 ? '' : `${CONTINUATION}znodes: ${firstPaths}${more}`
  // A size of zero means that the size is unknown.
  return `${txnsText}${range}${bytes === 0 ? '' : `, ${bytes} B`}${paths}`
}

function lostRangeText(firstZxid: bigint | null, lastZxid: bigint | null): string {
  if (firstZxid === null) return ''
  if (lastZxid === null) return ` from ${hex64(firstZxid)} on (total unknown)`
  return `, ${hex64(firstZxid)} to ${hex64(lastZxid)}`
}

/** A change to znodes drops no transactions. It loses the znodes that its undo cannot recreate. */
function lostEphemeralsText({ znodes }: Loss): string {
  if (znodes.length === 0) return 'nothing'
  const more = znodes.length > SHOWN_ZNODES ? ' and more' : ''
  return `the ephemeral znodes ${znodes.slice(0, SHOWN_ZNODES).map(printable).join(' ')}${more}`
}
