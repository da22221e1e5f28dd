import { example, ZkopsCommand } from '../../cli/base-command.ts'
import { ACL_ONLY } from '../../cli/flags/browse.ts'
import { TREE, TREE_INPUT_ARG, TREE_PATH, treeExitCode } from '../../cli/flags/tree.ts'
import { openInput } from '../../input/open.ts'
import { treeArguments } from '../../input/tree-arguments.ts'
import { treeStateJson, type ZnodeStatJson, znodeJson } from '../../render/znode/json.ts'
import { aclText, statText } from '../../render/znode/text.ts'
import { znodeAt } from '../../znodes/listing.ts'
import { openOfflineTree } from '../../znodes/offline.ts'

export default class SnapshotStat extends ZkopsCommand {
  static override summary = 'Show the stat and ACL of a znode in a snapshot or data directory.'
  static override description =
    'Print the fields of the zkCli stat command, the znode\'s kind and its ACL. --at selects the point in time.\n\ncversion counts child changes as clients see them, unlike the stored value in "zkops snapshot dump". ephemeralOwner is the stored value, even for container and TTL znodes, where clients see 0.'
  static override examples = [
    example('Show the latest stat in the files of this host.', '/app/config'),
    example('Read it from the files of a member, through ssh.', '/app/config -c ssh://zk1 --sudo'),
    example('Show the stat in a directory as of a zxid, as JSON.', 'version-2 /app --at 0x188 --json'),
  ]
  static override related = ['snapshot ls', 'snapshot cat', 'snapshot tree', 'snapshot shell', 'snapshot show']
  static override archiveInputs = ['place', '--config', '--log-dir']
  static override args = { place: TREE_INPUT_ARG, path: TREE_PATH }
  static override flags = { ...ACL_ONLY, ...TREE }

  async run(): Promise<ZnodeStatJson> {
    const { args, flags } = await this.parse(SnapshotStat)
    const { location, path } = await treeArguments(args, this.input(flags))
    const input = await openInput({ ...this.input(flags), location }, 'tree')
    const source = await openOfflineTree({ ...input, focus: { path, children: false } })
    const znode = await znodeAt(source, path)
    this.print(flags['acl-only'] ? aclText(znode, source) : statText(znode, source, this.stdoutTerminal.style))
    if (!this.jsonEnabled()) this.reportAfterOutput(source.findings)
    process.exitCode = treeExitCode(source.findings)
    return { ...znodeJson(znode, source), ...treeStateJson(source) }
  }
}
