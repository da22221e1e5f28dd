/* Which kinds of problems can cause which others. Their times are compared in coincidence.ts. */

import { isAtOnset, mayPrecede } from './coincidence.ts'
import type { Problem } from './problem.ts'

const EFFECTS_OF_DUPLICATE_ID = new Set([
  'diagnose.admin-port-in-use',
  'diagnose.bind-failed',
  'diagnose.election-loop',
  'diagnose.fatal-error',
  'diagnose.isolated',
  'diagnose.no-leader',
  'diagnose.peer-unreachable',
  'diagnose.peer-unresolved',
  'diagnose.port-in-use',
  'diagnose.server-lists-differ',
])
/** Data that a start cannot load. The faults of transaction logs (`log.*`) count as well. */
const UNLOADABLE_DATA = new Set(['data.epoch-unreadable', 'data.heap', 'data.no-snapshot', 'data.no-valid-snapshot'])
/** A member keeps serving with these faults. */
const LATENT_DAMAGE = new Set(['data.digest-mismatch', 'data.snapshot-failed'])
const CAUSES_OF_DAMAGE = new Set(['data.disk-full', 'data.no-valid-snapshot', 'log.gap'])
const CAUSES_OF_SYNC = new Set(['diagnose.election-loop', 'diagnose.sync-timeout'])
const CAUSES_OF_EXPIRY = new Set([
  'diagnose.connection-limit',
  'diagnose.election-loop',
  'diagnose.isolated',
  'diagnose.no-leader',
  'diagnose.sync-timeout',
])

