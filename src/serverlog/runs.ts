/*
 * Decides which server process wrote each record of a stream.
 *
 * Many lines have no server id. Kafka's layout has none, logback includes it for only a few threads, and a server that
 * rejects its configuration never reads its id. Events therefore refer to a run, whose id is set when a line shows it.
 * A stream can also contain the logs of several members, concatenated or merged by time.
 */

import { getOrInsert } from '../support/group.ts'
import { type Facts, Run, type Stream } from './events.ts'
import type { Match } from './evidence.ts'

export const MAX_MEMBERS = 256
const MAX_ID_DIGITS = 15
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

  of({ rule, header, groups, time }: Match): Run {
    const id = groups?.id === undefined ? idIn(header.text) : Number(groups.id.slice(0, MAX_ID_DIGITS))
    const isNewLog = time < this.lastTime - MAX_BACKWARD_JUMP_MS
    if (!Number.isNaN(time)) this.lastTime = time
    if (isNewLog && (id === undefined || id !== this.current.id)) {
      this.segment++
      this.current = this.newRun(undefined)
      this.starting = []
      this.runs.clear()
    }
    // Only a server that has finished starting logs these.
    if (id === undefined && (rule.kind === 'session' || groups?.caller !== undefined)) return this.latest
    if (rule.kind === 'start' && !this.rereadsConfig) {
      this.current = this.newRun(this.anonymous ? undefined : (this.current.id ?? this.current.inheritedId))
      this.starting = [...this.starting.slice(-MAX_MEMBERS), this.current]
      return this.current
    }
    this.rereadsConfig = false
    const isKnown = id !== undefined && this.runs.has(id)
    if (this.starting.length > 0 && (!isKnown || /start|standalone/.test(rule.kind))) {
      // If several members share the file, the oldest run continues first. Otherwise the earlier runs were killed.
      const isShared = this.anonymous !== undefined || time - this.starting[0]!.startedAt < MAX_BACKWARD_JUMP_MS
      this.current = isShared ? this.starting.shift()! : this.starting.splice(0).at(-1)!
    } else if (id === undefined) {
      return this.anonymous ?? this.current
    }
    if (id === undefined || id === this.current.id || id === this.current.rejectedId) return this.current
    if (isKnown && !(this.current.id === undefined && !this.starting.includes(this.current))) {
      this.anonymous ??= this.newRun(undefined)
      this.current = this.runs.get(id)!
      return this.current
    }
    if (this.runs.size >= MAX_MEMBERS && !isKnown) return this.current
    if (this.current.id !== undefined || this.current.rejectedId !== undefined) this.current = this.newRun(undefined)
    this.identify(this.current, id)
    return this.current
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
  for (let at = text.indexOf('[myid'); at !== -1; at = text.indexOf('[myid', at + 6)) {
    let id = 0
    let end = at + 6
    for (let code = text.charCodeAt(end); code >= 0x30 && code <= 0x39; code = text.charCodeAt(++end)) {
      id = 10 * id + code - 0x30
    }
    if (end > at + 6 && end <= at + 6 + MAX_ID_DIGITS && text.charCodeAt(end) === 0x5d) return id
  }
  return undefined
}
