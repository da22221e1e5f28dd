/* Valid replies of every kind, and a reader for a stream of them. They are shared by the codec's tests and its fuzz target. */
import { juteReader } from '../../../src/formats/jute/reader.ts'
import { juteWriter } from '../../../src/formats/jute/writer.ts'
import { FrameSplitter, REPLY_HEADER_BYTES, replyHeader } from '../../../src/formats/wire/frames.ts'
import { readConnectReply } from '../../../src/formats/wire/handshake.ts'
import { multi, multiRead } from '../../../src/formats/wire/multi.ts'
import { multiStat } from '../../../src/formats/wire/multi-stat.ts'
import { readEvent } from '../../../src/formats/wire/records.ts'
import * as wire from '../../../src/formats/wire/requests.ts'

type Field = number | bigint | boolean | string | null | readonly Field[]

/** A number is an int, a bigint a long, and a string or null a buffer. */
export function jute(...fields: readonly Field[]): Buffer {
  const output = juteWriter()
  const write = (field: Field): void => {
    if (typeof field === 'number') output.int(field)
    else if (typeof field === 'bigint') output.long(field)
    else if (typeof field === 'boolean') output.boolean(field)
    else if (typeof field === 'string') output.buffer(Buffer.from(field))
    else if (field === null) output.buffer(null)
    else field.forEach(write)
  }
  write(fields)
  return Buffer.from(output.result())
}

export const framed = (content: Buffer): Buffer => Buffer.concat([jute(content.length), content])

const STAT = [1n, 2n, 3n, 4n, 5, 6, 7, -8n, 9, 10, 11n]
const DECODED = {
  czxid: 1n,
  mzxid: 2n,
  ctime: 3n,
  mtime: 4n,
  version: 5,
  cversion: 6,
  aversion: 7,
  ephemeralOwner: -8n,
  dataLength: 9,
  numChildren: 10,
  pzxid: 11n,
}
const END = [-1, true, -1]
const NO_NODE = [-1, false, -101, -101]
const path = '/a'
const stats = multiStat([path, path, path])

/** The index of a case is its xid. */
export const REPLIES: readonly (readonly [read: wire.Request<unknown>['read'], body: Field, value: unknown])[] = [
  [wire.getData(path, false).read, ['v', STAT], { data: Buffer.from('v'), stat: DECODED }],
  [wire.getData(path, false).read, [null, STAT], { data: null, stat: DECODED }],
  [wire.getChildren(path, false).read, [2, 'a', 'bc', STAT], { names: ['a', 'bc'], stat: DECODED }],
  [wire.getChildren(path, false).read, [2, 'é', 'b', STAT], { names: ['é', 'b'], stat: DECODED }],
  [wire.getChildren(path, false).read, [-1, STAT], { names: [], stat: DECODED }],
  [
    wire.getAcl(path).read,
    [1, 31, 'ip', '::1', STAT],
    { acl: [{ perms: 31, scheme: 'ip', id: '::1' }], stat: DECODED },
  ],
  [wire.WHO_AM_I.read, [1, 'sasl', 'ops'], [{ scheme: 'sasl', user: 'ops' }]],
  [wire.sasl(Buffer.alloc(0)).read, [null], null],
  [readEvent, [3, 3, path], { type: 'changed', path }],
  [
    multi([
      { type: 'create', path, data: null },
      { type: 'setData', path, data: null },
      { type: 'delete', path },
    ]).read,
    [[15, false, 0, path, STAT], [5, false, 0, STAT], [2, false, 0], END],
    [{ type: 'create', path }, { type: 'setData', stat: DECODED }, { type: 'delete' }],
  ],
  [
    multiRead([
      { type: 'getChildren', path },
      { type: 'getData', path },
    ]).read,
    [[8, false, 0, 1, 'b'], NO_NODE, END],
    [
      { type: 'getChildren', names: ['b'] },
      { type: 'failure', error: -101 },
    ],
  ],
  [
    (input) => stats.read(input).map((one) => (typeof one === 'number' ? one : one.full())),
    [[4, false, 0, 'value', STAT], NO_NODE, [4, false, 0, null, STAT], END],
    [DECODED, -101, DECODED],
  ],
]

export const CONNECT_REPLY = framed(jute(0, 10_000, 5n, '0123456789abcdef', false))

export const replyFrame = (xid: number): Buffer => framed(jute(xid, 1n, 0, REPLIES[xid]![1]))

/** Decodes a connect reply and the replies after it, in chunks of the given sizes. Throws FormatError. */
export function readReplies(stream: Uint8Array, chunkSize: () => number): unknown[] {
  const splitter = new FrameSplitter(1 << 20)
  const values: unknown[] = []
  for (let at = 0; at < stream.length;) {
    const chunk = Buffer.from(stream.subarray(at, at + chunkSize()))
    at += chunk.length
    for (const frame of splitter.push(chunk))
      values.push(values.length === 0 ? readConnectReply(frame) : readReply(frame))
  }
  return values
}

function readReply(frame: Buffer): unknown {
  const { xid, error } = replyHeader(frame)
  const [read] = REPLIES[Math.abs(xid) % REPLIES.length]!
  return error === 0 ? read(juteReader(frame, REPLY_HEADER_BYTES)) : error
}
