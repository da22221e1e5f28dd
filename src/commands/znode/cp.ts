import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import { parseAcl } from '../../change/znodes/parse-acl.ts'
import { example } from '../../cli/base-command.ts'
import { liveContext, liveOptions, optionsAt } from '../../cli/flags/live.ts'
import { SECRETS } from '../../cli/flags/value.ts'
import { acceptForChange, onConflict, ZNODE_CHANGE } from '../../cli/flags/znode-change.ts'
import { ZnodeChangeCommand, type ZnodeChangeResult } from '../../cli/znode-change-command.ts'
import { withCopy } from '../../operations/znode/copy/copy.ts'
import { type Location, parseLocations } from '../../operations/znode/copy/locations.ts'

export default class ZnodeCp extends ZnodeChangeCommand {
  static override summary = 'Copy znodes within or between ensembles, or from and to files.'
  static override description = [
    'Copy a znode with its descendants. /PATH is a znode, and HOST:PORT/PATH or ENSEMBLE:/PATH is one of another ensemble. A relative path or file:PATH is local. A znode with children is stored as a directory, with its value in zknode.data.',
    'Nothing is deleted, and "zkops znode undo" reverts the changes to znodes. Refused (exit 5) if a file exceeds jute.maxbuffer, or a local target exists.',
  ].join('\n\n')
  static override examples = [
    example('Preview a copy within the ensemble.', '/app /app-copy --dry-run'),
    example('Download a subtree to a directory, through one address.', '/app app-files -c zk1 --execute'),
    example('Preview uploading a directory, such as a Solr configset.', 'configset /configs/books --dry-run'),
  ]
  static override related = ['znode export', 'znode import', 'znode diff', 'znode undo']
  static override args = {
    source: Args.string({ description: 'znode, file or directory', required: true }),
    target: Args.string({ description: 'path of the copy, or of its parent if it ends with "/"', required: true }),
  }
  static override flags = {
    acl: Flags.string({
      summary:
        'ACL of the znodes that an upload creates, as scheme:id:perms entries separated by commas (default: that of a protected parent, or else open).',
      helpValue: '<acl>',
    }),
    'on-conflict': onConflict({ default: 'overwrite' }),
    ...SECRETS,
    ...acceptForChange('masked-acl', 'sequence-counter', 'data-version'),
    ...ZNODE_CHANGE,
  }

  async run(): Promise<ZnodeChangeResult> {
    const { args, flags } = await this.parse(ZnodeCp)
    const locations = parseLocations(args.source, args.target)
    this.needsNamedServer = locations.target.ensemble !== null
    const ensembleOf = ({ ensemble }: Location) => this.targets.lazy(optionsAt(ensemble ?? 'live', liveOptions(flags)))
    const options = {
      ...this.changeOptions(flags),
      ...locations,
      typed: args,
      newAcl: flags.acl === undefined ? undefined : parseAcl(flags.acl),
      onConflict: flags['on-conflict'],
      showSecrets: flags['show-secrets'],
      ensembles: { source: ensembleOf(locations.source), target: ensembleOf(locations.target) },
      context: liveContext(this.signal),
    }
    return withCopy(options, (prepared) => this.applyPrepared(prepared, flags))
  }
}
