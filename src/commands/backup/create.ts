import * as Flags from '@oclif/core/flags'
import { example, ZkopsCommand } from '../../cli/base-command.ts'
import { defaultSource } from '../../cli/default-input.ts'
import { ExitCode } from '../../cli/exit-codes.ts'
import { repositoryOptions } from '../../cli/flags/backup.ts'
import { REPOSITORY, WRITE_FLAGS } from '../../cli/flags/backup-commands.ts'
import { duration } from '../../cli/flags/common.ts'
import { DATA_DIR_FLAGS, DATA_DIRECTORY } from '../../cli/flags/input.ts'
import { LIVE, liveContext, liveOptions } from '../../cli/flags/live.ts'
import type { LiveOptions } from '../../config/inventory/target.ts'
import { type CreateResult, createBackup } from '../../operations/backup/create.ts'
import { adminAddress } from '../../operations/backup/source/admin.ts'
import { createdText, createText } from '../../render/backup/backup.ts'
import { hasError } from '../../support/finding.ts'
import { requireLocalPaths } from '../../support/host-address.ts'

const { connect: _connect, config: _config, ...CONNECTION } = LIVE

export default class BackupCreate extends ZkopsCommand {
  static override summary = 'Create an incremental, verified backup of a member.'
  static override description = [
    'Store the snapshots and transactions that the repository lacks. The member may be running or stopped. The repository is created on first use, and existing data is never changed. New objects are read back, and the newest state is replayed against its digests.',
    'Without a data directory, zkops reads the server of this host, a member at an address such as ssh://HOST, or one in zkops.yaml. --admin takes one snapshot through the AdminServer of 3.9 or later, which needs a user with all permissions on /.',
    'Exits with 1 if the newest data is damaged or not restorable. Refused (exit 5) if the data belongs to a different ensemble.',
  ].join('\n\n')
  static override examples = [
    example('Back up the server of this host.', '--repo nightly'),
    example('Back up a member through ssh.', '--repo nightly -c ssh://zk1 --sudo'),
    example('Back up a pod.', '--repo nightly -c kubectl://zk-0'),
    example('Back up an ensemble of zkops.yaml into its backup.repo.', '--ensemble prod'),
    example(
      'Encrypt a new repository of a data directory to an age public key.',
      'members/2 --repo encrypted --recipient age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p',
    ),
  ]
  static override related = ['backup archive', 'backup ls', 'backup verify', 'backup restore']
  static override archiveInputs = ['directory', '--config', '--log-dir']
  static override args = { directory: DATA_DIRECTORY }
  static override flags = {
    ...CONNECTION,
    ...REPOSITORY,
    ...WRITE_FLAGS,
    ...DATA_DIR_FLAGS,
    member: Flags.integer({
      summary: 'Id of the member to back up (default: the one in --connect, one that serves, or the newest).',
      helpValue: '<id>',
      min: 0,
    }),
    admin: Flags.string({ summary: 'AdminServer to take a snapshot from.', helpValue: '<host:port>' }),
    timeout: duration({
      summary: 'Timeout for the snapshot of an AdminServer (default: 1h).',
      helpGroup: 'CONNECTION',
    }),
  }

  async run(): Promise<CreateResult> {
    const { args, flags } = await this.parse(BackupCreate)
    requireLocalPaths(flags, [args.directory, flags.config, flags['log-dir'], flags.admin])
    const result = await createBackup({
      directory: args.directory,
      config: flags.config,
      logDir: flags['log-dir'],
      server: flags.member,
      admin: flags.admin,
      timeline: flags.timeline,
      noCreate: flags['no-create'] ?? false,
      onCreated: (repository) => this.note(createdText(repository)),
      target: this.targets.lazy(sourceEnsemble(liveOptions({ ...flags, config: undefined }), flags.admin)),
      fallback: defaultSource(flags, this.targets),
      repository: await repositoryOptions(flags, this.targets),
      ...liveContext(this.signal),
      progress: this.progress,
    })
    const { findings } = result
    // A scheduled job discards stdout, so failures and news go to stderr. Other warnings would repeat at every run.
    const needsAttention = hasError(findings) || findings.some(isNews)
    const urgentFindings =
      needsAttention && !this.jsonEnabled() ? findings.filter(({ severity }) => severity !== 'info') : []
    const otherFindings = findings.filter((finding) => !urgentFindings.includes(finding))
    this.print(createText(this.completed({ ...result, findings: otherFindings }), this.stdoutTerminal.style))
    this.reportAfterOutput(urgentFindings)
    if (hasError(findings)) process.exitCode = ExitCode.Findings
    return result
  }
}

/** A gap that an earlier backup has reported is only a note. */
const isNews = ({ code, severity }: CreateResult['findings'][number]): boolean =>
  code === 'backup.new-timeline' || (code === 'backup.gap' && severity !== 'info')

/** Unless a flag names the ensemble whose credentials it takes, an AdminServer is its own target. */
function sourceEnsemble(options: LiveOptions, admin: string | undefined): LiveOptions {
  const isNamed = options.ensemble !== undefined || options.inventory !== undefined
  return admin === undefined || isNamed ? options : { ...options, connect: adminAddress(admin) }
}
