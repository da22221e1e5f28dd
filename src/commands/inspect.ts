import { KINDS } from '../apps/detect.ts'
import { example } from '../cli/base-command.ts'
import { HISTORY, INSPECT, WATCHES } from '../cli/flags/inspect.ts'
import { InspectCommand } from '../cli/inspect-command.ts'
import { type Inspection, withList } from '../operations/inspect/inspect.ts'
import { type ApplicationSummary, inspectAll } from '../operations/inspect/overview.ts'
import { OVERVIEW_VIEW } from '../render/inspect/overview.ts'
import { didYouMean } from '../support/did-you-mean.ts'
import { isCode, ZkopsError } from '../support/errors.ts'

export interface OverviewResult extends Inspection {
  readonly applications: readonly ApplicationSummary[]
}

export default class Inspect extends InspectCommand {
  static override summary = 'Detect the applications that use a tree, and their problems.'
  static override description =
    'Recognize Solr, ClickHouse, Pulsar, BookKeeper, Patroni, Kafka, HBase, HDFS, YARN, locks, elections, queues and services by their znodes, at any depth, and show their size and problems. Each has a subcommand with the details. Anything that is only detected is shown as "not checked".\n\nWith DIR, the tree is rebuilt from files at --at, and --history shows the events of all applications in one timeline. Without DIR, every znode of the running ensemble is read; --root limits that to a subtree.\n\nRead-only. Exits with 1 on a warning or an error, and with 3 if a znode is unreadable. See "zkops help applications".'
  static override examples = [
    example('Find what uses the ensemble of this host.'),
    example('Search one subtree through one address, as JSON.', '-c zk1 --root /kafka --json'),
    example('Read a data directory instead.', 'version-2'),
  ]
  static override related = [...KINDS.map((kind) => `inspect ${kind}`), 'znode du']
  static override flags = { ...HISTORY, ...WATCHES, ...INSPECT }

  async run(): Promise<OverviewResult> {
    const options = await this.parseOptions()
    const result = await inspectAll(options).catch((error) => {
      throw mistypedCommand(options.input.tree?.location, error) ?? error
    })
    return withList('applications', this.show(result, OVERVIEW_VIEW))
  }
}

/** A mistyped or misplaced subcommand is parsed as a directory that does not exist. */
function mistypedCommand(dir: string | undefined, error: unknown): ZkopsError | undefined {
  const kind = dir !== undefined && isCode(error, 'input.missing') ? didYouMean(dir.toLowerCase(), KINDS) : undefined
  if (kind === undefined) return undefined
  return new ZkopsError('usage.unknown-command', `"${dir}" is neither a directory nor a subcommand in this position`, {
    hint: `Did you mean zkops inspect ${kind}?`,
  })
}
