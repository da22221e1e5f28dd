import { limitRule, metric } from '../rule.ts'

export const outstanding = limitRule(
  {
    code: 'health.outstanding',
    summary: 'Requests are queuing up.',
    cause: 'The server cannot keep up with the requests: slow disks, a slow leader, or a client that floods it.',
    evidence: 'The number of outstanding requests.',
    remedy:
      'Clients are throttled at globalOutstandingLimit. Check for a slow disk or link, and find the busiest client: zkops ensemble connections',
    source: 'outstanding_requests',
    limits: { warn: 10, critical: 50, unit: '' },
    sustained: true,
  },
  (member) => metric(member, 'outstanding_requests'),
  (value) => `${value} requests are outstanding`,
)
