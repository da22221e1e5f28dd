import type { AcceptedWarnings } from './sites.ts'

/** The warnings of `config`, `sandbox` and installations. */
export const CONFIG_WARNINGS: AcceptedWarnings = {
  'config.live-differs': 'It is a result of lint, which then exits with 1.',
  'config/joiner/host-findings.ts#rewrittenAddressFindings':
    "The joiner binds its own host's address; a wrong one fails its start.",
  'config/rules/rule.ts#SEVERITY': 'Lint exits with 1 for it. In a plan, it concerns a value that the user has chosen.',
  'config/rules/rule.ts#SEVERITY:2':
    'Lint exits with 1 for it. In a plan, it concerns a value that the user has chosen.',
  'convert.by-hand': 'The line stays as it is, so the server behaves as before.',
  'convert.takes-effect': 'The user wrote the setting. One that could cost data or protection stays ignored.',
  'detect.swap': 'It describes the speed of the machine, and nothing is changed.',
  'generate.default-name': 'install-job.sh refuses to replace the job of another ensemble.',
  'generate.far-apart': 'The user stated the latency, and the timeouts allow for it.',
  'generate.first-start': 'start.sh grants a first start only once for each volume.',
  'generate.heap-large': 'The heap fits; one that does not is refused.',
  'generate.heap-short': 'The data fits into the heap; data that does not is refused.',
  'generate.immutable-fields': 'The volumes keep their size and data, and the steps that expand them are printed.',
  'generate.inventory-kept': "The user's file stays as it is, and commands that read it report its fault.",
  'generate.log-device-shared': 'A shared disk slows writes down, but loses none.',
  'generate.log-device-slow': 'A slow disk delays writes, but loses none.',
  'generate.log-device-small': 'The need is an estimate with a margin of two, and a full disk loses no write.',
  'generate.moved-data':
    'Only a flag or the inventory moves a directory on hosts, and a roll refuses a start without the data.',
  'generate.old-copies': 'The copies are the undo of earlier runs, and have the modes of their files.',
  'generate.small-machine': 'The heap and limits are sized for the stated machine.',
  'generate.stale-files': 'No step deploys these files, and zkops cannot know whether hosts still use them.',
  'generate.temporary-repository':
    'The user named the directory. The jobs do not recreate it, and alert if it is gone.',
  'inventory.unknown-field':
    'A later release may have written the field. Checking the inventory reports it as a result.',
  'joiner.observers-unknown': 'No member reports its observers, and reconfig add checks the id again.',
  'joiner.partial':
    'zkops cannot read the other settings. A joiner that lacks the TLS or SASL of its peers cannot sync.',
  'joiner.plain-port': 'The port opens only if the user has written it into the server entry.',
  'joiner.reconfig-disabled': 'Only files are written, and reconfig add refuses such an ensemble.',
  'joiner.source-host': 'zkops cannot know whether the value means that host or each server its own.',
  'operations/config/generate/detect.ts#detectFindings': 'It describes the speed of the disk, and nothing is changed.',
  'operations/config/generate/lint-output.ts#lintOutput':
    'The JAAS file is not known yet, and a failed login gives no access.',
  'operations/config/generate/membership/judge-change.ts#judgeChange':
    'Only files are written, and the steps use reconfig, which checks the change.',
  'operations/config/generate/membership/judge-change.ts#judgeChange:2':
    'The steps stop all members, which needs no check of the quorums.',
  'operations/config/generate/membership/judge-change.ts#judgeRestarts':
    'Only files are written. The restarts cost availability, but no data.',
  'operations/config/generate/membership/judge-change.ts#withRiskAccepted':
    'The user has passed --accept unsafe, and the steps stop all members.',
  'operations/config/suppression.ts#readComments': 'The comment then hides nothing, and lint exits with 1.',
}
