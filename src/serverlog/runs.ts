/*
 * Decides which server process wrote each record of a stream.
 *
 * Many lines have no server id. Kafka's layout has none, logback includes it for only a few threads, and a server that
 * rejects its configuration never reads its id. Events therefore refer to a run, whose id is set when a line shows it.
 * A stream can also contain the logs of several members, concatenated or merged by time.
 */

import { getOrInsert } from '../support/group.ts'
import { CLOSING_BRACKET, NINE, ZERO } from './ascii.ts'
import { type Facts, Run, type Stream } from './events.ts'
import type { Match } from './evidence.ts'

export const MAX_MEMBERS = 256
export const MAX_ID_DIGITS = 15
const ID_OFFSET = '[myid:'.length
/** A larger backward jump of the timestamps marks the start of another member's log. */
const MAX_BACKWARD_JUMP_MS = 2000

export class Runs {
  /** A standalone server reads its configuration a second time, which is not another start. */
  rereadsConfig = false
  private readonly stream: Stream
  private readonly runs = new Map<number, Run>()
  private current: Run
  /** Runs that have read their configuration and logged nothing else. */
  private starting: Run[] = []
  /** Set once the lines of several members alternate, so that a line without an id may be from any of them. */
  private anonymous: Run | undefined
  private lastTime = Number.NaN
  private segment = 0

  constructor(stream: Stream) {
    this.stream = stream
    this.current = this.newRun(undefined)
  }

  /** The run that wrote a line without an id. */
  get latest(): Run {
    return this.anonymous ?? this.current
  }

  /** Whether the run represents the lines without an id in a log of several members. */
  isAnonymous(run: Run): boolean {
    return run === this.anonymous
  }

  /** Returns the run that probably wrote a record, without updating any state. */
  peek({ header }: Match): Run {
    return (this.anonymous && this.runs.get(idIn(header.text) ?? -1)) ?? this.latest
  }

  /** Returns the run that wrote a record. Records must be passed in the order of their lines. */
  of({ rule, header, groups, time }: Match): Run {
    const id = groups?.id === undefined ? idIn(header.text) : Number(groups.id.slice(0, MAX_ID_DIGITS))
    this.detectNewLog(time, id)

    // Only a server that has finished starting logs these.
    if (id === undefined && (rule.kind === 'session' || groups?.caller !== undefined)) return this.latest
    if (rule.kind === 'start' && !this.rereadsConfig) return this.beginRun()
    this.rereadsConfig = false

    const isKnown = id !== undefined && this.runs.has(id)
    const continuesStart = this.starting.length > 0 && (!isKnown || /start|standalone/.test(rule.kind))
    if (continuesStart) this.continueStart(time)
    if (id === undefined) return continuesStart ? this.current : this.latest

    this.switchTo(id)
    return this.current
  }

  /** Forgets the runs so far if the log of another member begins with this record. */
  private detectNewLog(time: number, id: number | undefined): void {
    const isNewLog = time < this.lastTime - MAX_BACKWARD_JUMP_MS
    if (!Number.isNaN(time)) this.lastTime = time
    if (isNewLog && (id === undefined || id !== this.current.id)) {
      this.segment++
      this.current = this.newRun(undefined)
      this.starting = []
      this.runs.clear()
    }
  }

  private beginRun(): Run {
    this.current = this.newRun(this.anonymous ? undefined : (this.current.id ?? this.current.inheritedId))
    this.starting = [...this.starting.slice(-MAX_MEMBERS), this.current]
    return this.current
  }

  private continueStart(time: number): void {
    // If several members share the file, the oldest run continues first. Otherwise the earlier runs were killed.
    const isShared = this.anonymous !== undefined || time - this.starting[0]!.startedAt < MAX_BACKWARD_JUMP_MS
    this.current = isShared ? this.starting.shift()! : this.starting.splice(0).at(-1)!
  }

  /** Makes the run with this id the current one. */
  private switchTo(id: number): void {
    const { current } = this
    if (id === current.id || id === current.rejectedId) return

    const knownRun = this.runs.get(id)
    const awaitsId = current.id === undefined && !this.starting.includes(current)
    if (knownRun !== undefined && !awaitsId) {
      // The lines of several members alternate.
      this.anonymous ??= this.newRun(undefined)
      this.current = knownRun
      return
    }
    if (knownRun === undefined && this.runs.size >= MAX_MEMBERS) return

    const hasOtherId = current.id !== undefined || current.rejectedId !== undefined
    if (hasOtherId) this.current = this.newRun(undefined)
    this.identify(this.current, id)
  }

  private identify(run: Run, id: number): void {
    const earlyFacts = this.stream.facts.get(undefined)
    run.id = id
    this.runs.set(id, run)
    if (earlyFacts === undefined) return
    this.stream.facts.delete(undefined)
    const runFacts = this.factsOf(run)
    Object.assign(runFacts, earlyFacts, { votes: new Map([...runFacts.votes, ...earlyFacts.votes]) })
  }

  private newRun(inheritedId: number | undefined): Run {
    return new Run(this.stream, { inheritedId, segment: this.segment })
  }

  factsOf({ id, inheritedId }: Run): Facts {
    return getOrInsert(this.stream.facts, id ?? inheritedId, () => ({ lastTime: Number.NaN, votes: new Map() }))
  }

  /** A run with a wrong myid is attributed to the member that wrote the rest of this log. */
  reject(run: Run, id: number): void {
    this.stream.facts.delete(id)
    this.runs.delete(id)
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
    if (end > at + ID_OFFSET && end <= at + ID_OFFSET + MAX_ID_DIGITS && text.charCodeAt(end) === CLOSING_BRACKET) {
      return id
    }
  }
  return undefined
}
