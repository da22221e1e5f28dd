import { isSustained, lowerSeverity, memberRule, rounded, severityOf } from '../rule.ts'

const DEFAULT_WARN_MS = 1000

export const slowAnswer = memberRule(
  {
    code: 'health.slow-answer',
    summary: 'A member responds slowly to the health check.',
    cause: 'A busy or pausing JVM, a slow network, or an interface that was tried first and did not respond.',
    evidence: 'The response time.',
    remedy: "Compare with the member's request latency and JVM pauses, and check which interface responded.",
    source: 'the time from the first query to the last byte of the response',
    limits: { warn: DEFAULT_WARN_MS, critical: null, unit: 'ms' },
  },
  function* (member, view, { warn, critical }) {
    const value = member.answer!.answerMs
    const reached = severityOf(value, { warn, critical })
    if (reached === null) return
    // Without a state file, a threshold that the user set would never take effect unless it applied at once.
    const immediate = view.expected.stateless && (reached === 'error' || warn !== DEFAULT_WARN_MS)
    const severity = immediate || isSustained(view, 'health.slow-answer', member) ? reached : lowerSeverity(reached)
    yield {
      severity,
      message: `the response to this check took ${rounded(value)} ms`,
      evidence: { value, warn, critical },
    }
  },
)
