import { example, ZkopsCommand } from '../../cli/base-command.ts'
import { exitCodeOfWalk } from '../../cli/exit-codes.ts'
import { usageFlags } from '../../cli/flags/browse.ts'
import { liveContext, RATE, ZNODE, ZNODE_FLAGS } from '../../cli/flags/live.ts'
import { diskUsageText, screenUsageText } from '../../render/snapshot/du.ts'
import { type UsageJson, usageJson } from '../../render/znode/json.ts'
import { diskUsage, lazyDiskUsage, TOP } from '../../znodes/disk-usage.ts'
import { withLiveTree } from '../../znodes/live/source.ts'

export default class ZnodeDu extends ZkopsCommand {
  static override summary = 'Show data size and znode counts by path on a running ensemble.'
  static override description =
    'Show usage by prefix, the largest znodes, and the parents with the most children. Sizes count values only. The size of each child list is shown because it must fit in the clients\' jute.maxbuffer. Unreadable znodes give exit code 3.\n\nRead-only, but reads every znode of the subtree, in batches on 3.6 and later. Use --rate to limit the load on the server, or "zkops snapshot du" to avoid it.'
  static override examples = [
    example('Show usage by top-level path.'),
    example('Show three levels of a subtree through one address, as JSON.', '/app --depth 3 -c zk1 --json'),
  ]
  static override related = ['snapshot find', 'snapshot du', 'znode find']
  static override args = { znode: ZNODE }
  static override flags = {
    ...usageFlags(TOP),
    ...RATE,
    ...ZNODE_FLAGS,
  }

  async run(): Promise<UsageJson> {
    const { args, flags } = await this.parse(ZnodeDu)
    const path = args.znode
    const walk = { path, sync: flags.sync, progress: this.progress, rate: flags.rate }
    const { depth, top } = flags
    return withLiveTree(await this.target(flags), liveContext(this.signal), walk, async (source) => {
      if (this.jsonEnabled()) {
        const usage = await lazyDiskUsage(source, { path, depth, top })
        process.exitCode = exitCodeOfWalk(source.findings)
        return usageJson({ ...source, usage })
      }
      const usage = await diskUsage(source, { path, depth, top: top ?? TOP })
      const { style, isTTY } = this.stdoutTerminal
      this.print(isTTY ? screenUsageText(usage, style, flags.top !== undefined) : diskUsageText(usage, style))
      this.reportAfterOutput(source.findings)
      process.exitCode = exitCodeOfWalk(source.findings)
      return usageJson({ ...source, usage })
    })
  }
}
