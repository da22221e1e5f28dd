import type { WatchReport } from '../../operations/znode/watch.ts'
import { hex64 } from '../../support/bigint.ts'
import { preciseClockText } from '../common/amounts.ts'
import { jsonLine } from '../common/json.ts'
import type { Redaction } from '../common/redaction.ts'
import { printable, type Style } from '../common/style.ts'
import { dataJson } from '../log/txn-json.ts'
import type { TxnTextOptions } from '../log/txn-text.ts'
import { dataText } from '../log/value-text.ts'
import type { WatchEventJson } from './json.ts'

interface WatchEventOptions extends Redaction {
  readonly format: 'text' | 'jsonl'
  /** The maximum number of value characters in text output. */
  readonly width: number
}

/** Returns a function that formats each watch event as one line. */
export function watchEventLine(
  { format, width, showSecrets }: WatchEventOptions,
  style: Style,
): (report: WatchReport) => string {
  const options = { data: true, dataWidth: width, showSecrets, style }
  return (report) => (format === 'jsonl' ? jsonLine(watchEventJson(report, options)) : watchEventText(report, options))
}

function watchEventJson(
  { at, event, path, serverPath, stat, data, added, removed }: WatchReport,
  options: TxnTextOptions,
): WatchEventJson {
  return {
    at: at.toISOString(),
    event,
    path,
    exists: stat !== null,
    ...(stat && {
      zxid: stat.mzxid,
      version: stat.version,
      ephemeralOwner: hex64(stat.ephemeralOwner),
      children: stat.numChildren,
    }),
    ...(data === undefined ? {} : dataJson({ path: Buffer.from(serverPath), data }, options)),
    ...(added.length + removed.length === 0 ? {} : { added, removed }),
  }
}

function watchEventText(
  { at, event, path, serverPath, stat, data, added, removed }: WatchReport,
  options: TxnTextOptions,
) {
  const { color } = options.style
  const time = preciseClockText(at.toISOString())
  const initialState = stat === null ? 'missing' : 'exists'
  const eventLabel = event === 'is' ? initialState : event
  const state = stat === null ? '' : `  version ${stat.version}  ${hex64(stat.mzxid)}`
  const value =
    data === undefined || event === 'child' ? '' : `  ${dataText({ path: Buffer.from(serverPath), data }, options)}`
  const names = [...added.map((name) => `+${printable(name)}`), ...removed.map((name) => `-${printable(name)}`)]
  const list = names.length === 0 ? '' : `  ${names.join(' ')}`
  return `${color.dim(time)} ${eventLabel.padEnd(8)} ${printable(path)}${state}${value}${list}\n`
}
