import { jvmOverhead } from '../profiles/sizing.ts'
import { memberRule } from './rule.ts'

export const rule = memberRule(
  {
    id: 'L-M01',
    code: 'config.heap-too-large',
    level: 'HIGH',
    summary: 'The heap is too large for the available memory.',
    cause:
      '-Xmx exceeds three quarters of the memory, or heap plus direct memory plus the JVM itself (512 MB, at most half of the memory) exceeds all of it. The machine swaps or kills the server.',
    evidence: 'The heap size and the total memory.',
    remedy: 'Lower -Xmx.',
    source: 'deployment guide',
  },
  function* (member, { facts }) {
    const { jvm } = member
    const ram = facts.host?.ramBytes
    if (jvm?.heapBytes == null || ram === undefined) return
    const all = jvm.heapBytes + (jvm.directBytes ?? 0) + jvmOverhead(ram)
    if (jvm.heapBytes <= 0.75 * ram && all <= ram) return
    yield {
      key: '-Xmx',
      message: `-Xmx is ${jvm.heapBytes} of ${ram} bytes of memory`,
      evidence: { heapBytes: jvm.heapBytes, ramBytes: ram },
    }
  },
)
