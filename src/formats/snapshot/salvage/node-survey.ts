/*
 * Finds the intact znodes of a damaged snapshot:
 *
 * 1. The kernel frames the znodes. An implausible (plausible.ts) or duplicate znode is damaged.
 * 2. After damage, reading resumes at the declared end of the damaged znode if possible, and otherwise at the next
 *    plausible znode or the end of the znodes.
 * 3. Znodes are in depth-first order, so the parent of an intact znode is the last attached znode or one of its
 *    ancestors, unless the parent is lost or either path is damaged. A znode without a parent is kept as an orphan.
 *
 * Memory use is constant, apart from a few words per damaged range. Lengths up to 64 MiB are accepted, so a znode above
 * the packet limit is not lost. In a plain file, the stat of such a znode is checked before its value is read, so a
 * damaged length costs no memory.
 */

import { INT_BYTES, LONG_BYTES } from '../../jute/reader.ts'
import { textOf } from '../../txnlog/filter.ts'
import type { SnapshotInput } from '../input.ts'
import { NODE_FLAG, NODE_STOP, type NodeStop, ROW, ROW_WORDS, type SnapshotKernel } from '../kernel/kernel.ts'
import { AFTER_DATA_BYTES, END_PATH_BYTES, SLASH } from '../node.ts'
import { frameBytes, isPlausibleNode, plausiblePath, plausibleStat, UNCHECKED_BYTES } from '../plausible.ts'
import { Siblings } from '../siblings.ts'
import { type MatchKind, NodeSearch, type NodeSearchOptions } from './node-search.ts'

/** Consecutive intact znodes. Offsets refer to the decompressed data. */
export interface NodeRun {
  readonly kind: 'tree' | 'orphans'
  readonly from: number
  to: number
  nodes: number
}

/** Invalid bytes between intact znodes. The range is empty where compressed data is missing. */
export interface LostRange {
  readonly from: number
  readonly to: number
  /** Paths of the intact nodes around it. */
  readonly after: string | null
  readonly before: string | null
  /** The path found where a znode should start. It may be damaged itself. */
  readonly claimedPath: string | null
}

export interface NodeSurveyOptions extends NodeSearchOptions {
  /** The zxid of the snapshot, when it is known. */
  readonly lastZxid: bigint | null
}

const MAX_NAMES = 1000
/** Pseudo-rows for znodes of earlier batches. */
const ATTACHED = -1
const BEFORE = -2

/** `frame-large` allows the next znode to exceed UNCHECKED_BYTES. */
type NextStep = 'frame' | 'frame-large' | 'end-of-znodes' | 'end-of-input'

export class NodeSurvey {
  readonly runs: NodeRun[] = []
  readonly lost: LostRange[] = []
  /** The paths of lost znodes, inferred from their descendants. At most 1000. */
  readonly lostParents = new Set<string>()
  hasRoot = false
  private readonly kernel: SnapshotKernel
  private readonly input: SnapshotInput
  private readonly options: NodeSurveyOptions
  private readonly search: NodeSearch
  private readonly siblings = new Siblings()
  /** The path of the last attached znode. The root counts as attached even if it is lost. */
  private attached: Uint8Array = new Uint8Array()
  /** The path of the attached znode before that, in which parents can be found if the last path is damaged. */
  private before: Uint8Array = new Uint8Array()
  /** The path of the last intact znode, if its parent is lost. */
  private orphan: Uint8Array | null = null
  private begun = false
  /** The kind of the directly preceding znode, or `none` after a gap. */
  private previous: NodeRun['kind'] | 'none' = 'none'
  private breaksSeen = 0

  constructor(kernel: SnapshotKernel, input: SnapshotInput, options: NodeSurveyOptions) {
    this.kernel = kernel
    this.input = input
    this.options = options
    this.search = new NodeSearch(input, options)
  }

  /** Reads through the end marker of the znodes. Returns false if there is none. */
  async run(): Promise<boolean> {
    const { kernel, input } = this
    const { maxLength: limit } = this.options
    let next: NextStep = 'frame'
    while (next === 'frame' || next === 'frame-large') {
      const isLarge: boolean = next === 'frame-large'
      const maxLength = isLarge ? limit : Math.min(limit, UNCHECKED_BYTES)
      const count = kernel.frame(input.at, input.fill, input.before, { limit, maxLength, digest: false })
      const stop = kernel.stopKind()
      const to = kernel.stopAt()

      const accepted = this.takeRows(count)
      if (accepted < count) {
        const { at, end } = this.rangeOf(accepted)
        input.walked(at, accepted)
        next = await this.skipDamage(end - at)
      } else {
        input.walked(to, count)
        next = await this.afterStop(stop, isLarge && count === 0)
      }
    }
    return next === 'end-of-znodes'
  }

