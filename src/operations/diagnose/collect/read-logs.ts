/*
 * Fetches a member's logs: files and the journal with templates/exec/logs.sh, and a container's output from outside.
 * The script prints these sections:
 *
 *   file LIMIT MODIFIED PATH, journal LIMIT UNIT    the last LIMIT bytes follow
 *   denied PATH, packed PATH, omitted PATH          a file that was not read
 *   empty UNIT, closed DIRECTORY                    a journal without visible entries; a directory that cannot be listed
 *   access UID MODE MODIFIED FREE_KIB PATH          a file that a server would append to
 *   exists SOURCE                                   a log that has content, perhaps only from before the period
 */

import { posix } from 'node:path'
import type { TargetServer } from '../../../config/inventory/target.ts'
import type { Survey } from '../../../ensemble/survey/model.ts'
import { containerOf } from '../../../net/platform/container.ts'
import { containerLogs } from '../../../net/platform/container-logs.ts'
import { capture, type Limits } from '../../../net/remote/capture.ts'
import type { Section } from '../../../net/remote/frame.ts'
import { lastLines } from '../../../net/remote/run.ts'
import { packagedScript, runScript } from '../../../net/remote/script.ts'
import { cutOffProblem, deniedProblem, outputKind, readProblem } from './failures.ts'
import { certainSources, logSources, NOT_SERVER_LOGS } from './log-sources.ts'
import { ownRecords } from './own-records.ts'
import type { CollectionProblem } from './problems.ts'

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
  /** Whether a log exists, even if it has nothing from the period. */
  readonly isFound: boolean
}

export interface LogRequest extends Limits {
  /** The start of the period, according to this machine's clock. */
  readonly sinceMs: number
  /** The size limit for one log. The total limit for a member's files is twice this value. */
  readonly logBytes: number
}

export const NO_LOGS: RawLogs = { logs: [], problems: [], isFound: false }

export const CONTAINER = 'container'
/** The search includes home directories, which are rarely readable and rarely contain the logs. */
const HOME = /^\/(?:root|home\/[^/]+)$/
/** The default log file name. An empty or old file has no content by which it could be recognized. */
const STOCK_NAME = /\/zookeeper(?:-[^/]+-server-[^/]+)?\.log$/
/** A pod that never restarted has no previous log. The error of `exec` explains a container that has never run. */
const NO_CONTAINER = /not found|no such container|is waiting to start|does not have a host assigned/i
/** journalctl prints the second message if no unit matches a pattern. */
export const NO_JOURNAL = /No journal files were found|filter for units: No data available/
export const JOURNAL_DENIED = /insufficient permissions|not seeing messages from other users|permission denied/i
export const UNREAD: Readonly<Record<string, (path: string) => CollectionProblem>> = {
  denied: deniedProblem,
  packed: (path) => ({ kind: 'other', message: `cannot read ${path}: the member has no program to decompress it` }),
  omitted: (path) => ({ kind: 'log-limit', message: `${path} and older logs were not read: the limit is 40 files` }),
}

/** `survey` is undefined if `exec` failed, as it does for a container that is not running. */
export async function readLogs(
  server: TargetServer,
  survey: Survey | undefined,
  request: LogRequest,
): Promise<RawLogs> {
  const isUp = survey?.state === 'running'
  const container = (server.logs?.includes(CONTAINER) ?? true) ? containerOf(server) : undefined
  const sinceSeconds = Math.max(1, Math.ceil((Date.now() - request.sinceMs) / 1000))
  const onHost = survey === undefined ? [] : [readOnHost(server, survey, request)]
  const periodSeconds = isUp ? sinceSeconds : undefined
  const commands = container ? containerLogs(container, periodSeconds) : []
  const parts = await Promise.all([...onHost, ...commands.map((command) => readContainerLog(command, survey, request))])

  // Between the starts of a crash loop, kubectl prints the same log with and without --previous.
  const logs = parts
    .flatMap((part) => part.logs)
    .filter((log, i, all) => log.name !== 'container.log' || log.text !== all[i - 1]?.text)
  // The search also covers paths that this server does not use. Skip their problems if it is up and has a current log.
  const isFound = parts.some((part) => part.isFound)
  const isNeeded = !isUp || logs.length === 0 || server.logs != null
  const reported = parts.flatMap(({ problems, hidden = [] }) => (isNeeded ? [...problems, ...hidden] : problems))
  const distinct = new Map(reported.map((problem) => [problem.message, problem]))
  return { logs, problems: [...distinct.values()], isFound }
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
  const sources = server.logs?.filter((source) => source !== CONTAINER) ?? logSources(survey)
  if (sources.length === 0) return NO_LOGS
  const since = Math.max(0, Math.floor((request.sinceMs + (survey.clock?.minMs ?? 0)) / 1000))
  const latest = survey.state === 'running' ? 'no' : 'yes'
  const args = [String(since), latest, String(request.logBytes), NOT_SERVER_LOGS, ...sources]
  const options = { ...request, args, maxBytes: 6 * request.logBytes, name: 'exec' }
  const { sections, failure } = await runScript(server, packagedScript('logs'), options)

  const certain = certainSources(survey)
  const read = sections
    .flatMap(logOf)
    .map((log) => (certain.has(log.source) ? log : { ...log, text: ownRecords(log.text) }))
  const logs = read.filter(({ text }) => text !== '')
  const wasRead = (source: string): boolean => read.some((log) => log.source.replace(/^journalctl -u /, '') === source)
  const isOwn = (path: string): boolean =>
    wasRead(path) ? logs.some(({ source }) => source === path) : certain.has(path) || STOCK_NAME.test(path)

  const unread = sections.flatMap(({ kind, detail }) => (Object.hasOwn(UNREAD, kind) ? UNREAD[kind]!(detail) : []))
  const failed = sections.flatMap((section) =>
    logOf(section).flatMap(({ source }) =>
      section.error ? readProblem(`all of ${source}`, lastLines(section.error)) : [],
    ),
  )
  const cutShort = failure === undefined ? [] : [cutOffProblem(failure)]
  return {
    logs,
    problems: [...unread, ...failed, ...cutShort, ...unwritableLogs(sections, survey, isOwn)],
    hidden: sections.flatMap(hiddenSource),
    isFound: logs.length > 0 || sections.some(({ kind, detail }) => kind === 'exists' && !wasRead(detail)),
  }
}

