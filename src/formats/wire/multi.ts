/*
 * multi (14) and multiRead (22, since 3.6): MultiOperationRecord and MultiResponse.
 *
 *   request, reply => (header body)* end
 *   header         => type:int done:boolean error:int        end: -1 true -1
 *
 * In a reply, type -1 is a failure with the body error:int. If a multi fails, every result is a failure: 0 before the
 * failed operation, and -2 after it. getChildren (8) has no stat. Containers and TTL znodes are returned as type 15.
 * ClickHouse Keeper reports a failed read with the operation's own type, the error in the header, and no body.
 */
import { FormatError } from '../errors.ts'
import type { JuteReader } from '../jute/reader.ts'
import type { JuteWriter } from '../jute/writer.ts'
import { readData, readNames, readStat, readText, writeText, type ZnodeStat } from './records.ts'
import { type CreateMode, type CreateOptions, createType, type Request, request, writeCreate } from './requests.ts'

export type MultiOp =
  | ({
      readonly type: 'create'
      readonly path: string
      readonly data: Uint8Array | null
      readonly mode?: CreateMode | undefined
    } & CreateOptions)
  | { readonly type: 'setData'; readonly path: string; readonly data: Uint8Array | null; readonly version?: number }
  | { readonly type: 'delete'; readonly path: string; readonly version?: number }
  | { readonly type: 'check'; readonly path: string; readonly version: number }

export type MultiResult =
  | { readonly type: 'create'; readonly path: string }
  | { readonly type: 'setData'; readonly stat: ZnodeStat }
  | { readonly type: 'delete' | 'check' }

export interface ReadOp {
  readonly type: 'getData' | 'getChildren'
  readonly path: string
}

export type ReadValue =
  | { readonly type: 'getData'; readonly data: Buffer | null; readonly stat: ZnodeStat }
  | { readonly type: 'getChildren'; readonly names: readonly string[] }

export interface Failure {
  readonly type: 'failure'
  readonly error: number
}

export function multi(ops: readonly MultiOp[]): Request<(MultiResult | Failure)[]> {
  const write = (output: JuteWriter): void => {
    for (const op of ops) writeOperation(output, op)
    writeHeader(output, -1)
  }
  return request(14, write, (input) => readResults(input, ops, readWriteResult))
}

export function multiRead(ops: readonly ReadOp[]): Request<(ReadValue | Failure)[]> {
  const write = (output: JuteWriter): void => {
    for (const { type, path } of ops) {
      writeHeader(output, type === 'getData' ? 4 : 8)
      writeText(output, path)
      output.boolean(false)
    }
    writeHeader(output, -1)
  }
  return request(22, write, (input) => readResults(input, ops, readReadResult))
}

const TYPES = { delete: 2, setData: 5, check: 13 } as const

function writeOperation(output: JuteWriter, op: MultiOp): void {
  writeHeader(output, op.type === 'create' ? createType(op.mode ?? 'persistent', op) : TYPES[op.type])
  writeText(output, op.path)
  if (op.type === 'setData') output.buffer(op.data)
  if (op.type === 'create') writeCreate(output, op.data, op.mode ?? 'persistent', op)
  else output.int(op.version ?? -1)
}

function writeHeader(output: JuteWriter, type: number): void {
  output.int(type)
  output.boolean(type === -1)
  output.int(-1)
}

/** Requires exactly one result per operation, of that operation's type. */
function readResults<T extends { readonly type: string }>(
  input: JuteReader,
  ops: readonly { readonly type: string }[],
  read: (input: JuteReader, type: number) => T | undefined,
): (T | Failure)[] {
  const results: (T | Failure)[] = []
  for (;;) {
    const at = input.at
    const type = input.int()
    const done = input.boolean()
    const error = input.int()
    if (done !== (results.length === ops.length)) {
      throw new FormatError('value', `expected ${ops.length} results of a multi`, at)
    }
    if (done) return results
    if (type !== -1 && error < -1) {
      results.push({ type: 'failure', error })
      continue
    }
    const result = type === -1 ? ({ type: 'failure', error: input.int() } as const) : read(input, type)
    if (result === undefined || (type !== -1 && result.type !== ops[results.length]!.type)) {
      throw new FormatError('value', `unexpected result of type ${type} in a multi`, at)
    }
    results.push(result)
  }
}

function readWriteResult(input: JuteReader, type: number): MultiResult | undefined {
  if (type === 2) return { type: 'delete' }
  if (type === 13) return { type: 'check' }
  if (type === 5) return { type: 'setData', stat: readStat(input) }
  if (type !== 1 && type !== 15) return undefined
  const path = readText(input)
  if (type === 15) readStat(input)
  return { type: 'create', path }
}

function readReadResult(input: JuteReader, type: number): ReadValue | undefined {
  if (type === 4) return { type: 'getData', data: readData(input), stat: readStat(input) }
  return type === 8 ? { type: 'getChildren', names: readNames(input) } : undefined
}
