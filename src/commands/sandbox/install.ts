import * as Args from '@oclif/core/args'
import { example, ZkopsCommand } from '../../cli/base-command.ts'
import { installVersions, type VersionsResult } from '../../operations/sandbox/sandbox.ts'
import { versionsText } from '../../render/sandbox/sandbox.ts'

export default class SandboxInstall extends ZkopsCommand {
  static override summary = 'Download and install ZooKeeper releases with Maven.'
  static override description =
    'Install runnable servers, including the jars that the published POMs omit, in ZKOPS_CACHE (default: zkops in XDG_CACHE_HOME or ~/.cache). Requires Maven. "zkops sandbox up" installs a missing release automatically.'
  static override examples = [
    example('Install the default release.'),
    example('Install two older releases.', '3.4.14 3.8'),
  ]
  static override related = ['sandbox versions', 'sandbox up']
  static override completion = { version: 'release' } as const
  static override strict = false
  static override args = {
    version: Args.string({
      description:
        'releases such as 3.8.6, or release lines such as 3.8 for their newest tested release (default: 3.9)',
    }),
  }

  async run(): Promise<VersionsResult> {
    const { argv } = await this.parse(SandboxInstall)
    const result = await installVersions(argv as string[], this.context)
    return this.present(result, versionsText)
  }
}
