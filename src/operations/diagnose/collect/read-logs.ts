/* Fetches a member's logs: files and journals on its host, and a container's output from outside. */

import type { TargetServer } from '../../../config/inventory/target.ts'
import type { Survey } from '../../../hosts/survey/model.ts'
import { containerOf } from '../../../net/platform/container.ts'
import { containerLogs } from '../../../net/platform/container-logs.ts'
import { capture, type Limits } from '../../../net/remote/capture.ts'
import { packagedScript, runScript } from '../../../net/remote/script.ts'
import { distinctBy } from '../../../support/group.ts'
import { cutOffProblem, outputKind } from './failures.ts'
import { hiddenSource, logOf, rawLog, readErrors, skippedFile } from './log-sections.ts'
import { certainSources } from './log-sources.ts'
import { isOnlyFromSystemd, ownRecords } from './own-records.ts'
import { CONTAINER, type OwnSources, ownSources } from './own-sources.ts'
import { heapDumpSources, latestHeapDump } from './previous-run.ts'
import type { CollectionProblem } from './problems.ts'
import type { CollectedHeapDump } from './result.ts'
import { unwritableLogs } from './unwritable-logs.ts'

export interface RawLog {
  /** The path on the member, or the command that printed it. */
  readonly source: string
  /** The suggested file name for the copy. */
  readonly name: string
  /** One character per byte. */
  readonly text: string
  /** Whether the start is missing because of the size limit. */
  readonly isTruncated: boolean
  /** The time of the last write, according to the member's clock. Undefined for command output. */
  readonly modifiedMs: number | undefined
}

export interface RawLogs {
  readonly logs: readonly RawLog[]
  readonly problems: readonly CollectionProblem[]
  /** Problems with sources that may not contain a log. Omitted if the search found a running server's log. */
  readonly hidden?: readonly CollectionProblem[]
  /** Whether the server has a log, even if it has nothing from the period. */
  readonly isFound: boolean
  readonly heapDump?: CollectedHeapDump | undefined
}

export interface LogRequest extends Limits {
  /** The start of the period, according to this machine's clock. */
  readonly sinceMs: number
  /** The size limit for one log. The total limit for a member's files is twice this value. */
  readonly logBytes: number
}

export const NO_LOGS: RawLogs = { logs: [], problems: [], isFound: false }

/** The limit for the whole output of the script, in multiples of the limit for one log. */
const OUTPUT_LIMIT_FACTOR = 6
/** The default log file name. An empty or old file has no content by which it could be recognized. */
const STOCK_NAME = /\/zookeeper(?:-[^/]+-server-[^/]+)?\.log$/
/** A pod that never restarted has no previous log. The error of `exec` explains a container that has never run. */
const NO_CONTAINER = /not found|no such container|is waiting to start|does not have a host assigned/i

/** `survey` is undefined if `exec` failed, as it does for a container that is not running. */
export async function readLogs(
  server: TargetServer,
  survey: Survey | undefined,
  request: LogRequest,
): Promise<RawLogs> {
  const isUp = survey?.state === 'running'
  const container = loggingContainer(server)
  const sinceSeconds = Math.max(1, Math.ceil((Date.now() - request.sinceMs) / 1000))
  const onHost = survey === undefined ? [] : [readOnHost(server, survey, request)]
  // A server that is down may have failed before the period, so its output is not limited by time.
  const periodSeconds = isUp ? sinceSeconds : undefined
  const commands = container ? containerLogs(container, periodSeconds) : []
  const parts = await Promise.all([...onHost, ...commands.map((command) => readContainerLog(command, survey, request))])

  const logs = withoutRepeatedOutput(parts.flatMap((part) => part.logs))
  const isFound = parts.some((part) => part.isFound)

  // The search also covers paths that this server does not use. Skip their problems if it is up and has a current log.
  const reportsHidden = !isUp || logs.length === 0 || server.logs != null
  const allProblems = parts.flatMap(({ problems, hidden = [] }) =>
    reportsHidden ? [...problems, ...hidden] : problems,
  )
  return { logs, problems: distinctBy(allProblems, ({ message }) => message), isFound, heapDump: parts[0]?.heapDump }
}

