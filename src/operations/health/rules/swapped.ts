import { memberKey } from '../../../ensemble/overview.ts'
import { memberRule } from '../rule.ts'

export const swapped = memberRule(
  {
    code: 'health.swapped',
    summary: "Part of a server's memory is swapped out.",
    cause: 'The host has too little memory for the heap and its other processes.',
    evidence: 'The swapped bytes now and in the previous run.',
    remedy:
      'Disable swap or set vm.swappiness to 1, and keep the heap smaller than physical memory. Sessions expire while the server waits for swapped pages.',
    source: 'VmSwap of the server process, with exec or --local',
    storedMetrics: ['swapped_bytes'],
  },
  function* (member, view) {
    const bytes = view.local.get(memberKey(member))?.swappedBytes ?? 0
    if (bytes === 0) return
    const before = view.lastSample(member)?.metrics.swapped_bytes ?? null
    const severity = before !== null && bytes > before ? 'error' : 'warning'
    const grows = severity === 'error' ? ', and the amount is growing' : ''
    yield { severity, message: `${bytes} bytes of server memory are swapped out${grows}`, evidence: { bytes, before } }
  },
)
