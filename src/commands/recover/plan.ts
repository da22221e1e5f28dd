import { example, ZkopsCommand } from '../../cli/base-command.ts'
import { ExitCode } from '../../cli/exit-codes.ts'
import { DATA_DIRECTORIES } from '../../cli/flags/input.ts'
import { installOptions } from '../../cli/flags/install.ts'
import { RECOVER, recoverOptions } from '../../cli/flags/recover.ts'
import { prepareRecovery } from '../../operations/recover/recover.ts'
import { planText } from '../../render/common/plan.ts'
import { stepsText } from '../../render/config/steps.ts'
import { type PlanResult, wouldChange } from '../../support/change.ts'

export default class RecoverPlan extends ZkopsCommand {
  static override summary = 'Plan recovery from permanent quorum loss and report data loss.'
  static override description =
    'Use this when a majority of the members and their disks are permanently lost. Pass the address of a survivor, --member for each of several, or their directories or copies. The source is chosen as in "zkops data compare", and its tree is verified against every digest.\n\nThe plan shows the last recovered zxid, extra transactions on other survivors, whether a majority survived after all, and the files to write. Writes that only the lost members acknowledged cannot be detected.\n\nNo files are changed. "zkops recover apply" takes the same flags.\n\nFor other ways to restore data, see "Which command?" in "zkops help restore".'
  static override examples = [
    example(
      'Plan three new members from the survivor on this host.',
      '--server 11=zk11 12=zk12 13=zk13 --output recovered',
    ),
    example(
      'Plan from a survivor through ssh, as JSON.',
      '--server 11=zk11 12=zk12 13=zk13 --output recovered -c ssh://zk1 --sudo --json',
    ),
    example(
      'Plan from the copies of two survivors.',
      'members/1 members/2 --from conf/zoo.cfg --server 11=zk11 12=zk12 13=zk13 --output recovered',
    ),
  ]
  static override related = ['recover apply', 'recover verify']
  static override archiveInputs = ['places', '--config', '--log-dir', '--truth', '--from']
  static override strict = false
  static override args = { places: DATA_DIRECTORIES }
  static override flags = RECOVER

  async run(): Promise<PlanResult & { readonly next: readonly string[] }> {
    const { argv, flags: typedFlags } = await this.parse(RecoverPlan)
    const flags = typedFlags.install
      ? typedFlags
      : await this.withDefaultInput(typedFlags, argv as string[], { inPlace: true, members: 'none' })
    const request = { ...recoverOptions(flags, this.targets), directories: argv as string[], ...this.context }
    const { change, next } = await prepareRecovery(
      request,
      await installOptions(flags, this.targets, this.context, 'hosts'),
    )
    const { plan, refused, findings } = change
    this.print(
      planText(this.completed({ plan, refused, findings }), this.stdoutTerminal.style, this.targets.shown?.text),
    )
    this.print(stepsText('Next steps after recover apply', this.completed({ next }).next))
    if (refused !== null) process.exitCode = ExitCode.Refused
    return { plan, refused, findings, changed: wouldChange(change), next }
  }
}
