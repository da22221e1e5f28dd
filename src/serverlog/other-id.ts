/* Recognizes a server that was started with the myid of another member, and attributes its run to the right member. */
import { groupBy } from '../support/group.ts'
import type { LogEvent } from './events.ts'

/** The server list and the host may qualify the same name differently. */
function shortName(address: string | undefined): string | undefined {
  return /^(?:[\d.]+(?![\w-])|[\w-]+)/.exec(address ?? '')?.[0].toLowerCase()
}

/** Such a server fails to listen on the address of another host, and dials its own host as a peer. */
export function correctIds(events: readonly LogEvent[]): readonly LogEvent[] {
  const ownCalls = new Set<LogEvent>()
  for (const [run, runEvents] of groupBy(events, ({ run }) => (run.hostName === undefined ? undefined : run))) {
    const isOwnHost = ({ subject }: LogEvent): boolean => shortName(subject) === shortName(run.hostName)
    const binds = runEvents.filter((event) => event.advice?.variant === 'address-not-local' && !isOwnHost(event))
    const calls = runEvents.filter((event) => event.kind === 'peer-unreachable' && isOwnHost(event))
    const [id, ...others] = new Set(calls.map(({ peer }) => peer))
    if (binds.length === 0 || id === undefined || others.length > 0) continue
    const phrase = `has myid ${run.id}, although its host ${run.hostName} is server.${id} in the server list`
    const remedy = `Write ${id} to the file myid in dataDir on ${run.hostName}. Its data can be kept.`
    const advice = { ...binds[0]!.advice!, variant: 'host-name', phrase, remedy }
    for (const event of binds) Object.assign(event, { code: 'data.other-id', advice })
    for (const event of calls) ownCalls.add(event)
    // The same log may also have runs with the right id, or runs of the member that has this one.
    const { facts } = run.stream
    const factsOfWrongId = facts.get(run.id)
    const factsOfRightId = facts.get(id)
    if (factsOfWrongId !== undefined && !(factsOfRightId && factsOfRightId.lastTime > run.lastTime)) {
      facts.set(id, factsOfWrongId)
    }
    if (events.every(({ run: other }) => other === run || other.stream !== run.stream || other.id !== run.id)) {
      facts.delete(run.id)
    }
    run.id = id
  }
  return events.filter((event) => !ownCalls.has(event))
}
