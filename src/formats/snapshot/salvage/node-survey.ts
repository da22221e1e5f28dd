/*
 * Finds the intact znodes of a damaged snapshot:
 *
 * 1. The kernel frames the znodes. An implausible (plausible.ts) or duplicate znode is damaged.
 * 2. After damage, reading resumes at the declared end of the damaged znode if possible, and otherwise at the next
 *    plausible znode or the end of the znodes.
 * 3. Znodes are in depth-first order, so the parent of an intact znode is the last attached znode or one of its
 *    ancestors, unless the parent is lost or either path is damaged. A znode without a parent is kept as an orphan.
 *
 * A znode is "attached" if its ancestors lead to the root. A "break" is an offset at which compressed data is missing.
 * A "row" is the index of a znode in the kernel's table of the current batch.
 *
 * Memory use is constant, apart from a few words per damaged range. Lengths up to 64 MiB are accepted, so a znode above
 * the packet limit is not lost. In a plain file, the stat of such a znode is checked before its value is read, so a
 * damaged length costs no memory.
 */

import { INT_BYTES, LONG_BYTES } from '../../jute/sizes.ts'
import { textOf } from '../../txnlog/filter.ts'
import { NO_PREVIOUS_NODE, type SnapshotInput } from '../input.ts'
import { NODE_FLAG, NODE_STOP, type NodeStop, ROW, ROW_WORDS, type SnapshotKernel } from '../kernel/kernel.ts'
import { AFTER_DATA_BYTES, END_PATH_BYTES, pathText, SLASH } from '../node.ts'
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

type DamageStart = Pick<LostRange, 'from' | 'claimedPath'>

export interface NodeSurveyOptions extends NodeSearchOptions {
  /** The zxid of the snapshot, when it is known. */
  readonly lastZxid: bigint | null
}

