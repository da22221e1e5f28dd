/*
 * A multiRead of getData operations (see multi.ts) whose values are skipped. It is the only way to get many stats in
 * one request. Walks spend most of their time here, so it works on the buffer directly and decodes fields on demand.
 */
import { FormatError } from '../errors.ts'
import type { ZnodeStat } from './records.ts'
import type { Request } from './requests.ts'

const HEADER_BYTES = 9
const STAT_BYTES = 68
const GET_DATA = 4

/** A stat whose zxids and times are decoded only if they are needed. */
export interface LazyStat {
  readonly dataLength: number
  readonly numChildren: number
  full(): ZnodeStat
}

/** Retains the whole reply buffer, so instances must be short-lived. */
class StatInReply implements LazyStat {
  declare readonly dataLength: number
  declare readonly numChildren: number
  declare readonly view: DataView
  declare readonly at: number

  constructor(view: DataView, at: number) {
    this.view = view
    this.at = at
    this.dataLength = view.getInt32(at + 52)
    this.numChildren = view.getInt32(at + 56)
  }

  full(): ZnodeStat {
    const { view, at } = this
    return {
      czxid: view.getBigInt64(at),
      mzxid: view.getBigInt64(at + 8),
      ctime: view.getBigInt64(at + 16),
      mtime: view.getBigInt64(at + 24),
      version: view.getInt32(at + 32),
      cversion: view.getInt32(at + 36),
      aversion: view.getInt32(at + 40),
      ephemeralOwner: view.getBigInt64(at + 44),
      dataLength: this.dataLength,
      numChildren: this.numChildren,
      pzxid: view.getBigInt64(at + 60),
    }
  }
}

export function lazyStat(stat: ZnodeStat): LazyStat {
  return { dataLength: stat.dataLength, numChildren: stat.numChildren, full: () => stat }
}

/** Each result is a stat or an error code. */
export function multiStat(paths: readonly string[]): Request<(LazyStat | number)[]> {
  return { type: 22, body: encode(paths), read: (input) => decode(input.bytes(input.remaining), paths.length) }
}

const viewOf = (bytes: Uint8Array): DataView => new DataView(bytes.buffer, bytes.byteOffset, bytes.length)

function encode(paths: readonly string[]): Buffer {
  // One conversion for all paths is much faster than one for each. Byte offsets equal string offsets only for ASCII.
  const joined = paths.join('')
  const text = Buffer.from(joined)
  const body = Buffer.alloc(text.length + paths.length * (HEADER_BYTES + 5) + HEADER_BYTES)
  const view = viewOf(body)
  let at = 0
  let from = 0
  for (let i = 0; i < paths.length; i++) {
    const length = text.length === joined.length ? paths[i]!.length : Buffer.byteLength(paths[i]!)
    view.setInt32(at, GET_DATA)
    view.setInt32(at + 5, -1)
    view.setInt32(at + HEADER_BYTES, length)
    at += HEADER_BYTES + 4
    for (const end = from + length; from < end; ) body[at++] = text[from++]!
    // The watch flag stays 0.
    at++
  }
  body.fill(0xff, at)
  body[at + 4] = 1
  return body
}

function decode(reply: Uint8Array, count: number): (LazyStat | number)[] {
  const view = viewOf(reply)
  const results: (LazyStat | number)[] = []
  let at = 0
  while (results.length < count) {
    if (at + HEADER_BYTES + 4 > reply.length || reply[at + 4] !== 0) throw malformed(count, at)
    const type = view.getInt32(at)
    const error = view.getInt32(at + 5)
    // This is how ClickHouse Keeper reports a failure.
    if (type === GET_DATA && error < -1) {
      results.push(error)
      at += HEADER_BYTES
      continue
    }
    const lengthOrError = view.getInt32(at + HEADER_BYTES)
    at += HEADER_BYTES + 4
    if (type === -1) {
      results.push(lengthOrError)
      continue
    }
    if (lengthOrError > 0) at += lengthOrError
    if (type !== GET_DATA || lengthOrError < -1 || at + STAT_BYTES > reply.length) throw malformed(count, at)
    results.push(new StatInReply(view, at))
    at += STAT_BYTES
  }
  if (at + HEADER_BYTES > reply.length || reply[at + 4] === 0) throw malformed(count, at)
  return results
}

function malformed(count: number, at: number): FormatError {
  return new FormatError('value', `expected ${count} results of a multi`, at)
}
