import { guardLocalChange } from '../../change/files/unseen-server.ts'
import { example } from '../../cli/base-command.ts'
import { ChangeCommand } from '../../cli/change-command.ts'
import { ACCEPT_LOSS } from '../../cli/flags/accept-loss.ts'
import { juteMaxbuffer, zookeeperRelease } from '../../cli/flags/common.ts'
import { DATA_DIR_FLAGS, DATA_DIRECTORY } from '../../cli/flags/input.ts'
import { MEMBER_CHANGE, memberRequest } from '../../cli/flags/member-change.ts'
import { openInput } from '../../input/open.ts'
import { planSeed } from '../../operations/data/repair/seed.ts'
import type { ChangeResult, PlanResult } from '../../support/change.ts'

export default class DataSeed extends ChangeCommand {
  static override summary = 'Create a missing snapshot by replaying complete logs.'
  static override description =
    'Fix "No snapshot found, but there are log entries", caused by 3.4 data or by deleted or damaged snapshots. The logs are replayed from the first transaction and verified against their digests. This replaces snapshot.trust.empty, which also accepts incomplete logs.\n\nWith a path, the server must be stopped. Without a path, zkops stops, changes, starts and verifies the member on this host, at the address, or in --member. Logs without digests (3.4, 3.5) require --zookeeper, which determines the initial znodes. Unreadable snapshots are quarantined.\n\nRefused (exit 5) if an intact snapshot exists, or if the logs lack the first transaction or have a gap, damage or a digest mismatch.\n\nFor other ways to restore data, see "Which command?" in "zkops help restore".'
  static override examples = [
    example('Preview the snapshot for the server of this host.', '--dry-run'),
    example('Preview it for a member through ssh.', '-c ssh://zk1 --sudo --dry-run'),
    example('Create the snapshot in a directory, without a prompt.', 'unseeded --zookeeper 3.8 --execute'),
  ]
  static override related = ['data doctor', 'data repair', 'data undo', 'epoch repair']
  static override args = { directory: DATA_DIRECTORY }
  static override flags = {
    ...DATA_DIR_FLAGS,
    zookeeper: zookeeperRelease({ summary: 'ZooKeeper release line that will load the snapshot.' }),
    'jute-maxbuffer': juteMaxbuffer,
    ...MEMBER_CHANGE,
    ...ACCEPT_LOSS,
  }

  async run(): Promise<PlanResult | ChangeResult> {
    const { args, flags: typedFlags } = await this.parse(DataSeed)
    const flags = await this.withDefaultInput(typedFlags, [args.directory], { inPlace: false, members: 'only' })
    const { config, zookeeper, 'accept-loss': acceptLoss } = flags
    const member = await memberRequest(flags, [args.directory, config, flags['log-dir']], this.targets)
    if (member !== undefined) {
      const { changeOnPods, planOnMember, seedJob } = await import('../../operations/member/jobs.ts')
      const job = seedJob({ server: zookeeper, juteMaxbuffer: flags['jute-maxbuffer'], acceptLoss })
      const request = { ...member, ...this.context }
      const dialog = this.podDialog(flags)
      return changeOnPods(job.kind, request, dialog, () => planOnMember(job, request))
    }
    const source = await openInput({ ...this.input(flags), directory: args.directory }, 'server')
    const change = await planSeed({ location: source, acceptLoss, zookeeper, ...this.input(flags) })
    return this.changeFiles(await guardLocalChange(change, config ?? args.directory), flags)
  }
}
