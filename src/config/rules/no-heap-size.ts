import { isFlagKnown } from '../jvm-env.ts'
import { flagRemedy } from './flag-remedy.ts'
import { memberRule } from './rule.ts'

export const rule = memberRule(
  {
    id: 'L-M02',
    code: 'config.no-heap-size',
    level: 'LOW',
    summary: 'The size of the heap is not set.',
    cause: 'The launcher environment sets neither -Xmx nor ZK_SERVER_HEAP, so a default applies.',
    evidence: 'The launcher environment files.',
    remedy: 'Set -Xms and -Xmx in the launcher environment.',
    source: 'zkEnv.sh',
  },
  function* (member, { release }) {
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
)
