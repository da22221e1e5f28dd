/*
 * Decides which server process wrote each record of a stream.
 *
 * Many lines have no server id. Kafka's layout has none, logback includes it for only a few threads, and a server that
 * rejects its configuration never reads its id. Events therefore refer to a run, whose id is set when a line shows it.
 * A stream can also contain the logs of several members, concatenated or merged by time.
 */

import { CLOSING_BRACKET, NINE, ZERO } from './ascii.ts'
import { type Facts, Run, type Stream } from './events.ts'
import type { Match } from './evidence.ts'

export const MAX_MEMBERS = 256
export const MAX_ID_DIGITS = 15
const ID_OFFSET = '[myid:'.length
/** A larger backward jump of the timestamps marks the start of another member's log. */
const MAX_BACKWARD_JUMP_MS = 2000
/** Starts within this time of each other are those of different members, rather than restarts of one. */
const CONCURRENT_START_MS = 2000
/** The kinds of the records that a server logs while it starts. */
const STARTUP_KINDS: ReadonlySet<string> = new Set(['start', 'start-failed', 'peer-start', 'standalone'])

export class Runs {
  /** A standalone server reads its configuration a second time, which is not another start. */
  rereadsConfig = false
  private readonly stream: Stream
  private readonly runsById = new Map<number, Run>()
  private currentRun: Run
  /** Runs that have read their configuration and logged nothing else. */
  private startingRuns: Run[] = []
  /** Set once the lines of several members alternate, so that a line without an id may be from any of them. */
  private anonymousRun: Run | undefined
  private lastTime = Number.NaN
  /** Numbers the logs that were concatenated in this stream. */
  private segment = 0

  constructor(stream: Stream) {
    this.stream = stream
    this.currentRun = this.newRun(undefined)
  }

  /** The run that wrote a line without an id. */
  get latest(): Run {
    return this.anonymousRun ?? this.currentRun
  }

  /** Whether the run represents the lines without an id in a log of several members. */
  isAnonymous(run: Run): boolean {
    return run === this.anonymousRun
  }

  /** Returns the run that probably wrote a record, without updating any state. */
  peek({ header }: Match): Run {
    if (this.anonymousRun === undefined) return this.currentRun
    const id = idIn(header.text)
    const knownRun = id === undefined ? undefined : this.runsById.get(id)
    return knownRun ?? this.anonymousRun
  }

  /** Returns the run that wrote a record. Records must be passed in the order of their lines. */
  of({ rule, header, groups, time }: Match): Run {
    const id = groups?.id === undefined ? idIn(header.text) : Number(groups.id.slice(0, MAX_ID_DIGITS))
    this.detectNewLog(time, id)

    // Only a server that has finished starting accepts sessions, and connections to its election port.
    const isFromRunningServer = rule.kind === 'session' || groups?.caller !== undefined
    if (id === undefined && isFromRunningServer) return this.latest
    if (rule.kind === 'start' && !this.rereadsConfig) return this.beginRun()
    this.rereadsConfig = false

    // While a start is pending, a record belongs to it unless it is an ordinary record of a member that already runs.
    const isKnown = id !== undefined && this.runsById.has(id)
    const continuesStart = this.startingRuns.length > 0 && (!isKnown || STARTUP_KINDS.has(rule.kind))
    if (continuesStart) this.continueStart(time)
    if (id === undefined) return continuesStart ? this.currentRun : this.latest

    this.switchTo(id)
    return this.currentRun
  }

  /** Forgets the runs so far if the log of another member begins with this record. */
  private detectNewLog(time: number, id: number | undefined): void {
    const isNewLog = time < this.lastTime - MAX_BACKWARD_JUMP_MS
    if (!Number.isNaN(time)) this.lastTime = time
    if (isNewLog && (id === undefined || id !== this.currentRun.id)) {
      this.segment++
      this.currentRun = this.newRun(undefined)
      this.startingRuns = []
      this.runsById.clear()
    }
  }

  private beginRun(): Run {
    const previousId = this.currentRun.id ?? this.currentRun.inheritedId
    const isMergedLog = this.anonymousRun !== undefined
    this.currentRun = this.newRun(isMergedLog ? undefined : previousId)
    this.startingRuns = [...this.startingRuns.slice(-MAX_MEMBERS), this.currentRun]
    return this.currentRun
  }

  private continueStart(time: number): void {
    // If several members share the file, the oldest run continues first. Otherwise the earlier runs were killed.
    const isShared = this.anonymousRun !== undefined || time - this.startingRuns[0]!.startedAt < CONCURRENT_START_MS
    if (isShared) {
      this.currentRun = this.startingRuns.shift()!
    } else {
      this.currentRun = this.startingRuns.at(-1)!
      this.startingRuns = []
    }
  }

  /** Makes the run with this id the current one. */
  private switchTo(id: number): void {
    const { currentRun } = this
    if (id === currentRun.id || id === currentRun.rejectedId) return

    const knownRun = this.runsById.get(id)
    // A run that has got past its configuration without an id takes this one. If the id is known, it is a restart.
    const awaitsId = currentRun.id === undefined && !this.startingRuns.includes(currentRun)
    if (knownRun !== undefined && !awaitsId) {
      // The lines of several members alternate.
      this.anonymousRun ??= this.newRun(undefined)
      this.currentRun = knownRun
      return
    }
    if (knownRun === undefined && this.runsById.size >= MAX_MEMBERS) return

    const hasOtherId = currentRun.id !== undefined || currentRun.rejectedId !== undefined
    if (hasOtherId) this.currentRun = this.newRun(undefined)
    this.identify(this.currentRun, id)
  }

  /** Gives a run its id, and the facts that were logged before the id was known. */
  private identify(run: Run, id: number): void {
    const earlyFacts = this.stream.facts.get(undefined)
    run.id = id
    this.runsById.set(id, run)
    if (earlyFacts === undefined) return
    this.stream.facts.delete(undefined)
    const runFacts = this.factsOf(run)
    Object.assign(runFacts, earlyFacts, { votes: new Map([...runFacts.votes, ...earlyFacts.votes]) })
  }

  private newRun(inheritedId: number | undefined): Run {
    return new Run(this.stream, { inheritedId, segment: this.segment })
  }

  factsOf({ id, inheritedId }: Run): Facts {
    return this.stream.facts.getOrInsertComputed(id ?? inheritedId, () => ({ lastTime: Number.NaN, votes: new Map() }))
  }

  /** A run with a wrong myid is attributed to the member that wrote the rest of this log. */
  reject(run: Run, id: number): void {
    this.stream.facts.delete(id)
    this.runsById.delete(id)
    run.id = undefined
    run.rejectedId = id
  }
}

/** The id in "[myid:1]" of the stock layout, or in "[myid=1]" of a thread name. */
function idIn(text: string): number | undefined {
  for (let at = text.indexOf('[myid'); at !== -1; at = text.indexOf('[myid', at + ID_OFFSET)) {
    let id = 0
    let end = at + ID_OFFSET
    for (let code = text.charCodeAt(end); code >= ZERO && code <= NINE; code = text.charCodeAt(++end)) {
      id = 10 * id + code - ZERO
    }
    const digits = end - (at + ID_OFFSET)
    if (digits > 0 && digits <= MAX_ID_DIGITS && text.charCodeAt(end) === CLOSING_BRACKET) return id
  }
  return undefined
}
