/* Prints and follows the server logs of an ensemble. */

import { setTimeout as sleep } from 'node:timers/promises'
import type { TargetHosts } from '../../../config/inventory/target.ts'
import { redactLog } from '../../../config/redact-log.ts'
import { addressOfServer } from '../../../ensemble/all-hosts.ts'
import { isLocalHost } from '../../../hosts/member-host.ts'
import { containerOf } from '../../../net/platform/container.ts'
import { scriptTimeoutMs } from '../../../net/remote/time-limit.ts'
import { ZkopsError } from '../../../support/errors.ts'
import { limitHeapGrowth } from '../../../support/heap-growth.ts'
import { quoted } from '../../../support/shell-words.ts'
import { canCollect, rejectDuplicateServer, type SurveyedMember, secretsOf, surveyMember } from '../collect/member.ts'
import type { Batches, ServerLine } from './lines.ts'
import { type MemberLog, memberLog, type Selection } from './member-log.ts'
import { mergeByTime } from './merge.ts'

export interface LogsOptions extends Selection {
  readonly target: TargetHosts
  /** Empty for all members that the target reaches. */
  readonly ids: readonly number[]
  readonly signal: AbortSignal
  readonly onLines: (lines: readonly ServerLine[]) => void
  /** Reports what cannot be read. The other logs continue. */
  readonly onProblem: (text: string) => void
  /** Reports a source that is denied, if the member's log was read from another. */
  readonly onNote: (text: string) => void
  /** Called after the past lines, if lines of probes were left out. */
  readonly onOmitted: (count: number) => void
  /** Called once for each member, before the lines. */
  readonly onSources: (id: number, names: readonly string[]) => void
}

const POLL_MS = 1000
/** From this number of lines on, memory matters more than speed. */
const MANY_LINES = 10_000

/** With `follow`, this runs until the signal fires. Throws `usage.*`, `input.*` and `server.*`. */
export async function streamLogs(options: LogsOptions): Promise<void> {
  const members = await surveyMembers(options)
  const secrets = members.flatMap(secretsOf)
  const problemReporter =
    (id: number) =>
    (text: string): void =>
      options.onProblem(`server ${id}: ${redactLog(text, secrets)}`)

  const openings: Promise<[number, MemberLog]>[] = []
  for (const member of members) {
    const { server, survey, problem, hasAccess } = member
    // A stopped container has no survey, but its log can still be read from the platform.
    const isReadable = hasAccess && (survey !== undefined || containerOf(server) !== undefined)
    if (isReadable) {
      const opening = memberLog(member, { ...options, secrets, onProblem: problemReporter(server.id) })
      openings.push(opening.then((log) => [server.id, log]))
    } else {
      problemReporter(server.id)(problem?.message ?? 'the host was not reached')
    }
  }
  const logs = new Map(await Promise.all(openings))
  if (logs.size === 0) throw new ZkopsError('server.refused', 'cannot reach the host of any member')

  const reportDenials = (id: number, log: MemberLog): void => {
    for (const { message, isSecondary } of log.takeDenials()) {
      if (isSecondary) options.onNote(`server ${id}: ${redactLog(message, secrets)}`)
      else problemReporter(id)(message)
    }
  }

  const pastLines = mergeByTime([...logs.values()].map((log) => log.past()))
  // The merge has read from every source before its first lines, so the sources are known then.
  const firstLines = await pastLines.next()
  for (const [id, log] of logs) reportDenials(id, log)
  announceSources(logs, options, problemReporter)
  if (!firstLines.done) options.onLines(firstLines.value)
  const print = createLinePrinter(options)
  await print(pastLines)
  for (const [id, log] of logs) reportDenials(id, log)
  const omittedCount = [...logs.values()].reduce((sum, log) => sum + log.omittedCount(), 0)
  if (omittedCount > 0) options.onOmitted(omittedCount)
  if (!options.follow) return

  // Each member is polled on its own, so that a host that hangs does not hold back the others.
  const followLog = async ([id, log]: [number, MemberLog]): Promise<never> => {
    for (;;) {
      await sleep(POLL_MS, undefined, { signal: options.signal })
      await print(log.added())
      reportDenials(id, log)
    }
  }
  await Promise.all([...logs].map(followLog))
}

/** Throws `input.unreadable` if no member has a log, unless one may still appear. */
function announceSources(
  logs: ReadonlyMap<number, MemberLog>,
  { follow, onSources }: LogsOptions,
  problemReporter: (id: number) => (text: string) => void,
): void {
  if (!follow && [...logs.values()].every((log) => log.sourceNames().length === 0)) {
    throw new ZkopsError('input.unreadable', 'no readable server log was found', {
      hint: 'If the log is in an unusual place, set "logs" in zkops.yaml (zkops help collect).',
    })
  }
  for (const [id, log] of logs) {
    const names = log.sourceNames()
    if (names.length === 0) problemReporter(id)('no log was found')
    else onSources(id, names)
  }
}

/** The returned function passes lines on, and limits the growth of the heap once there have been many. */
function createLinePrinter(options: LogsOptions): (batches: Batches) => Promise<void> {
  let lineCount = 0
  return async (batches) => {
    for await (const lines of batches) {
      if (lineCount < MANY_LINES) {
        lineCount += lines.length
        if (lineCount >= MANY_LINES) limitHeapGrowth()
      }
      options.onLines(lines)
    }
  }
}

/** Selects the requested members and surveys their hosts. Throws `usage` for an unknown id or without host access. */
async function surveyMembers({ target, ids, signal }: LogsOptions): Promise<readonly SurveyedMember[]> {
  const { servers, source, connect } = target
  const unknownId = ids.find((id) => !servers.some((server) => server.id === id))
  if (unknownId !== undefined && servers.length > 0) {
    throw new ZkopsError(
      'usage',
      `the ensemble has no server ${unknownId}: its ids are ${servers.map(({ id }) => id).join(', ')}`,
    )
  }

  // If the target is one member's host, the default is that member and those of its peers that have `exec`.
  const defaultServers =
    source.kind === 'host' && source.ownId !== undefined
      ? servers.filter(({ id, exec }) => id === source.ownId || exec !== null)
      : servers
  const selectedServers = ids.length === 0 ? defaultServers : servers.filter(({ id }) => ids.includes(id))
  if (!selectedServers.some(canCollect)) {
    const host = selectedServers[0]?.host ?? connect?.[0]?.host ?? 'HOST'
    const port = selectedServers[0]?.ports.client ?? connect?.[0]?.port
    const address = addressOfServer(isLocalHost(host) ? 'localhost' : host, port)
    throw new ZkopsError(
      'usage',
      'cannot read logs through a client port: they need the host, container or pod of a server',
      {
        hint: `Run: zkops logs ${ids.map((id) => `${id} `).join('')}--connect ${quoted(address)}`,
      },
    )
  }

  const members = await Promise.all(
    selectedServers.map((server) => surveyMember(server, { timeoutMs: scriptTimeoutMs(), signal })),
  )
  return members.map((member) => rejectDuplicateServer(member, members))
}
