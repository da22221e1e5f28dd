import { example, StreamCommand } from '../../cli/base-command.ts'
import { ExitCode, exitCodeOfWalk } from '../../cli/exit-codes.ts'
import { criteriaOf, FIND, GREP, quietExitCode } from '../../cli/flags/find.ts'
import { liveContext, RATE, ZNODE, ZNODE_FLAGS } from '../../cli/flags/live.ts'
import type { ZnodeJson } from '../../render/znode/json.ts'
import { foundLine, screenMatchHead, screenMatchLine } from '../../render/znode/text.ts'
import { findInBatches, findWithAcls, hasMatch, KINDS, type NodeKind } from '../../znodes/find.ts'
import type { FindCriteria } from '../../znodes/find-criteria.ts'
import { withLiveTree } from '../../znodes/live/source.ts'
import type { TreeSource, Znode } from '../../znodes/source.ts'

export type JsonLine = ZnodeJson

export default class ZnodeFind extends StreamCommand {
  static override summary = 'Find znodes on a running ensemble.'
  static override description =
    'Print the znodes that match all criteria (path, kind, size, age, owner, ACL or value), sorted by path. Ages count back from now to the last change of the value. Servers report container and TTL znodes as persistent. Finding nothing exits with 0, or with 1 under --quiet. Unreadable znodes give exit code 3.\n\nRead-only, but reads every znode until --limit is reached, in batches on 3.6 and later. ACLs (--acl, --format jsonl) take one request each. Use --rate to limit the load on the server, or "zkops snapshot find" to avoid it.'
  static override examples = [
    example('Find by kind, with owner and time.', '/app --kind persistent,ephemeral --long'),
    example('Print stats and ACLs as JSON lines, through one address.', '/app --format jsonl -c zk1'),
  ]
  static override related = ['snapshot find', 'snapshot du', 'znode du']
  static override args = { znode: ZNODE }
  static override flags = { ...FIND(KINDS), ...GREP, ...RATE, ...ZNODE_FLAGS }

  async run(): Promise<void> {
    const { args, flags } = await this.parse(ZnodeFind)
    const criteria = criteriaOf<NodeKind>(flags, args.znode)
    const walk = { path: args.znode, sync: flags.sync, progress: this.progress, rate: flags.rate }
    await withLiveTree(await this.target(flags), liveContext(this.signal), walk, (source) =>
      flags.quiet ? this.searchQuietly(source, criteria) : this.printMatches(source, criteria, flags),
    )
  }

  private async printMatches(
    source: TreeSource,
    criteria: FindCriteria,
    flags: Parameters<typeof foundLine>[0],
  ): Promise<void> {
    const { style, isTTY } = this.stdoutTerminal
    const isScreen = isTTY && flags.format !== 'jsonl'
    const line = isScreen ? (znode: Znode) => screenMatchLine(znode, flags.long, style) : foundLine(flags, source)
    if (isScreen && flags.long) this.output.write(screenMatchHead(style))
    if (flags.format === 'jsonl') {
      for await (const znode of findWithAcls(source, criteria)) {
        if (!znode.isUnreadable) this.output.write(line(znode))
      }
    } else {
      for await (const batch of findInBatches(source, criteria)) this.output.write(batch.map(line).join(''))
    }
    this.reportAfterOutput(source.findings)
    process.exitCode = exitCodeOfWalk(source.findings)
  }

  private async searchQuietly(source: TreeSource, criteria: FindCriteria): Promise<void> {
    const isFound = await hasMatch(source, criteria)
    const isComplete = exitCodeOfWalk(source.findings) === ExitCode.Ok
    process.exitCode = quietExitCode({ isFound, isComplete })
    if (!isFound) this.report(source.findings)
  }
}
