/* Adds the state of its pod or container to a member that does not respond. */
import { isKnownDown, type PlatformState } from '../platform/model.ts'
import { relayMessage } from '../transport.ts'
import { type ObservedMember, type ObserveOptions, platformOf, type SourceFailure } from './model.ts'

/** Something listens at the member's address. */
const ANSWERED = ['server.tls', 'server.other']

export async function withPlatformState(member: ObservedMember, options: ObserveOptions): Promise<ObservedMember> {
  const { address, answer, failures } = member
  const last = failures.at(-1)
  if (answer !== null || last === undefined || ANSWERED.includes(last.code)) return member
  const execError = last.relay?.why
  const endpoint = { host: address.host, port: address.clientPort ?? address.securePort ?? 0 }
  const platform = await options.routes?.platformState(endpoint, { id: address.id, execError, signal: options.signal })
  return platform === undefined ? member : explainedBy(member, platform)
}

/** Only a container that does not run its server changes the member's state. Any other result adds a reason and a remedy. */
export function explainedBy(member: ObservedMember, platform: PlatformState): ObservedMember {
  const last = member.failures.at(-1)!
  const { state, reason } = platform
  const ending = (failure: SourceFailure): ObservedMember => ({
    ...member,
    failures: [...member.failures.slice(0, -1), { ...failure, platform }],
  })
  if (isKnownDown(platform)) return ending({ source: last.source, code: 'server.refused', message: reason })
  if (last.relayFailed) {
    return ending({ ...last, message: last.relay ? relayMessage(last.relay.where, reason) : reason })
  }
  // The platform has no advice on the network between this host and a running container.
  if (state === 'unknown' || (state === 'running' && last.unreached)) return member
  return ending({ ...last, message: `${last.message}; ${reason}` })
}

/** A missing container is down if the `exec` of another member works, because its namespace and context are then right. */
export function withMissingContainers(members: readonly ObservedMember[]): readonly ObservedMember[] {
  if (!members.some(({ answer }) => answer?.relay !== undefined)) return members
  return members.map((member) => {
    const platform = platformOf(member)
    return platform?.state === 'missing' ? explainedBy(member, { ...platform, state: 'down', isMissing: true }) : member
  })
}
