/* Lint rules about the memory of the JVM. */

import { isFlagKnown, type JvmEnv, LAUNCHER_HEAP_MIB } from '../jvm-env.ts'
import { isNetty } from '../member.ts'
import { HEAP_REMEDY, heapExcess } from '../profiles/memory.ts'
import { MIB } from '../profiles/sizing.ts'
import type { Release } from '../release.ts'
import { flagRemedy } from './flag-remedy.ts'
import { filesRule, type MemberIssue, memberRule, type Rule } from './rule.ts'

const MIN_SUGGESTED_HEAP_MIB = 1024
export const DEFAULT_SWAPPINESS = 60

/** The value of -Xms in MiB, or 0 if none is known. */
const startHeapMib = ({ startHeapBytes }: JvmEnv): number => Math.ceil((startHeapBytes ?? 0) / MIB)

/** Describes the heap that a server gets without -Xmx. */
function describeDefaultHeap(jvm: JvmEnv, release: Release): Pick<MemberIssue, 'message' | 'level'> {
  const hasLauncherDefault = jvm.launcher === 'apache' && release.minor >= 5
  if (!hasLauncherDefault) return { message: '-Xmx is not set: Java defaults to a quarter of the memory' }

  const message = `-Xmx is not set: zkEnv.sh defaults to ${LAUNCHER_HEAP_MIB} MB`
  if (startHeapMib(jvm) > LAUNCHER_HEAP_MIB) {
    return { message: `${message}, which is below -Xms, so Java does not start`, level: 'ERROR' }
  }
  // The launcher's -Xmx takes precedence over flags that size the heap relative to the memory.
  const relativeSizeFlag = jvm.others.findLast((flag) => /^-XX:MaxRAM(?:Percentage|Fraction)=[\d.]+$/.test(flag))
  return relativeSizeFlag === undefined
    ? { message }
    : { message: `${message} and overrides ${relativeSizeFlag}`, level: 'MEDIUM' }
}

export const MEMORY_RULES: readonly Rule[] = [
  memberRule({
    code: 'config.heap-too-large',
    level: 'HIGH',
    summary: 'The heap is too large for the available memory.',
    cause:
      '-Xmx exceeds three quarters of the memory, or heap plus direct memory plus the JVM itself (512 MB, at most half of the memory) exceeds all of it. The machine swaps or kills the server.',
    evidence: 'The heap size and the total memory.',
    remedy: HEAP_REMEDY,
    source: 'deployment guide',
    *check(member, { facts }) {
      const { jvm } = member
      const ramBytes = member.memoryBytes ?? facts.host?.ramBytes
      if (jvm?.heapBytes == null || ramBytes === undefined) return
      const excess = heapExcess(jvm.heapBytes, jvm.directBytes, ramBytes)
      if (excess === undefined) return
      yield { key: '-Xmx', message: excess.message, evidence: { heapBytes: jvm.heapBytes, ramBytes } }
    },
  }),
  memberRule({
    code: 'config.no-heap-size',
    level: 'LOW',
    summary: 'The size of the heap is not set.',
    cause: 'The launcher environment sets neither -Xmx nor ZK_SERVER_HEAP, so a default applies.',
    evidence: 'The launcher environment files.',
    remedy: 'Set -Xms and -Xmx in the launcher environment.',
    source: 'zkEnv.sh',
    *check(member, { release }) {
      const { jvm } = member
      // The heap is not checked if the launcher environment is unknown, or has errors that keep Java from starting.
      if (jvm === null || jvm.fatal.length > 0) return
      // A null size can also mean unknown, so it counts as unset only if the files fully determine the flag.
      if (jvm.heapBytes !== null || !isFlagKnown(jvm, '-Xmx')) return
      const suggestedSize = `${Math.max(startHeapMib(jvm), MIN_SUGGESTED_HEAP_MIB)}m`
      yield {
        key: '-Xmx',
        ...describeDefaultHeap(jvm, release),
        remedy: `Choose a heap size, for example ${suggestedSize}. ${flagRemedy(member, `-Xms${suggestedSize} -Xmx${suggestedSize}`)}`,
      }
    },
  }),
  memberRule({
    code: 'config.heap-resizes',
    level: 'LOW',
    summary: 'The heap grows while the server runs.',
    cause: '-Xms differs from -Xmx.',
    evidence: 'Both values.',
    remedy: 'Set -Xms and -Xmx to the same value.',
    source: 'zkops config lint',
    *check(member) {
      const { jvm } = member
      if (jvm?.heapBytes == null || jvm.fatal.length > 0) return
      if (jvm.startHeapBytes === jvm.heapBytes || !isFlagKnown(jvm, '-Xms')) return
      yield {
        key: '-Xms',
        remedy: flagRemedy(member, `-Xms${Math.floor(jvm.heapBytes / MIB)}m`),
        message: `-Xms is ${jvm.startHeapBytes ?? 'not set'} and -Xmx is ${jvm.heapBytes}`,
        evidence: { xms: jvm.startHeapBytes, xmx: jvm.heapBytes },
      }
    },
  }),
  memberRule({
    code: 'config.direct-memory',
    level: 'LOW',
    summary: 'Netty can use as much direct memory as the heap size.',
    cause: 'Without -XX:MaxDirectMemorySize the limit of direct memory is about -Xmx.',
    evidence: 'java.env.',
    remedy: 'Set -XX:MaxDirectMemorySize, e.g. 512m.',
    source: 'java.nio.Bits; Netty',
    *check(member) {
      // A null size counts as unset only if the files fully determine the flag.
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
    code: 'config.swap',
    level: 'MEDIUM',
    summary: 'The server can be swapped out.',
    cause: 'Swap is on and vm.swappiness is above 1.',
    evidence: 'Both values.',
    remedy: 'Disable swap, or set vm.swappiness=1.',
    source: "Administrator's Guide: do not swap",
    *check({ members, facts }) {
      const host = facts.host
      // Swap is a property of the host, so it is reported once, for the first member.
      const member = members[0]
      if (host === null || member === undefined) return
      if (host.swapBytes === 0 || (host.swappiness ?? DEFAULT_SWAPPINESS) <= 1) return
      yield {
        member,
        key: 'vm.swappiness',
        message: `swap is on and vm.swappiness is ${host.swappiness ?? 'unknown'}`,
        evidence: { swapBytes: host.swapBytes, swappiness: host.swappiness },
      }
    },
  }),
]
