import { example, ZkopsCommand } from '../../cli/base-command.ts'
import { ExitCode } from '../../cli/exit-codes.ts'
import { IDENTITY, repositoryOptions } from '../../cli/flags/backup.ts'
import { REPOSITORY } from '../../cli/flags/backup-commands.ts'
import { type BackupList, listBackups } from '../../operations/backup/ls.ts'
import { listText } from '../../render/backup/backup.ts'

export default class BackupLs extends ZkopsCommand {
  static override summary = 'List the restorable ranges of a backup repository.'
  static override description = [
    'Show the zxids and times that can be restored on each timeline, with gaps and discarded proposals. No identity is needed. To check the stored objects, run "zkops backup verify".',
    'Without --repo, backup.repo in zkops.yaml is used; an address (zkops help targets) names no repository. Exits with 1 if a manifest is damaged.',
  ].join('\n\n')
  static override examples = [
    example('List the restorable ranges.', '--repo backups'),
    example('List the repository of an ensemble in zkops.yaml, as JSON.', '--ensemble prod --json'),
  ]
  static override related = ['backup verify', 'backup restore', 'backup expire']
  static override flags = { ...REPOSITORY, ...IDENTITY }

  async run(): Promise<BackupList> {
    const { flags } = await this.parse(BackupLs)
    const result = await listBackups(await repositoryOptions(flags, this.targets), this.signal)
    if (result.findings.some(({ code }) => code === 'backup.damaged-object')) process.exitCode = ExitCode.Findings
    return this.present(result, listText)
  }
}
