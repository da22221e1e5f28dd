import { example, ZkopsCommand } from '../../cli/base-command.ts'
import { exitCodeOfWalk } from '../../cli/exit-codes.ts'
import { TREE_LIMITS } from '../../cli/flags/browse.ts'
import { liveContext, RATE, ZNODE, ZNODE_FLAGS } from '../../cli/flags/live.ts'
import { branchJson, type TreeJson, treeStateJson } from '../../render/znode/json.ts'
import { treeHint, treeText } from '../../render/znode/text.ts'
import { treeBelow } from '../../znodes/listing.ts'
import { withLiveTree } from '../../znodes/live/source.ts'

export default class ZnodeTree extends ZkopsCommand {
  static override summary = 'Show a znode tree from a running ensemble.'
  static override description =
    'Each line shows the number of znodes in the subtree and the total size of their values. Concurrent changes may or may not appear. Unreadable znodes give exit code 3.\n\nRead-only, but reads every znode of the subtree, in batches on 3.6 and later. Use --rate to limit the load on the server, or "zkops snapshot tree" to avoid it.'
  static override examples = [
    example('Show two levels.'),
    example('Show one subtree through one address, as JSON.', '/app --depth 4 --limit 100 -c zk1 --json'),
  ]
  static override related = ['znode ls', 'znode get', 'znode stat', 'znode watch']
  static override args = { znode: ZNODE }
  static override flags = { ...TREE_LIMITS, ...RATE, ...ZNODE_FLAGS }

  async run(): Promise<TreeJson> {
    const { args, flags } = await this.parse(ZnodeTree)
    const path = args.znode
    const walk = { path, sync: flags.sync, progress: this.progress, rate: flags.rate }
    return withLiveTree(await this.target(flags), liveContext(this.signal), walk, async (source) => {
      const branch = await treeBelow(source, { ...flags, path })
      const { style, isTTY } = this.stdoutTerminal
      this.print(treeText(branch, style) + (isTTY ? treeHint(branch, flags, style) : ''))
      if (!this.jsonEnabled()) this.reportAfterOutput(source.findings)
      process.exitCode = exitCodeOfWalk(source.findings)
      return { ...branchJson(branch), ...treeStateJson(source) }
    })
  }
}
