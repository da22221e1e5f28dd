/* Converts the verdicts on the stores and logins of a member's next start to preflight outcomes. Pure. */

import type { MemberStore } from '../../config/security/store.ts'
import type { Verdict } from '../../config/security/verdict.ts'
import type { Executor } from '../../net/remote/command.ts'
import { type Answer, type Fault, type FaultOutcome, no, type Outcome, passIfExamined } from '../preflight/answer.ts'
import type { MemberEvidence } from '../preflight/judge.ts'

export type HostedMember = MemberEvidence & { readonly executor: Executor | null }

/** An outcome, with the cause that its verdict names. */
export type SecurityOutcome = Outcome & Pick<Answer, 'cause'>

/** Converts a verdict to a preflight outcome. In the message of a fault, `consequence` follows the server's name. */
export function verdictToOutcome(id: number, verdict: Verdict, fault: Fault, consequence = ''): SecurityOutcome {
  const subject = `server ${id}`
  if (verdict.answer === 'yes') return passIfExamined([{ subject }])
  const { why, remedy, cause } = verdict
  if (verdict.answer === 'unknown') {
    // An unknown verdict has a remedy only if a failure is likely, and only then does it cause a warning.
    const warning = remedy && `${subject}: ${why}. ${remedy}`
    return { ...passIfExamined([{ subject, gap: why }], warning), cause }
  }
  return { ...no(fault, `${subject}${consequence}: ${why}`, remedy ?? 'Correct the file or its settings'), cause }
}

/**
 * Returns a fault if the check of a store has timed out. Other unknown answers let a change proceed, but a timeout is
 * not a limit of the setup, so the change is refused.
 */
export function timeoutOf(id: number, stores: readonly MemberStore[], fault: Fault): FaultOutcome | undefined {
  const verdict = stores
    .map((store) => store.verdict)
    .find((storeVerdict) => storeVerdict.answer !== 'yes' && storeVerdict.fault === 'timeout')
  if (verdict?.answer !== 'unknown') return undefined
  return { ...no(fault, `a store of server ${id} was not checked: ${verdict.why}`, verdict.remedy!), starts: true }
}
