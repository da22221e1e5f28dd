import { juteLimit } from '../jute-limit.ts'
import { numberOf, settingOf } from '../member.ts'
import { memberRule } from './rule.ts'

export const rule = memberRule(
  {
    id: 'L-M08',
    code: 'config.jute-maxbuffer-large',
    level: 'LOW',
    summary: 'Very large records are allowed.',
    cause: 'jute.maxbuffer is above 4 MB. A large record delays all later requests.',
    evidence: 'The value.',
    remedy: 'Store large data outside ZooKeeper.',
    source: 'configuration parameters',
  },
  function* (member, { release }) {
    const setting = settingOf(member, 'jute.maxbuffer')
    const bytes = numberOf(member, 'jute.maxbuffer', release)
    if (juteLimit(release, setting?.value, settingOf(member, 'jute.maxbuffer.extrasize')?.value).overflows) {
      const message = `jute.maxbuffer=${bytes} plus its extra size overflows in ZooKeeper ${release.name}: the server cannot load its data`
      yield { setting, message, level: 'ERROR', evidence: { bytes }, remedy: 'Set jute.maxbuffer below 1 GiB.' }
    } else if (bytes !== null && bytes > 4 * 2 ** 20)
      yield { setting, message: `jute.maxbuffer is ${bytes} bytes`, evidence: { bytes } }
  },
)
