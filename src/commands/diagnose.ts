import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import { example, ZkopsCommand } from '../cli/base-command.ts'
import { exitCodeOfFindings } from '../cli/exit-codes.ts'
import { html, textFlag } from '../cli/flags/common.ts'
import { LIVE, liveOptions, RUNNING, stateFile } from '../cli/flags/live.ts'
import { time } from '../cli/flags/time.ts'
import { hasTargetFlag, type LiveOptions } from '../config/inventory/target.ts'
import { writeHtmlReport } from '../datadir/write/write-page.ts'
import type { CollectedBundle } from '../operations/diagnose/collect/collect.ts'
import { diagnoseIncident } from '../operations/diagnose/diagnose.ts'
import { defaultEvidence } from '../operations/diagnose/inputs/default-evidence.ts'
import type { DiagnoseResult } from '../operations/diagnose/result.ts'
import { diagnoseText } from '../render/diagnose/text.ts'
import { ZkopsError } from '../support/errors.ts'
import { parseTimeZone } from '../support/time-zone.ts'

const { config: _, ...CONNECTION } = LIVE

export default class Diagnose extends ZkopsCommand {
  static override summary = 'Diagnose an outage from server logs, files and the live ensemble.'
  static override description = [
    'Start here when something is wrong. Pass whatever you have from one or more members: logs of servers and clients (also rotated, gzipped or on standard input), configuration files, data directories and archives. --ensemble or --connect adds the live health check.',
    '--collect reads the logs, configuration and host state of every member through an address such as ssh://HOST, or zkops.yaml. Without arguments, those of this host are read. --save keeps them in a bundle without passwords or znode data, which can be passed as an argument later. See "zkops help collect".',
    'The state now and its likely cause come first, with the file, line and next command. Consequences and earlier incidents follow; --verbose adds one timeline of all members. Logs may be in the layout of ZooKeeper or Kafka, and come from journald, kubectl logs or Docker.',
    'Nothing is changed. Exits with 1 on a warning or an error, and with 3 if no input was recognized.',
  ].join('\n\n')
  static override examples = [
    example('Diagnose the server of this host.'),
    example('Collect the evidence of all members through ssh.', '--collect -c ssh://zk1 --sudo'),
    example('Save that of an ensemble in zkops.yaml as a bundle.', '--collect --ensemble prod --save incident.tar.gz'),
    example('Find the cause in copies of the logs of all members.', 'server-logs'),
    example(
      'Add a data directory, and draw a lane per member.',
      'server-logs version-2 --time-zone Europe/Berlin --html incident.html',
    ),
  ]
  static override related = ['explain', 'data doctor', 'config lint', 'health check']
  static override completion = { paths: 'file', '--save': 'file', '--state': 'file' } as const
  static override archiveInputs = ['paths']
  static override strict = false
  static override args = {
    paths: Args.string({
      description: 'server logs, configuration files, data directories, archives, or - for standard input',
    }),
  }
  static override flags = {
    html,
    all: Flags.boolean({
      summary: 'Print the notes, the servers, the whole timeline and the routine records, as --verbose does.',
    }),
    'time-zone': Flags.string({
      summary: 'Zone of log times without one, such as Asia/Shanghai, +08:00 or local (default: UTC).',
      helpValue: '<zone>',
    }),
    collect: Flags.boolean({ summary: 'Collect logs and host state from all members of the ensemble.' }),
    since: time({
      summary: 'Start of the collected logs: an age such as 2h, or a time (default: 24h).',
    }),
    save: textFlag('New file for the collected bundle.', '<file.tar.gz>'),
    state: stateFile,
    ...CONNECTION,
    ensemble: RUNNING.ensemble,
    connect: RUNNING.connect,
  }

  async run(): Promise<DiagnoseResult> {
    const { argv, flags } = await this.parse(Diagnose)
    const zone = flags['time-zone']
    const timeZone = zone === undefined ? undefined : { name: zone, zone: parseTimeZone(zone) }
    const options = liveOptions({ ...flags, config: undefined })
    const liveTarget = async (reaches?: LiveOptions['reaches']) => ({
      ...(await this.targets.live({ ...options, mayLackClientPort: evidence === 'hosts', reaches })),
      state: flags.state,
    })
    const paths = [...(argv as string[])]
    const evidence = flags.collect ? 'hosts' : await this.defaultEvidence(paths, options)
    const hasCollectFlag = flags.since !== undefined || flags.save !== undefined
    if (evidence !== 'hosts' && hasCollectFlag) {
      throw new ZkopsError('usage', `--${flags.since ? 'since' : 'save'} requires --collect`)
    }

    let bundle: CollectedBundle | undefined
    if (evidence === 'hosts') {
      const { collectBundle } = await import('../operations/diagnose/collect/collect.ts')
      bundle = await collectBundle({
        live: await liveTarget(),
        withAddedMembers: () => liveTarget('hosts'),
        since: flags.since,
        save: flags.save,
        ...this.context,
      })
      paths.push(bundle.directory)
      if (flags.save !== undefined) this.note(`Saved the bundle as ${flags.save}.`)
    }

    const result = await diagnoseIncident({
      paths,
      // A bundle contains its own health check.
      live: evidence === 'ports' ? await liveTarget('ports') : undefined,
      collected: bundle?.target,
      timeZone,
      withWriteRates: flags.html !== undefined,
      ...this.context,
    })

    this.present(result, (completed, style) => diagnoseText(completed, style, flags.all))
    if (hasOnlyNotes(result)) this.noteOtherHosts(options)
    // A warning does not explain why no client is connected.
    const isExplained = result.findings.some(({ severity, past }) => severity === 'error' && !past)
    if (!isExplained) this.noteCoverage(bundle?.furtherCheck)
    await writeHtmlReport(flags.html, this.config.version, async (pageInfo) => {
      const { diagnosePage } = await import('../render/diagnose/page.ts')
      return diagnosePage(result, pageInfo)
    })
    process.exitCode = exitCodeOfFindings(result.findings)
    if (evidence !== 'files' || result.configs.length > 0) this.exitAfterOutput()
    return result
  }

  /** With paths, only a flag adds an ensemble. */
  private async defaultEvidence(paths: readonly string[], options: LiveOptions): Promise<'files' | 'ports' | 'hosts'> {
    const isNamed = hasTargetFlag(options)
    const target = isNamed || paths.length === 0 ? await this.targets.hostsIfAny(options) : undefined
    return defaultEvidence(paths, target, { hasTargetFlag: isNamed })
  }
}

/** The text has no remedy for a note, such as the one for members whose hosts were not read. */
const hasOnlyNotes = ({ findings }: DiagnoseResult): boolean => findings.every(({ severity }) => severity === 'info')