/** The container whose output is a log of the server, unless the inventory lists only other sources. */
export function loggingContainer(server: TargetServer): ReturnType<typeof containerOf> {
  const isSelected = server.logs?.includes(CONTAINER) ?? true
  return isSelected ? containerOf(server) : undefined
}

/** Between the starts of a crash loop, kubectl prints the same log with and without --previous. */
function withoutRepeatedOutput(logs: readonly RawLog[]): readonly RawLog[] {
  return logs.filter((log, i) => log.name !== 'container.log' || log.text !== logs[i - 1]?.text)
}

async function readContainerLog(
  { source, name, command }: ReturnType<typeof containerLogs>[number],
  survey: Survey | undefined,
  request: LogRequest,
): Promise<RawLogs> {
  const { text, problem, timedOut } = await capture(command, request, request.logBytes)
  if (problem === undefined) {
    return { logs: [rawLog(source, name, text, request.logBytes, undefined)], problems: [], isFound: true }
  }
  const isExpected = (survey === undefined || source.endsWith('--previous')) && NO_CONTAINER.test(problem)
  if (isExpected) return NO_LOGS
  return { ...NO_LOGS, problems: [{ kind: timedOut ? 'no-answer' : outputKind(problem), message: problem }] }
}

async function readOnHost(server: TargetServer, survey: Survey, request: LogRequest): Promise<RawLogs> {
  const own = await ownSources(server, survey, request)
  if (own.sources.length === 0) return { ...NO_LOGS, problems: own.problems }
  const { sections, failure } = await runLogsScript(server, survey, own, request)

  // A source that was only guessed may be shared with other programs, whose records are removed.
  const serverSources = certainSources(survey)
  const fetchedLogs = sections
    .flatMap(logOf)
    .map((log) => (serverSources.has(log.source) ? log : { ...log, text: ownRecords(log.text) }))
  const logs = fetchedLogs.filter(({ text }) => text !== '')
  const wasRead = (source: string): boolean =>
    fetchedLogs.some((log) => log.source.replace(/^journalctl -u /, '') === source)
  // A file that was read is judged by its content, and any other by its path.
  const isServerLog = (path: string): boolean =>
    wasRead(path) ? logs.some(({ source }) => source === path) : serverSources.has(path) || STOCK_NAME.test(path)

  const skippedFiles = sections.flatMap(skippedFile)
  const readFailures = sections.flatMap(readErrors)
  const scriptFailures = failure === undefined ? [] : [cutOffProblem(failure)]
  const hasUnreadLog = sections.some(({ kind, detail }) => kind === 'exists' && !wasRead(detail))
  return {
    logs,
    problems: [
      ...own.problems,
      ...skippedFiles,
      ...readFailures,
      ...scriptFailures,
      ...unwritableLogs(sections, survey, isServerLog),
    ],
    hidden: sections.flatMap(hiddenSource),
    isFound: logs.some(({ text }) => !isOnlyFromSystemd(text)) || hasUnreadLog,
    heapDump: latestHeapDump(sections, survey, request.sinceMs),
  }
}

function runLogsScript(
  server: TargetServer,
  survey: Survey,
  { sources, excluded }: OwnSources,
  request: LogRequest,
): ReturnType<typeof runScript> {
  const sinceOnMemberMs = request.sinceMs + (survey.clock?.minMs ?? 0)
  const sinceSeconds = Math.max(0, Math.floor(sinceOnMemberMs / 1000))
  const includesLatestLog = survey.state === 'running' ? 'no' : 'yes'
  const allSources = [...sources, ...heapDumpSources(survey, request.sinceMs)]
  const args = [String(sinceSeconds), includesLatestLog, String(request.logBytes), excluded, ...allSources]
  const options = { ...request, args, maxBytes: OUTPUT_LIMIT_FACTOR * request.logBytes, name: 'exec' }
  return runScript(server, packagedScript('logs'), options)
}
