/* The connections and watches of a live ensemble's sessions, as far as its members expose them. */

import type { Sessions } from '../../apps/application.ts'
import type { Report } from '../../apps/report.ts'
import {
  type FromMember,
  flattenConnections,
  type QueryableEnsemble,
  queryEnsemble,
} from '../../ensemble/clients/query-all.ts'
import type { FoundTarget } from '../../ensemble/inventory/target.ts'
import { memberKey } from '../../ensemble/overview.ts'
import { prefixChroot } from '../../ensemble/session.ts'
import { readConnections } from '../../net/observe/connections.ts'
import type { Report as QueryReport } from '../../net/observe/query.ts'
import { readWatches, readWatchSummary } from '../../net/observe/watches.ts'
import { hostText } from '../../support/host-port.ts'

/** Listing more watches than this can stall a server, so it needs --heavy. */
const MAX_WATCHES = 100_000

export interface ClientOptions {
  readonly live: FoundTarget
  readonly heavy: boolean
  readonly signal: AbortSignal
}

/** Collects watches only for `paths`. */
export async function liveSessions(
  options: ClientOptions,
  paths: readonly string[],
  report: Report,
): Promise<Sessions> {
  const ensemble = await queryEnsemble(options.live, options.signal)
  const { chroot } = ensemble.target
  const watchers = new Map(paths.map((path) => [prefixChroot(chroot, path), new Set<bigint>()]))
  const [replies, hasWatches] = await Promise.all([
    ensemble.all(readConnections),
    collectWatches(ensemble, watchers, options.heavy, report),
  ])
  const connections = new Map(
    flattenConnections(replies).map(({ connection }) => [unsigned(connection.session ?? 0n), connection]),
  )
  const hasConnections = checkListed('cons', replies, report)
  return {
    client(session) {
      const connection = connections.get(unsigned(session))
      return connection === undefined ? null : hostText(connection.address, connection.port)
    },
    timeoutMs: (session) => connections.get(unsigned(session))?.timeoutMs ?? null,
    isDisconnected: (session) => ensemble.isComplete && hasConnections && !connections.has(unsigned(session)),
    watchers: (path) => (hasWatches ? (watchers.get(prefixChroot(chroot, path)) ?? new Set()) : null),
  }
}

function unsigned(session: bigint): bigint {
  return BigInt.asUintN(64, session)
}

/** Returns whether every member listed its watches. With a partial list, healthy waiters would look faulty. */
async function collectWatches(
  ensemble: QueryableEnsemble,
  watchers: ReadonlyMap<string, Set<bigint>>,
  heavy: boolean,
  report: Report,
): Promise<boolean> {
  if (!heavy) {
    const counts = await ensemble.all(async (member, options) => ({
      count: member.answer?.metrics.get('watch_count') ?? (await readWatchSummary(member, options)).summary?.watches,
    }))
    const maxCount = Math.max(...counts.map(({ count = 0 }) => count))
    if (maxCount > MAX_WATCHES) {
      const message = `watches were not checked: a member has ${maxCount}, and listing them can stall it`
      report.add('inspect.no-watches', 'info', message, { remedy: 'Pass --heavy to list them anyway.' })
      return false
    }
  }

  const replies = await ensemble.all((member, options) =>
    readWatches(member, options, (path, session) => watchers.get(path)?.add(BigInt.asIntN(64, session))),
  )
  return checkListed('wchp', replies, report)
}

const LISTS = {
  cons: { subject: 'client addresses', code: 'clients.not-told' },
  wchp: { subject: 'watches', code: 'inspect.no-watches' },
} as const

/** Returns whether every member answered `command`, and reports those that did not. */
function checkListed(
  command: keyof typeof LISTS,
  replies: readonly FromMember<QueryReport>[],
  report: Report,
): boolean {
  const { subject, code } = LISTS[command]
  const incomplete = replies.filter(({ unreported }) => unreported.length > 0)
  if (incomplete.length === 0) return true
  const { why, setting } = incomplete[0]!.unreported[0]!
  const members = incomplete.map(({ member }) => memberKey(member)).join(', ')
  const message = `cannot list the ${subject} on ${incomplete.length === 1 ? 'server' : 'servers'} ${members}: ${why}`
  const remedy =
    setting === null
      ? 'Check the members with "zkops ensemble status".'
      : `Enable the AdminServer (admin.enableServer=true), or add ${command} to 4lw.commands.whitelist.`
  report.add(code, 'info', message, { remedy })
  return false
}
