import { isFlagKnown } from '../jvm-env.ts'
import { flagRemedy } from './flag-remedy.ts'
import { memberRule } from './rule.ts'

export const rule = memberRule(
  {
    id: 'L-M03',
    code: 'config.heap-resizes',
    level: 'LOW',
    summary: 'The heap grows while the server runs.',
    cause: '-Xms differs from -Xmx.',
    evidence: 'Both values.',
    remedy: 'Set -Xms and -Xmx to the same value.',
    source: 'zkops config lint',
  },
  function* (member) {
    const { jvm } = member
    if (
      jvm?.heapBytes == null ||
      jvm.startHeapBytes === jvm.heapBytes ||
      jvm.fatal.length > 0 ||
      !isFlagKnown(jvm, '-Xms')
    )
      return
    yield {
      key: '-Xms',
      remedy: flagRemedy(member, `-Xms${Math.floor(jvm.heapBytes / 2 ** 20)}m`),
      message: `-Xms is ${jvm.startHeapBytes ?? 'not set'} and -Xmx is ${jvm.heapBytes}`,
      evidence: { xms: jvm.startHeapBytes, xmx: jvm.heapBytes },
    }
  },
)