  /** `isLarge` means that the znode at the read position has already been allowed to exceed UNCHECKED_BYTES. */
  private async afterStop(stop: NodeStop, isLarge: boolean): Promise<NextStep> {
    const { input, options, search } = this
    const canContinue = stop === NODE_STOP.tableFull || (stop === NODE_STOP.needMore && (await input.more()))
    if (canContinue) return isLarge ? 'frame-large' : 'frame'

    if (stop === NODE_STOP.end && (await search.isEnd(0, true))) {
      this.passBreaks(input.offset)
      input.take(END_PATH_BYTES)
      return 'end-of-znodes'
    }

    const isTooLong = stop === NODE_STOP.badPathLength || stop === NODE_STOP.badDataLength
    if (isLarge || !isTooLong) return this.skipDamage(undefined)
    const declaredBytes = await frameBytes(input, options.maxLength)
    const isIntact = declaredBytes !== undefined && (options.trusted || (await isPlausibleNode(input, options)))
    return isIntact ? 'frame-large' : this.skipDamage(declaredBytes)
  }

  /** Accepts rows up to the first damaged one, and returns their count. */
  // biome-ignore lint/complexity/noExcessiveCognitiveComplexity: The loop runs for every znode, and keeps rows in local variables to avoid copying their paths.
  private takeRows(count: number): number {
    const { kernel, input, options } = this
    const table = kernel.table()
    const bytes = kernel.bytes()
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
    const base = input.offset - input.at
    /** The rows of the last two attached znodes. */
    let attachedRow: number = ATTACHED
    let beforeRow: number = BEFORE
    let row = 0
    for (; row < count; row++) {
      const word = row * ROW_WORDS
      const at = table[word + ROW.at]!
      const dataAt = table[word + ROW.dataAt]!
      const aclAt = table[word + ROW.aclAt]!
      const flags = table[word + ROW.flags]!
      const end = aclAt + AFTER_DATA_BYTES
      if (this.breaksSeen < options.breaks.length) {
        this.passBreaks(at + base, row)
        if (this.search.spansBreak(at + base, end + base)) break
      }
      const isRoot = dataAt === at + INT_BYTES
      if (isRoot ? this.begun : (flags & NODE_FLAG.noSlash) !== 0) break
      if (!options.trusted) {
        if (!plausibleStat(view, aclAt, options)) break
        if (!isRoot && !plausiblePath(bytes, at + INT_BYTES, dataAt)) break
      }
      let kind: NodeRun['kind'] = 'tree'
      const follows = this.previous === 'tree' && (flags & NODE_FLAG.parentNotOpen) === 0
      if (!isRoot && !follows) {
        const path = bytes.subarray(at + INT_BYTES, dataAt)
        const length = parentLength(path)
        const attached = this.pathOf(attachedRow)
        if (!isAncestorOrSelf(path, length, attached) && !isAncestorOrSelf(path, length, this.pathOf(beforeRow))) {
          kind = 'orphans'
          this.noteParents(path, attached)
        }
      }
      if (kind === 'tree') {
        if (this.siblings.addRows(table, row, row + 1) === row) break
        beforeRow = attachedRow
        attachedRow = row
        this.orphan = null
      } else {
        this.orphan = bytes.slice(at + INT_BYTES, dataAt)
      }
      if (isRoot) this.hasRoot = true
      this.begun = true
      this.take(kind, at + base, end + base)
    }
    // The paths are copied because the next read moves the buffer.
    const before = this.pathOf(beforeRow).slice()
    this.attached = this.pathOf(attachedRow).slice()
    this.before = before
    return row
  }

  private take(kind: NodeRun['kind'], from: number, to: number): void {
    const run = this.runs.at(-1)
    if (run?.kind === kind && run.to === from && this.previous !== 'none') {
      run.to = to
      run.nodes++
    } else {
      this.runs.push({ kind, from, to, nodes: 1 })
    }
    this.previous = kind
  }

  /** Records the missing ancestors of an orphan. */
  private noteParents(path: Uint8Array, attached: Uint8Array): void {
    const { orphan } = this
    for (let length = parentLength(path); length > 0; length = parentLength(path.subarray(0, length))) {
      if (isAncestorOrSelf(path, length, attached) || (orphan !== null && isAncestorOrSelf(path, length, orphan))) {
        return
      }
      if (this.lostParents.size < MAX_NAMES) this.lostParents.add(textOf(path.subarray(0, length)))
    }
  }

