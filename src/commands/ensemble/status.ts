import * as Flags from '@oclif/core/flags'
import { example, ZkopsCommand } from '../../cli/base-command.ts'
import { ExitCode, exitCodeOfMembers } from '../../cli/exit-codes.ts'
import { defaultDuration, duration, interval, textOrJsonl } from '../../cli/flags/common.ts'
import { LIVE, type LiveFlags } from '../../cli/flags/live.ts'
import { hasScreen } from '../../cli/terminal/screen.ts'
import { hasTargetFlag } from '../../config/inventory/target.ts'
import { type EnsembleStatus, ensembleStatus, watchStatus } from '../../operations/ensemble/status.ts'
import { awaitWhole } from '../../operations/ensemble/wait.ts'
import { jsonLine } from '../../render/common/json.ts'
import { printable } from '../../render/common/style.ts'
import { ensembleStatusText } from '../../render/ensemble/status.ts'
import { versionsText } from '../../render/ensemble/versions.ts'
import { ignoreKinds, ZkopsError } from '../../support/errors.ts'

const CLEAR_SCREEN = '\x1b[H\x1b[J'

export default class EnsembleStatusCommand extends ZkopsCommand {
  static override summary = 'Show the status, role and lag of every member.'
  static override description =
    'Show the leader and followers, their lag and load, whether the ensemble can tolerate a failure, and any problems. One address is enough: the other members are discovered. For scripts and monitoring, use "zkops health check".\n\nMembers are queried through the AdminServer, four-letter commands or a client session. With the default whitelist (srvr only), the output names the missing data and the setting that enables it.\n\nExits with 1 on a warning or an error, and with 4 if no member responds.'
  static override examples = [
    example('Show the ensemble of this host.'),
    example('Discover the ensemble from one address.', '-c zk1'),
    example('Reach it through a pod.', '-c kubectl://zk-0'),
    example('Show an ensemble of zkops.yaml, as JSON.', '--ensemble prod --json'),
    {
      description: 'Poll every two seconds, as JSON lines.',
      command: 'timeout 10 <%= config.bin %> <%= command.id %> --watch --format jsonl | head -n 1',
    },
  ]
  static override related = ['config inventory init', 'ensemble top', 'ensemble pipeline', 'health check']
  static override flags = {
    ...LIVE,
    watch: Flags.boolean({ char: 'w', summary: 'Poll until interrupted.' }),
    wait: duration({
      summary: 'Wait this long for one leader and all members in sync. Exits with 0 as soon as that is so.',
      exclusive: ['watch', 'versions'],
    }),
    interval: interval({ summary: 'Polling interval.', ...defaultDuration('2s') }),
    format: textOrJsonl('Output format; jsonl prints one line per sample.'),
    versions: Flags.boolean({ summary: 'Print only the versions of zkops and of each server.', exclusive: ['watch'] }),
  }

  async run(): Promise<EnsembleStatus | undefined> {
    const { flags } = await this.parse(EnsembleStatusCommand)
    if (flags.versions && !this.jsonEnabled()) return this.showVersions(flags)
    const live = await this.target(flags, 'ports')
    if (flags.wait !== undefined) return this.showWait(await awaitWhole(live, flags.wait, this.signal), flags.format)
    if (!flags.watch) {
      const status = await ensembleStatus(live, this.signal)
      this.show(status, flags.format)
      process.exitCode = exitCodeOfMembers(status)
      if (status.members.some(({ state }) => state === 'down' || state === 'unknown')) this.exitAfterOutput()
      return status
    }

    if (this.jsonEnabled()) {
      throw new ZkopsError('usage.stream', '--watch writes a stream, so it takes no --json: use --format jsonl')
    }
    this.exitsOnClosedPipe = true
    for await (const status of watchStatus({ live, everyMs: flags.interval }, this.signal)) {
      if (flags.format === 'text' && hasScreen(process.stdout)) this.output.write(CLEAR_SCREEN)
      this.show(status, flags.format)
      this.output.flush()
    }
    return undefined
  }

  /** A whole ensemble is a success whatever its findings, such as the restart that was waited for. */
  private showWait(status: EnsembleStatus, format: 'text' | 'jsonl'): EnsembleStatus {
    this.show(status, format)
    if (status.missing!.length === 0) return status
    this.output.flush()
    this.note(`not ready in time: ${printable(status.missing!.join('; '))}`, 'error')
    process.exitCode = Math.max(ExitCode.Findings, exitCodeOfMembers(status))
    this.exitAfterOutput()
    return status
  }

  /** This also tests the installation, so it needs a server only if a flag names one. */
  private async showVersions(flags: LiveFlags): Promise<undefined> {
    this.print(`zkops/${this.config.version} ${process.platform}-${process.arch} node-${process.version}\n`)
    this.output.flush()
    const isNamed = hasTargetFlag(flags)
    const sample = this.target(flags, 'ports').then((live) => ensembleStatus(live, this.signal))
    const status = await (isNamed ? sample : sample.catch(ignoreKinds('usage', 'input', 'server', 'refused')))
    if (status == null) return
    this.print(versionsText(status))
    if (isNamed && exitCodeOfMembers(status) === ExitCode.Unreachable) process.exitCode = ExitCode.Unreachable
    if (status.members.some(({ version }) => version === null)) this.exitAfterOutput()
  }

  private show(sample: EnsembleStatus, format: 'text' | 'jsonl'): void {
    const status = this.completed(sample)
    this.print(format === 'jsonl' ? jsonLine(status) : ensembleStatusText(status, this.stdoutTerminal))
  }
}
