import { example } from '../../cli/base-command.ts'
import { ChangeCommand } from '../../cli/change-command.ts'
import { ACCEPT_LOSS, requireConfirmation } from '../../cli/flags/accept-loss.ts'
import { DATA_DIRECTORIES } from '../../cli/flags/input.ts'
import { ACCEPT_INSTALL, installOptions } from '../../cli/flags/install.ts'
import { RECOVER, recoverOptions } from '../../cli/flags/recover.ts'
import { prepareRecovery } from '../../operations/recover/recover.ts'
import { stepsText } from '../../render/config/steps.ts'
import type { ChangeResult, PlanResult } from '../../support/change.ts'

export default class RecoverApply extends ChangeCommand {
  static override summary = 'Recover from permanent quorum loss by creating new members.'
  static override description =
    'Write a directory for each new member, with the tree that "zkops recover plan" reports, a survivor\'s settings and the new membership. The epoch is raised so that a lost member that returns cannot win an election or keep its extra transactions.\n\nWith --install, the survivors in --member (default: the only member with data) are stopped, all members are installed, started and verified, and any zkops.yaml is updated. Otherwise the survivors must be stopped and are only read, and each directory has an install.sh.\n\nWARNING: transactions that only the lost members had are lost. Fence the lost members first: zkops cannot do that.\n\nFor other ways to restore data, see "Which command?" in "zkops help restore".'
  static override examples = [
    example(
      'Preview the files of three new members, from the survivor on this host.',
      '--server 11=zk11 12=zk12 13=zk13 --output recovered --dry-run',
    ),
    example(
      'Preview installing them, from the only survivor, through ssh.',
      '--server 11=zk11 12=zk12 13=zk13 --install -c ssh://zk1 --sudo --dry-run',
    ),
    example(
      "Write them from a survivor's copy; --confirm repeats the output directory.",
      'members/2 --from conf/zoo.cfg --server 11=zk11 12=zk12 13=zk13 --output recovered --execute --confirm recovered',
    ),
  ]
  static override related = ['recover plan', 'recover verify']
  static override archiveInputs = ['places', '--config', '--log-dir', '--truth', '--from']
  static override strict = false
  static override args = { places: DATA_DIRECTORIES }
  static override flags = {
    ...RECOVER,
    ...ACCEPT_INSTALL,
    confirm: {
      ...ACCEPT_LOSS.confirm,
      summary: 'Confirmation for --execute: the --output directory, or with --install the name of the ensemble.',
    },
  }

  async run(): Promise<(PlanResult | ChangeResult) & { readonly next: readonly string[] }> {
    const { argv, flags: typedFlags } = await this.parse(RecoverApply)
    const flags = typedFlags.install
      ? typedFlags
      : await this.withDefaultInput(typedFlags, argv as string[], { inPlace: true, members: 'none' })
    const request = { ...recoverOptions(flags, this.targets), directories: argv as string[], ...this.context }

    const isOutputConfirmed = flags.output !== undefined && flags.confirm === flags.output
    const needsConfirmation = flags.execute && !flags['dry-run'] && !isOutputConfirmed
    // The output directory is checked before the slow planning. With --install, only the plan has the text to confirm.
    if (needsConfirmation && !flags.install) requireConfirmation('--execute', flags.confirm, flags.output!)
    const {
      change,
      next,
      typed: confirmation,
    } = await prepareRecovery(request, await installOptions(flags, this.targets, this.context, 'hosts'))
    if (needsConfirmation && change.refused === null) requireConfirmation('--execute', flags.confirm, confirmation)

    const result = await this.change(change, flags, confirmation)
    this.print(stepsText('Next steps', this.completed({ next }).next))
    return { ...result, next }
  }
}
