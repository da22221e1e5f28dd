/*
 * Follows each server process (a run) from its start, through elections and serving, to its exit. Depending on the kind
 * of its rule, a record changes the state of the run, adds to the facts about its member, or reports a fault.
 */

import { LOOPBACK } from './address.ts'
import type { Facts, Run, Stream } from './events.ts'
import { detachedCopy, type Match } from './evidence.ts'
import type { Faults } from './faults.ts'
import { errorAfter } from './launch.ts'
import { MAX_MEMBERS, type Runs } from './runs.ts'
import { updateFacts } from './update-facts.ts'
import type { Verdict } from './verdict.ts'

/** Threads of the previous role can keep logging for this long after a state change. */
const SETTLED_MS = 2000

export class Lifecycle {
  private readonly stream: Stream
  private readonly runs: Runs
  private readonly faults: Faults

  constructor(stream: Stream, runs: Runs, faults: Faults) {
    this.stream = stream
    this.runs = runs
    this.faults = faults
  }

  apply(run: Run, match: Match, verdict: Verdict | undefined): void {
    const { rule, groups, time } = match
    const { faults } = this
    const facts = this.runs.factsOf(run)
    switch (rule.kind) {
      case 'noise':
      case 'client':
      case 'unmatched':
        return
      case 'vote':
        return this.noteVote(run, facts, match)
      case 'fact':
        return this.noteFacts(run, facts, match)
      case 'banner':
        return this.noteBanner(run, facts, match)
      case 'peer-start':
      case 'standalone':
        return this.noteRole(run, facts, match)
      case 'start':
        facts.config = detachedCopy(groups!.config!)
        if (run.state === undefined) faults.enter(run, 'start', match)
        return
      case 'session':
      case 'synced':
      case 'serving':
        return this.noteProgress(run, match)
      case 'looking':
      case 'leading':
      case 'following':
      case 'observing':
        facts.role = 'quorum'
        faults.enter(run, rule.kind, match)
        return
      case 'join-failed':
      case 'not-serving':
        // These matter only until the member starts serving, which is unknown for a line without an id in a merged log.
        if (!this.runs.isAnonymous(run)) faults.symptom(run, rule.kind, match, undefined)
        return
      case 'exited':
        return faults.exit(run, match)
      case 'election-stalled':
        // A log with gaps may be missing the start of the election.
        if (run.state === 'serving' && time - run.stateSince > SETTLED_MS) faults.enter(run, 'looking', match)
        return faults.symptom(run, rule.kind, match, undefined)
      default:
        return faults.symptom(run, rule.kind, match, verdict?.advice)
    }
  }

  private noteFacts(run: Run, facts: Facts, match: Match): void {
    const groups = match.groups!
    updateFacts(run, facts, groups)
    if (groups.caller !== undefined && groups.caller !== this.faults.caller) {
      this.faults.caller = detachedCopy(groups.caller)
    }
    this.stream.departures.accept(run, match)
    // A loopback address may turn out to be the cause, so this line is kept as evidence.
    if (LOOPBACK.test(groups.electionAddress ?? '')) this.faults.listen(run, match)
  }

  private noteVote(run: Run, facts: Facts, match: Match): void {
    const { stream } = this
    const peer = Number(match.groups?.subject)
    if (facts.votes.size < MAX_MEMBERS) facts.votes.set(peer, match.time)
    if (stream.returnedPeers.size < MAX_MEMBERS) stream.returnedPeers.add(peer)
    stream.departures.accept(run, match)
  }

  private noteBanner(run: Run, facts: Facts, match: Match): void {
    const { groups } = match
    const { faults } = this
    faults.isLaunching = true
    if (groups?.config !== undefined) facts.config ??= detachedCopy(groups.config)
    const errorLine = errorAfter(match)
    if (errorLine !== undefined) faults.fail(run, errorLine, 'diagnose.start-failed')
  }

  private noteRole(run: Run, facts: Facts, match: Match): void {
    const { rule } = match
    const { faults } = this
    run.isStandalone = rule.kind === 'standalone'
    facts.role = run.isStandalone ? 'standalone' : 'quorum'
    // After "no quorum defined in config", QuorumPeerMain hands over to the standalone server, which reads it again.
    this.runs.rereadsConfig = rule.literal.startsWith('no quorum')
    if (run.state !== 'start') faults.enter(run, 'start', match)
  }

  /** Records that a member is syncing or has begun to serve. */
  private noteProgress(run: Run, match: Match): void {
    const { rule } = match
    const { faults } = this
    if (this.runs.isAnonymous(run)) return
    if (indicatesServing(run, match)) faults.enter(run, 'serving', match)
    else if (rule.code !== undefined && run.state !== 'serving') faults.symptom(run, 'syncing', match, undefined)
  }
}

/** Whether a record of the kind `session`, `serving` or `synced` shows that the run has begun to serve clients. */
function indicatesServing(run: Run, match: Match): boolean {
  const { state, stateSince, isStandalone, isReadOnly, version, logsPhases } = run
  const { rule, groups, time, header } = match
  if (state === 'serving') return false
  if (rule.kind === 'session') {
    // A read-only server accepts sessions without a quorum. Early in an election, a session is left from the old role.
    if (isReadOnly || header.text.includes('ReadOnly') || state === 'exited') return false
    return state !== 'looking' || time - stateSince > SETTLED_MS
  }
  if (groups?.standaloneOnly !== undefined) return isStandalone && state === 'start'
  if (rule.kind === 'serving') return true
  // A follower of 3.4 logs nothing after the start of its sync, so that message counts as serving.
  // If the version is unknown, a run that logs no protocol phases is assumed to be 3.4.
  return version === undefined ? !logsPhases : version.startsWith('3.4.')
}
