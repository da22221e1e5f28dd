import * as Flags from '@oclif/core/flags'
import { example, ZkopsCommand } from '../../cli/base-command.ts'
import { TREE, TREE_INPUT_ARG, TREE_PATH, treeExitCode } from '../../cli/flags/tree.ts'
import { openInput } from '../../input/open.ts'
import { treeArguments } from '../../input/tree-arguments.ts'
import { type ListingJson, listingJson } from '../../render/znode/json.ts'
import { listingText } from '../../render/znode/text.ts'
import { listChildren } from '../../znodes/listing.ts'
import { openOfflineTree } from '../../znodes/offline.ts'

export default class SnapshotLs extends ZkopsCommand {
  static override summary = 'List the children of a znode in a snapshot or data directory.'
  static override description =
    'Children are sorted by name. A snapshot file is read without logs. For a data directory, the logs are replayed on the newest usable snapshot up to --at. The commands cat, stat, tree, find and du take the same arguments.'
  static override examples = [
    example('List the children of the root, in the files of this host.'),
    example('List a znode in the files of a member, through ssh.', '/app -c ssh://zk1 --sudo'),
    example('Show type, size and version in a directory, as of a zxid.', 'version-2 /app --long --at 0x188'),
  ]
  static override related = ['snapshot cat', 'snapshot stat', 'snapshot tree', 'snapshot shell', 'snapshot show']
  static override archiveInputs = ['place', '--config', '--log-dir']
  static override args = { place: TREE_INPUT_ARG, path: TREE_PATH }
  static override flags = {
    long: Flags.boolean({ char: 'l', summary: 'Also show type, size, child count, version and modification time.' }),
    ...TREE,
  }

  async run(): Promise<ListingJson> {
    const { args, flags } = await this.parse(SnapshotLs)
    const { location, path } = await treeArguments(args, this.input(flags))
    const input = await openInput({ ...this.input(flags), location }, 'tree')
    const source = await openOfflineTree({ ...input, focus: { path, children: true } })
    const listing = await listChildren(source, path)
    this.print(listingText(listing, flags.long, this.stdoutTerminal.style))
    if (!this.jsonEnabled()) this.reportAfterOutput(source.findings)
    process.exitCode = treeExitCode(source.findings)
    return listingJson(listing, source)
  }
}
