import { type LINE_FORMAT, LINE_STOP } from '../../formats/kernel/lines.ts'
import type { TextStyle } from '../../formats/kernel/text-style.ts'
import { timeAt } from '../../formats/txnlog/scan.ts'
import type { DumpBatch } from '../../operations/log/dump.ts'
import { nextSecretRecord } from '../common/secret-records.ts'

/** Receives the output. It must not retain the buffer after it returns. */
export type WriteBytes = (text: string | Uint8Array) => void

export interface LineForm {
  readonly format: keyof typeof LINE_FORMAT
  /** 0 omits values; see LineWriter.write. */
  readonly data: number
  /** Formats a time given in seconds since 1970. */
  second(seconds: number): string
  /** Returns the prefix of every line from this file (JSON Lines and CSV). */
  prefix?(file: string): string
  /** Returns the heading before the first line of a file or day, or '' if it was already written (text only). */
  head?(batch: DumpBatch, row: number): string
  /** The colours and the decoder of a batch. */
  textStyle?(batch: DumpBatch): TextStyle
  /** Formats any row. This is the general form of the kernel's fast path. */
  line(batch: DumpBatch, row: number): string
}

/** `2026-11-23T13:36:34.` */
export function isoSecond(seconds: number): string {
  return new Date(seconds * 1000).toISOString().slice(0, 'YYYY-MM-DDThh:mm:ss.'.length)
}

/**
 * Writes batches as lines. The kernel formats ordinary records directly from their bytes, and `form.line` formats the
 * rest. With `redacts`, records that may hold a secret also go through `form.line`.
 */
export function lineWriter(form: LineForm, write: WriteBytes, redacts = false): (batch: DumpBatch) => void {
  let file: string | undefined
  let prefixFits = true
  return (batch) => {
    const { lines, count } = batch
    if (lines !== undefined && batch.log.file !== file && form.prefix !== undefined) {
      file = batch.log.file
      prefixFits = lines.setPrefix(form.prefix(file))
    }
    if (lines === undefined || !prefixFits) {
      for (let row = 0; row < count; row++) write(form.line(batch, row))
      return
    }
    writeWithKernel(batch, form, write, redacts)
  }
}

// biome-ignore lint/complexity/noExcessiveCognitiveComplexity: This loop can run for every record, so it handles each stop of the kernel in place.
function writeWithKernel(batch: DumpBatch, form: LineForm, write: WriteBytes, redacts: boolean): void {
  const lines = batch.lines!
  const { count } = batch
  const style = form.textStyle?.(batch)
  // The previous line may have had its own heading, so reset the kernel's cached time.
  if (form.head !== undefined) lines.setSecond(NO_SECOND, '')

  let row = 0
  // The kernel stops before this row, because it cannot redact.
  let secretRow = redacts ? nextSecretRecord(batch, 0) : count
  while (row < count) {
    if (secretRow < row) secretRow = nextSecretRecord(batch, row)
    row = lines.write(form.format, row, secretRow, batch.base, form.data, style)
    const stop = lines.stop()
    if (stop === LINE_STOP.newSecond) {
      const head = form.head?.(batch, row) ?? ''
      if (head !== '') {
        write(lines.take())
        write(head)
      }
      const seconds = Math.floor(timeAt(batch, row) / 1000)
      lines.setSecond(seconds, form.second(seconds))
      continue
    }

    const text = lines.take()
    if (text.length > 0) write(text)
    // After a full buffer is drained, the kernel resumes, unless the line does not even fit in the empty buffer.
    const canResume = stop === LINE_STOP.full && text.length > 0
    if (row < count && !canResume) {
      write(form.line(batch, row++))
      if (form.head !== undefined) lines.setSecond(NO_SECOND, '')
    }
  }
}

/** A sentinel that never matches, because the kernel does not format records with such a time. */
const NO_SECOND = -1
