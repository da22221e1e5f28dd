/* Lint rules about the memory of the JVM. */

import { isFlagKnown } from '../jvm-env.ts'
import { isNetty } from '../member.ts'
import { jvmOverhead } from '../profiles/sizing.ts'
import { flagRemedy } from './flag-remedy.ts'
import { filesRule, memberRule, type Rule } from './rule.ts'

export const MEMORY_RULES: readonly Rule[] = [
  memberRule({
    id: 'L-M01',
    code: 'config.heap-too-large',
    level: 'HIGH',
    summary: 'The heap is too large for the available memory.',
    cause:
      '-Xmx exceeds three quarters of the memory, or heap plus direct memory plus the JVM itself (512 MB, at most half of the memory) exceeds all of it. The machine swaps or kills the server.',
    evidence: 'The heap size and the total memory.',
    remedy: 'Lower -Xmx.',
    source: 'deployment guide',
    *check(member, { facts }) {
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
  }),
  memberRule({
    id: 'L-M02',
    code: 'config.no-heap-size',
    level: 'LOW',
    summary: 'The size of the heap is not set.',
    cause: 'The launcher environment sets neither -Xmx nor ZK_SERVER_HEAP, so a default applies.',
    evidence: 'The launcher environment files.',
    remedy: 'Set -Xms and -Xmx in the launcher environment.',
    source: 'zkEnv.sh',
    *check(member, { release }) {
      const { jvm } = member
      if (jvm === null || jvm.heapBytes !== null || jvm.fatal.length > 0 || !isFlagKnown(jvm, '-Xmx')) return
      const hasDefault = jvm.launcher === 'apache' && release.minor >= 5
      const startMib = Math.ceil((jvm.startHeapBytes ?? 0) / 2 ** 20)
      const fails = hasDefault && startMib > 1000
      const fallback = hasDefault ? 'zkEnv.sh defaults to 1000 MB' : 'Java defaults to a quarter of the memory'
      // The launcher's -Xmx takes precedence over flags that size the heap relative to the memory.
      const relative = jvm.others.findLast((flag) => /^-XX:MaxRAM(?:Percentage|Fraction)=[\d.]+$/.test(flag))
      const overridden = hasDefault && relative !== undefined ? ` and overrides ${relative}` : ''
      const size = `${Math.max(startMib, 1024)}m`
      yield {
        key: '-Xmx',
        message: `-Xmx is not set: ${fallback}${fails ? ', which is below -Xms, so Java does not start' : overridden}`,
        level: fails ? 'ERROR' : overridden === '' ? undefined : 'MEDIUM',
        remedy: `Choose a heap size, for example ${size}. ${flagRemedy(member, `-Xms${size} -Xmx${size}`)}`,
      }
    },
  }),
  memberRule({
    id: 'L-M03',
    code: 'config.heap-resizes',
    level: 'LOW',
    summary: 'The heap grows while the server runs.',
    cause: '-Xms differs from -Xmx.',
    evidence: 'Both values.',
    remedy: 'Set -Xms and -Xmx to the same value.',
    source: 'zkops config lint',
    *check(member) {
      const { jvm } = member
      if (
        jvm?.heapBytes == null ||
        jvm.startHeapBytes === jvm.heapBytes ||
        jvm.fatal.length > 0 ||
        !isFlagKnown(jvm, '-Xms')
      ) {
        return
      }
      yield {
        key: '-Xms',
        remedy: flagRemedy(member, `-Xms${Math.floor(jvm.heapBytes / 2 ** 20)}m`),
        message: `-Xms is ${jvm.startHeapBytes ?? 'not set'} and -Xmx is ${jvm.heapBytes}`,
        evidence: { xms: jvm.startHeapBytes, xmx: jvm.heapBytes },
      }
    },
  }),
  memberRule({
    id: 'L-M04',
    code: 'config.direct-memory',
    level: 'LOW',
    summary: 'Netty can use as much direct memory as the heap size.',
    cause: 'Without -XX:MaxDirectMemorySize the limit of direct memory is about -Xmx.',
    evidence: 'java.env.',
    remedy: 'Set -XX:MaxDirectMemorySize, e.g. 512m.',
    source: 'java.nio.Bits; Netty',
    *check(member) {
      if (member.jvm?.directBytes === null && isFlagKnown(member.jvm, '-XX:MaxDirectMemorySize=') && isNetty(member)) {
        yield {
          key: '-XX:MaxDirectMemorySize',
          message: 'Netty is used and -XX:MaxDirectMemorySize is not set',
          remedy: flagRemedy(member, '-XX:MaxDirectMemorySize=512m'),
        }
      }
    },
  }),
  filesRule({
    id: 'L-M05',
    code: 'config.swap',
    level: 'MEDIUM',
    summary: 'The server can be swapped out.',
    cause: 'Swap is on and vm.swappiness is above 1.',
    evidence: 'Both values.',
    remedy: 'Disable swap, or set vm.swappiness=1.',
    source: "Administrator's Guide: do not swap",
    *check({ members, facts }) {
      const host = facts.host
      const member = members[0]
      if (host === null || member === undefined || host.swapBytes === 0 || (host.swappiness ?? 60) <= 1) return
      yield {
        member,
        key: 'vm.swappiness',
        message: `swap is on and vm.swappiness is ${host.swappiness ?? 'unknown'}`,
        evidence: { swapBytes: host.swapBytes, swappiness: host.swappiness },
      }
    },
  }),
]
