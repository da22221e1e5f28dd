import { example, ZkopsCommand } from '../../cli/base-command.ts'
import { listVersions, type VersionsResult } from '../../operations/sandbox/sandbox.ts'
import { versionsText } from '../../render/sandbox/sandbox.ts'

export default class SandboxVersions extends ZkopsCommand {
  static override summary = 'List the installed ZooKeeper releases.'
  static override description =
    'List the releases that "zkops sandbox up" can start without a download: those in the cache, the distribution in ZOOKEEPER_HOME, and Debian packages.'
  static override examples = [example('List the releases.'), example('Print the result as JSON.', '--json')]
  static override related = ['sandbox install', 'sandbox up']

  async run(): Promise<VersionsResult> {
    await this.parse(SandboxVersions)
    const result = await listVersions()
    return this.present(result, versionsText)
  }
}