/** Explains why a source that appears empty may have content. */
function hiddenSource({ kind, detail, error = '' }: Section): readonly CollectionProblem[] {
  if (kind === 'closed') return HOME.test(detail) ? [] : [deniedProblem(detail)]
  if (kind !== 'empty' || error === '') return []
  const source = `the journal of ${detail}`
  if (JOURNAL_DENIED.test(error)) return [deniedProblem(source)]
  return NO_JOURNAL.test(error) ? [] : [readProblem(source, lastLines(error))]
}

function logOf({ kind, detail, body }: Section): readonly RawLog[] {
  const [, limit, modified, path] = /^(\d+) (?:(\d{1,11}) )?(.*)/.exec(detail) ?? []
  if (path === undefined) return []
  if (kind === 'journal') return [rawLog(`journalctl -u ${path}`, 'journal.log', body, Number(limit), undefined)]
  const name = posix.basename(path).replace(/\.(?:gz|bz2|xz|zst|zip)$/, '')
  return kind === 'file' ? [rawLog(path, name, body, Number(limit), 1000 * Number(modified))] : []
}

/** The first line of a truncated log is dropped: without its start, a password in it would not be recognized. */
function rawLog(source: string, name: string, text: string, limit: number, modifiedMs: number | undefined): RawLog {
  const isTruncated = text.length >= limit
  return { source, name, text: isTruncated ? text.replace(/^[^\n]*\n?/, '') : text, isTruncated, modifiedMs }
}

const FULL_KIB = 64
const WRITABLE_BY_GROUP_OR_OTHERS = 0o022
const ACCESS = /^(\d+) (\d+) (\d+) (\d+) (.*)/

/** Logs that the server cannot write lack evidence. `isOwn` returns whether a file is a log of the server. */
function unwritableLogs(
  sections: readonly Section[],
  survey: Survey,
  isOwn: (path: string) => boolean,
): readonly CollectionProblem[] {
  const { process, launchers } = survey
  const user = process?.uid ?? survey.user?.uid ?? 0
  return sections.flatMap(({ kind, detail }): CollectionProblem[] => {
    const [, uid, mode, modified, free, path] = (kind === 'access' && ACCESS.exec(detail)) || []
    if (path === undefined || !isOwn(path)) return []
    if (Number(free) < FULL_KIB) {
      return [
        {
          kind: 'log-disk-full',
          message: `the disk of ${posix.dirname(path)} is full, so the server cannot write its log`,
        },
      ]
    }

    const isShared = (Number.parseInt(mode!, 8) & WRITABLE_BY_GROUP_OR_OTHERS) !== 0
    // A supervisor that runs as root may write the file on behalf of the server.
    const isWritten =
      1000 * Number(modified) >= (process?.startedAtMs ?? Number.POSITIVE_INFINITY) ||
      launchers.some(({ content }) => content.includes(`:${path}`))
    const mayWrite = user === 0 || Number(uid) === user || isShared
    if (mayWrite || isWritten) return []
    return [
      {
        kind: 'log-owner',
        message: `${path} belongs to the user id ${uid}, so the server (user id ${user}) cannot write to it`,
      },
    ]
  })
}
