/* Recognizes a server that was started with the myid of another member, and attributes its run to the right member. */
import type { LogEvent, Run } from './events.ts'

const IP_ADDRESS_OR_FIRST_LABEL = /^(?:[\d.]+(?![\w-])|[\w-]+)/

/** Drops the domain and the port, because the server list and the host may qualify the same name differently. */
function shortHostName(address: string | undefined): string | undefined {
  return IP_ADDRESS_OR_FIRST_LABEL.exec(address ?? '')?.[0].toLowerCase()
}

/** A server with a wrong id fails to listen on the address of another host, and dials its own host as a peer. */
interface WrongIdEvidence {
  readonly correctId: number
  readonly failedBinds: readonly LogEvent[]
  readonly callsToSelf: readonly LogEvent[]
}

/** Corrects the affected runs and their events in place. Returns the events without a server's calls to itself. */
export function correctIds(events: readonly LogEvent[]): readonly LogEvent[] {
  const callsToSelf = new Set<LogEvent>()
  const eventsWithHost = events.filter(({ run }) => run.hostName !== undefined)
  for (const [run, runEvents] of Map.groupBy(eventsWithHost, (event) => event.run)) {
    const evidence = findWrongId(run, runEvents)
    if (evidence === undefined) continue

    explainFailedBinds(run, evidence)
    moveFacts(run, evidence.correctId, events)
    // The id is corrected last, because both calls above read the wrong id from `run`.
    run.id = evidence.correctId
    for (const event of evidence.callsToSelf) callsToSelf.add(event)
  }
  return events.filter((event) => !callsToSelf.has(event))
}

/**
 * Returns evidence only if the run failed to bind another host's address, and dialed its own host under exactly one
 * peer id. That id is the one that the server list assigns to this host.
 */
function findWrongId(run: Run, runEvents: readonly LogEvent[]): WrongIdEvidence | undefined {
  // The `subject` of these events is the address that the server tried to bind or dial.
  const isOwnHost = ({ subject }: LogEvent): boolean => shortHostName(subject) === shortHostName(run.hostName)
  const failedBinds = runEvents.filter((event) => event.advice?.variant === 'address-not-local' && !isOwnHost(event))
  const callsToSelf = runEvents.filter((event) => event.kind === 'peer-unreachable' && isOwnHost(event))
  const [correctId, ...otherIds] = new Set(callsToSelf.map(({ peer }) => peer))
  if (failedBinds.length === 0 || correctId === undefined || otherIds.length > 0) return undefined
  return { correctId, failedBinds, callsToSelf }
}

/** Rewrites the code and advice of the failed binds in place, so that they report the wrong myid. */
function explainFailedBinds(run: Run, { correctId, failedBinds }: WrongIdEvidence): void {
  const phrase = `has myid ${run.id}, although its host ${run.hostName} is server.${correctId} in the server list`
  const remedy = `Write ${correctId} to the file myid in dataDir on ${run.hostName}. Its data can be kept.`
  const advice = { ...failedBinds[0]!.advice!, variant: 'host-name', phrase, remedy }
  for (const event of failedBinds) Object.assign(event, { code: 'data.other-id', advice })
}

/** Files the facts of a run under its correct id, without losing those of other runs in the same log. */
function moveFacts(run: Run, correctId: number, events: readonly LogEvent[]): void {
  const { facts } = run.stream
  const runFacts = facts.get(run.id)
  const existingFacts = facts.get(correctId)
  const hasNewerFacts = existingFacts !== undefined && existingFacts.lastTime > run.lastTime
  if (runFacts !== undefined && !hasNewerFacts) facts.set(correctId, runFacts)

  const isIdStillUsed = events.some(
    ({ run: other }) => other !== run && other.stream === run.stream && other.id === run.id,
  )
  if (!isIdStillUsed) facts.delete(run.id)
}
