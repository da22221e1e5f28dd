import { isFlagKnown } from '../jvm-env.ts'
import { isNetty } from '../member.ts'
import { flagRemedy } from './flag-remedy.ts'
import { memberRule } from './rule.ts'

export const rule = memberRule(
  {
    id: 'L-M04',
    code: 'config.direct-memory',
    level: 'LOW',
    summary: 'Netty can use as much direct memory as the heap size.',
    cause: 'Without -XX:MaxDirectMemorySize the limit of direct memory is about -Xmx.',
    evidence: 'java.env.',
    remedy: 'Set -XX:MaxDirectMemorySize, e.g. 512m.',
    source: 'java.nio.Bits; Netty',
  },
  function* (member) {
    if (member.jvm?.directBytes === null && isFlagKnown(member.jvm, '-XX:MaxDirectMemorySize=') && isNetty(member)) {
      yield {
        key: '-XX:MaxDirectMemorySize',
        message: 'Netty is used and -XX:MaxDirectMemorySize is not set',
        remedy: flagRemedy(member, '-XX:MaxDirectMemorySize=512m'),
      }
    }
  },
)
