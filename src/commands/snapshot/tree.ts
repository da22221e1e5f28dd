import { example, ZkopsCommand } from '../../cli/base-command.ts'
import { TREE_LIMITS } from '../../cli/flags/browse.ts'
import { TREE, TREE_INPUT_ARG, TREE_PATH, treeExitCode } from '../../cli/flags/tree.ts'
import { openInput } from '../../input/open.ts'
import { treeArguments } from '../../input/tree-arguments.ts'
import { branchJson, type TreeJson, treeStateJson } from '../../render/znode/json.ts'
import { treeHint, treeText } from '../../render/znode/text.ts'
import { treeBelow } from '../../znodes/listing.ts'
import { openOfflineTree } from '../../znodes/offline.ts'

export default class SnapshotTree extends ZkopsCommand {
  static override summary = 'Show a znode tree from a snapshot or data directory.'
  static override description =
    'Each line shows the number of znodes in the subtree and the total size of their values. Znodes hidden by --depth and --limit are still counted. --at selects the point in time.'
  static override examples = [
    example('Show two levels of the tree of this host.'),
    example('Show more of one subtree, through ssh.', '/app --depth 4 --limit 100 -c ssh://zk1 --sudo'),
    example('Read a directory.', 'version-2'),
  ]
  static override related = ['snapshot ls', 'snapshot cat', 'snapshot stat', 'snapshot shell', 'snapshot show']
  static override archiveInputs = ['place', '--config', '--log-dir']
  static override args = { place: TREE_INPUT_ARG, path: TREE_PATH }
  static override flags = { ...TREE_LIMITS, ...TREE }

  async run(): Promise<TreeJson> {
    const { args, flags } = await this.parse(SnapshotTree)
    const { location, path } = await treeArguments(args, this.input(flags))
    const source = await openOfflineTree(await openInput({ ...this.input(flags), location }, 'tree'))
    const branch = await treeBelow(source, { ...flags, path })
    const { style, isTTY } = this.stdoutTerminal
    this.print(treeText(branch, style) + (isTTY ? treeHint(branch, flags, style) : ''))
    if (!this.jsonEnabled()) this.reportAfterOutput(source.findings)
    process.exitCode = treeExitCode(source.findings)
    return { ...branchJson(branch), ...treeStateJson(source) }
  }
}
