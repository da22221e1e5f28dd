/* Internal errors that the servers count themselves. */

import { memberKey } from '../../../ensemble/overview.ts'
import type { ObservedMember } from '../../../net/observe/model.ts'
import type { Finding } from '../../../support/finding.ts'
import { counterGrowth, inEnsemble, reports } from '../coverage.ts'
import { type Issue, memberRule, metric, type Rule } from '../rule.ts'
import type { HealthView } from '../view.ts'

const hasCountedMismatches = (member: ObservedMember): boolean => Boolean(metric(member, 'digest_mismatches_count'))

/** Reports a difference that the comparison of the data has found. `differences` must not be empty. */
function confirmedMismatch(
  member: ObservedMember,
  differences: readonly Finding[],
  view: HealthView,
): Issue | undefined {
  const isDivergentMemberKnown = differences.some((finding) => finding.member !== undefined)
  if (!isDivergentMemberKnown) return hasCountedMismatches(member) ? divergenceIssue(differences[0]!, []) : undefined

  // Healthy followers of a diverged leader count mismatches too, so only the members that the comparison names are
  // reported, whichever member did the counting.
  const key = memberKey(member)
  const ownDifference = differences.find((finding) => finding.member === key)
  if (ownDifference === undefined || !view.members.some(hasCountedMismatches)) return undefined
  return divergenceIssue(ownDifference, [key])
}

function divergenceIssue({ message, zxid, evidence }: Finding, divergent: readonly string[]): Issue {
  return { severity: 'error', message, evidence: { zxid, ...evidence, divergent } }
}

/** The member has counted mismatches that no comparison confirms. */
function unconfirmedMismatch(member: ObservedMember, view: HealthView): Issue | undefined {
  // Different releases may compute different digests, so their mismatches are only a note.
  const mixedReleases = new Set(view.members.flatMap(({ answer }) => answer?.version ?? [])).size > 1
  const times = view.delta(member, 'digest_mismatches_count') ?? 0
  if (times > 0) {
    const digests = times === 1 ? 'a digest' : `${times} digests`
    const message = `${digests} did not match ${view.since(member)}`
    const haveSameZnodes = view.data?.verdict === 'same'
    return {
      severity: mixedReleases || haveSameZnodes ? 'info' : 'error',
      message: haveSameZnodes ? `${message}, but the members now have the same znodes` : message,
      evidence: { times, mixedReleases },
    }
  }

  const earlierMismatches = view.data?.findings.find(
    (finding) => finding.member === memberKey(member) && finding.code === 'divergence.mismatches',
  )
  if (earlierMismatches === undefined) return undefined
  return {
    severity: mixedReleases ? 'info' : 'warning',
    message: earlierMismatches.message,
    evidence: { ...earlierMismatches.evidence },
  }
}

export const SERVER_ERROR_RULES: readonly Rule[] = [
  memberRule({
    code: 'health.digest-mismatches',
    summary: "A member's data digest does not match the leader's.",
    cause: "The member's data has diverged, or members run different releases.",
    evidence:
      'The first zxid at which the digest differs from the majority; otherwise the number of mismatches since the previous run. If digest_mismatches_count is not 0, zkops compares the data of the members, and names only the one that differs from the majority. A counter that no longer grows is ignored.',
    remedy: 'Keep the data of every member until all znodes are compared: zkops ensemble divergence --trees',
    source: 'digest_mismatches_count (3.6 and later) and, if it is not 0, the digest lists and the znodes',
    needs: inEnsemble(reports('digest_mismatches_count')),
    storedMetrics: ['digest_mismatches_count'],
    expectedInMaintenance: false,
    event: true,
    persists: true,
    *check(member, view) {
      const differences = view.data?.findings.filter(({ severity }) => severity === 'error') ?? []
      const issue =
        differences.length > 0 ? confirmedMismatch(member, differences, view) : unconfirmedMismatch(member, view)
      if (issue !== undefined) yield issue
    },
  }),
  memberRule({
    code: 'health.unrecoverable-errors',
    summary: 'A server thread has died.',
    cause:
      'An unhandled exception. The server then stops serving, and may rejoin. The count lasts until a restart, so it is only a note unless it has grown since the previous run.',
    evidence: 'The number of threads.',
    remedy: ({ askDiagnose }) => askDiagnose,
    source: 'unrecoverable_error_count (3.6 and later)',
    needs: counterGrowth('unrecoverable_error_count'),
    storedMetrics: ['unrecoverable_error_count'],
    expectedInMaintenance: false,
    event: true,
    *check(member, view) {
      const times = metric(member, 'unrecoverable_error_count') ?? 0
      if (times <= 0) return
      const newErrors = view.delta(member, 'unrecoverable_error_count') ?? 0
      // The message counts the new errors or, if there are none, all errors since the start.
      const when = newErrors > 0 ? view.since(member) : 'since the server started'
      const message = `${newErrors || times} of the server threads died with an error ${when}`
      yield { severity: newErrors > 0 ? 'error' : 'info', message, evidence: { times } }
    },
  }),
]
