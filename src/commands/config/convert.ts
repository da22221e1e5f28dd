import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import { example } from '../../cli/base-command.ts'
import { ChangeCommand } from '../../cli/change-command.ts'
import { directoryFlag, zookeeperRelease } from '../../cli/flags/common.ts'
import { type ConvertedFile, planConvert } from '../../operations/config/convert.ts'
import { convertedText } from '../../render/config/convert.ts'
import { stepsText } from '../../render/config/steps.ts'
import type { ChangeResult, PlanResult } from '../../support/change.ts'

export default class ConfigConvert extends ChangeCommand {
  static override summary = 'Convert zoo.cfg for another release, or to or from a dynamic file.'
  static override description =
    'Run this before an upgrade. It corrects key names, moves JVM-only keys to java.env, removes obsolete keys, rewrites values that newer servers reject as older servers read them, and adds the client address (3.5 and later) to server.N entries.\n\n--to dynamic moves the membership from zoo.cfg to a dynamic file, and --to static moves it back. Comments, order and other settings are preserved, and the old files are kept. The deployment order is printed at the end.\n\nRefused (exit 5) if the target release would reject the result.'
  static override examples = [
    example('Preview the changes for an upgrade to 3.9.', 'conf/zoo.cfg --zookeeper 3.9 --dry-run'),
    example(
      'Convert all members to dynamic files, in a new directory.',
      'members --to dynamic --output converted --execute',
    ),
  ]
  static override related = ['config lint', 'roll upgrade']
  static override completion = { config: 'config' } as const
  static override args = {
    config: Args.string({ description: 'zoo.cfg, or a directory with a subdirectory per member', required: true }),
  }
  static override flags = {
    zookeeper: zookeeperRelease({ summary: 'ZooKeeper release or release line (default: 3.9).' }),
    'from-release': zookeeperRelease({ summary: 'Release that runs now (default: any that supports the settings).' }),
    to: Flags.option({
      summary: 'Membership location: a dynamic file, or zoo.cfg (default: unchanged).',
      options: ['dynamic', 'static'] as const,
    })(),
    output: directoryFlag({ summary: 'Output directory (default: convert in place).' }),
    'conf-dir': directoryFlag({
      summary:
        'Configuration directory on the members (default: unchanged; with --output, /etc/zookeeper unless dynamicConfigFile is set).',
    }),
  }

  async run(): Promise<(PlanResult | ChangeResult) & { members: readonly ConvertedFile[]; order: readonly string[] }> {
    const { args, flags } = await this.parse(ConfigConvert)
    const { change, diffs, members, order } = planConvert({
      path: args.config,
      zookeeper: flags.zookeeper,
      from: flags['from-release'],
      layout: flags.to ?? 'as-is',
      output: flags.output,
      confDir: flags['conf-dir'],
    })
    this.print(convertedText(members, diffs, this.stdoutTerminal.style))
    const result = await this.change(change, flags)
    this.print(stepsText('Deployment steps', order))
    return { ...result, members, order }
  }
}