const MAX_LOST_PARENTS = 1000
/** Pseudo-rows for znodes of earlier batches. */
const ATTACHED_ROW = -1
const PRIOR_ATTACHED_ROW = -2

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
  private attachedPath: Uint8Array = new Uint8Array()
  /** The path of the attached znode before that, in which parents can be found if the last path is damaged. */
  private priorAttachedPath: Uint8Array = new Uint8Array()
  /** The path of the last intact znode, if its parent is lost. */
  private orphanPath: Uint8Array | null = null
  private hasAcceptedNode = false
  /** The kind of the directly preceding znode, or `none` after a gap. */
  private previousKind: NodeRun['kind'] | 'none' = 'none'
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

      const acceptedRows = this.takeRows(count)
      if (acceptedRows < count) {
        const { at, end } = this.rangeOf(acceptedRows)
        input.walked(at, acceptedRows)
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
      this.recordBreaksUpTo(input.offset)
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
    let attachedRow: number = ATTACHED_ROW
    let priorAttachedRow: number = PRIOR_ATTACHED_ROW
    let row = 0
    for (; row < count; row++) {
      const word = row * ROW_WORDS
      const at = table[word + ROW.at]!
      const dataAt = table[word + ROW.dataAt]!
      const aclAt = table[word + ROW.aclAt]!
      const flags = table[word + ROW.flags]!
      const end = aclAt + AFTER_DATA_BYTES
      if (this.breaksSeen < options.breaks.length) {
        this.recordBreaksUpTo(at + base, row)
        if (this.search.spansBreak(at + base, end + base)) break
      }
      // The root has an empty path, and must come first. A server also takes any path without a slash for the root.
      const isRoot = dataAt === at + INT_BYTES
      const isSecondRoot = isRoot ? this.hasAcceptedNode : (flags & NODE_FLAG.noSlash) !== 0
      if (isSecondRoot) break
      if (!options.trusted) {
        if (!plausibleStat(view, aclAt, options)) break
        if (!isRoot && !plausiblePath(bytes, at + INT_BYTES, dataAt)) break
      }

      const followsParent = this.previousKind === 'tree' && (flags & NODE_FLAG.parentNotOpen) === 0
      const kind = isRoot || followsParent ? 'tree' : this.placeNode(row, attachedRow, priorAttachedRow)
      if (kind === 'tree') {
        const isDuplicate = this.siblings.addRows(table, row, row + 1) === row
        if (isDuplicate) break
        priorAttachedRow = attachedRow
        attachedRow = row
        this.orphanPath = null
      } else {
        this.orphanPath = bytes.slice(at + INT_BYTES, dataAt)
      }
      if (isRoot) this.hasRoot = true
      this.hasAcceptedNode = true
      this.addToRun(kind, at + base, end + base)
    }
    // The paths are copied because the next read moves the buffer.
    const priorAttachedPath = this.pathOf(priorAttachedRow).slice()
    this.attachedPath = this.pathOf(attachedRow).slice()
    this.priorAttachedPath = priorAttachedPath
    return row
  }

  /** Looks for a znode's parent along the last two attached paths. If it is in neither, records the lost ancestors. */
  private placeNode(row: number, attachedRow: number, priorAttachedRow: number): NodeRun['kind'] {
    const path = this.pathOf(row)
    const length = parentLength(path)
    const attachedPath = this.pathOf(attachedRow)
    if (isAncestorOrSelf(path, length, attachedPath)) return 'tree'
    if (isAncestorOrSelf(path, length, this.pathOf(priorAttachedRow))) return 'tree'
    this.noteParents(path, attachedPath)
    return 'orphans'
  }

  private addToRun(kind: NodeRun['kind'], from: number, to: number): void {
    const run = this.runs.at(-1)
    if (run?.kind === kind && run.to === from && this.previousKind !== 'none') {
      run.to = to
      run.nodes++
    } else {
      this.runs.push({ kind, from, to, nodes: 1 })
    }
    this.previousKind = kind
  }

  /** Records the missing ancestors of an orphan. */
  private noteParents(path: Uint8Array, attachedPath: Uint8Array): void {
    const { orphanPath } = this
    for (let length = parentLength(path); length > 0; length = parentLength(path.subarray(0, length))) {
      if (isAncestorOrSelf(path, length, attachedPath)) return
      // The ancestors of the previous orphan have already been recorded.
      if (orphanPath !== null && isAncestorOrSelf(path, length, orphanPath)) return
      if (this.lostParents.size < MAX_LOST_PARENTS) this.lostParents.add(textOf(path.subarray(0, length)))
    }
  }

  private pathOf(row: number): Uint8Array {
    if (row === ATTACHED_ROW) return this.attachedPath
    if (row === PRIOR_ATTACHED_ROW) return this.priorAttachedPath
    const table = this.kernel.table()
    return this.kernel
      .bytes()
      .subarray(table[row * ROW_WORDS + ROW.at]! + INT_BYTES, table[row * ROW_WORDS + ROW.dataAt]!)
  }

  /** The last intact node. */
  private lastPath(): string | null {
    return this.hasAcceptedNode ? pathText(this.orphanPath ?? this.attachedPath) : null
  }

  private rangeOf(row: number): { readonly at: number; readonly end: number } {
    const table = this.kernel.table()
    return { at: table[row * ROW_WORDS + ROW.at]!, end: table[row * ROW_WORDS + ROW.aclAt]! + AFTER_DATA_BYTES }
  }

  /** Skips to the next intact znode or the end of the znodes, and records the lost range. */
  private async skipDamage(declaredBytes: number | undefined): Promise<NextStep> {
    const { input, search } = this
    const overlap = await this.findOverlap()
    const { from, claimedPath } = overlap === undefined ? await this.damageAtCursor() : this.rewind(overlap.bytes)
    const previousPath = this.lastPath()

    input.before = NO_PREVIOUS_NODE
    const match = overlap?.match ?? (await search.findNext(declaredBytes))
    const nextPath = match === 'node' ? await search.claimedPath() : null
    this.lost.push({ from, to: input.offset, after: previousPath, before: nextPath, claimedPath })
    this.ignoreBreaksUpTo(input.offset)
    this.previousKind = 'none'
    return match === undefined ? 'end-of-input' : 'frame'
  }

  private async damageAtCursor(): Promise<DamageStart> {
    return { from: this.input.offset, claimedPath: await this.search.claimedPath() }
  }

  /** Moves back to a znode that starts inside the last accepted one, which is withdrawn unless it appears intact. */
  private rewind(bytes: number): DamageStart {
    const withdrawnNode = this.isLastIntact() ? undefined : this.discardLast()
    this.input.at -= bytes
    return withdrawnNode ?? { from: this.input.offset, claimedPath: null }
  }

  /** A break inside a lost range needs no range of its own. */
  private ignoreBreaksUpTo(offset: number): void {
    const { breaks } = this.options
    while (this.breaksSeen < breaks.length && breaks[this.breaksSeen]! <= offset) this.breaksSeen++
  }

  /** Detects bytes removed from the end of a znode, whose stat then overlaps the start of the next one. */
  private async findOverlap(): Promise<{ readonly match: MatchKind; readonly bytes: number } | undefined> {
    const { input, options } = this
    if (this.previousKind === 'none' || input.before === NO_PREVIOUS_NODE || options.trusted) return undefined
    for (let bytes = Math.min(AFTER_DATA_BYTES, input.at - input.before) - 1; bytes > 0; bytes--) {
      const match = await this.search.foundAt(-bytes)
      if (match !== undefined) return { match, bytes }
    }
    return undefined
  }

  /**
   * An overlap can be harmless: the zeros that end one znode may also begin the next one's path length. The last field
   * of a znode is its pzxid, which is taken to be intact if it does not exceed the zxid of the snapshot.
   */
  private isLastIntact(): boolean {
    const { lastZxid } = this.options
    const pzxid = new DataView(this.kernel.bytes().buffer).getBigInt64(this.input.at - LONG_BYTES)
    return lastZxid !== null && pzxid <= lastZxid
  }

  /** Withdraws the last accepted znode, which turned out to be damaged. */
  private discardLast(): DamageStart {
    const { input, runs } = this
    const bytes = input.at - input.before
    const run = runs.at(-1)!
    run.to -= bytes
    run.nodes--
    if (run.nodes === 0) runs.pop()
    const path = this.orphanPath ?? this.attachedPath
    const parent = path.slice(0, parentLength(path))
    if (path.length === 0) this.hasRoot = false
    if (this.orphanPath === null) this.attachedPath = parent
    else this.orphanPath = parent
    return { from: input.offset - bytes, claimedPath: pathText(path) }
  }

  /** Records each point of missing compressed data between two znodes as a lost range. */
  private recordBreaksUpTo(offset: number, row = 0): void {
    const { breaks } = this.options
    for (; this.breaksSeen < breaks.length && breaks[this.breaksSeen]! <= offset; this.breaksSeen++) {
      const at = breaks[this.breaksSeen]!
      const previousPath = row > 0 ? pathText(this.pathOf(row - 1)) : this.lastPath()
      this.lost.push({ from: at, to: at, after: previousPath, before: null, claimedPath: null })
      this.previousKind = 'none'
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
