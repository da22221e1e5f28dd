import * as Flags from '@oclif/core/flags'
import { checkCaller } from '../../change/files/caller-access.ts'
import { checkHiddenServer } from '../../change/files/unseen-server.ts'
import { ChangeCommand } from '../../cli/change-command.ts'
import { example } from '../../cli/example.ts'
import { ACCEPT_LOSS, checkConfirmed } from '../../cli/flags/accept-loss.ts'
import { DOCTOR, DOCTOR_INPUT_ARG, doctorOptions, expandJvmFlags } from '../../cli/flags/doctor.ts'
import { memberUnsupported } from '../../cli/flags/input.ts'
import { LOGIN, liveContext, liveOptions, RUNNING, runningOptions } from '../../cli/flags/live.ts'
import { planRepair } from '../../operations/data/repair/repair.ts'
import { refusedWhileUnsaved } from '../../operations/data/save-tree/other-remedies.ts'
import type { Change, ChangeResult, PlanResult } from '../../support/change.ts'

export default class DataRepair extends ChangeCommand {
  static override summary = 'Repair a data directory as proposed by data doctor, with undo.'
  static override description =
    'Apply a repair proposed by "zkops data doctor". Select it with --plan or --remedy (default: the first). The server must be stopped, except for data.save-tree, which makes a running server write a snapshot after its files were deleted.\n\nThe repair is simulated first. Original files are kept in zkops-undo, and "zkops data undo" restores them. If interrupted, run the same command again.\n\nWARNING: some repairs discard transactions. They are refused unless you accept the exact zxid range (--accept-loss, --confirm), or --ensemble or --connect shows that a quorum of the other members has those transactions.\n\nRepairs quarantine or rename files, or rebuild logs from verified records or from a peer. As a last resort they truncate the logs, replace a broken chain with one snapshot, or empty the member so that it resyncs. Exits with 1 if an error remains, and with 5 if the repair is refused.'
  static override examples = [
    example('Preview the first remedy.', 'broken --dry-run'),
    example('Apply a specific remedy without a prompt.', 'broken --remedy log.header-short --execute'),
  ]
  static override related = ['data doctor', 'data undo', 'data seed', 'epoch repair']
  static override completion = { directory: 'directory' } as const
  static override args = { directory: DOCTOR_INPUT_ARG }
  static override flags = {
    ...DOCTOR,
    plan: Flags.integer({
      summary: 'Number of the remedy in the output of data doctor.',
      min: 1,
      exclusive: ['remedy'],
    }),
    remedy: Flags.string({
      summary: 'Code of the remedy in the output of data doctor, such as log.header-short.',
      helpValue: '<code>',
    }),
    member: Flags.integer({
      summary: "Member to save with data.save-tree, through the inventory's exec.",
      helpValue: '<id>',
      min: 0,
    }),
    ...RUNNING,
    ...LOGIN,
    ...ACCEPT_LOSS,
  }

  async run(): Promise<PlanResult | ChangeResult> {
    const { args, flags } = await this.parse(DataRepair, expandJvmFlags(this.argv))
    const saveTree = async (): Promise<Change> =>
      (await import('../../operations/data/save-tree/plan.ts')).planSaveTree({
        path: args.directory ?? flags.config,
        member: flags.member,
        live: liveOptions(flags),
        ...liveContext(this.signal),
        ...this.context,
      })
    const apply = async (change: Change, typed: string | null = null): Promise<PlanResult | ChangeResult> => {
      const result = await this.change(change, flags, typed)
      this.setExitCodeFromChecks(result)
      return result
    }
    if (flags.remedy === 'data.save-tree') return apply(await saveTree())
    if (flags.member !== undefined) throw memberUnsupported('data repair')
    const options = { ...doctorOptions(args.directory, flags), ...this.context }
    const refused = await refusedWhileUnsaved(options)
    if (refused !== undefined) return apply(flags.plan === 1 ? await saveTree() : refused)
    const { change, typed } = await planRepair({
      ...options,
      plan: flags.plan,
      remedy: flags.remedy,
      acceptLoss: flags['accept-loss'],
      live: runningOptions(flags) && { ...liveOptions(flags), config: undefined },
    })
    if (typed !== null && change.refused === null) checkConfirmed(flags, typed)
    return apply(checkCaller(await checkHiddenServer(change, flags.config ?? args.directory)), typed)
  }
}
