import * as Args from '@oclif/core/args'
import { example, ZkopsCommand } from '../../cli/base-command.ts'
import { zookeeperRelease } from '../../cli/flags/common.ts'
import { assumeRelease } from '../../config/newer-release.ts'
import { type ExplainResult, explainConfig } from '../../operations/config/explain.ts'
import { explainText, withShortOrigins } from '../../render/config/explain.ts'

export default class ConfigExplain extends ZkopsCommand {
  static override summary = 'Explain a configuration key, or the effective values of a zoo.cfg.'
  static override description =
    'For a key, show its purpose, type, default in each release line, first release and where it can be set. Without an argument, list all keys.\n\nFor a file, show the values that a server would use and their origin: the file, java.env or another setting. Settings that have no effect are listed too. --verbose adds the defaults.'
  static override examples = [
    example('Explain one key.', 'syncLimit'),
    example('Show the effective values of a file on 3.8.', 'conf/zoo.cfg --zookeeper 3.8'),
  ]
  static override related = ['config lint', 'config diff', 'config fmt', 'roll config']
  static override completion = { subject: 'key-or-config' } as const
  static override archiveInputs = ['subject']
  static override args = { subject: Args.string({ description: 'configuration key or file' }) }
  static override flags = {
    zookeeper: zookeeperRelease({ summary: 'ZooKeeper release or release line (default: 3.9).' }),
  }

  async run(): Promise<ExplainResult> {
    const { args, flags } = await this.parse(ConfigExplain)
    const result = explainConfig({ subject: args.subject, zookeeper: flags.zookeeper })
    this.report(assumeRelease(flags.zookeeper).findings)
    this.present(this.stdoutTerminal.isTTY ? withShortOrigins(result) : result, explainText)
    return result
  }
}
