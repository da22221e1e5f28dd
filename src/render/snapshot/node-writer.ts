/* Streams the znodes of `snapshot dump`, through the kernel where it can format them. */

import { INT_BYTES } from '../../formats/jute/sizes.ts'
import { isSecretPath } from '../../formats/payload/secret-path.ts'
import type { AclTable } from '../../formats/snapshot/acls.ts'
import { ROW, ROW_WORDS } from '../../formats/snapshot/kernel/kernel.ts'
import { type NODE_LINE_FORMAT, NODE_LINE_STOP } from '../../formats/snapshot/kernel/lines.ts'
import { nodeAt } from '../../formats/snapshot/node.ts'
import type { NodeDumpBatch } from '../../operations/snapshot/dump.ts'
import type { WriteBytes } from '../log/fast-lines.ts'
import type { TxnTextOptions } from '../log/txn-text.ts'
import { kernelJsonStyle, kernelStyle } from '../log/value-text.ts'

export interface NodeForm extends TxnTextOptions {
  readonly format: keyof typeof NODE_LINE_FORMAT
  /** Formats the ACL part of a line. */
  acl(acls: AclTable, ref: bigint): string
  /** Formats any znode. This is the general form of the kernel's fast path. */
  line(batch: NodeDumpBatch, row: number): string
}

/** The kernel formats ordinary znodes directly from their bytes, and `form.line` formats the rest. */
export function nodeWriter(form: NodeForm, write: WriteBytes): (batch: NodeDumpBatch) => void {
  let isStarted = false
  return (batch) => {
    if (!isStarted) batch.lines.reset()
    isStarted = true
    writeWithKernel(batch, form, write)
  }
}

function writeWithKernel(batch: NodeDumpBatch, form: NodeForm, write: WriteBytes): void {
  const { lines, count } = batch
  const { format } = form
  const style = format === 'text' ? kernelStyle(form, batch.decode) : kernelJsonStyle(batch)
  // The kernel stops before this row, because it cannot redact.
  let secretRow = form.data && !form.showSecrets ? nextSecretNode(batch, 0) : count
  let row = 0
  while (row < count) {
    if (secretRow < row) secretRow = nextSecretNode(batch, row)
    row = lines.write(format, row, secretRow, form.data, form.dataWidth, style)
    const stop = lines.stop()
    if (stop === NODE_LINE_STOP.newAcl && trySetAcl(batch, row, form)) continue

    const text = lines.take()
    if (text.length > 0) write(text)
    // After a full buffer is drained, the kernel resumes, unless the line does not even fit in the empty buffer.
    const canResume = stop === NODE_LINE_STOP.full && text.length > 0
    if (row < count && !canResume) write(form.line(batch, row++))
  }
}

/** Passes the text of a znode's ACL to the kernel. Returns false if it does not fit. */
function trySetAcl(batch: NodeDumpBatch, row: number, form: NodeForm): boolean {
  return batch.lines.setAcl(row, form.acl(batch.acls, nodeAt(batch, row).aclRef))
}

/** Returns the first row from `fromRow` on whose path may hold a secret, or `count` if there is none. */
function nextSecretNode({ bytes, table, count }: NodeDumpBatch, fromRow: number): number {
  for (let row = fromRow; row < count; row++) {
    const pathStart = table[row * ROW_WORDS + ROW.at]! + INT_BYTES
    const pathEnd = table[row * ROW_WORDS + ROW.dataAt]!
    if (isSecretPath(bytes, pathStart, pathEnd)) return row
  }
  return count
}
