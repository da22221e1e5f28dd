import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import { example, ZkopsCommand } from '../../cli/base-command.ts'
import { ExitCode } from '../../cli/exit-codes.ts'
import { listsOf } from '../../cli/flags/common.ts'
import { type SimulateResult, simulateQuorum } from '../../operations/quorum/simulate.ts'
import { simulationText } from '../../render/quorum/simulate.ts'

export default class QuorumSimulate extends ZkopsCommand {
  static override summary = 'Simulate a membership change under failures, without a server.'
  static override description =
    'Check every intermediate state of a change for two leaders, lost acknowledged writes, and an outage after a further failure. By default the change must tolerate one failure, or none if the initial ensemble tolerates none.\n\nA membership lists ids, server.N entries, groups and weights (group.1=1:2:3, weight.3=0); 4:observer does not vote. A plan file is either one saved by zkops, or has one step per line: now, down, reconfig, files, restart, stop, start or start-empty.\n\nExits with 1 if the change is unsafe.'
  static override examples = [
    example(
      'Show why editing files from three to five members at once is unsafe.',
      '--servers 1,2,3 --servers 1,2,3,4,5',
    ),
    example('Add one member at a time.', '--servers 1,2,3 --servers 1,2,3,4 --servers 1,2,3,4,5 --json'),
    example('Add a fourth member that is down.', '--method reconfig --servers 1=zk1,2=zk2,3=zk3 1,2,3,4=zk4 --down 4'),
    example('Check a plan file.', 'grow.plan'),
  ]
  static override related = ['reconfig show', 'reconfig apply', 'reconfig scale', 'reconfig replace']
  static override args = { file: Args.string({ description: 'plan file' }) }
  static override flags = {
    servers: Flags.string({
      summary: 'Comma-separated membership. Pass it at least twice, from the initial to the final membership.',
      helpValue: '<list>',
      multiple: true,
    }),
    method: Flags.option({
      summary: 'Change method: edit files on one member at a time, or use reconfig.',
      options: ['files', 'reconfig'] as const,
      default: 'files' as const,
    })(),
    down: Flags.string({ summary: 'Ids of members that are down.', helpValue: '<ids>', multiple: true }),
    failures: Flags.integer({ summary: 'Number of simultaneous failures to tolerate.', min: 0, max: 20 }),
    'empty-disks': Flags.boolean({ summary: 'Assume that failed members return with an empty disk.' }),
  }

  async run(): Promise<SimulateResult> {
    const { args, flags } = await this.parse(QuorumSimulate)
    const result = await simulateQuorum({
      ...flags,
      plan: args.file,
      servers: listsOf(this.argv, '--servers'),
      down: flags.down?.join(',') ?? '',
      emptyReturns: flags['empty-disks'],
      signal: this.signal,
    })
    process.exitCode = result.safe ? ExitCode.Ok : ExitCode.Findings
    return this.present(result, simulationText)
  }
}
