/*
 * Collects the traces of the previous run of a server that has started in the period: a heap dump, and the record of its
 * pod, container or host. None costs a round trip unless the server is known to have run before.
 */

import { posix } from 'node:path'
import type { TargetServer } from '../../../config/inventory/target.ts'
import type { Survey } from '../../../hosts/survey/model.ts'
import { runWithin } from '../../../net/platform/ask.ts'
import { containerOf } from '../../../net/platform/container.ts'
import { newPodRecord, type RestartRecord, readRestartRecord } from '../../../net/platform/restart-record.ts'
import type { Section } from '../../../net/remote/frame.ts'
import { absolutePaths, escapeGlob, logsIn } from './log-patterns.ts'
import type { LogRequest, RawLogs } from './read-logs.ts'
import type { CollectedHeapDump } from './result.ts'

const DUMP_PATH_FLAG = '-XX:HeapDumpPath='
const DEFAULT_DUMP_NAME = 'java_pid*.hprof'
/** UID SIZE MODIFIED PATH. */
const DUMP_HEADER = /^(\d+) (\d+) (\d{1,11}) (.*)/
/** The start of a process and the times of files are known only in whole seconds. */
const ROUNDING_MS = 2000
/** A server that starts within this time of its host was started by the boot. */
const BOOT_MS = 10 * 60_000

const sinceOnHost = ({ clock }: Survey, sinceMs: number): number => sinceMs + (clock?.minMs ?? 0)

/** The start of the server's process by the clock of its host, if that was in the period. */
function startInPeriod(survey: Survey, sinceMs: number): number | undefined {
  const startedAtMs = survey.process?.startedAtMs ?? 0
  return startedAtMs > sinceOnHost(survey, sinceMs) ? startedAtMs : undefined
}

/** The sources of templates/exec/logs.sh for the places at which this JVM would write a heap dump. */
export function heapDumpSources(survey: Survey, sinceMs: number): readonly string[] {
  const { flags, process } = survey
  if (startInPeriod(survey, sinceMs) === undefined || !flags.includes('-XX:+HeapDumpOnOutOfMemoryError')) return []
  const configuredPath = flags.findLast((flag) => flag.startsWith(DUMP_PATH_FLAG))?.slice(DUMP_PATH_FLAG.length)
  // The path is that of the dump or of its directory, and newer JVMs replace %p by the process id.
  return absolutePaths(configuredPath || '.', process?.cwd)
    .map((path) => escapeGlob(posix.resolve(path)).replaceAll('%p', '*'))
    .flatMap((pattern) => [pattern, ...logsIn(pattern, [DEFAULT_DUMP_NAME])])
    .map((pattern) => `dump:${pattern}`)
}

/** The latest dump that the server's user has written in the period, before the present process began. */
export function latestHeapDump(
  sections: readonly Pick<Section, 'kind' | 'detail'>[],
  survey: Survey,
  sinceMs: number,
): CollectedHeapDump | undefined {
  const dumps = sections.flatMap(({ kind, detail }) => {
    const [, uid, bytes, modified, path] = (kind === 'dump' && DUMP_HEADER.exec(detail)) || []
    const isOwn = path !== undefined && Number(uid) === survey.process?.uid
    return isOwn ? [{ path, bytes: Number(bytes), writtenMs: 1000 * Number(modified) }] : []
  })
  const latestMs = (startInPeriod(survey, sinceMs) ?? 0) + ROUNDING_MS
  const [dump] = dumps
    .filter(({ writtenMs }) => writtenMs >= sinceOnHost(survey, sinceMs) && writtenMs <= latestMs)
    .sort((a, b) => b.writtenMs - a.writtenMs)
  return dump && { path: dump.path, bytes: dump.bytes, writtenAt: new Date(dump.writtenMs).toISOString() }
}

const hasDataBefore = ({ directories }: Survey, timeMs: number): boolean =>
  directories.some(({ dataFiles = [] }) => dataFiles.some(({ modifiedMs }) => modifiedMs < timeMs - ROUNDING_MS))

/** Undefined unless the server has run before its start in the period. Throws `interrupted`. */
export async function restartRecordOf(
  server: TargetServer,
  survey: Survey,
  { logs, problems }: RawLogs,
  request: LogRequest,
): Promise<RestartRecord | undefined> {
  const startedAtMs = startInPeriod(survey, request.sinceMs)
  if (startedAtMs === undefined) return undefined
  const container = containerOf(server)
  if (container === undefined) return bootRecord(server, survey, startedAtMs)

  const wasRead = (name: string): boolean => logs.some((log) => log.name === name)
  const hasPreviousLog = wasRead('container.previous.log')
  const hasRunBefore = hasPreviousLog || hasDataBefore(survey, startedAtMs)

  // Kubernetes lacks a previous log exactly if the status of the pod has no earlier termination.
  const lacksPreviousLog = !hasPreviousLog && wasRead('container.log') && problems.length === 0
  if (container.platform === 'kubernetes' && lacksPreviousLog) return hasRunBefore ? newPodRecord(container) : undefined

  // A server without writes may have no older file, but the platform has recorded the end of its run.
  const record = await readRestartRecord(container, runWithin(request))
  return hasRunBefore || record.endedAt !== undefined ? record : undefined
}

function bootRecord({ host }: TargetServer, survey: Survey, startedAtMs: number): RestartRecord | undefined {
  const bootedAtMs = survey.process?.bootedAtMs ?? 0
  if (startedAtMs - bootedAtMs > BOOT_MS || !hasDataBefore(survey, bootedAtMs)) return undefined
  const remedy = `If ${host} keeps its journal, the end of "journalctl -b -1" there may show why.`
  return { kind: 'unrecorded', reason: 'its host had just booted', remedy }
}
