import { limitRule, metric } from '../rule.ts'

const BYTES_PER_WATCH = 100

export const watches = limitRule(
  {
    code: 'health.watches',
    summary: 'Watches use a large part of the heap.',
    cause: 'Many clients watch many znodes, or a client leaks watches.',
    evidence: 'The percentage of the heap, at 100 bytes per watch.',
    remedy: 'Run wchs once to count watching connections and paths. On 3.6 and later, use WatchManagerOptimized.',
    source: 'watch_count, compared with the heap size',
    limits: { warn: 10, critical: 25, unit: '%' },
  },
  (member) => {
    const [count, heapMax] = [metric(member, 'watch_count'), metric(member, 'heap_max')]
    return count === null || heapMax === null || heapMax <= 0 ? null : (count * BYTES_PER_WATCH * 100) / heapMax
  },
  (value) => `watches use about ${value} of the heap`,
)
