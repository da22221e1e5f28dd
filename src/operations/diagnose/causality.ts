/* Which kinds of problems can cause which others. Their times are compared in coincidence.ts. */

import { isAtOnset, mayPrecede } from './coincidence.ts'
import type { Problem } from './problem.ts'

const EFFECTS_OF_DUPLICATE_ID =
  /bind-failed|port-in-use|fatal-error|lists-differ|isolated|peer-un|election-loop|no-leader/
const UNLOADABLE_DATA = /^(log\.|data\.(epoch-unr|no-|heap))/
/** A member keeps serving with these faults. */
const LATENT_DAMAGE = /digest-mismatch|snapshot-failed/
const CAUSES_OF_DAMAGE = /disk-full|log\.gap|no-valid-snapshot/
const CAUSES_OF_SYNC = /sync-timeout|election-loop/
const CAUSES_OF_EXPIRY = /sync-timeout|election-loop|no-leader|connection-limit|isolated/

/** Ordered from causes to symptoms. Unlisted data faults have the same level as a failed start. */
const LEVELS: readonly (readonly string[])[] = [
  ['data.disk-full', 'diagnose.out-of-memory', 'diagnose.open-files', 'diagnose.thread-limit', 'diagnose.duplicate-id'],
  ['start', 'diagnose.port-in-use', 'diagnose.bind-failed'],
  ['data.digest-mismatch', 'data.snapshot-failed', 'diagnose.fatal-error'],
  ['diagnose.jvm-pause'],
  ['diagnose.slow-fsync'],
  ['diagnose.leader-epoch-behind', 'diagnose.oversized-packet', 'diagnose.tls', 'diagnose.sasl'],
  ['diagnose.loopback-bind', 'diagnose.server-lists-differ'],
  ['diagnose.unknown-error'],
  ['diagnose.isolated'],
  ['diagnose.sync-timeout'],
  ['diagnose.peer-unresolved'],
  ['diagnose.election-loop'],
  ['diagnose.peer-unreachable', 'diagnose.syncing'],
  ['diagnose.no-leader'],
  ['diagnose.client-ahead', 'diagnose.client-mismatch', 'diagnose.connection-limit', 'diagnose.admin-port-in-use'],
  ['diagnose.session-expiry', 'diagnose.client-on-election-port'],
  ['diagnose.log-flood', 'diagnose.foreign-protocol', 'diagnose.unknown-warning'],
]
/** Indexes into LEVELS. The faults of the connection level may concern either clients or peers. */
const LEVEL = { resources: 0, start: 1, connection: 5 }

const HALF_LEVEL = 0.5
const FIRST_CLIENT_LEVEL = LEVELS.length
/** The levels of client faults, from causes to symptoms. A fault without a category is a cause. */
const CLIENT_CATEGORIES = [undefined, 'transient', 'result', 'ordinary']

const CLIENT_TLS = /^client\.tls|wrong-protocol/
const CLIENT_LOGIN = /^client\.sasl|no-auth|invalid-acl/
const CLIENT_REFUSED = /^client\.(?:refused|status)/
const CLIENT_DISCONNECTED =
  /^client\.(?:closed|timeout|connect-timeout|status)|connection-loss|session-expired|no-leader/
const SERVER_TLS = /\.tls/
const SERVER_LOGIN = /\.sasl/
/** The code of a failed start is matched with the prefix "start ". */
const SERVER_DOWN = /^start |fatal-error|port-in-use|bind-failed|disk-full|out-of-memory|not-writable/
/** Every fault except the listed ones, which do not interrupt the service. */
const ANY_DISRUPTION = /^(?!.*(?:unknown-|log-flood|foreign|admin-port|digest-mismatch|snapshot-failed|lists-differ))/

/** Maps client faults to the server faults that can cause them. Other client codes have no cause in a server log. */
const CAUSES_OF_CLIENTS: readonly (readonly [effect: RegExp, cause: RegExp])[] = [
  [CLIENT_TLS, SERVER_TLS],
  [CLIENT_LOGIN, SERVER_LOGIN],
  [CLIENT_REFUSED, SERVER_DOWN],
  [CLIENT_DISCONNECTED, ANY_DISRUPTION],
]
const STALLS = /disk-full|out-of-memory|jvm-pause|slow-fsync/
const QUORUM_TRAFFIC =
  /leader|learner|channel to|election|challenge|quorum|server addr|handling connection|while connecting|while listening/i

function levelOf({ code }: Problem): number {
  const level = LEVELS.findIndex((codes) => codes.includes(code))
  return level === -1 ? LEVEL.start : level
}

