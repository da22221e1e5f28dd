/*
 * Znode changes as JSON (`zkops schema log-history`). A field of `before` or `after` is absent if the logs do not
 * record it. Null data is distinct from empty data.
 */

import type { HistoryDone, HistoryEvent, HistoryEvents } from '../../datadir/history/log-history.ts'
import type { HistoryLogEnd } from '../../datadir/history/read-history.ts'
import type { ZnodeState } from '../../datadir/history/znode-events.ts'
import { opName } from '../../formats/txnlog/ops.ts'
import type { AclList } from '../../formats/txnlog/types.ts'
import { hex64 } from '../../support/bigint.ts'
import type { Finding } from '../../support/finding.ts'
import type { CsvOptions } from '../common/csv.ts'
import { jsonArray } from '../common/json-stream.ts'
import type { AclJson, EventJson, HistoryJson, StateJson } from './json-types.ts'
import { aclJson, type BodyOptions, dataJson, timeText } from './txn-json.ts'

export type HistoryJsonOptions = BodyOptions & CsvOptions

export function eventJson(event: HistoryEvent, options: HistoryJsonOptions): EventJson {
  const { zxid, timeMs, session, cxid, file, offset, type, inMulti, path, change, kind, owner, ttlMs, audited } = event
  const pathBytes = Buffer.from(path)
  const json: EventJson = {
    zxid: hex64(zxid),
    time: timeText(timeMs),
    session: hex64(session),
    cxid,
    file,
    offset,
    type: opName(type)!,
    inMulti,
    path,
    change,
    cause: event.cause ?? null,
    withParent: event.withParent || undefined,
    unrecordedEnd: event.unrecordedEnd || undefined,
    kind: kind ?? null,
    owner: owner === undefined ? null : hex64(owner),
    ttlMs: ttlMs === undefined ? undefined : Number(ttlMs),
    version: event.version ?? null,
    before: stateJson(event.before, pathBytes, options),
    after: stateJson(event.after, pathBytes, options),
  }
  if (audited === undefined) return json
  const { user, ip, match, ambiguous } = audited
  return { ...json, user, ip, audit: { match, ambiguous } }
}

/** Events share their ACLs. */
const jsonByAcl = new WeakMap<NonNullable<AclList>, AclJson>()

/** A null state means that the znode does not exist. An undefined field is unknown, and is left out. */
function stateJson(state: ZnodeState | null, path: Uint8Array, options: HistoryJsonOptions): StateJson | null {
  if (state === null) return null
  const { data, dataBytes, version, acl, aversion } = state
  const json: StateJson = data === undefined ? {} : dataJson({ path, data }, options)
  // The size of a value can be known even if the value itself is not.
  if (data === undefined && dataBytes !== undefined) json.dataBytes = dataBytes
  if (version !== undefined) json.version = version
  if (acl !== undefined) json.acl = acl && jsonByAcl.getOrInsertComputed(acl, aclJson)
  if (aversion !== undefined) json.aversion = aversion
  return json
}

/**
 * Builds the document of `log history --json`. Call `events` for each batch, `end` to collect the findings of a log or
 * of the whole run, and `result` last.
 */
export function historyDocument(path: string, recursive: boolean, options: Omit<HistoryJsonOptions, 'decode'>) {
  // The events take less memory than their JSON forms, which are created while they are printed.
  const events: HistoryEvent[] = []
  let eventOptions: HistoryJsonOptions = options
  const findings: Finding[] = []
  return {
    events(part: HistoryEvents): void {
      for (const event of part.events) events.push(event)
      eventOptions = { ...options, decode: part.decode }
    },
    end(part: HistoryLogEnd | HistoryDone): void {
      findings.push(...part.findings)
    },
    result: ({ fromZxid, toZxid, omitted }: HistoryDone): HistoryJson => ({
      path,
      recursive,
      fromZxid,
      toZxid,
      events: jsonArray(events, (event) => eventJson(event, eventOptions)),
      eventsOmitted: omitted,
      findings,
    }),
  }
}
