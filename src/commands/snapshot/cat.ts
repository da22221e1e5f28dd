import * as Flags from '@oclif/core/flags'
import { example, ZkopsCommand } from '../../cli/base-command.ts'
import { TREE, TREE_INPUT_ARG, TREE_PATH, treeExitCode } from '../../cli/flags/tree.ts'
import { SECRETS } from '../../cli/flags/value.ts'
import { openInput } from '../../input/open.ts'
import { treeArguments } from '../../input/tree-arguments.ts'
import type { ValueJson } from '../../render/znode/json.ts'
import { screenValueText, terminalValueText, valueJson } from '../../render/znode/value.ts'
import { openOfflineTree } from '../../znodes/offline.ts'
import { valueAt, withoutSecret } from '../../znodes/value.ts'

export default class SnapshotCat extends ZkopsCommand {
  static override summary = 'Print the value of a znode from a snapshot or data directory.'
  static override description =
    'In a file or pipe, the value is written byte for byte. On a terminal, a compressed value is decompressed, JSON is indented, control characters are escaped and binary data is shown in hexadecimal. A null value prints only a note on stderr. --at selects the point in time.'
  static override examples = [
    example('Count the bytes of a value in the files of this host.', '/app/config | wc -c'),
    example('Read it from the files of a member, through ssh.', '/app/config -c ssh://zk1 --sudo'),
    example('Decode a value in a directory, as of a zxid.', 'version-2 /zookeeper/config --decode --at 0x188'),
  ]
  static override related = ['snapshot ls', 'snapshot stat', 'snapshot tree', 'snapshot shell', 'snapshot show']
  static override archiveInputs = ['place', '--config', '--log-dir']
  static override args = { place: TREE_INPUT_ARG, path: TREE_PATH }
  static override flags = {
    decode: Flags.boolean({ summary: 'Detect and decode the format of the value.' }),
    ...SECRETS,
    ...TREE,
  }

  async run(): Promise<ValueJson> {
    const { args, flags } = await this.parse(SnapshotCat)
    const { location, path } = await treeArguments(args, this.input(flags))
    const input = await openInput({ ...this.input(flags), location }, 'tree')
    const source = await openOfflineTree({ ...input, focus: { path, children: false } })
    const storedValue = await valueAt(source, path, flags.decode)
    const value = flags['show-secrets'] ? storedValue : withoutSecret(storedValue)
    if (this.stdoutTerminal.isTTY) this.print(screenValueText(value, this.stdoutTerminal.style))
    else if (flags.decode) this.print(terminalValueText(value))
    else if (value.bytes === null) this.note('The value is null.')
    else if (!this.jsonEnabled()) this.output.write(value.bytes)
    if (!this.jsonEnabled()) this.reportAfterOutput(source.findings)
    process.exitCode = treeExitCode(source.findings)
    return valueJson(value, source)
  }
}