/** A problem can cause only problems of a greater depth. The faults of clients follow those of all servers. */
export function depthOf(problem: Problem): number {
  const { clientFault, kind } = problem.shown
  if (clientFault !== undefined) return FIRST_CLIENT_LEVEL + CLIENT_CATEGORIES.indexOf(clientFault.category)

  if (isRejection(problem)) {
    // Only the side that rejects a certificate logs the reason, so the rejected side comes just after it.
    const levelOfReason = affectsQuorum(problem) ? levelOf(problem) : FIRST_CLIENT_LEVEL
    return levelOfReason + HALF_LEVEL
  }
  const isStartFailure = problem.stopsStart || kind === 'bind-failed'
  return isStartFailure ? Math.min(LEVEL.start, levelOf(problem)) : levelOf(problem)
}

function isRejection({ shown }: Problem): boolean {
  return shown.advice?.variant === 'rejected'
}

/** A failure between a client and a member does not disturb the quorum. */
function affectsQuorum(problem: Problem): boolean {
  return (
    levelOf(problem) !== LEVEL.connection ||
    problem.stopsStart === true ||
    problem.events.some(({ text }) => QUORUM_TRAFFIC.test(text))
  )
}

export function canCause(cause: Problem, effect: Problem): boolean {
  if (depthOf(cause) >= depthOf(effect) || cause.severity === 'info') return false
  const members = cause.involved ?? cause.events.map(({ member }) => member)
  const isSameMember = members.includes(effect.shown.member)
  if (isRejection(effect)) return cause.code === (affectsQuorum(effect) ? 'diagnose.tls' : 'client.tls')
  if (effect.variant === 'left' && cause.shown.advice?.variant === 'follower-silent') return isSameMember
  if (effect.shown.member.isClient || cause.shown.member.isClient) return canAffectClient(cause, effect, isSameMember)
  return canAffectServer(cause, effect, isSameMember)
}

function canAffectServer(cause: Problem, effect: Problem, isSameMember: boolean): boolean {
  if (!affectsQuorum(cause) || cause.code === 'diagnose.client-mismatch') return false
  // The leader also times out on a follower whose connection is blocked.
  if (effect.variant === 'quorum-port' && cause.code === 'diagnose.sync-timeout') return false
  if (cause.code === 'diagnose.unknown-error' && !isAtOnset(cause, effect)) return false
  if (cause.code === 'diagnose.duplicate-id') {
    return EFFECTS_OF_DUPLICATE_ID.test(effect.code)
  }
  if (effect.stopsStart) {
    return isSameMember && cause.code !== 'diagnose.open-files' && UNLOADABLE_DATA.test(effect.code)
  }
  return canAffectRunningServer(cause, effect, isSameMember)
}

function canAffectRunningServer(cause: Problem, effect: Problem, isSameMember: boolean): boolean {
  switch (effect.code) {
    case 'diagnose.fatal-error':
      return isSameMember || (effect.shown.kind === 'exited' && cause.shown.run.stream === effect.shown.run.stream)
    case 'diagnose.isolated':
      return (isSameMember || levelOf(cause) === LEVEL.connection) && !LATENT_DAMAGE.test(cause.code)
    case 'diagnose.log-flood':
      return isSameMember
    case 'diagnose.jvm-pause':
      return isSameMember && depthOf(cause) === LEVEL.resources
    case 'data.digest-mismatch':
    case 'data.snapshot-failed':
      return isSameMember && CAUSES_OF_DAMAGE.test(cause.code)
    case 'diagnose.sync-timeout':
      if (cause.code === 'diagnose.fatal-error') return mayPrecede(cause.events[0]!.time, effect.shown.time)
      return STALLS.test(cause.code) || cause.code === 'diagnose.isolated'
    case 'diagnose.syncing':
      return CAUSES_OF_SYNC.test(cause.code)
    case 'diagnose.peer-unresolved':
    case 'diagnose.peer-unreachable':
      return (
        cause.code !== 'diagnose.election-loop' &&
        cause.events.some(({ member }) => member.id === effect.peer || (member.id === null && cause.stopsStart))
      )
    case 'diagnose.election-loop':
    case 'diagnose.no-leader':
      return !LATENT_DAMAGE.test(cause.code)
    case 'diagnose.session-expiry':
      return STALLS.test(cause.code) || CAUSES_OF_EXPIRY.test(cause.code)
    default:
      return false
  }
}

function canAffectClient(cause: Problem, effect: Problem, isSameMember: boolean): boolean {
  const { clientFault } = effect.shown
  if (clientFault === undefined) return false
  if (cause.shown.member.isClient) {
    const isFollowUp = clientFault.category === 'result' || effect.code === 'client.closed'
    return isSameMember && !cause.code.startsWith('server.') && isFollowUp
  }
  const name = `${cause.stopsStart ? 'start ' : ''}${cause.code}`
  return CAUSES_OF_CLIENTS.some(([effects, causes]) => effects.test(effect.code) && causes.test(name))
}
