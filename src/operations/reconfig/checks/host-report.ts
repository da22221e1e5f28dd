/*
 * Turns the answers of the preflight into the checks of a plan. An answer is "yes", "no" or unknown for one question
 * about a server, and a tolerated "no" is only a warning. PRE7 is the label of the disk check.
 */

import {
  type Answer,
  examinedIfPassed,
  firstRefusal,
  QUESTIONS,
  type Question,
  unknownText,
  warningsOf,
} from '../../../ensemble/preflight/answer.ts'
import type { ParsedMembership } from '../../../quorum/membership.ts'
import { notChecked, type PreCheck, passed, refused, warned } from './check-result.ts'

const QUESTIONS_BY_CHECK: Readonly<
  Record<'PRE7' | 'next start' | 'pod' | 'dynamic file' | 'quorum TLS' | 'data', readonly Question[]>
> = {
  PRE7: ['disk'],
  'next start': ['config', 'membership', 'access', 'start'],
  pod: ['pod'],
  'dynamic file': ['config-directory'],
  'quorum TLS': ['quorum-tls'],
  data: ['data'],
}

/** Groups the answers of the preflight into checks. `before` is the current membership. */
export function answerChecks(
  answers: readonly Answer[],
  before: ParsedMembership,
  accept: readonly string[],
): readonly PreCheck[] {
  const adjusted = answers.map((answer) => tolerateMemberConfigFault(answer, before))
  const unsaved = answers.flatMap(unsavedDataAnswers)

  const checks = Object.entries(QUESTIONS_BY_CHECK).flatMap(([check, questions]) => {
    const checkAnswers = adjusted.filter(({ question }) => questions.includes(question))
    return checkAnswers.length === 0 ? [] : [preCheck(check, questions, checkAnswers, accept)]
  })
  if (unsaved.length === 0) return checks
  return [preCheck('data files', ['data-directory'], unsaved, accept), ...checks]
}

/** The change restarts no member, so a fault in the zoo.cfg or pod of a current member is only a warning. */
function tolerateMemberConfigFault(result: Answer, before: ParsedMembership): Answer {
  const isAboutStart = result.question === 'pod' || QUESTIONS_BY_CHECK['next start'].includes(result.question)
  if (result.answer !== 'no' || !isAboutStart) return result
  return before.servers.has(result.server!) ? { ...result, tolerated: true } : result
}

/**
 * A change can cause an election, in which a member may load its files again. Data that it has only in memory would
 * then be gone, which is tolerated if another member has a copy.
 */
function unsavedDataAnswers(result: Answer): readonly Answer[] {
  if (result.answer !== 'no' || !result.stop) return []
  return [{ ...result, tolerated: !result.stop.isOnlyCopy }]
}

function preCheck(
  check: string,
  questions: readonly Question[],
  answers: readonly Answer[],
  accept: readonly string[],
): PreCheck {
  const about = questions.map((question) => QUESTIONS[question]).join('; ')
  const refusal = firstRefusal(answers, accept)
  if (refusal !== null) return refused(check, about, refusal.why, refusal.code)
  const warnings = warningsOf(answers).map(({ message }) => message)
  if (warnings.length > 0) {
    // What would be refused without --accept is a risk that the user has accepted.
    const isAcceptedRisk = firstRefusal(answers, []) !== null
    const warningCode = check === 'PRE7' ? 'reconfig.disk' : 'reconfig.preflight'
    return warned(check, about, warnings.join('; '), isAcceptedRisk ? 'reconfig.accepted' : warningCode)
  }
  const examined = examinedIfPassed(answers)
  const reasons = answers.flatMap((outcome) => (outcome.answer === 'unknown' ? outcome.why : []))
  return examined === undefined
    ? notChecked(check, about, unknownText(answers), reasons)
    : passed(check, about, `checked on ${examined}`)
}
