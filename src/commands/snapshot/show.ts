import { example, ZkopsCommand } from '../../cli/base-command.ts'
import { TREE, TREE_INPUT_ARG, treeExitCode } from '../../cli/flags/tree.ts'
import { showSnapshot } from '../../operations/snapshot/show.ts'
import { snapshotShowText } from '../../render/snapshot/show.ts'
import { type ShownJson, shownJson } from '../../render/znode/json.ts'

export default class SnapshotShow extends ZkopsCommand {
  static override summary = 'Summarize a snapshot, or the tree at a point in time.'
  static override description =
    'Show the zxid, time, znodes by kind, sessions, ACLs, digest and the parents with the most children. For a snapshot file, the time is the latest znode timestamp. For a data directory, the logs are replayed on the newest usable snapshot up to --at.\n\nFrom 3.6, the digest of every replayed transaction is checked. The output shows the verified zxid range, or the zxid and path of the first mismatch.\n\nExits with 1 if the tree differs from the one that the servers had.'
  static override examples = [
    example('Summarize the latest state of this host.'),
    example('Summarize that of a member, through ssh.', '-c ssh://zk1 --sudo'),
    example('Summarize a directory as of a zxid, as JSON.', 'version-2 --at 0x188 --json'),
  ]
  static override related = ['snapshot ls', 'snapshot cat', 'snapshot shell', 'snapshot build', 'log history']
  static override archiveInputs = ['place', '--config', '--log-dir']
  static override args = { place: TREE_INPUT_ARG }
  static override flags = TREE

  async run(): Promise<ShownJson> {
    const { args, flags } = await this.parse(SnapshotShow)
    const result = await showSnapshot({ ...this.input(flags), location: args.place })
    this.present(result, snapshotShowText)
    process.exitCode = treeExitCode(result.findings)
    return shownJson(result)
  }
}