  private pathOf(row: number): Uint8Array {
    if (row < 0) return row === ATTACHED ? this.attached : this.before
    const table = this.kernel.table()
    return this.kernel.bytes().subarray(table[row * ROW_WORDS]! + INT_BYTES, table[row * ROW_WORDS + ROW.dataAt]!)
  }

  /** The last intact node. */
  private lastPath(): string | null {
    return this.begun ? textOf(this.orphan ?? this.attached) || '/' : null
  }

  private rangeOf(row: number): { readonly at: number; readonly end: number } {
    const table = this.kernel.table()
    return { at: table[row * ROW_WORDS]!, end: table[row * ROW_WORDS + ROW.aclAt]! + AFTER_DATA_BYTES }
  }

  /** Skips to the next intact znode or the end of the znodes. */
  private async skipDamage(frameBytes: number | undefined): Promise<NextStep> {
    const { input } = this
    const overlap = await this.overlapping()
    const keepsLast = overlap === undefined || this.isLastIntact()
    const discarded = keepsLast ? undefined : this.discardLast()
    if (overlap !== undefined) input.at -= overlap.bytes
    const from = discarded?.from ?? input.offset
    const after = this.lastPath()
    const claimedPath = discarded?.path ?? (overlap === undefined ? await this.search.claimedPath() : null)
    input.before = 0
    const found = overlap?.found ?? (await this.search.findNext(frameBytes))
    const before = found === 'node' ? await this.search.claimedPath() : null
    this.lost.push({ from, to: input.offset, after, before, claimedPath })
    while (this.breaksSeen < this.options.breaks.length && this.options.breaks[this.breaksSeen]! <= input.offset) {
      this.breaksSeen++
    }
    this.previous = 'none'
    return found === undefined ? 'end-of-input' : 'frame'
  }

  /** Detects bytes removed from the end of a znode, whose stat then overlaps the start of the next one. */
  private async overlapping(): Promise<{ readonly found: MatchKind; readonly bytes: number } | undefined> {
    const { input, options } = this
    if (this.previous === 'none' || input.before === 0 || options.trusted) return undefined
    for (let bytes = Math.min(AFTER_DATA_BYTES, input.at - input.before) - 1; bytes > 0; bytes--) {
      const found = await this.search.foundAt(-bytes)
      if (found !== undefined) return { found, bytes }
    }
    return undefined
  }

  /** Two znodes may share a run of zeros. The pzxid shows whether the first one is still intact. */
  private isLastIntact(): boolean {
    const { lastZxid } = this.options
    const pzxid = new DataView(this.kernel.bytes().buffer).getBigInt64(this.input.at - LONG_BYTES)
    return lastZxid !== null && pzxid <= lastZxid
  }

  /** Withdraws the last accepted znode, which turned out to be damaged. */
  private discardLast(): { readonly from: number; readonly path: string } {
    const { input, runs } = this
    const bytes = input.at - input.before
    const run = runs.at(-1)!
    run.to -= bytes
    run.nodes--
    if (run.nodes === 0) runs.pop()
    const path = this.orphan ?? this.attached
    const parent = path.slice(0, parentLength(path))
    if (path.length === 0) this.hasRoot = false
    if (this.orphan === null) this.attached = parent
    else this.orphan = parent
    return { from: input.offset - bytes, path: textOf(path) || '/' }
  }

  /** Records each point of missing compressed data between two znodes as a lost range. */
  private passBreaks(offset: number, row = 0): void {
    const { breaks } = this.options
    for (; this.breaksSeen < breaks.length && breaks[this.breaksSeen]! <= offset; this.breaksSeen++) {
      const at = breaks[this.breaksSeen]!
      const after = row > 0 ? textOf(this.pathOf(row - 1)) || '/' : this.lastPath()
      this.lost.push({ from: at, to: at, after, before: null, claimedPath: null })
      this.previous = 'none'
    }
  }
}

function parentLength(path: Uint8Array): number {
  return Math.max(0, path.lastIndexOf(SLASH))
}

/** Whether the first `length` bytes of `path` are `other` or one of its ancestors. */
function isAncestorOrSelf(path: Uint8Array, length: number, other: Uint8Array): boolean {
  if (other.length < length) return false
  for (let i = 0; i < length; i++) if (path[i] !== other[i]) return false
  return other.length === length || other[length] === SLASH
}
