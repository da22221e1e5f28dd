import * as Flags from '@oclif/core/flags'
import { example, ZkopsCommand } from '../../cli/base-command.ts'
import { exitCodeOfWalk } from '../../cli/exit-codes.ts'
import { liveContext, STAT, ZNODE, ZNODE_FLAGS } from '../../cli/flags/live.ts'
import { SECRETS } from '../../cli/flags/value.ts'
import { takesBytes } from '../../cli/terminal/stdout.ts'
import { valuesBelow } from '../../operations/znode/list.ts'
import type { SubtreeValuesJson } from '../../render/znode/json.ts'
import { statText } from '../../render/znode/text.ts'
import {
  pathAndValueJson,
  pathAndValueText,
  screenValueText,
  terminalValueText,
  valueJson,
} from '../../render/znode/value.ts'
import { znodeAt } from '../../znodes/listing.ts'
import { withLiveTree } from '../../znodes/live/source.ts'
import type { TreeSource } from '../../znodes/source.ts'
import { redactedIfSecret, type ValueAt, valueAt, withoutSecret } from '../../znodes/value.ts'

export default class ZnodeGet extends ZkopsCommand {
  static override summary = 'Print the value of a znode on a running ensemble.'
  static override description =
    'In a file or pipe, the value is written byte for byte. On a terminal, a compressed value is decompressed, JSON is indented, control characters are escaped and binary data is shown in hexadecimal. A null value prints only a note on stderr. Read-only.'
  static override examples = [
    example('Print a value.', '/app/config'),
    example(
      "Sync first, and decode the ensemble's membership, through one address.",
      '/zookeeper/config --decode --sync -c zk1',
    ),
  ]
  static override related = ['znode ls', 'znode stat', 'znode tree', 'znode watch']
  static override args = { znode: ZNODE }
  static override flags = {
    decode: Flags.boolean({ summary: 'Detect and decode the format of the value.' }),
    stat: STAT,
    recursive: Flags.boolean({
      char: 'R',
      summary: 'Print the path and value of every znode in the subtree that has one.',
      exclusive: ['stat'],
    }),
    ...SECRETS,
    ...ZNODE_FLAGS,
  }

  async run(): Promise<SubtreeValuesJson> {
    const { args, flags } = await this.parse(ZnodeGet)
    const path = args.znode
    const walk = { path, sync: flags.sync }
    return withLiveTree(await this.target(flags), liveContext(this.signal), walk, async (source) => {
      const storedValue = await valueAt(source, path, flags.decode)
      if (flags.recursive) return this.printSubtree(source, storedValue, flags)
      const value = flags['show-secrets'] ? storedValue : withoutSecret(storedValue)
      this.printValue(value, flags.decode || flags.stat)
      if (flags.stat) this.print(statText(await znodeAt(source, path), source, this.stdoutTerminal.style))
      if (!this.jsonEnabled()) this.reportAfterOutput(source.findings)
      return valueJson(value, source)
    })
  }

  private printValue(value: ValueAt, wantsText: boolean): void {
    const { style, isTTY } = this.stdoutTerminal
    const isText = wantsText || (this.isInShell && !takesBytes(this.redirection))
    if (isTTY) this.print(screenValueText(value, style))
    else if (isText) this.print(terminalValueText(value))
    else if (value.bytes === null) this.note('The value is null.')
    else if (!this.jsonEnabled()) this.output.write(value.bytes)
  }

  private async printSubtree(
    source: TreeSource,
    root: ValueAt,
    flags: Record<'decode' | 'show-secrets', boolean>,
  ): Promise<SubtreeValuesJson> {
    const redact = (value: ValueAt): ValueAt => (flags['show-secrets'] ? value : redactedIfSecret(value))
    const descendants: SubtreeValuesJson['descendants'] = []
    this.exitsOnClosedPipe = true
    for await (const value of valuesBelow(source, root.path, flags.decode)) {
      if (!this.jsonEnabled()) this.print(pathAndValueText(redact(value)))
      else if (value.path !== root.path) descendants.push(pathAndValueJson(redact(value)))
    }
    if (!this.jsonEnabled()) this.reportAfterOutput(source.findings)
    process.exitCode = exitCodeOfWalk(source.findings)
    return { ...valueJson(redact(root), source), descendants }
  }
}
