import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import { example, ZkopsCommand } from '../../cli/base-command.ts'
import { exitCodeOfMembers } from '../../cli/exit-codes.ts'
import { LIVE, SHOWN_MEMBERS } from '../../cli/flags/live.ts'
import { type EnsembleMetrics, ensembleMetrics, READING_COMMANDS } from '../../operations/ensemble/metrics.ts'
import { metricsText, responsesText } from '../../render/ensemble/metrics.ts'

export default class EnsembleMetricsCommand extends ZkopsCommand {
  static override summary = 'Show all metrics side by side, or send a four-letter command.'
  static override description = [
    'Print the metrics of mntr, with one column for each member. If a command is not whitelisted, the AdminServer answers. Without both, the metrics of srvr remain. On a large server, dump, wchc and wchp can stall requests.',
    'Exits with 1 if a member does not answer, and with 4 if none responds.',
  ].join('\n\n')
  static override examples = [
    example('Compare the latencies of all members.', 'avg_latency max_latency --connect zk1:2181'),
    example('Print the settings that the servers run with.', '--command conf'),
  ]
  static override related = ['ensemble status', 'ensemble top', 'health check']
  static override strict = false
  static override args = {
    pattern: Args.string({ description: 'part of a name or line; * matches any text (default: all)' }),
  }
  static override flags = {
    command: Flags.option({
      summary: 'Four-letter command whose response is printed.',
      options: READING_COMMANDS,
      helpValue: '<word>',
    })(),
    member: SHOWN_MEMBERS,
    ...LIVE,
  }

  async run(): Promise<EnsembleMetrics> {
    const { argv, flags } = await this.parse(EnsembleMetricsCommand)
    const { command, member: ids } = flags
    const result = await ensembleMetrics(
      { live: await this.target(flags), patterns: argv as string[], command, ids },
      this.signal,
    )
    process.exitCode = exitCodeOfMembers(result)
    if (result.members.some(({ state }) => state === 'down')) this.exitAfterOutput()
    this.present(result, command === undefined ? metricsText : responsesText)
    if (!this.jsonEnabled()) this.reportAfterOutput(result.findings)
    return result
  }
}
