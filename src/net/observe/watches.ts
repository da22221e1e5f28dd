/*
 * Reads the watches of one member: the counts (`watch_summary`, `wchs`), and the full list by path
 * (`watches_by_path`, `wchp`), which can stall a large server.
 *
 *   wchs  =>  2 connections watching 1 paths \n Total watches:2
 *   wchp  =>  /app/lock/n0000000003 \n <tab>0x100004bec300000 …
 *
 * Both report only data and existence watches, not child watches: DataTree.dumpWatches, 3.4 to 3.9.
 */

import { id64From, linesOf, numberFrom } from './fields.ts'
import type { ObservedMember } from './model.ts'
import { type QueryOptions, queryMember, type Report } from './query.ts'

export interface WatchSummary {
  readonly connections: number
  readonly paths: number
  readonly watches: number
}

export interface SummaryReport extends Report {
  readonly summary: WatchSummary | null
}

export async function readWatchSummary(member: ObservedMember, options: QueryOptions): Promise<SummaryReport> {
  const query = { command: 'watch_summary', fourLetterWord: 'wchs' }
  const { answer, unreported } = await queryMember(query, member, options)
  if (answer === null) return { via: null, summary: null, unreported }
  const summary = answer.via === 'admin' ? parseAdminSummary(answer.body) : summaryOfText(answer.ports[0]!.text)
  if (summary !== null) return { via: answer.via, summary, unreported }
  return { via: null, summary: null, unreported: [{ why: 'cannot parse the response to wchs', setting: null }] }
}

/** Parses the response to `wchs`. Null if it has another form. */
export function summaryOfText(text: string): WatchSummary | null {
  const match = /^(\d{1,10}) connections watching (\d{1,10}) paths\s+Total watches:\s*(\d{1,12})/.exec(text)
  if (match === null) return null
  return { connections: Number(match[1]), paths: Number(match[2]), watches: Number(match[3]) }
}

function parseAdminSummary(body: Readonly<Record<string, unknown>>): WatchSummary | null {
  const connections = numberFrom(body.num_connections)
  const paths = numberFrom(body.num_paths)
  const watches = numberFrom(body.num_total_watches)
  if (connections === null || paths === null || watches === null) return null
  return { connections, paths, watches }
}

export type OnWatch = (path: string, session: bigint) => void

/** Calls `onWatch` once per watch. `via` is null if the member does not report them. */
export async function readWatches(member: ObservedMember, options: QueryOptions, onWatch: OnWatch): Promise<Report> {
  const query = { command: 'watches_by_path', fourLetterWord: 'wchp' }
  const { answer, unreported } = await queryMember(query, member, options)
  if (answer === null) return { via: null, unreported }
  if (answer.via === '4lw') watchesOfText(answer.ports[0]!.text, onWatch)
  else visitAdminWatches(answer.body, onWatch)
  return { via: answer.via, unreported }
}

/** Parses the response to `wchp`, in which each path is followed by one indented line per watching session. */
export function watchesOfText(text: string, onWatch: OnWatch): void {
  let path: string | undefined
  for (const line of linesOf(text)) {
    if (line.startsWith('/')) path = line
    const session = line.startsWith('\t') ? id64From(line.slice(1)) : null
    if (session !== null && path !== undefined) onWatch(path, session)
  }
}

function visitAdminWatches({ path_to_session_ids: byPath }: Readonly<Record<string, unknown>>, onWatch: OnWatch): void {
  if (typeof byPath !== 'object' || byPath === null) return
  for (const [path, ids] of Object.entries(byPath)) {
    if (!Array.isArray(ids)) continue
    for (const session of ids.map(id64From)) if (session !== null) onWatch(path, session)
  }
}
