import { memberKey } from '../../../ensemble/overview.ts'
import { idOf } from '../../../net/observe/model.ts'
import { memberRule } from '../rule.ts'

export const fileDiffers = memberRule(
  {
    code: 'health.file-differs',
    summary: "A member's running settings differ from its configuration file.",
    cause: 'The file was changed without a restart, or settings were changed through JMX.',
    evidence: 'The running and the configured value of each setting.',
    remedy:
      'Correct the file, or apply it with zkops roll restart. The settings in the file take effect at the next start.',
    source: "the member's conf or configuration response, compared with its zoo.cfg; needs exec or --local",
  },
  function* (member, { local, membership }) {
    const { file = '', dynamic = false, differences: all = [] } = local.get(memberKey(member))?.config ?? {}
    // A waiting joiner has stored the ensemble's configuration, which lacks its own entry, and must not be restarted.
    const joining = dynamic && membership?.servers.has(BigInt(idOf(member) ?? -1)) === false
    const differences = all.filter(({ key, says }) => !(joining && key === 'clientPort' && says === null))
    if (differences.length === 0) return
    const descriptions = differences.map(
      ({ key, runs, says }) => `${key} (running ${runs ?? 'unset'}, file ${says ?? 'unset'})`,
    )
    const message = `the running settings differ from the configuration file: ${descriptions.join(', ')}`
    yield { severity: 'warning', message, evidence: { file, differences } }
  },
)
