/*
 * The records that several requests share: data.Stat, data.ACL and proto.WatcherEvent; all releases.
 *
 *   stat  => czxid:long mzxid:long ctime:long mtime:long version:int cversion:int aversion:int ephemeralOwner:long
 *            dataLength:int numChildren:int pzxid:long
 *   acl   => perms:int scheme:ustring id:ustring
 *   event => type:int state:int path:ustring
 */
import { isAscii } from 'node:buffer'
import { FormatError } from '../errors.ts'
import type { JuteReader } from '../jute/reader.ts'
import { INT_BYTES } from '../jute/sizes.ts'
import type { JuteWriter } from '../jute/writer.ts'
import type { NodeStat } from '../snapshot/node.ts'

/** A znode's stat as clients see it. Times are in milliseconds. */
export interface ZnodeStat extends Omit<NodeStat, 'ctimeMs' | 'mtimeMs'> {
  readonly ctime: bigint
  readonly mtime: bigint
  /** Signed, as stored. */
  readonly ephemeralOwner: bigint
  readonly dataLength: number
  readonly numChildren: number
}

export interface Acl {
  readonly perms: number
  readonly scheme: string
  readonly id: string
}

export interface WatchEvent {
  readonly type: 'created' | 'deleted' | 'changed' | 'child' | 'not-watching'
  readonly path: string
}

export const EVENT_TYPES: Readonly<Record<number, WatchEvent['type']>> = {
  1: 'created',
  2: 'deleted',
  3: 'changed',
  4: 'child',
  [-2]: 'not-watching',
}

/** The reader must wrap a Buffer, so that its views are Buffers too. */
export const readData = (input: JuteReader): Buffer | null => input.buffer() as Buffer | null

export const readText = (input: JuteReader): string => readData(input)?.toString() ?? ''

export function readList<T>(input: JuteReader, read: (input: JuteReader) => T): T[] {
  const list: T[] = []
  for (let left = input.count() ?? 0; left > 0; left--) list.push(read(input))
  return list
}

/** Reads a vector of strings. There can be a million children, so ASCII names are sliced from one decoded string. */
export function readNames(input: JuteReader): string[] {
  const count = input.count() ?? 0
  if (count === 0) return []

  // An empty read locates the remaining bytes without consuming them.
  const cursor = input.bytes(0)
  const rest = Buffer.from(cursor.buffer, cursor.byteOffset, input.remaining)
  const view = new DataView(rest.buffer, rest.byteOffset, rest.length)
  const end = measureNames(view, count, input.at)

  const list = input.bytes(end)
  const text = isAscii(list) ? rest.toString('latin1', 0, end) : undefined
  const names: string[] = []
  for (let at = INT_BYTES; at <= end;) {
    const to = at + view.getInt32(at - INT_BYTES)
    names.push(text === undefined ? rest.toString('utf8', at, to) : text.slice(at, to))
    at = to + INT_BYTES
  }
  return names
}

/** Validates the lengths of `count` strings and returns their total size. `offset` locates the view in errors. */
function measureNames(view: DataView, count: number, offset: number): number {
  const { byteLength } = view
  let end = 0
  for (let i = 0; i < count; i++) {
    if (end + INT_BYTES > byteLength) throw invalidName(offset + end)
    const length = view.getInt32(end)
    if (length < 0) throw invalidName(offset + end)
    end += INT_BYTES + length
    if (end > byteLength) throw invalidName(offset + end)
  }
  return end
}

const invalidName = (offset: number): FormatError => new FormatError('length', 'invalid child name', offset)

export function readStat(input: JuteReader): ZnodeStat {
  return {
    czxid: input.long(),
    mzxid: input.long(),
    ctime: input.long(),
    mtime: input.long(),
    version: input.int(),
    cversion: input.int(),
    aversion: input.int(),
    ephemeralOwner: input.long(),
    dataLength: input.int(),
    numChildren: input.int(),
    pzxid: input.long(),
  }
}

export const readAcl = (input: JuteReader): Acl => ({
  perms: input.int(),
  scheme: readText(input),
  id: readText(input),
})

/** Null for an event that is not about a znode. */
export function readEvent(input: JuteReader): WatchEvent | null {
  const type = EVENT_TYPES[input.int()]
  // Skip the connection state.
  input.int()
  return type === undefined ? null : { type, path: readText(input) }
}

export function writeText(output: JuteWriter, text: string | null): void {
  if (text === null) output.buffer(null)
  else output.text(text)
}

export function writeAcl(output: JuteWriter, acl: readonly Acl[]): void {
  output.count(acl.length)
  for (const { perms, scheme, id } of acl) {
    output.int(perms)
    writeText(output, scheme)
    writeText(output, id)
  }
}
