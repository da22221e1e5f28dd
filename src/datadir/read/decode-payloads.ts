import type { Decoded } from '../../formats/payload/types.ts'
import { txnAt } from '../../formats/txnlog/decode.ts'
import { textOf } from '../../formats/txnlog/filter.ts'
import { opName } from '../../formats/txnlog/ops.ts'
import type { Text, TxnBody } from '../../formats/txnlog/types.ts'
import { hex64 } from '../../support/bigint.ts'
import { type DecoderProgram, type ProgramDecoded, runDecoder } from './decoder-program.ts'
import type { LogBatch } from './read-logs.ts'

/** Decodes a payload. Returns null for null data. */
export type PayloadDecoder = (path: Text, data: Uint8Array | null) => Decoded | ProgramDecoded | null

/** Runs the decoder program on each payload of one record. */
export async function programDecoder(batch: LogBatch, row: number, program: DecoderProgram): Promise<PayloadDecoder> {
  const { header, body } = txnAt(batch, row)
  // Results are keyed by byte offset, because the renderer decodes the record again from the same buffer.
  const decodedByOffset = new Map<number, ProgramDecoded>()
  for (const { type, path, data } of payloadsOf(header.type, body)) {
    decodedByOffset.set(
      data.byteOffset,
      await runDecoder(data, program, {
        ZKOPS_PATH: path === null ? '' : textOf(path),
        ZKOPS_ZXID: hex64(header.zxid),
        ZKOPS_TYPE: opName(type) ?? String(type),
      }),
    )
  }
  return (_path, data) => (data === null ? null : (decodedByOffset.get(data.byteOffset) ?? null))
}

interface Payload {
  readonly type: number
  readonly path: Text
  readonly data: Uint8Array
}

function payloadsOf(type: number, body: TxnBody): readonly Payload[] {
  if (body.kind === 'multi') return (body.ops ?? []).flatMap((op) => payloadsOf(op.type, op.body))
  return 'data' in body && body.data !== null ? [{ type, path: body.path, data: body.data }] : []
}
