import { withConnection } from '../../change/znodes/connection.ts'
import { example, ZkopsCommand } from '../../cli/base-command.ts'
import { treeEnsemble } from '../../cli/default-input.ts'
import { ExitCode } from '../../cli/exit-codes.ts'
import { IDENTITY, REPO } from '../../cli/flags/backup.ts'
import { fileFlag } from '../../cli/flags/common.ts'
import { LIVE, liveContext, liveOptions, RATE } from '../../cli/flags/live.ts'
import { treeExitCode } from '../../cli/flags/tree.ts'
import { SECRETS } from '../../cli/flags/value.ts'
import { FROM, ZNODE_PATH } from '../../cli/flags/znode-change.ts'
import { openInput } from '../../input/open.ts'
import { type ExportResult, exportLive, exportOffline } from '../../operations/znode/export.ts'
import { exportText } from '../../render/znode/change.ts'
import { ZkopsError } from '../../support/errors.ts'
import { checkNewFile } from '../../znodes/stream/export-write.ts'

export default class ZnodeExport extends ZkopsCommand {
  static override summary = 'Export a subtree with its values and ACLs to a file.'
  static override description = [
    'Write a subtree as JSON Lines for "zkops znode import" and "zkops znode diff". The file keeps binary data, null data and ACLs, and has mode 0600. Known secrets are redacted unless you pass --show-secrets.',
    'A znode that may not be read fails the export (exit 3). If the server masks digest hashes, the file lacks those ACL entries (exit 1).',
    'A running ensemble is read znode by znode, so concurrent changes may be partly included. For an exact point in time, read a data directory with --from and --at.',
    'Quotas are not exported with a subtree, and an export of / omits /zookeeper, which holds them.',
  ].join('\n\n')
  static override examples = [
    example('Export a subtree of the running ensemble.', '/app --output today.jsonl'),
    example('Export it through one address, compressed.', '/app --output today.jsonl.gz -c zk1'),
    example(
      'Export a subtree of a data directory as it was at a zxid.',
      '/app --from version-2 --at 0x190 --output earlier.jsonl',
    ),
  ]
  static override related = ['znode import', 'znode diff', 'snapshot dump']
  static override archiveInputs = ['--from', '--log-dir']
  static override args = { znode: ZNODE_PATH }
  static override flags = {
    output: fileFlag({
      char: 'o',
      summary:
        'New file to write, compressed if its name ends in .gz, or - (default: standard output, unless it is a terminal).',
    }),
    ...SECRETS,
    ...RATE,
    ...FROM,
    's3-endpoint': REPO['s3-endpoint'],
    ...IDENTITY,
    ...LIVE,
  }

  protected override exitsOnClosedPipe = true

  async run(): Promise<ExportResult> {
    const { args, flags } = await this.parse(ZnodeExport)
    const { signal, progress } = this
    const { output = '-', member } = flags
    if (flags.output === undefined && (this.stdoutTerminal.isTTY || this.jsonEnabled())) {
      throw new ZkopsError('usage', 'missing --output', { missing: 'argument' })
    }
    const from = member === undefined ? flags.from : `server ${member}`
    if (output === '-' && this.jsonEnabled()) throw new ZkopsError('usage', '--json cannot be combined with --output -')
    const hasOfflineFlag = flags.at !== undefined || flags['log-dir'] !== undefined
    if (from === undefined && hasOfflineFlag) {
      throw new ZkopsError('usage', '--at and --log-dir require --from: a running ensemble has only its current state')
    }
    if (output !== '-') await checkNewFile(output)

    const write = (chunk: Uint8Array) => this.output.write(chunk)
    const options = { path: args.znode, output, write, showSecrets: flags['show-secrets'], progress }
    let result: ExportResult
    if (from === undefined) {
      const context = { ...liveContext(signal), readOnly: true }
      result = await withConnection(await this.target(flags), context, (live) => exportLive(live, flags.rate, options))
    } else {
      const source = { config: undefined, location: flags.from, live: treeEnsemble(liveOptions(flags), this.targets) }
      const input = await openInput({ ...this.input(flags), ...source }, 'tree')
      result = await exportOffline(input, from, options)
    }

    if (output === '-') this.reportAfterOutput(result.findings)
    else this.present(result, exportText)
    const lacksAclEntries = result.findings.some(({ code }) => code === 'znode.masked-acl')
    process.exitCode = lacksAclEntries ? ExitCode.Findings : treeExitCode(result.findings)
    return result
  }
}
