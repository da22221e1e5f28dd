/* Streams the lines of `snapshot diff`, through the kernel where it can format them. */

import { INT_BYTES } from '../../formats/jute/sizes.ts'
import { isSecretPath } from '../../formats/payload/secret-path.ts'
import type { AclTable } from '../../formats/snapshot/acls.ts'
import { DIFFERS, type NodePair } from '../../formats/snapshot/kernel/node-pair.ts'
import type { NodeChange } from '../../operations/snapshot/diff/compare.ts'
import type { OnPair } from '../../operations/snapshot/diff/fast-compare.ts'
import type { WriteBytes } from '../log/fast-lines.ts'
import { MAX_WIDTH } from '../log/txn-text.ts'
import { minShownBytes } from '../log/value-text.ts'
import { changedAclText, changeLine, type SnapshotDiffOptions } from './diff.ts'
import { nodeAclText } from './dump-text.ts'
import { nodeAclFields } from './json.ts'

/** The kernel's address for a znode or a text that is absent. */
const NO_ADDRESS = 0

export interface ChangeWriter {
  /** Formats a change in JavaScript, and writes it after the buffered lines. */
  readonly onChange: (change: NodeChange) => void
  /** Formats a change in the kernel. Undefined for coloured text, which the kernel cannot write. */
  readonly onPair: OnPair | undefined
  /** Writes the lines that are still buffered. */
  readonly flush: () => void
}

/** Writes the lines of `snapshot diff` in order. The kernel formats ordinary znodes, and JavaScript formats the rest. */
export function changeWriter(options: SnapshotDiffOptions, write: WriteBytes): ChangeWriter {
  const { format, data: showsData, dataWidth, showSecrets } = options
  const formatChange = changeLine(options)
  // For JSON Lines, the kernel only distinguishes 0 (no values) from 1 (complete values).
  const shownWidth = format === 'text' ? Math.min(dataWidth, MAX_WIDTH) : 1
  const width = showsData ? shownWidth : 0

  const formatAcl = format === 'text' ? nodeAclText : nodeAclFields
  const formatChangedAcl = format === 'text' ? changedAclText : nodeAclFields
  const removedAcls = new AclTexts(formatAcl)
  const addedAcls = new AclTexts(formatAcl)
  const oldAcls = new AclTexts(formatChangedAcl)
  const newAcls = new AclTexts(formatChangedAcl)
  const aclCaches = [removedAcls, addedAcls, oldAcls, newAcls]

  // The kernel buffers its lines, which are taken through the pair. Undefined means that none are buffered.
  let pairWithOutput: NodePair | undefined
  const flush = (): void => {
    if (pairWithOutput !== undefined) write(pairWithOutput.take())
    pairWithOutput = undefined
  }

  // Returns false for a znode that the kernel cannot format, which is then passed to `onChange`.
  // biome-ignore lint/complexity/noExcessiveCognitiveComplexity: This runs for every differing znode, and decides on raw offsets whether the kernel can format it.
  const onPair: OnPair = (pair, differingFields, aclTableBefore, aclTableAfter) => {
    // These are the addresses of the old and the new znode. An added znode has no left, and a removed one no right.
    const { left, right } = pair
    const hasLeft = left !== NO_ADDRESS
    const hasRight = right !== NO_ADDRESS
    const node = hasRight ? right : left
    // A value that may need redaction is left to JavaScript.
    if (showsData && !showSecrets && isSecretPath(pair.bytes, node + INT_BYTES, pair.pathEnd(node))) return false
    if (pair.isFull) flush()
    pairWithOutput = pair

    const isChanged = hasLeft && hasRight
    const showsChangedValues = isChanged && format === 'text' && width > 0 && (differingFields & DIFFERS.data) !== 0
    // The kernel shows only the beginning of a value, so values that differ later are left to JavaScript.
    if (showsChangedValues && valuesSharePrefix(pair, minShownBytes(width))) return false
    const omitsAcls = isChanged && format === 'text' && (differingFields & DIFFERS.acl) === 0
    if (omitsAcls) return pair.write(format, differingFields, width, NO_ADDRESS, NO_ADDRESS)

    // The ACL texts are stored in the kernel. If it discards them to make space, the cached addresses are invalid.
    const wereTextsDiscarded = pair.reserveTexts()
    if (wereTextsDiscarded) {
      for (const cache of aclCaches) cache.clear()
    }
    const leftTexts = isChanged ? oldAcls : removedAcls
    const rightTexts = isChanged ? newAcls : addedAcls
    const leftAcl = hasLeft ? leftTexts.address(pair, left, aclTableBefore) : NO_ADDRESS
    const rightAcl = hasRight ? rightTexts.address(pair, right, aclTableAfter) : NO_ADDRESS
    if (hasLeft && leftAcl === NO_ADDRESS) return false
    if (hasRight && rightAcl === NO_ADDRESS) return false
    return pair.write(format, differingFields, width, leftAcl, rightAcl)
  }
  return {
    flush,
    onPair: format === 'text' && options.style.color.level > 0 ? undefined : onPair,
    onChange(change) {
      flush()
      write(formatChange(change))
    },
  }
}

/** Whether both values start with the same `length` bytes. A value follows the path and its own length field. */
function valuesSharePrefix(pair: NodePair, length: number): boolean {
  const left = pair.pathEnd(pair.left)
  const right = pair.pathEnd(pair.right)
  if (Math.min(pair.view.getInt32(left), pair.view.getInt32(right)) < length) return false
  for (let i = INT_BYTES; i < INT_BYTES + length; i++) if (pair.bytes[left + i] !== pair.bytes[right + i]) return false
  return true
}

/** Caches the kernel memory address of each formatted ACL, by ACL reference, for one side of the diff. */
class AclTexts {
  private readonly addresses = new Map<number, number>()
  private readonly text: (acls: AclTable, ref: bigint) => string

  constructor(text: AclTexts['text']) {
    this.text = text
  }

  /** Returns NO_ADDRESS if the text is too long or the reference needs more than 32 bits. */
  address(pair: NodePair, node: number, acls: AclTable): number {
    const at = pair.aclAt(node)
    const ref = pair.view.getInt32(at + INT_BYTES)
    // The high word of a small reference only extends the sign of the low one.
    const fitsInt32 = pair.view.getInt32(at) === ref >> 31
    if (!fitsInt32) return NO_ADDRESS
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
