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
import {
  type CreateMode,
  type CreateOptions,
  createType,
  REQUEST,
  type Request,
  request,
  writeCreate,
} from './requests.ts'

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

/** The type in the header that follows the last operation. */
const END = -1
const ANY_VERSION = -1
/** The error field of a header that reports nothing. Real error codes are below -1. */
const UNSET_ERROR = -1
const NO_WATCH = false

export function multi(ops: readonly MultiOp[]): Request<(MultiResult | Failure)[]> {
  const write = (output: JuteWriter): void => {
    for (const op of ops) writeOperation(output, op)
    writeHeader(output, END)
  }
  return request(REQUEST.multi, write, (input) => readResults(input, ops, parseMultiResult))
}

export function multiRead(ops: readonly ReadOp[]): Request<(ReadValue | Failure)[]> {
  const write = (output: JuteWriter): void => {
    for (const { type, path } of ops) {
      writeHeader(output, REQUEST[type])
      writeText(output, path)
      output.boolean(NO_WATCH)
    }
    writeHeader(output, END)
  }
  return request(REQUEST.multiRead, write, (input) => readResults(input, ops, parseMultiReadResult))
}

function writeOperation(output: JuteWriter, op: MultiOp): void {
  if (op.type === 'create') {
    const mode = op.mode ?? 'persistent'
    writeHeader(output, createType(mode, op))
    writeText(output, op.path)
    writeCreate(output, op.data, mode, op)
    return
  }
  writeHeader(output, REQUEST[op.type])
  writeText(output, op.path)
  if (op.type === 'setData') output.buffer(op.data)
  output.int(op.version ?? ANY_VERSION)
}

function writeHeader(output: JuteWriter, type: number): void {
  output.int(type)
  output.boolean(type === END)
  output.int(UNSET_ERROR)
}

/** Requires exactly one result per operation, of that operation's type. */
function readResults<T extends { readonly type: string }>(
  input: JuteReader,
  ops: readonly { readonly type: string }[],
  parseResult: (input: JuteReader, type: number) => T | undefined,
): (T | Failure)[] {
  const results: (T | Failure)[] = []
  for (;;) {
    const at = input.at
    const type = input.int()
    const done = input.boolean()
    const error = input.int()
    const hasAllResults = results.length === ops.length
    if (done !== hasAllResults) {
      throw new FormatError('value', `expected ${ops.length} results of a multi`, at)
    }
    if (done) return results

    const isKeeperFailure = error < UNSET_ERROR
    if (type === REQUEST.error || isKeeperFailure) {
      // ZooKeeper sends the error code as the body, whereas Keeper has it only in the header.
      results.push({ type: 'failure', error: type === REQUEST.error ? input.int() : error })
      continue
    }
    const result = parseResult(input, type)
    if (result === undefined || result.type !== ops[results.length]!.type) {
      throw new FormatError('value', `unexpected result of type ${type} in a multi`, at)
    }
    results.push(result)
  }
}

function parseMultiResult(input: JuteReader, type: number): MultiResult | undefined {
  if (type === REQUEST.delete) return { type: 'delete' }
  if (type === REQUEST.check) return { type: 'check' }
  if (type === REQUEST.setData) return { type: 'setData', stat: readStat(input) }
  if (type !== REQUEST.create && type !== REQUEST.create2) return undefined
  const path = readText(input)
  // The stat is not needed, but must be consumed to reach the next result.
  if (type === REQUEST.create2) readStat(input)
  return { type: 'create', path }
}

function parseMultiReadResult(input: JuteReader, type: number): ReadValue | undefined {
  if (type === REQUEST.getData) return { type: 'getData', data: readData(input), stat: readStat(input) }
  return type === REQUEST.getChildren ? { type: 'getChildren', names: readNames(input) } : undefined
}
