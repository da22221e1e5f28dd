/*
 * Reports the preflight of each running member. The preflight asks questions about its next start, such as whether the
 * configuration is usable. The answer "no" is a fault, and "unknown" means that the question was not checked.
 */

import { memberKey } from '../../../ensemble/overview.ts'
import { type Answer, type FailedAnswer, QUESTIONS, unknownText } from '../../../ensemble/preflight/answer.ts'
import type { Remedy } from '../../../ensemble/remedies.ts'
import { isServingVoter } from '../../../ensemble/votes.ts'
import type { ObservedMember } from '../../../net/observe/model.ts'
import { POD_READ_PERMISSIONS } from '../../../net/platform/model.ts'
import { NEEDS_ROOT } from '../../../support/advice.ts'
import { allOf, hostSurvey, memberNeed } from '../coverage.ts'
import { answersOf, cannotRestart } from '../restart-summary.ts'
import { type Issue, namesOf, type Rule, rule } from '../rule.ts'
import type { HealthView } from '../view.ts'

export const nextStart: Rule = rule({
  code: 'health.next-start',
  summary:
    'A running member would lose data in a restart, would not start, rejoin or serve, or has an untested change.',
  cause:
    'Something that its start reads, its disk or a network path has changed since it was started, or its data files are damaged. It is critical if the other members alone have no quorum.',
  evidence:
    'The name of the fault, which --accept takes in a roll or a membership change. answer is no, or unknown if nothing vouches for the changed inputs. safeToStop is false if the server has more in memory than in its files.',
  remedy:
    'Correct the fault before the member restarts. If data files were deleted, do not stop it: run zkops data repair --remedy data.save-tree.',
  source: 'the preflight, with access to the host; see zkops help preflight',
  needs: allOf(
    hostSurvey,
    memberNeed('process', (member, view) => wasConfigJudged(answersOf(member, view))),
    memberNeed('role', (member, view) => !answersOf(member, view).some(isUnreadPod)),
  ),
  perMember: true,
  *check(view) {
    for (const member of view.members) {
      for (const outcome of answersOf(member, view)) {
        // A lost flag is a pending change, which has its own rule.
        if (outcome.answer === 'no' && outcome.fault !== 'jvm-flags') yield faultIssue(member, outcome, view)
        if (outcome.answer === 'unknown') yield* doubtIssues(member, outcome)
      }
    }

    yield* uncheckedDataNotes(view)
    yield* uncheckedTlsNotes(view)
    yield* uncheckedPodNotes(view)
  },
})

const wasConfigJudged = (answers: readonly Answer[]): boolean =>
  answers.some(({ question, answer }) => question === 'config' && answer !== 'unknown')

const isUnreadPod = ({ question, answer }: Answer): boolean => question === 'pod' && answer === 'unknown'

/** `stop` is set if even stopping the server would lose data. `starts` means that it would start despite the fault. */
function faultIssue(member: ObservedMember, outcome: FailedAnswer, view: HealthView): Issue {
  const { fault, problem: message, remedy, liveRemedy, starts, stop, inputs } = outcome
  if (stop !== undefined) {
    const damagedLogs = view.nextStarts?.get(memberKey(member))?.hasDamagedLogs || undefined
    const evidence = { fault, answer: 'no', safeToStop: false, onlyCopy: stop.isOnlyCopy, damagedLogs }
    return { member, severity: 'error', message, remedy, evidence, expectedInMaintenance: false }
  }
  return {
    member,
    severity: starts || othersHaveQuorum(view) ? 'warning' : 'error',
    message,
    remedy: (commands) => `${liveRemedy?.(commands) ?? remedy}.`,
    evidence: starts ? { fault } : { fault, answer: 'no', inputs },
  }
}

/** Whether the ensemble would serve if every member that cannot restart were down. */
function othersHaveQuorum(view: HealthView): boolean {
  // A check of one member does not see the others.
  if (view.expected.singleMember) return view.isEnsemble
  const lostVoters = view.members.filter((member) => isServingVoter(member) && cannotRestart(member, view))
  return view.isEnsemble && view.quorum.serving - lostVoters.length >= view.quorum.needed
}

function* doubtIssues(member: ObservedMember, outcome: Extract<Answer, { answer: 'unknown' }>): Iterable<Issue> {
  const { question, why, warning, inputs, hasFailed } = outcome
  if (inputs !== undefined) {
    const remedy: Remedy = ({ restart }) => `Undo the change, or test it off-peak with "${restart}".`
    yield { member, severity: 'warning', message: warning!, remedy, evidence: { answer: 'unknown', inputs } }
  } else if (hasFailed || question === 'replay' || question === 'paths') {
    const message = `cannot check whether ${QUESTIONS[question]}: ${why}`
    const remedy = `Check the ${question === 'paths' ? 'peer ports' : 'files'} of this member before it restarts.`
    yield { member, severity: hasFailed ? 'warning' : 'info', message, remedy }
  }
}

function* uncheckedDataNotes(view: HealthView): Iterable<Issue> {
  const undecidedAnswers = view.members
    .map((member) => answersOf(member, view))
    .filter(wasConfigJudged)
    .flat()
    .filter(({ question, answer }) => question === 'data-directory' && answer === 'unknown')
  if (undecidedAnswers.length > 0) {
    yield {
      severity: 'info',
      message: `not checked whether the data survives a restart: ${unknownText(undecidedAnswers)}`,
      remedy: NEEDS_ROOT,
      evidence: { fault: 'moved-data' },
    }
  }
}

function* uncheckedPodNotes(view: HealthView): Iterable<Issue> {
  const unread = view.members.flatMap((member) => answersOf(member, view)).filter(isUnreadPod)
  if (unread.length === 0) return
  const message = `not checked whether ${QUESTIONS.pod}: ${unknownText(unread)}`
  yield { severity: 'info', message, remedy: `To check that, ${POD_READ_PERMISSIONS}.` }
}

function* uncheckedTlsNotes(view: HealthView): Iterable<Issue> {
  // Every member with quorum TLS has such an answer, because a health check makes no quorum handshake.
  const tlsMembers = view.members.filter((member) =>
    answersOf(member, view).some(({ question }) => question === 'quorum-tls'),
  )
  if (tlsMembers.length === 0) return
  yield {
    severity: 'info',
    message: `not checked whether ${namesOf(tlsMembers)} could complete new quorum TLS handshakes`,
    remedy: 'Check the certificates with "zkops health certs --quorum-tls".',
    evidence: { fault: 'quorum-tls' },
  }
}
