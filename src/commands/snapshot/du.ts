import { example, ZkopsCommand } from '../../cli/base-command.ts'
import { usageFlags } from '../../cli/flags/browse.ts'
import { fileFlag, html } from '../../cli/flags/common.ts'
import { TREE, TREE_INPUT_ARG, TREE_PATH, treeExitCode } from '../../cli/flags/tree.ts'
import { writeHtmlReport } from '../../datadir/write/write-page.ts'
import { treeArguments } from '../../input/tree-arguments.ts'
import { duSnapshot } from '../../operations/snapshot/du.ts'
import { diskUsageText, screenUsageText } from '../../render/snapshot/du.ts'
import { type UsageJson, usageJson } from '../../render/znode/json.ts'
import { materializeUsage } from '../../znodes/disk-usage.ts'

const DEFAULT_TOP = 10

export default class SnapshotDu extends ZkopsCommand {
  static override summary = 'Show data size and znode counts by path, without a server.'
  static override description =
    'Show usage by prefix and depth, the largest znodes, and the parents with the most children. Sizes count values only; a server needs more memory per znode. The size of each child list is shown because it must fit in the clients\' jute.maxbuffer.\n\nA snapshot file is read in constant memory, without checking its digest (use "zkops snapshot verify"). For a data directory, --at selects the point in time.'
  static override examples = [
    example('Show usage by top-level path on this host.'),
    example('Show three levels of a subtree through ssh, as JSON.', '/app --depth 3 -c ssh://zk1 --sudo --json'),
    example('Write an HTML treemap of a directory.', 'version-2 --depth 3 --html tree.html'),
    example('Export for browsing with ncdu -f tree.ncdu.', 'version-2/snapshot.184 --ncdu tree.ncdu'),
  ]
  static override related = ['snapshot find', 'znode find', 'znode du']
  static override archiveInputs = ['place', '--config', '--log-dir']
  static override args = { place: TREE_INPUT_ARG, path: TREE_PATH }
  static override flags = {
    ...usageFlags(DEFAULT_TOP),
    ncdu: fileFlag({ summary: 'File to export the subtree to, for ncdu -f.' }),
    html,
    ...TREE,
  }

  async run(): Promise<UsageJson> {
    const { args, flags } = await this.parse(SnapshotDu)
    const defaultTop = this.jsonEnabled() ? undefined : DEFAULT_TOP
    const result = await duSnapshot({
      ...this.input(flags),
      ...(await treeArguments(args, this.input(flags))),
      depth: flags.depth,
      top: flags.top ?? defaultTop,
      ncdu: flags.ncdu === undefined ? undefined : { file: flags.ncdu, version: this.config.version },
    })
    if (!this.jsonEnabled()) {
      const { style, isTTY } = this.stdoutTerminal
      const usage = materializeUsage(result.usage)
      this.print(isTTY ? screenUsageText(usage, style, flags.top !== undefined) : diskUsageText(usage, style))
      this.reportAfterOutput(result.findings)
    }
    await writeHtmlReport(flags.html, this.config.version, async (pageInfo) => {
      const { snapshotDuPage } = await import('../../render/html/snapshot-du.ts')
      return snapshotDuPage(result, pageInfo)
    })
    process.exitCode = treeExitCode(result.findings)
    return usageJson(result)
  }
}
