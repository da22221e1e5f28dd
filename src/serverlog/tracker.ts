/* Turns the matched records of one stream into events and facts about the members. */
import type { EventStore, Facts, LogEvent, Run, Series, Stream } from './events.ts'
import { evidenceText, type Match, ownCopy, restOf } from './evidence.ts'
import type { EventKind, Rule } from './rules/rule.ts'
import { ABORT } from './rules/start.ts'
import { MAX_MEMBERS, Runs } from './runs.ts'

const SERVER_LINE = /\[myid[:=]\d*\]|zookeeper\.server\./
const FATAL_KINDS: ReadonlySet<string> = new Set(['start-failed', 'fatal-error', 'out-of-memory'])
const LOAD_FAILED = /exiting abnormally|Unable to load database/
export const EXPIRY_BURST_MS = 10_000

export class Tracker {
  readonly stream: Stream
  private readonly store: EventStore
  private readonly runs: Runs
  private readonly series = new Map<number | undefined, Map<Rule | string, Series>>()
  private failure: LogEvent | undefined
  private hasExited = false
  private burstStart = Number.NaN
  private burstSize = 0

  constructor(file: string, tag: string, store: EventStore) {
    this.stream = { file, tag, isServer: false, isStamped: false, facts: new Map(), returnedPeers: new Set() }
    this.store = store
    this.runs = new Runs(this.stream)
  }

  accept(match: Match): void {
    const { rule, header, groups } = match
    const { stream } = this
    stream.isStamped ||= header.isStamped
    stream.isServer ||= !rule.isGeneric || [header, ...restOf(match)].some(({ text }) => SERVER_LINE.test(text))
    const run = this.runs.of(match)
    const facts = this.runs.factsOf(run)
    if (!(match.time <= facts.lastTime)) facts.lastTime = match.time
    switch (rule.kind) {
      case 'noise':
        return
      case 'vote':
        if (facts.votes.size < MAX_MEMBERS) facts.votes.set(Number(groups?.subject), match.time)
        if (stream.returnedPeers.size < MAX_MEMBERS) stream.returnedPeers.add(Number(groups?.subject))
        return
      case 'fact':
        return this.learn(run, facts, groups!)
      case 'peer-start':
      case 'standalone':
        run.isStandalone = rule.kind === 'standalone'
        facts.role = run.isStandalone ? 'standalone' : 'quorum'
        this.runs.rereadsConfig = rule.literal.startsWith('no quorum')
        if (run.state !== 'start') this.enter(run, 'start', match)
        return
      case 'start':
        facts.config = ownCopy(groups!.config!)
        if (run.state === undefined) this.enter(run, 'start', match)
        return
      case 'synced':
      case 'serving':
        if (this.showsServing(run, match)) this.enter(run, 'serving', match)
        return
      case 'looking':
      case 'leading':
      case 'following':
      case 'observing':
        facts.role = 'quorum'
        this.enter(run, rule.kind, match)
        return
      default:
        return this.fault(run, rule.kind, match)
    }
  }

  /** Notes the time of a line that matched no rule, such as the last one of the file. */
  extendTo(time: number): void {
    const facts = this.runs.factsOf(this.runs.latest)
    if (!(time <= facts.lastTime)) facts.lastTime = time
  }

  private learn(run: Run, facts: Facts, groups: NonNullable<Match['groups']>): void {
    for (const key of ['version', 'dataDir', 'dataLogDir'] as const) {
      if (groups[key] !== undefined) facts[key] = ownCopy(groups[key])
    }
    if (groups.version !== undefined) run.version = facts.version
    if (groups.workingDirectory !== undefined) run.workingDirectory = ownCopy(groups.workingDirectory)
    if (run.workingDirectory !== undefined) resolvePaths(facts, run.workingDirectory)
  }

  private showsServing({ state, isStandalone, version }: Run, { rule, groups }: Match): boolean {
    if (state === 'serving') return false
    if (groups !== undefined) return isStandalone && state === 'start'
    return rule.kind === 'serving' || version === undefined || version.startsWith('3.4.')
  }

  private enter(run: Run, kind: EventKind, match: Match): LogEvent {
    const series = this.seriesOf(run, 'state')
    const event = this.newEvent(run, kind, match, match.rule.code, undefined, 0)
    if (kind === 'start') run.startedAt = match.time
    run.state = kind
    this.store.add(series, event)
    return event
  }

