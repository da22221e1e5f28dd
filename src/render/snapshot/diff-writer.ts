/* Writes the lines of `snapshot diff` in order. The kernel formats ordinary znodes, and diff.ts formats the rest. */

import { isSecretPath } from '../../formats/payload/secrets.ts'
import type { AclTable } from '../../formats/snapshot/acls.ts'
import { DIFFERS, type NodePair } from '../../formats/snapshot/kernel/node-pair.ts'
import type { NodeChange } from '../../operations/snapshot/diff/compare.ts'
import type { OnPair } from '../../operations/snapshot/diff/fast-compare.ts'
import type { WriteBytes } from '../log/fast-lines.ts'
import { MAX_WIDTH, minShownBytes } from '../log/txn-text.ts'
import { changedAclText, changeLine, type SnapshotDiffOptions } from './diff.ts'
import { nodeAclFields } from './json.ts'
import { nodeAclText } from './text.ts'

export interface ChangeWriter {
  readonly onChange: (change: NodeChange) => void
  readonly onPair: OnPair | undefined
  /** Writes the lines that are still buffered. */
  readonly flush: () => void
}

export function changeWriter(options: SnapshotDiffOptions, write: WriteBytes): ChangeWriter {
  const { format, data, dataWidth, showSecrets } = options
  const line = changeLine(options)
  const width = !data ? 0 : format === 'text' ? Math.min(dataWidth, MAX_WIDTH) : 1
  const formatAcl = format === 'text' ? nodeAclText : nodeAclFields
  const formatChangedAcl = format === 'text' ? changedAclText : nodeAclFields
  const aclCaches = [formatAcl, formatAcl, formatChangedAcl, formatChangedAcl].map((text) => new AclTexts(text))
  let buffered: NodePair | undefined
  const flush = (): void => {
    if (buffered !== undefined) write(buffered.take())
    buffered = undefined
  }
  const onPair: OnPair = (pair, fields, before, after) => {
    const { left, right } = pair
    const node = right || left
    if (data && !showSecrets && isSecretPath(pair.bytes, node + 4, pair.pathEnd(node))) return false
    if (pair.isFull) flush()
    buffered = pair
    const isChanged = left !== 0 && right !== 0
    const showsValues = isChanged && format === 'text' && width > 0 && (fields & DIFFERS.data) !== 0
    // The kernel shows only the beginning of a value.
    if (showsValues && beginAlike(pair, minShownBytes(width))) return false
    if (isChanged && format === 'text' && (fields & DIFFERS.acl) === 0) return pair.write(format, fields, width, 0, 0)
    if (pair.reserveTexts()) for (const cache of aclCaches) cache.clear()
    const leftAcl = left && aclCaches[isChanged ? 2 : 0]!.address(pair, left, before)
    const rightAcl = right && aclCaches[isChanged ? 3 : 1]!.address(pair, right, after)
    if ((left !== 0 && leftAcl === 0) || (right !== 0 && rightAcl === 0)) return false
    return pair.write(format, fields, width, leftAcl, rightAcl)
  }
  return {
    flush,
    onPair: format === 'text' && options.style.color.level > 0 ? undefined : onPair,
    onChange(change) {
      flush()
      write(line(change))
    },
  }
}

function beginAlike(pair: NodePair, length: number): boolean {
  const left = pair.pathEnd(pair.left)
  const right = pair.pathEnd(pair.right)
  if (Math.min(pair.view.getInt32(left), pair.view.getInt32(right)) < length) return false
  for (let i = 4; i < 4 + length; i++) if (pair.bytes[left + i] !== pair.bytes[right + i]) return false
  return true
}

/** Caches the kernel memory address of each formatted ACL, by ACL reference, for one side of the diff. */
class AclTexts {
  private readonly addresses = new Map<number, number>()
  private readonly text: (acls: AclTable, ref: bigint) => string

  constructor(text: AclTexts['text']) {
    this.text = text
  }

  /** Returns 0 if the text is too long or the reference needs more than 32 bits. */
  address(pair: NodePair, node: number, acls: AclTable): number {
    const at = pair.aclAt(node)
    const ref = pair.view.getInt32(at + 4)
    if (pair.view.getInt32(at) !== ref >> 31) return 0
    let address = this.addresses.get(ref)
    if (address === undefined) {
      address = pair.addText(this.text(acls, BigInt(ref)))
      this.addresses.set(ref, address)
    }
    return address
  }

  clear(): void {
    this.addresses.clear()
  }
}
