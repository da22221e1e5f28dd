/* Internal errors that the servers count themselves. */

import { memberKey } from '../../../ensemble/overview.ts'
import type { Finding } from '../../../support/finding.ts'
import { memberRule, metric, type Rule } from '../rule.ts'

export const SERVER_ERROR_RULES: readonly Rule[] = [
  memberRule({
    code: 'health.digest-mismatches',
    summary: "A member's data digest does not match the leader's.",
    cause: "The member's data has diverged, or members run different releases.",
    evidence:
      'The first zxid at which the digest differs from the majority; otherwise the number of mismatches since the previous run. If digest_mismatches_count is not 0, zkops compares the data of the members, and names only the one that differs from the majority. A counter that no longer grows is ignored.',
    remedy: ({ live }) =>
      `Keep the data of every member until all znodes are compared: ${live('ensemble divergence --trees')}`,
    source: 'digest_mismatches_count (3.6 and later) and, if it is not 0, the digest lists and the znodes',
    storedMetrics: ['digest_mismatches_count'],
    expectedInMaintenance: false,
    event: true,
    persists: true,
    *check(member, view) {
      const findings = view.data?.findings ?? []
      const differences = findings.filter(({ severity }) => severity === 'error')
      const own = (one: Finding): boolean => one.member === memberKey(member)
      if (differences.length > 0) {
        // Healthy followers of a diverged leader count mismatches too, so only an identified member is reported.
        const isNamed = differences.some((one) => one.member !== undefined)
        const counters = isNamed ? view.members : [member]
        const confirmedDifference = isNamed ? differences.find(own) : differences[0]
        if (confirmedDifference === undefined || !counters.some((one) => metric(one, 'digest_mismatches_count'))) return
        const { message, zxid, evidence } = confirmedDifference
        return yield {
          severity: 'error',
          message,
          evidence: { zxid, ...evidence, divergent: isNamed ? [memberKey(member)] : [] },
        }
      }
      // Different releases may compute different digests.
      const mixed = new Set(view.members.flatMap(({ answer }) => answer?.version ?? [])).size > 1
      const times = view.delta(member, 'digest_mismatches_count') ?? 0
      if (times > 0) {
        const message = `${times === 1 ? 'a digest' : `${times} digests`} did not match ${view.since(member)}`
        const isEqual = view.data?.verdict === 'same'
        return yield {
          severity: mixed || isEqual ? 'info' : 'error',
          message: isEqual ? `${message}, but the members now have the same znodes` : message,
          evidence: { times, mixedReleases: mixed },
        }
      }
      const mismatchFinding = findings.find((one) => own(one) && one.code === 'divergence.mismatches')
      if (mismatchFinding !== undefined) {
        yield {
          severity: mixed ? 'info' : 'warning',
          message: mismatchFinding.message,
          evidence: { ...mismatchFinding.evidence },
        }
      }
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
    storedMetrics: ['unrecoverable_error_count'],
    expectedInMaintenance: false,
    event: true,
    *check(member, view) {
      const times = metric(member, 'unrecoverable_error_count') ?? 0
      if (times <= 0) return
      const recent = view.delta(member, 'unrecoverable_error_count') ?? 0
      const when = recent > 0 ? view.since(member) : 'since the server started'
      const message = `${recent || times} of the server threads died with an error ${when}`
      yield { severity: recent > 0 ? 'error' : 'info', message, evidence: { times } }
    },
  }),
]
