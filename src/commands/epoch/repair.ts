import { guardLocalChange } from '../../change/files/unseen-server.ts'
import { example } from '../../cli/base-command.ts'
import { ChangeCommand } from '../../cli/change-command.ts'
import { ACCEPT_LOSS } from '../../cli/flags/accept-loss.ts'
import { juteMaxbuffer } from '../../cli/flags/common.ts'
import { DATA_DIRECTORIES, MULTI_DATA_DIR_FLAGS, multiInputOf } from '../../cli/flags/input.ts'
import { MEMBER_CHANGE, memberRequest } from '../../cli/flags/member-change.ts'
import { planEpochRepair } from '../../operations/data/epoch/repair.ts'
import type { ChangeResult, PlanResult } from '../../support/change.ts'

export default class EpochRepair extends ChangeCommand {
  static override summary = "Repair currentEpoch and acceptedEpoch from a member's data."
  static override description =
    "Use this when a member refuses to start because of its epoch files. currentEpoch is set to the epoch of the last zxid, never higher, and acceptedEpoch is only raised. Pass other members' directories after the first to confirm the epoch and preserve the epochs that they accepted.\n\nThe old files are kept in zkops-undo, next to version-2. Nothing is changed if the server would fix the files itself. Without a path, zkops stops, changes, starts and verifies the member on this host, at the address, or in --member.\n\nRefused (exit 5) while a server uses the directory, or if the data does not establish the epoch. The snapshot and later logs must replay without damage, gaps or digest mismatches. Data of an epoch above acceptedEpoch or above all other members may be foreign, and needs --accept-loss."
  static override examples = [
    example('Preview the repair of the server on this host.', '--dry-run'),
    example('Preview it for a member through ssh.', '-c ssh://zk1 --sudo --dry-run'),
    example(
      'Repair the first directory using the epochs of the second, without a prompt.',
      'members/1 members/2 --execute',
    ),
  ]
  static override related = ['data doctor', 'data repair', 'data undo', 'data seed', 'epoch show', 'epoch check']
  static override strict = false
  static override args = { places: DATA_DIRECTORIES }
  static override flags = {
    ...MULTI_DATA_DIR_FLAGS,
    'jute-maxbuffer': juteMaxbuffer,
    ...MEMBER_CHANGE,
    ...ACCEPT_LOSS,
    confirm: { ...ACCEPT_LOSS.confirm, summary: 'Confirmation for --accept-loss --execute: the first directory.' },
  }

  async run(): Promise<PlanResult | ChangeResult> {
    const { argv, flags: typedFlags } = await this.parse(EpochRepair)
    const flags = await this.withDefaultInput(typedFlags, argv as string[], { inPlace: false, members: 'only' })
    const member = await memberRequest(
      flags,
      [...(argv as string[]), flags.config, flags['log-dir']?.[0]],
      this.targets,
    )
    if (member !== undefined) {
      const { changeOnPods, planOnMember, epochJob } = await import('../../operations/member/jobs.ts')
      const job = epochJob({ juteMaxbuffer: flags['jute-maxbuffer'], acceptLoss: flags['accept-loss'] })
      const request = { ...member, ...this.context }
      const dialog = this.podDialog(flags)
      return changeOnPods(job.kind, request, dialog, () => planOnMember(job, request))
    }
    const servers = { ...multiInputOf(argv, flags, this.targets), members: undefined }
    const change = await planEpochRepair({ ...servers, acceptLoss: flags['accept-loss'], ...this.context })
    return this.changeFiles(await guardLocalChange(change, flags.config ?? (argv as string[])[0]), flags)
  }
}
