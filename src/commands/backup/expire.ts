import * as Flags from '@oclif/core/flags'
import { example } from '../../cli/base-command.ts'
import { ChangeCommand } from '../../cli/change-command.ts'
import { IDENTITY, repositoryOptions } from '../../cli/flags/backup.ts'
import { REPOSITORY } from '../../cli/flags/backup-commands.ts'
import { duration } from '../../cli/flags/common.ts'
import { withExpiry } from '../../operations/backup/expire.ts'
import type { ChangeResult, PlanResult } from '../../support/change.ts'

export default class BackupExpire extends ChangeCommand {
  static override summary = 'Delete old backups and keep a window of time restorable.'
  static override description = [
    'Delete the snapshots and logs that no point in the --keep-for window needs. The oldest kept snapshot is checked first, and the latest backup is always kept. Objects of interrupted backups are deleted after a day.',
    'While several timelines could each be that of the ensemble, none of them expires, and neither does one whose writes a rollback has lost. The only live timeline keeps writes that may be lost. Pass the timeline to --retire-timeline; without --keep-for, nothing is deleted.',
    'Without --repo, backup.repo in zkops.yaml is used; an address (zkops help targets) names no repository. Safe while archivers run, and safe to interrupt. Refused (exit 5) if a manifest is damaged.',
    'WARNING: deleted backups cannot be recovered.',
  ].join('\n\n')
  static override examples = [
    example('Preview the expiry.', '--repo backups --keep-for 14d --dry-run'),
    example('Keep two weeks restorable, as a nightly job.', '--repo backups --keep-for 14d --execute'),
  ]
  static override related = ['backup ls', 'backup verify', 'data purge']
  static override flags = {
    ...REPOSITORY,
    ...IDENTITY,
    'keep-for': duration({
      summary: 'Period in which every point in time stays restorable.',
      atLeastOne: ['keep-for', 'retire-timeline'],
    }),
    'retire-timeline': Flags.integer({
      summary: 'Timeline to give up after a clone or a rollback. Of the only live one, just its undecided writes.',
      min: 1,
    }),
  }

  protected override needsNamedServer = false

  async run(): Promise<PlanResult | ChangeResult> {
    const { flags } = await this.parse(BackupExpire)
    const options = {
      repository: await repositoryOptions(flags, this.targets),
      keepForMs: flags['keep-for'],
      retireTimeline: flags['retire-timeline'],
      ...this.context,
    }
    return withExpiry(options, (change) => this.change(change, flags))
  }
}
