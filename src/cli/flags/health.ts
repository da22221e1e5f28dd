import * as Flags from '@oclif/core/flags'
import { REPO } from './backup.ts'
import { duration, formatFlag, html, znodePath } from './common.ts'
import { LIVE, stateFile } from './live.ts'

const list = (summary: string, helpValue: string) =>
  Flags.string({ summary, helpValue, multiple: true, delimiter: ',' })

const maxOutput = Flags.integer({
  summary: 'Size limit for --format nagios, such as 1023 for NRPE 2 (default: none).',
  helpValue: '<bytes>',
  min: 256,
})

export const HEALTH = {
  ...LIVE,
  ...REPO,
  format: formatFlag(['json', 'nagios', 'prometheus']),
  'max-output': maxOutput,
  html,
  output: Flags.string({ summary: 'Output file for --format prometheus.', helpValue: '<file.prom>' }),
  member: Flags.integer({
    summary: 'Id of the only member to check, as in a liveness or readiness probe.',
    helpValue: '<id>',
    min: 0,
  }),
  local: Flags.boolean({
    allowNo: true,
    summary:
      'Check disks, memory and files of members on this machine (default: if one runs here, except with --member). --no-local also disables checks on the hosts of other members.',
  }),
  state: stateFile,
  warn: list('Warning threshold, such as avg-latency=80ms, open-files=60% or outstanding=off.', '<rule=value>'),
  critical: list('Critical threshold, in the same form as --warn.', '<rule=value>'),
  only: list('Rules to apply; no-answer, no-quorum and tls-mismatch always apply.', '<rule>'),
  skip: list('Rules to skip; no-answer, no-quorum and tls-mismatch always apply.', '<rule>'),
  hold: duration({
    summary: 'Time to keep reporting an event, such as a restart (default: 5m for nagios and prometheus, else 0).',
    helpValue: '<5m>',
  }),
  splay: duration({
    summary: 'Maximum random delay before the check starts.',
    default: 0,
    defaultHelp: async () => 'none',
  }),
  quiet: Flags.boolean({ char: 'q', summary: 'Print nothing if the status is ok.' }),
  changes: Flags.boolean({ summary: 'Print only when a fault begins, gets worse or ends. Overrides --quiet.' }),
  remind: duration({
    summary: 'Time between reminders of a lasting fault, or 0 for none (default: 24h).',
    helpValue: '<24h>',
    dependsOn: ['changes'],
  }),
}

export const CANARY = {
  ...LIVE,
  format: formatFlag(['json', 'nagios']),
  'max-output': maxOutput,
  parent: znodePath({
    summary: 'Parent of the test znodes. Created and deleted if missing; otherwise left in place.',
    helpValue: '<path>',
    default: '/zkops-canary',
  }),
  performance: Flags.boolean({ summary: 'Run many rounds and report PASS or FAIL from latency percentiles.' }),
  rounds: Flags.integer({
    summary: 'Number of rounds per member (default: 50).',
    min: 1,
    max: 100_000,
    dependsOn: ['performance'],
  }),
  warn: list('Warning latency threshold, such as create=200ms, create-p99=80ms or read=off.', '<step=value>'),
  critical: list('Critical latency threshold, in the same form as --warn.', '<step=value>'),
  quiet: Flags.boolean({ char: 'q', summary: 'Print nothing if the status is ok.' }),
}
