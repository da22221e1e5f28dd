import * as Flags from '@oclif/core/flags'
import { example, ZkopsCommand } from '../../cli/base-command.ts'
import { BACKUP_SOURCE } from '../../cli/flags/backup.ts'
import { directoryFlag, REPEATABLE, textFlag } from '../../cli/flags/common.ts'
import { TIME_ZONE } from '../../cli/flags/time.ts'
import { TREE } from '../../cli/flags/tree.ts'
import { ServerCommand } from '../../cli/server-command.ts'
import { repositorySource } from '../../input/repository.ts'
import { type SandboxStatus, sandboxUp } from '../../operations/sandbox/sandbox.ts'
import { sandboxText } from '../../render/sandbox/sandbox.ts'

export default class SandboxUp extends ZkopsCommand {
  static override summary = 'Start a local ZooKeeper ensemble for testing.'
  static override description =
    'Start real servers on free loopback ports, to rehearse a change, try zkops or test an application. The command installs the release if needed, and waits until all servers are serving.\n\nEach server gets its own data and log directories, a small heap and, from 3.5, an AdminServer and a dynamic configuration. The superuser password is stored in a file that only you can read.\n\nWith --repo, the servers start from a backup, at the point in time in --at. They have no AdminServer, and never contact the original members.'
  static override examples = [
    example('Start three servers of the default release.', '--name rehearsal'),
    example(
      'Start a standalone 3.5 server with TTL znodes enabled.',
      '--standalone --zookeeper 3.5 --property extendedTypesEnabled=true',
    ),
  ]
  static override related = ['sandbox status', 'sandbox join', 'sandbox down', 'sandbox versions', 'demo']
  static override flags = {
    members: Flags.integer({ summary: 'Number of voting servers.', default: 3, min: 1, max: 50 }),
    observers: Flags.integer({ summary: 'Number of observers.', default: 0, min: 0, max: 50 }),
    standalone: Flags.boolean({ summary: 'Start a single standalone server.', exclusive: ['members', 'observers'] }),
    static: Flags.boolean({
      summary: 'Use a static configuration with default settings: no reconfig, superuser or whitelist.',
    }),
    zookeeper: textFlag('ZooKeeper release or release line (default: 3.9).', '<3.9.5>'),
    'zookeeper-home': directoryFlag({
      summary: 'Extracted distribution to run (default: ZOOKEEPER_HOME, unless --zookeeper is passed).',
    }),
    name: textFlag('Sandbox name.', '<name>'),
    dir: directoryFlag({ summary: 'Directory for the sandbox files. Must be new or empty.' }),
    property: Flags.string({
      summary: 'Setting to add to every zoo.cfg. Repeatable.',
      ...REPEATABLE,
      helpValue: '<key=value>',
    }),
    'jvm-flag': Flags.string({
      summary: 'JVM flag for every server. Repeatable.',
      ...REPEATABLE,
      helpValue: '<-D…>',
    }),
    timeout: ServerCommand.flags.timeout,
    ...BACKUP_SOURCE,
    repo: { ...BACKUP_SOURCE.repo, summary: 'Backup repository with the data that the servers start from.' },
    at: { ...TREE.at, helpGroup: 'REPOSITORY', dependsOn: ['repo'] },
    ...TIME_ZONE,
  }

  async run(): Promise<SandboxStatus> {
    const { flags } = await this.parse(SandboxUp)
    const source = repositorySource([], this.input(flags))
    const options = {
      name: flags.name,
      dir: flags.dir,
      members: flags.members,
      observers: flags.observers,
      standalone: flags.standalone,
      static: flags.static,
      zookeeper: flags.zookeeper,
      zookeeperHome: flags['zookeeper-home'],
      properties: flags.property ?? [],
      jvmFlags: flags['jvm-flag'] ?? [],
      timeoutMs: flags.timeout,
      ...this.context,
    }
    if (source === undefined) return this.present(await sandboxUp(options), sandboxText)

    const { sandboxFromBackup } = await import('../../operations/backup/sandbox.ts')
    const status = await sandboxFromBackup({ ...options, source, at: flags.at, onFindings: this.report.bind(this) })
    return this.present(status, sandboxText)
  }
}
