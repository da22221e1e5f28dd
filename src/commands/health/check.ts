import { example } from '../../cli/base-command.ts'
import { NARROW_CRONTAB } from '../../cli/crontab.ts'
import { ExitCode } from '../../cli/exit-codes.ts'
import type { FlagValues } from '../../cli/flags/common.ts'
import { HEALTH } from '../../cli/flags/health.ts'
import { liveOptions } from '../../cli/flags/live.ts'
import { exitCodeOfStatus, NagiosCommand } from '../../cli/nagios-command.ts'
import { writeHtmlReport } from '../../datadir/write/write-page.ts'
import { targetName } from '../../ensemble/observe-target.ts'
import { checkHealth, type HealthResult } from '../../operations/health/check.ts'
import { HOLD_MS } from '../../operations/health/events.ts'
import { writeReport } from '../../operations/health/report-file.ts'
import { jsonText } from '../../render/common/json.ts'
import { healthNagios } from '../../render/health/nagios.ts'
import { failedPrometheus, healthPrometheus } from '../../render/health/prometheus.ts'
import { healthText } from '../../render/health/text.ts'
import { DAY_MS } from '../../support/duration.ts'
import { ZkopsError } from '../../support/errors.ts'

type HealthFlags = FlagValues<typeof HEALTH>

export default class HealthCheck extends NagiosCommand {
  static override summary = 'Check ensemble health, for cron, Nagios, Prometheus or Kubernetes.'
  static override description =
    'Query all members and report ok, warning or critical. The rules cover unavailable members, quorum loss, failure tolerance, latency, limits, errors, the age of backups, and differences in configuration, epoch or data. A rule without its data is reported as not checked. No znode is written.\n\nRestarts, elections, counter changes and zxid regressions are detected with a state file. One is kept for this host, for an address such as ssh://HOST, and for ensembles in zkops.yaml. With only client ports in --connect, pass --state. Without one, --changes prints every fault on every run.\n\nExit codes: 0 if ok, 4 if no member responds, otherwise 1. With --format nagios: 0 OK, 1 WARNING, 2 CRITICAL, 3 UNKNOWN. With --format prometheus, the status does not affect the exit code.'
  static override examples = [
    example('Check the ensemble of this host.'),
    example('Also check the hosts of all members, through ssh.', '-c ssh://zk1 --sudo'),
    example('Write an HTML report on an ensemble of zkops.yaml.', '--ensemble prod --html health.html'),
    example('Report only when a fault begins or ends.', '--changes && echo healthy'),
    example(
      'Run as a Nagios plugin on client ports, with a custom threshold.',
      '-c zk1 --format nagios --warn avg-latency=80ms --state check.json',
    ),
    example(
      'Write metrics for the Prometheus textfile collector.',
      '--format prometheus --output zookeeper.prom && cat zookeeper.prom',
    ),
  ]
  static crontab = NARROW_CRONTAB
  static override related = ['ensemble status', 'diagnose', 'health canary', 'health network', 'health forecast']
  static override flags = HEALTH

  async run(): Promise<HealthResult | undefined> {
    const { flags } = await this.parse(HealthCheck)
    const { output, format } = flags
    if (output && format !== 'prometheus') throw new ZkopsError('usage', '--output requires --format prometheus')
    if (flags.changes && isMonitor(flags)) {
      throw new ZkopsError('usage', `--changes cannot be used with --format ${format}`)
    }

    let result: HealthResult
    let cluster = flags.ensemble ?? flags.connect ?? flags.config ?? 'unknown'
    try {
      const scheduled = jobKind(flags) === undefined ? undefined : { state: flags.state }
      const reaches = flags.local === false || flags.member !== undefined ? 'ports' : 'hosts'
      const options = { ...liveOptions(flags), local: flags.local, scheduled }
      const live = await this.targets.live(options)
      const withAddedMembers = () => this.targets.live({ ...options, reaches })
      cluster = targetName(live.target)
      result = await checkHealth({ live, withAddedMembers, ...checkOptions(flags, this.signal) })
    } catch (error) {
      // Overwrite the previous report under the same cluster name, or its stale metrics would still look healthy.
      if (format === 'prometheus') await this.publish(failedPrometheus(cluster, Date.now()), output)
      throw error
    }

    process.exitCode = format === 'prometheus' ? ExitCode.Ok : exitCodeOfStatus(result, format)
    if (format === 'prometheus') await this.publish(healthPrometheus(result), output)
    else if (shouldPrint(result, flags)) this.print(this.text(this.completed(result), format, flags['max-output']))
    await writeHtmlReport(flags.html, this.config.version, async (pageInfo) => {
      const { healthCheckPage } = await import('../../render/html/health-check.ts')
      return healthCheckPage(result, pageInfo)
    })
    if (result.members.some(({ state }) => state === 'down' || state === 'unknown')) this.exitAfterOutput()
    return result
  }

  private text(result: HealthResult, format: string, maxBytes?: number): string {
    if (format === 'nagios') return healthNagios(result, maxBytes)
    return format === 'json' ? jsonText(result) : healthText(result, this.stdoutTerminal.style)
  }

  private async publish(text: string, file: string | undefined): Promise<void> {
    if (file === undefined) this.print(text)
    else await writeReport(file, text)
  }
}

const isMonitor = ({ format }: HealthFlags): boolean => format === 'nagios' || format === 'prometheus'

function checkOptions(flags: HealthFlags, signal: AbortSignal): Omit<Parameters<typeof checkHealth>[0], 'live'> {
  const { state, local, only = [], skip = [], warn = [], critical = [] } = flags
  const defaultHoldMs = isMonitor(flags) ? HOLD_MS : 0
  return {
    only,
    skip,
    warn,
    critical,
    output: readerOf(flags),
    effort: effortOf(flags),
    remindMs: flags.changes ? (flags.remind ?? DAY_MS) : undefined,
    state,
    server: flags.member,
    local,
    backup: flags.repo === undefined ? undefined : { repo: flags.repo, endpoint: flags['s3-endpoint'] },
    holdMs: flags.hold ?? defaultHoldMs,
    splayMs: flags.splay,
    signal,
  }
}

/**
 * Identifies the reader of the output, because each reader is told of an event separately. A terminal counts as its own
 * reader, so that trying a job's command by hand does not consume a message meant for the job.
 */
function readerOf(flags: HealthFlags): string {
  const job = jobKind(flags)
  if (job === undefined) return 'plain'
  return process.stdout.isTTY ? `${job} terminal` : job
}

function effortOf(flags: HealthFlags): 'full' | 'scheduled' | 'monitor' {
  if (flags.format === 'nagios') return 'monitor'
  return jobKind(flags) === undefined ? 'full' : 'scheduled'
}

function jobKind(flags: HealthFlags): string | undefined {
  if (isMonitor(flags)) return flags.format
  if (flags.changes) return `changes ${flags.format}`
  return flags.quiet ? `quiet ${flags.format}` : undefined
}

function shouldPrint(result: HealthResult, flags: HealthFlags): boolean {
  if (result.changes) return result.changes.length > 0
  const isSilentIfOk = flags.quiet || flags.changes
  return result.status !== 'ok' || !isSilentIfOk
}
