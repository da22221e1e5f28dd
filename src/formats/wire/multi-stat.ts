/*
 * A multiRead of getData operations (see multi.ts) whose values are skipped. It is the only way to get many stats in
 * one request. Walks spend most of their time here, so it works on the buffer directly and decodes fields on demand.
 */
import { FormatError } from '../errors.ts'
import { BOOLEAN_BYTES, INT_BYTES } from '../jute/sizes.ts'
import type { ZnodeStat } from './records.ts'
import { REQUEST, type Request } from './requests.ts'

/** The header of an operation is type:int done:boolean error:int. */
const HEADER_BYTES = 9
const DONE_AT = 4
const ERROR_AT = 5
/** The error field of a header that reports nothing. The codes of failed reads are lower. */
const UNSET_ERROR = -1

const STAT_BYTES = 68
const STAT_FIELD = {
  czxid: 0,
  mzxid: 8,
  ctime: 16,
  mtime: 24,
  version: 32,
  cversion: 36,
  aversion: 40,
  ephemeralOwner: 44,
  dataLength: 52,
  numChildren: 56,
  pzxid: 60,
} as const

/** A stat whose zxids and times are decoded only if they are needed. */
export interface LazyStat {
  readonly dataLength: number
  readonly numChildren: number
  full(): ZnodeStat
}

/** Retains the whole reply buffer, so instances must be short-lived. */
class StatInReply implements LazyStat {
  // `declare` keeps the fields from being initialized to undefined before the constructor sets them.
  declare readonly dataLength: number
  declare readonly numChildren: number
  declare readonly view: DataView
  declare readonly at: number

  constructor(view: DataView, at: number) {
    this.view = view
    this.at = at
    this.dataLength = view.getInt32(at + STAT_FIELD.dataLength)
    this.numChildren = view.getInt32(at + STAT_FIELD.numChildren)
  }

  full(): ZnodeStat {
    const { view, at } = this
    return {
      czxid: view.getBigInt64(at + STAT_FIELD.czxid),
      mzxid: view.getBigInt64(at + STAT_FIELD.mzxid),
      ctime: view.getBigInt64(at + STAT_FIELD.ctime),
      mtime: view.getBigInt64(at + STAT_FIELD.mtime),
      version: view.getInt32(at + STAT_FIELD.version),
      cversion: view.getInt32(at + STAT_FIELD.cversion),
      aversion: view.getInt32(at + STAT_FIELD.aversion),
      ephemeralOwner: view.getBigInt64(at + STAT_FIELD.ephemeralOwner),
      dataLength: this.dataLength,
      numChildren: this.numChildren,
      pzxid: view.getBigInt64(at + STAT_FIELD.pzxid),
    }
  }
}

export function lazyStat(stat: ZnodeStat): LazyStat {
  return { dataLength: stat.dataLength, numChildren: stat.numChildren, full: () => stat }
}

/** The KeeperException code of a failed read. */
type ErrorCode = number

export function multiStat(paths: readonly string[]): Request<(LazyStat | ErrorCode)[]> {
  return {
    type: REQUEST.multiRead,
    body: encode(paths),
    read: (input) => decode(input.bytes(input.remaining), paths.length),
  }
}

const viewOf = (bytes: Uint8Array): DataView => new DataView(bytes.buffer, bytes.byteOffset, bytes.length)

function encode(paths: readonly string[]): Buffer {
  // One conversion for all paths is much faster than one for each. Byte offsets equal string offsets only for ASCII.
  const joinedPaths = paths.join('')
  const pathBytes = Buffer.from(joinedPaths)
  const isAscii = pathBytes.length === joinedPaths.length
  const body = Buffer.alloc(pathBytes.length + paths.length * (HEADER_BYTES + INT_BYTES + BOOLEAN_BYTES) + HEADER_BYTES)
  const view = viewOf(body)
  let at = 0
  let from = 0
  for (let i = 0; i < paths.length; i++) {
    const length = isAscii ? paths[i]!.length : Buffer.byteLength(paths[i]!)
    view.setInt32(at, REQUEST.getData)
    view.setInt32(at + ERROR_AT, UNSET_ERROR)
    view.setInt32(at + HEADER_BYTES, length)
    at += HEADER_BYTES + INT_BYTES
    for (const end = from + length; from < end;) body[at++] = pathBytes[from++]!
    // The watch flag stays 0.
    at++
  }
  // The last header is -1, true, -1.
  body.fill(0xff, at)
  body[at + DONE_AT] = 1
  return body
}

function decode(reply: Uint8Array, count: number): (LazyStat | ErrorCode)[] {
  const view = viewOf(reply)
  const results: (LazyStat | ErrorCode)[] = []
  let at = 0
  while (results.length < count) {
    if (at + HEADER_BYTES + INT_BYTES > reply.length || reply[at + DONE_AT] !== 0) throw malformed(count, at)
    const type = view.getInt32(at)
    const error = view.getInt32(at + ERROR_AT)
    // This is how ClickHouse Keeper reports a failure.
    if (type === REQUEST.getData && error < UNSET_ERROR) {
      results.push(error)
      at += HEADER_BYTES
      continue
    }
    const lengthOrError = view.getInt32(at + HEADER_BYTES)
    at += HEADER_BYTES + INT_BYTES
    if (type === REQUEST.error) {
      results.push(lengthOrError)
      continue
    }
    at += Math.max(0, lengthOrError)
    if (type !== REQUEST.getData || lengthOrError < -1 || at + STAT_BYTES > reply.length) throw malformed(count, at)
    results.push(new StatInReply(view, at))
    at += STAT_BYTES
  }
  if (at + HEADER_BYTES > reply.length || reply[at + DONE_AT] === 0) throw malformed(count, at)
  return results
}

function malformed(count: number, at: number): FormatError {
  return new FormatError('value', `expected ${count} results of a multi`, at)
}
