/* Which kinds of problems can cause which others. Their times are compared in coincidence.ts. */

import type { Problem } from '../problem.ts'
import { canAffectClient } from './client-causality.ts'
import { isAtOnset, mayPrecede } from './coincidence.ts'
import { affectsQuorum, depthOf, isRejection, LEVEL, levelOf } from './depth.ts'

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

const STALLS = new Set(['data.disk-full', 'diagnose.jvm-pause', 'diagnose.out-of-memory', 'diagnose.slow-fsync'])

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
