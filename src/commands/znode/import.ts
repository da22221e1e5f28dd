import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import { withConnection } from '../../change/znodes/connection.ts'
import { example } from '../../cli/base-command.ts'
import { liveContext } from '../../cli/flags/live.ts'
import { acceptForChange, onConflict, parseWritablePath, ZNODE_CHANGE } from '../../cli/flags/znode-change.ts'
import { ZnodeChangeCommand, type ZnodeChangeResult } from '../../cli/znode-change-command.ts'
import { planImport } from '../../operations/znode/import.ts'
import { openExport } from '../../znodes/stream/export-read.ts'

export default class ZnodeImport extends ZnodeChangeCommand {
  static override summary = 'Import an exported subtree into a running ensemble.'
  static override description = [
    'Create the znodes of a file from "zkops znode export", with their values and ACLs. The whole file is validated first (exit 3). Ephemeral znodes and redacted values are never imported. Nothing is deleted: for an exact copy, run "zkops znode rm --recursive" first.',
    'A znode that exists with another value or ACL is a conflict, and the import is refused (exit 5) unless you pass --on-conflict. If interrupted, run the same command again. "zkops znode undo" reverts the import.',
  ].join('\n\n')
  static override examples = [
    example(
      'Preview replacing the current values with the exported ones.',
      'app.jsonl --on-conflict overwrite --dry-run',
    ),
    example('Copy the subtree to another path, through one address.', 'app.jsonl --to /copy -c zk1 --execute'),
  ]
  static override related = ['znode export', 'znode diff', 'znode restore', 'znode undo']
  static override archiveInputs = ['file']
  static override args = { file: Args.string({ description: 'export file, or - for standard input', required: true }) }
  static override flags = {
    to: Flags.string({
      summary: 'Path that the root of the export gets (default: its exported path).',
      helpValue: '<path>',
      parse: parseWritablePath,
    }),
    'on-conflict': onConflict({ default: 'refuse' }),
    ...acceptForChange('edited', 'redacted', 'masked-acl', 'znode-type', 'sequence-counter', 'data-version'),
    ...ZNODE_CHANGE,
  }

  async run(): Promise<ZnodeChangeResult> {
    const { args, flags } = await this.parse(ZnodeImport)
    const file = await openExport(args.file, { edited: flags.accept?.includes('edited') === true, signal: this.signal })
    try {
      const options = { ...this.changeOptions(flags), file, to: flags.to, onConflict: flags['on-conflict'] }
      return await withConnection(await this.target(flags), liveContext(this.signal), async (connection) =>
        this.applyPrepared(await planImport(connection, options), flags),
      )
    } finally {
      file.close()
    }
  }
}
