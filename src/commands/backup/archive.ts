import { StreamCommand } from '../../cli/base-command.ts'
import { ExitCode } from '../../cli/exit-codes.ts'
import { repositoryOptions } from '../../cli/flags/backup.ts'
import { REPOSITORY, WRITE_FLAGS } from '../../cli/flags/backup-commands.ts'
import { interval, textOrJsonl } from '../../cli/flags/common.ts'
import { DATA_DIR_FLAGS, DATA_DIRECTORY } from '../../cli/flags/input.ts'
import { archive } from '../../operations/backup/archive.ts'
import type { ArchiveEvent } from '../../operations/backup/archiver.ts'
import { createdText, eventText } from '../../render/backup/backup.ts'
import { jsonLine } from '../../render/common/json.ts'
import { printable } from '../../render/common/style.ts'
import { ZkopsError } from '../../support/errors.ts'
import { requireLocalPaths } from '../../support/host-address.ts'

export type JsonLine = ArchiveEvent

const INTERVAL_MS = 5000

export default class BackupArchive extends StreamCommand {
  static override summary = 'Archive snapshots and transactions continuously.'
  static override description = [
    'Follow a data directory and store new snapshots and transactions until stopped, by default within 10 seconds. Run it on the host of one or more members: it cannot follow an address (zkops help targets). It keeps no local state, so after a crash you only start it again.',
    'Log rolls, purges, truncations and snapshot syncs are handled. Gaps are reported on stderr, and a backup of another member can fill them. If the repository is full or unreachable, the archiver reports that and retries.',
    'SIGTERM or SIGINT stores the remaining transactions and exits with 0, or with 6 if that fails. Refused (exit 5) if the data belongs to a different ensemble.',
  ].join('\n\n')
  static override examples = [
    {
      description: 'Archive the server of this host, here for five seconds.',
      command: 'timeout --preserve-status 5 <%= config.bin %> <%= command.id %> --repo archive',
    },
    {
      description: 'Archive a data directory every second, and print JSON lines.',
      command:
        'timeout --preserve-status 5 <%= config.bin %> <%= command.id %> members/2 --repo archive --interval 1s --format jsonl',
    },
  ]
  static override related = ['backup create', 'backup ls', 'backup expire', 'log tail']
  static override args = { directory: DATA_DIRECTORY }
  static override flags = {
    ...REPOSITORY,
    ...WRITE_FLAGS,
    ...DATA_DIR_FLAGS,
    interval: interval({ summary: 'Interval between uploads (default: 5s).' }),
    format: textOrJsonl(),
  }

  /** The output is only informational, so archiving continues if stdout is closed. */
  protected override exitsOnClosedPipe = false
  protected override followsFiles = true

  async run(): Promise<void> {
    const { args, flags: typedFlags } = await this.parse(BackupArchive)
    const flags = await this.withDefaultInput(typedFlags, [args.directory], { inPlace: true, members: 'none' })
    if ('member' in flags) {
      throw new ZkopsError('usage', 'backup archive follows the files of this host, as this user', {
        hint: 'Run it on the member, with its data directory. From elsewhere, schedule "zkops backup create".',
      })
    }
    requireLocalPaths(flags, [args.directory, flags.config])
    const isComplete = await archive({
      directory: args.directory,
      config: flags.config,
      logDir: flags['log-dir'],
      repository: await repositoryOptions(flags, this.targets),
      timeline: flags.timeline,
      noCreate: flags['no-create'] ?? false,
      onCreated: (repository) => this.note(createdText(repository)),
      intervalMs: flags.interval ?? INTERVAL_MS,
      signal: this.signal,
      onStart: (source, repository) => this.note(printable(`Archiving ${source} to ${repository}.`)),
      onFinding: (finding) => this.report([finding]),
      onStored: (event) => {
        this.output.write(flags.format === 'jsonl' ? jsonLine(event) : eventText(event))
        this.output.flush()
      },
    })
    process.exitCode = isComplete ? ExitCode.Ok : ExitCode.Stopped
  }
}
