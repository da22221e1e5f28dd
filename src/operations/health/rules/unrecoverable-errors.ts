import { ASK_DIAGNOSE } from '../../../support/advice.ts'
import { memberRule, metric } from '../rule.ts'

export const unrecoverableErrors = memberRule(
  {
    code: 'health.unrecoverable-errors',
    summary: 'A server thread has died.',
    cause:
      'An unhandled exception. The server then stops serving, and may rejoin. The count lasts until a restart, so it is only a note unless it has grown since the previous run.',
    evidence: 'The number of threads.',
    remedy: ASK_DIAGNOSE,
    source: 'unrecoverable_error_count (3.6 and later)',
    storedMetrics: ['unrecoverable_error_count'],
    expectedInMaintenance: false,
    event: true,
  },
  function* (member, view) {
    const times = metric(member, 'unrecoverable_error_count') ?? 0
    if (times <= 0) return
    const recent = view.delta(member, 'unrecoverable_error_count') ?? 0
    const when = recent > 0 ? view.since(member) : 'since the server started'
    const message = `${recent || times} of the server threads died with an error ${when}`
    yield { severity: recent > 0 ? 'error' : 'info', message, evidence: { times } }
  },
)