/** Ordered from causes to symptoms. Unlisted data faults have the same level as a failed start. */
const LEVELS: readonly (readonly string[])[] = [
  ['data.disk-full', 'diagnose.out-of-memory', 'diagnose.open-files', 'diagnose.thread-limit', 'diagnose.duplicate-id'],
  ['diagnose.port-in-use', 'diagnose.bind-failed'],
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
const levelOfCode = (code: string): number => LEVELS.findIndex((codes) => codes.includes(code))

const LEVEL = {
  resources: levelOfCode('data.disk-full'),
  start: levelOfCode('diagnose.bind-failed'),
  /** The faults of this level may concern either clients or peers. */
  connection: levelOfCode('diagnose.tls'),
}

const HALF_LEVEL = 0.5
const FIRST_CLIENT_LEVEL = LEVELS.length
/** The levels of client faults, from causes to symptoms. A fault without a category is a cause. */
const CLIENT_CATEGORIES = [undefined, 'transient', 'result', 'ordinary']

const CLIENT_TLS = new Set(['client.tls', 'client.wrong-protocol'])
const CLIENT_LOGIN = new Set(['client.sasl', 'server.invalid-acl', 'server.no-auth'])
const CLIENT_REFUSED = new Set(['client.refused', 'client.status-failed'])
const CLIENT_DISCONNECTED = new Set([
  'client.closed',
  'client.connect-timeout',
  'client.status-failed',
  'client.timeout',
  'diagnose.no-leader',
  'server.connection-loss',
  'server.session-expired',
])
/** After these faults, nothing may be listening on the client port. */
const SERVER_DOWN = new Set([
  'data.disk-full',
  'data.not-writable',
  'diagnose.admin-port-in-use',
  'diagnose.bind-failed',
  'diagnose.fatal-error',
  'diagnose.out-of-memory',
  'diagnose.port-in-use',
])
/** Every other fault of a server can explain why a client lost its connection. */
const NO_CAUSE_OF_DISCONNECT = new Set([
  'data.digest-mismatch',
  'data.snapshot-failed',
  'diagnose.admin-port-in-use',
  'diagnose.foreign-protocol',
  'diagnose.log-flood',
  'diagnose.server-lists-differ',
  'diagnose.unknown-error',
  'diagnose.unknown-warning',
])

const STALLS = new Set(['data.disk-full', 'diagnose.jvm-pause', 'diagnose.out-of-memory', 'diagnose.slow-fsync'])
/** Words in a log message that show that the connection was between members. */
const QUORUM_TRAFFIC =
  /leader|learner|channel to|election|challenge|quorum|server addr|handling connection|while connecting|while listening/i

function levelOf({ code }: Problem): number {
  const level = levelOfCode(code)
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

/** Whether the other side of a TLS connection rejected the certificate of this side. */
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
  // A leader that gives up on a silent follower then also logs that the follower has left.
  const isDroppedFollower = effect.variant === 'left' && cause.shown.advice?.variant === 'follower-silent'
  if (isDroppedFollower) return isSameMember
  if (effect.shown.member.isClient || cause.shown.member.isClient) return canAffectClient(cause, effect, isSameMember)
  return canAffectServer(cause, effect, isSameMember)
}

function canAffectServer(cause: Problem, effect: Problem, isSameMember: boolean): boolean {
  if (!affectsQuorum(cause) || cause.code === 'diagnose.client-mismatch') return false
  // The leader also times out on a follower whose connection is blocked.
  if (effect.variant === 'quorum-port' && cause.code === 'diagnose.sync-timeout') return false
  if (cause.code === 'diagnose.unknown-error' && !isAtOnset(cause, effect)) return false
  if (cause.code === 'diagnose.duplicate-id') {
    return EFFECTS_OF_DUPLICATE_ID.has(effect.code)
  }
  if (effect.stopsStart) {
    // An earlier fault reaches the next start only through the files, which a lack of descriptors does not damage.
    const mayHaveDamagedFiles = isSameMember && cause.code !== 'diagnose.open-files'
    const failedOnData = effect.code.startsWith('log.') || UNLOADABLE_DATA.has(effect.code)
    return mayHaveDamagedFiles && failedOnData
  }
  return canAffectRunningServer(cause, effect, isSameMember)
}

function canAffectRunningServer(cause: Problem, effect: Problem, isSameMember: boolean): boolean {
  switch (effect.code) {
    case 'diagnose.fatal-error':
      return isSameMember || isExitInSameLog(cause, effect)
    case 'diagnose.isolated':
      return (isSameMember || levelOf(cause) === LEVEL.connection) && !LATENT_DAMAGE.has(cause.code)
    case 'diagnose.log-flood':
      return isSameMember
    case 'diagnose.jvm-pause':
      return isSameMember && depthOf(cause) === LEVEL.resources
    case 'data.digest-mismatch':
    case 'data.snapshot-failed':
      return isSameMember && CAUSES_OF_DAMAGE.has(cause.code)
    case 'diagnose.sync-timeout':
      if (cause.code === 'diagnose.fatal-error') return mayPrecede(cause.events[0]!.time, effect.shown.time)
      return STALLS.has(cause.code) || cause.code === 'diagnose.isolated'
    case 'diagnose.syncing':
      return CAUSES_OF_SYNC.has(cause.code)
    case 'diagnose.peer-unresolved':
    case 'diagnose.peer-unreachable':
      return cause.code !== 'diagnose.election-loop' && mayBeFaultOfPeer(cause, effect.peer)
    case 'diagnose.election-loop':
    case 'diagnose.no-leader':
      return !LATENT_DAMAGE.has(cause.code)
    case 'diagnose.session-expiry':
      return STALLS.has(cause.code) || CAUSES_OF_EXPIRY.has(cause.code)
    default:
      return false
  }
}

function isExitInSameLog(cause: Problem, effect: Problem): boolean {
  return effect.shown.kind === 'exited' && cause.shown.run.stream === effect.shown.run.stream
}

/** A start can fail before the server logs its id, so such a failure may be that of any peer. */
function mayBeFaultOfPeer({ events, stopsStart }: Problem, peer: number | undefined): boolean {
  return events.some(({ member }) => member.id === peer || (member.id === null && stopsStart))
}

function canAffectClient(cause: Problem, effect: Problem, isSameMember: boolean): boolean {
  const { clientFault } = effect.shown
  if (clientFault === undefined) return false
  if (cause.shown.member.isClient) {
    // A `server.*` code is the error of a request, which is an outcome and causes no further fault.
    const isFollowUp = clientFault.category === 'result' || effect.code === 'client.closed'
    return isSameMember && !cause.code.startsWith('server.') && isFollowUp
  }

  if (CLIENT_TLS.has(effect.code)) return cause.code === 'diagnose.tls'
  if (CLIENT_LOGIN.has(effect.code)) return cause.code === 'diagnose.sasl'
  const isServerDown = cause.stopsStart === true || SERVER_DOWN.has(cause.code)
  if (CLIENT_REFUSED.has(effect.code) && isServerDown) return true
  return CLIENT_DISCONNECTED.has(effect.code) && !NO_CAUSE_OF_DISCONNECT.has(cause.code)
}