  private fault(run: Run, kind: EventKind, match: Match): void {
    const { rule, groups, time } = match
    if (endsStart(run, match)) return this.fail(run, match)
    const peer =
      kind.startsWith('peer-') && groups?.subject !== undefined ? Number(groups.subject.slice(0, 15)) : undefined
    if (peer !== undefined) this.stream.returnedPeers.delete(peer)
    const value = kind === 'session-expired' ? this.countExpiry(time) : valueIn(groups)
    const series = this.seriesOf(run, peer === undefined ? rule : `${kind} ${peer}`)
    if (this.store.merge(series, time, value)) return
    this.store.add(
      series,
      this.newEvent(run, kind === 'start-failed' ? 'data-error' : kind, match, rule.code, peer, value),
    )
  }

  /** A failed start is logged up to three times: by the loader, by the main class and on standard error. */
  private fail(run: Run, match: Match): void {
    const { rule, header, groups } = match
    const code = rule.startCode ?? rule.code
    const isRepeat = this.failure?.run === run && run.state === 'start-failed' && !(this.hasExited && header.isStamped)
    if (!isRepeat) {
      this.failure = this.enter(run, 'start-failed', match)
      this.failure.code = code
    } else if (this.failure!.code === 'diagnose.start-failed' && code !== this.failure!.code) {
      Object.assign(this.failure!, { rule, code, line: match.lineNumber, text: evidenceText(match) })
    }
    this.hasExited = header.text.includes('exiting')
    if (rule.literal === 'not in the peer list') this.runs.reject(run, Number(groups?.subject))
  }

  private countExpiry(time: number): number {
    if (Math.abs(time - this.burstStart) > EXPIRY_BURST_MS || this.burstSize === 0) {
      this.burstStart = time
      this.burstSize = 0
    }
    return ++this.burstSize
  }

  private seriesOf({ id, inheritedId }: Run, key: Rule | string): Series {
    let ofMember = this.series.get(id ?? inheritedId)
    if (ofMember === undefined) this.series.set(id ?? inheritedId, (ofMember = new Map()))
    const bounded = ofMember.size < 2 * MAX_MEMBERS || ofMember.has(key) || key === 'state' ? key : 'other'
    let series = ofMember.get(bounded)
    if (series === undefined) ofMember.set(bounded, (series = this.store.newSeries()))
    return series
  }

  private newEvent(
    run: Run,
    kind: EventKind,
    match: Match,
    code: string | undefined,
    peer: number | undefined,
    value: number,
  ): LogEvent {
    const { rule, time, lineNumber } = match
    return {
      run,
      kind,
      rule,
      code,
      time,
      line: lineNumber,
      text: evidenceText(match),
      peer,
      value,
      count: 1,
      until: time,
    }
  }
}

/** A ".." is kept, because the directory before it may be a symbolic link. */
function resolvePaths(facts: Facts, workingDirectory: string): void {
  for (const key of ['config', 'dataDir', 'dataLogDir'] as const) {
    const path = facts[key]
    if (path === undefined || path.startsWith('/')) continue
    const parts = `${workingDirectory}/${path}`.split('/').filter((part) => part !== '' && part !== '.')
    facts[key] = `/${parts.join('/')}`
  }
}

function endsStart({ state }: Run, { rule, header, line }: Match): boolean {
  if (line === header && header.isStamped && !FATAL_KINDS.has(rule.kind)) return false
  if (state !== undefined && state !== 'start' && state !== 'start-failed') {
    // A running member that reloads its data and fails stops in the same way as one that starts.
    return rule.kind === 'start-failed' && (rule.code === 'data.heap' || LOAD_FAILED.test(header.text))
  }
  if (rule.kind === 'start-failed' && (!header.isStamped || rule.code === 'data.heap' || ABORT.test(header.text)))
    return true
  if (rule.kind === 'out-of-memory' && state !== undefined) return true
  // Writing a snapshot fails with the same words at startup and later.
  return LOAD_FAILED.test(header.text) || (state !== undefined && ABORT.test(header.text))
}

/** The duration or length in a message, or by how many transactions a client is ahead. */
function valueIn(groups: Match['groups']): number {
  return groups?.seen === undefined ? Number(groups?.value ?? 0) : Number(groups.seen) - Number(groups.own)
}
