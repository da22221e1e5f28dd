/* Reports the doctor's result after a repair as checks. */

import { hex64 } from '../../../support/bigint.ts'
import type { Check } from '../../../support/change.ts'
import { warningChecks } from '../access-check.ts'
import { isCutLog } from '../doctor/checks/cut-log.ts'
import { remainingError } from '../doctor/doctor.ts'
import type { Examination } from '../doctor/examine.ts'

/** Whether a server starts, reaches the zxid `reaches` and drops nothing. */
export function startChecks(result: Examination['result'], reaches: bigint | null): readonly Check[] {
  return [...checksOf(result, reaches), ...warningChecks(result.findings)]
}

function checksOf(result: Examination['result'], reaches: bigint | null): readonly Check[] {
  const { prediction, loss, remedies } = result
  const { server, role, outcome, message, lastZxid, nodes } = prediction
  const nextStep = remedies[0] === undefined ? '' : `; next: ${remedies[0].command}`
  if (outcome !== 'serves') {
    return [{ check: 'next startup', ok: false, detail: `${server} does not start yet: ${message}${nextStep}` }]
  }

  const znodeClause = nodes === null ? '' : ` with ${nodes} znodes`
  // A member without data has the zxid 0, or -1 with db.autocreate=false.
  const isEmptyMember = role === 'quorum' && lastZxid !== null && BigInt.asIntN(64, lastZxid) <= 0n
  const detail = isEmptyMember
    ? `${role}, starts without data and waits for a full copy from the leader`
    : `${server}, ${role}, serves at ${hex64(lastZxid ?? 0n)}${znodeClause}`
  const reachesPlannedZxid = reaches === null || (lastZxid !== null && lastZxid >= reaches)
  const error = loss.length > 0 ? undefined : remainingError(result)
  const noLoss = result.findings.some(isCutLog)
    ? 'nothing that the files have, but the newest log may have been cut'
    : 'nothing'
  return [
    {
      check: 'next startup',
      ok: reachesPlannedZxid && error === undefined,
      detail: error ? `${error.message}${nextStep}` : detail,
    },
    {
      check: 'data loss at startup',
      ok: loss.length === 0,
      detail: loss.length === 0 ? noLoss : `${loss[0]!.why}${nextStep}`,
    },
  ]
}
