import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import { example, ZkopsCommand } from '../../cli/base-command.ts'
import { memberHere } from '../../cli/default-input.ts'
import { ExitCode, exitCodeOfFindings, exitCodeOfMembers } from '../../cli/exit-codes.ts'
import { LIVE, SHOWN_MEMBERS } from '../../cli/flags/live.ts'
import type { Target } from '../../ensemble/inventory/target.ts'
import {
  type EnsembleMetrics,
  ensembleMetrics,
  type MetricsOptions,
  READING_COMMANDS,
  serverResponses,
} from '../../operations/ensemble/metrics.ts'
import type { MemberSettings } from '../../operations/ensemble/settings.ts'
import { printable } from '../../render/common/style.ts'
import { fittedMetricsText, metricsText, ownResponsesText, responsesText } from '../../render/ensemble/metrics.ts'
import { ignoreKinds, ZkopsError } from '../../support/errors.ts'

export default class EnsembleMetricsCommand extends ZkopsCommand {
  static override summary = 'Show all metrics side by side, or send a four-letter command.'
  static override description = [
    'Print the metrics of mntr, with one column for each member. A terminal shows the twenty main ones, unless you pass a pattern or --verbose. If a command is not whitelisted, the AdminServer answers. Without both, the metrics of srvr remain. On a large server, dump, wchc and wchp can stall requests.',
    'Exits with 1 if a member does not answer, and with 4 if none responds.',
  ].join('\n\n')
  static override examples = [
    example('Compare the latencies of all members.', 'avg_latency max_latency'),
    example('Print the settings that the servers at an address run with.', '--command conf -c zk1'),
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
    here: Flags.boolean({
      summary: "Ask only the named server, or that of this host, and print the server's own format.",
    }),
    all: Flags.boolean({ summary: 'Ask every member, even with --here or --settings.', exclusive: ['member'] }),
    settings: Flags.boolean({
      summary: 'Print the settings of that server from its zoo.cfg, or else from conf.',
      exclusive: ['command'],
    }),
    member: SHOWN_MEMBERS,
    ...LIVE,
  }

  async run(): Promise<EnsembleMetrics | MemberSettings> {
    const { argv, flags } = await this.parse(EnsembleMetricsCommand)
    const live = await this.target(flags, 'ports')
    const selectsMembers = flags.all || flags.member !== undefined
    const asksOneServer = (flags.here && !selectsMembers) || flags.settings
    const ids = asksOneServer && !selectsMembers ? await this.ownIds(live.target) : flags.member
    const options = { live, patterns: argv as string[], command: flags.settings ? 'conf' : flags.command, ids } as const
    const settings = flags.settings ? await this.showFiles(options) : undefined
    if (settings !== undefined) return settings

    const result = await (asksOneServer ? serverResponses : ensembleMetrics)(options, this.signal)
    process.exitCode = exitCodeOf(result, flags.all)
    if (result.members.some(({ state }) => state === 'down')) this.exitAfterOutput()
    const { style, isTTY } = this.stdoutTerminal
    if (asksOneServer) this.print(ownResponsesText(result, style, isTTY || this.isInShell))
    else if (flags.command !== undefined) this.present(result, responsesText)
    else this.showMetrics(result, argv.length > 0)
    if (!this.jsonEnabled()) this.reportAfterOutput(result.findings)
    return result
  }

  private showMetrics(result: EnsembleMetrics, isFiltered: boolean): void {
    const { style, isTTY, width } = this.stdoutTerminal
    if (isTTY && !style.verbose) this.print(fittedMetricsText(result, { style, width: width! }, isFiltered))
    else this.present(result, metricsText)
  }

  /** The member at the address or on this host. Undefined if the target singles out none, so that all of it is asked. */
  private async ownIds(target: Target): Promise<number[] | undefined> {
    if (target.servers.length < 2 || (target.source.kind === 'host' && target.source.ownId === undefined))
      return undefined
    const id = await memberHere(target, this.targets).catch(ignoreKinds('usage'))
    return id == null ? undefined : [id]
  }

  /** Returns undefined if no zoo.cfg can be read. */
  private async showFiles(options: MetricsOptions): Promise<MemberSettings | undefined> {
    const { memberSettings } = await import('../../operations/ensemble/settings.ts')
    const { settingsLines, settingsText, unusedSettingNotes } = await import('../../render/ensemble/settings.ts')
    const settings = await memberSettings(options, this.signal)
    if (settings instanceof ZkopsError) {
      const isWorthNoting = options.patterns.length === 0
      if (isWorthNoting)
        this.note(printable(`Only some settings are shown: ${settings.message}. ${settings.hint ?? ''}`))
      return undefined
    }
    const { style, isTTY } = this.stdoutTerminal
    // A setting that was asked for is shown even if it has its default.
    const verbose = style.verbose || options.patterns.length > 0
    this.print(isTTY ? settingsText(settings, { ...style, verbose }) : settingsLines(settings, verbose))
    if (!isTTY) for (const note of unusedSettingNotes(settings)) this.note(note, 'warning')
    if (!this.jsonEnabled()) this.reportAfterOutput(settings.findings)
    process.exitCode = exitCodeOfFindings(settings.findings)
    return settings
  }
}

/** A member that does not serve cannot name the others, so its response does not show that all were asked. */
function exitCodeOf(result: EnsembleMetrics, asksAll: boolean): number {
  const exitCode = exitCodeOfMembers(result)
  const isIncomplete = asksAll && result.members.some(({ state }) => state === 'looking')
  return exitCode === ExitCode.Ok && isIncomplete ? ExitCode.Findings : exitCode
}
