import * as Flags from '@oclif/core/flags'
import { example, ZkopsCommand } from '../../cli/base-command.ts'
import { exitCodeOfWalk } from '../../cli/exit-codes.ts'
import { liveContext, RATE, STAT, ZNODE, ZNODE_FLAGS } from '../../cli/flags/live.ts'
import { countBelow, descendants, listNames, listZnode } from '../../operations/znode/list.ts'
import { type ListingJson, listingJson } from '../../render/znode/json.ts'
import { foundLine, longListingLines, nameLine, statText } from '../../render/znode/text.ts'
import type { Finding } from '../../support/finding.ts'
import { znodeAt } from '../../znodes/listing.ts'
import { withLiveTree } from '../../znodes/live/source.ts'
import { packedZnodes } from '../../znodes/packed-znodes.ts'
import type { TreeSource } from '../../znodes/source.ts'

export default class ZnodeLs extends ZkopsCommand {
  static override summary = 'List the children of a znode on a running ensemble.'
  static override description =
    "Read from one server, which may be slightly behind the leader unless you pass --sync. A warning is printed first if the list may exceed the clients' jute.maxbuffer. --long also reads each child, and --json its ACL. Unreadable znodes give exit code 3. Read-only."
  static override examples = [
    example('List the children of the root.'),
    example('Show type, size and version, through one address.', '/app --long -c zk1'),
    example('Sync first, on an ensemble of zkops.yaml.', '/app --sync --ensemble prod'),
  ]
  static override related = ['znode get', 'znode stat', 'znode tree', 'znode watch']
  static override args = { znode: ZNODE }
  static override flags = {
    long: Flags.boolean({ char: 'l', summary: 'Also show type, size, child count, version and modification time.' }),
    recursive: Flags.boolean({ char: 'R', summary: 'List all descendants by their full paths, sorted by path.' }),
    stat: STAT,
    count: Flags.boolean({ summary: 'Print only the number of znodes.', exclusive: ['json', 'long'] }),
    ...RATE,
    ...ZNODE_FLAGS,
  }

  protected override exitsOnClosedPipe = true

  async run(): Promise<ListingJson> {
    const { args, flags } = await this.parse(ZnodeLs)
    const path = args.znode
    const walk = { path, sync: flags.sync, rate: flags.rate }
    return withLiveTree(await this.target(flags), liveContext(this.signal), walk, async (source) => {
      const listing = await this.list(source, path, flags)
      if (flags.stat) this.print(statText(await znodeAt(source, path), source, this.stdoutTerminal.style))
      process.exitCode = exitCodeOfWalk(source.findings)
      return listing
    })
  }

  private async list(
    source: TreeSource,
    path: string,
    flags: Record<'long' | 'recursive' | 'count', boolean>,
  ): Promise<ListingJson> {
    const acl = this.jsonEnabled()
    const onFindings = (findings: readonly Finding[]) => this.report(this.jsonEnabled() ? [] : findings)
    if (flags.count) {
      this.print(`${await countBelow(source, path, flags.recursive)}\n`)
      this.reportAfterOutput(source.findings)
      return listingJson({ path, children: [] }, source)
    }
    if (flags.recursive) return this.listDescendants(source, path, flags.long)
    if (!flags.long && !this.jsonEnabled()) {
      for (const name of await listNames(source, { path, onFindings })) this.output.write(nameLine(name))
      return listingJson({ path, children: [] }, source)
    }
    const listing = await listZnode(source, { path, acl, onFindings })
    if (this.jsonEnabled()) return listingJson(listing, source)
    for (const line of longListingLines(listing, this.stdoutTerminal.style)) this.output.write(line)
    return listingJson({ path, children: [] }, source)
  }

  private async listDescendants(source: TreeSource, path: string, long: boolean): Promise<ListingJson> {
    const line = foundLine({ format: 'text', long }, source)
    const children = packedZnodes(path)
    for await (const batch of descendants(source, path, { acl: this.jsonEnabled() })) {
      // Text is printed as it arrives, so that a large tree needs little memory.
      if (this.jsonEnabled()) batch.forEach(children.push)
      else this.output.write(batch.map(line).join(''))
    }
    if (!this.jsonEnabled()) this.reportAfterOutput(source.findings)
    return listingJson({ path, children }, source)
  }
}
