import { type LogHistoryOptions, logHistory } from '../../../src/datadir/history/log-history.ts'
import type { HistoryWindow } from '../../../src/datadir/history/read-history.ts'
import { logSession } from '../../../src/operations/log/session.ts'
import { listSessions } from '../../../src/operations/log/session-list.ts'
import { jsonText } from '../../../src/render/common/json.ts'
import { historyDocument } from '../../../src/render/log/history-json.ts'
import { sessionDocument } from '../../../src/render/log/session-json.ts'
import { sessionsJson } from '../../../src/render/log/session-list.ts'
import type { Finding } from '../../../src/support/finding.ts'
import { noProgress } from '../../../src/support/progress.ts'

export type Json = Record<string, unknown>

const readOptions = (logPaths: readonly string[]) => ({
  logPaths,
  juteMaxbuffer: 1_048_575,
  signal: new AbortController().signal,
  progress: noProgress,
})

export interface History extends Json {
  readonly events: readonly Json[]
  readonly findings: readonly Finding[]
  /** False if the command would exit with 3. */
  readonly readable: boolean
}

/** Runs `log history --json` in this process and parses the output. */
export async function history(
  path: string,
  logPaths: readonly string[],
  options: Partial<LogHistoryOptions> = {},
): Promise<History> {
  const all: LogHistoryOptions = {
    ...readOptions(logPaths),
    path,
    recursive: false,
    window: {},
    audit: [],
    data: true,
    decode: false,
    ...options,
  }
  const document = historyDocument(path, all.recursive, all)
  let readable = true
  for await (const part of logHistory(all)) {
    if (part.kind === 'events') document.events(part)
    else document.end(part)
    if (part.kind === 'end') readable &&= part.readable
    if (part.kind === 'done') return { ...JSON.parse(jsonText(document.result(part))), readable }
  }
  throw new Error('the history ended without a result')
}

/** Runs `log session ID --json` in this process. */
export async function sessionLife(id: string, logPaths: readonly string[], window: HistoryWindow = {}): Promise<Json> {
  const document = sessionDocument({ data: true })
  for await (const part of logSession({ ...readOptions(logPaths), session: BigInt(id), window })) {
    if (part.kind === 'records') document.records(part)
    else document.end(part)
  }
  return JSON.parse(jsonText(document.result())) as Json
}

/** Runs `log session --list --json` in this process. */
export async function sessionList(
  logPaths: readonly string[],
  window: HistoryWindow = {},
): Promise<{ readonly sessions: readonly Json[]; readonly findings: readonly Finding[] }> {
  const list = await listSessions(readOptions(logPaths), window, Number.POSITIVE_INFINITY)
  return JSON.parse(jsonText(sessionsJson(list)))
}
