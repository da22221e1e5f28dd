/* Znode changes as CSV, with the fields of their JSON form. */

import type { HistoryEvent } from '../../datadir/history/log-history.ts'
import { csvLine } from '../common/csv.ts'
import { eventJson, type HistoryJsonOptions } from './history-json.ts'

const COLUMNS = [
  'zxid',
  'time',
  'session',
  'cxid',
  'file',
  'offset',
  'type',
  'inMulti',
  'path',
  'change',
  'cause',
  'kind',
  'owner',
  'ttlMs',
  'version',
] as const

const STATE_COLUMNS = ['data', 'dataBytes', 'version', 'acl', 'aversion'] as const

/** The audit columns are present even without audit logs. */
export const HISTORY_CSV_HEADER = csvLine([
  ...COLUMNS,
  ...STATE_COLUMNS.map((name) => `before.${name}`),
  ...STATE_COLUMNS.map((name) => `after.${name}`),
  'user',
  'ip',
  'audit.match',
  'audit.ambiguous',
])

export function eventCsv(event: HistoryEvent, options: HistoryJsonOptions): string {
  const json = eventJson(event, options)
  const values: unknown[] = COLUMNS.map((name) => json[name])
  for (const state of [json.before, json.after]) for (const name of STATE_COLUMNS) values.push(state?.[name])
  values.push(json.user, json.ip, json.audit?.match, json.audit?.ambiguous)
  return csvLine(values, options)
}
