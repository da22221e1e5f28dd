import * as Args from '@oclif/core/args'
import { example, ZkopsCommand } from '../../cli/base-command.ts'
import { ExitCode } from '../../cli/exit-codes.ts'
import { zookeeperRelease } from '../../cli/flags/common.ts'
import { LIVE, liveContext, runningOptions } from '../../cli/flags/live.ts'
import { checkFiles, type VerifyRecovery } from '../../operations/recover/check-files.ts'
import { verifiedText } from '../../render/common/checks.ts'

export default class RecoverVerify extends ZkopsCommand {
  static override summary = 'Verify recovered members before and after they start.'
  static override description =
    'With only the output directory of "zkops recover apply", check each member\'s configuration and simulate its start. All must have the same membership, tree and raised epoch.\n\nWithout a directory, or with --connect, --ensemble or --config, check the running members: one configuration with only the new servers, one leader, all voters in sync, a higher epoch, a replicated test write, and no divergence. Pass the directory too, to compare with the plan.\n\nExits with 1 if a check fails.'
  static override examples = [
    example('Verify the running ensemble of this host.'),
    example('Compare the ensemble at an address with the plan.', 'recovered -c zk11'),
    example('Verify the files before starting the servers.', 'recovered'),
  ]
  static override related = ['recover apply', 'recover plan']
  static override args = {
    directory: Args.string({ description: 'output directory of recover apply' }),
  }
  static override flags = {
    zookeeper: zookeeperRelease({ summary: 'ZooKeeper release or release line (default: the newest).' }),
    ...LIVE,
  }

  async run(): Promise<VerifyRecovery> {
    const { args, flags } = await this.parse(RecoverVerify)
    const { directory } = args
    const { signal, progress } = this
    const isLive = flags.config !== undefined || runningOptions(flags) !== undefined

    let result: VerifyRecovery
    if (directory !== undefined && !isLive) {
      result = await checkFiles({ directory, zookeeper: flags.zookeeper, signal, progress })
    } else {
      const { checkEnsemble } = await import('../../operations/recover/check-ensemble.ts')
      result = await checkEnsemble(directory, await this.target(flags), liveContext(signal))
    }
    if (result.verified.some(({ ok }) => ok === false)) process.exitCode = ExitCode.Findings
    return this.present(result, verifiedText)
  }
}
