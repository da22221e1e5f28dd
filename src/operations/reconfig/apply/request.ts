/*
 * Sends one reconfig request and determines its outcome.
 *
 * 1. The request is conditional on the version that it was planned on.
 * 2. The response may be lost, because a leader that hands over and members that reconnect drop their clients. The
 *    configuration is then read back after a sync. If it matches the target, the request is done. If it is unchanged,
 *    the request is resent, which is safe because it is conditional. Anything else indicates a concurrent change.
 * 3. A server's rejection is reported with a remedy.
 */

import { CUT_OFF, CUT_OFF_HINT, isCutOff, noQuorumHint } from '../../../ensemble/outage.ts'
import type { ObservedEnsemble } from '../../../net/observe/ensemble.ts'
import { hex64 } from '../../../support/bigint.ts'
import { clock, pollUntil } from '../../../support/clock.ts'
import { ignoreCodes, isCode, ZkopsError } from '../../../support/errors.ts'
import { entriesOf, sameMembership } from '../observe/current-state.ts'
import { type CommittedConfig, readCommittedConfig } from '../observe/observe.ts'
import type { ReconfigStep } from '../plan/plan.ts'
import type { Sessions } from '../sessions.ts'
import { explainRejection } from './rejections.ts'

/** The timeout for a response, which needs a quorum of both the old and the new members. */
const RESPONSE_TIMEOUT_MS = 20_000
/** A handover takes less than a second, and an election takes several. */
const HANDOVER_MS = 60_000
const RETRY_MS = 200

/** Errors after which the request may or may not have been applied. */
const UNCERTAIN = [
  'server.connection-loss',
  'server.timeout',
  'server.operation-timeout',
  'server.session-expired',
  'server.session-moved',
  'server.request-timeout',
  'server.refused',
  'server.closing',
  'server.not-read-only',
  'server.unknown-session',
  'server.throttled',
  'server.invalid-state',
  'server.outcome-unknown',
] as const

export interface RequestContext {
  readonly sessions: Sessions
  /** Queries the members, to find out why no session can be opened. */
  readonly observe: () => Promise<Pick<ObservedEnsemble, 'members' | 'membership'>>
  readonly signal: AbortSignal
}

/**
 * Returns the configuration after the request. Throws `refused.*` if the request was certainly not applied, and
 * `stopped.*` if it was applied or still may be.
 */
export async function request(step: ReconfigStep, version: bigint, context: RequestContext): Promise<CommittedConfig> {
  const { sessions, signal } = context
  const until = clock.now() + HANDOVER_MS
  const readBack = async (): Promise<CommittedConfig | null> => {
    signal.throwIfAborted()
    return (await sessions.with(readCommittedConfig).catch(ignoreCodes(...UNCERTAIN))) ?? null
  }
  // Whether an attempt may have been applied and then followed by another change.
  let mayBeApplied = false
  for (;;) {
    signal.throwIfAborted()
    const outcome = await send(step, version, context)
    mayBeApplied ||= outcome !== 'not-applied'

    const currentConfig = await pollUntil(until, signal, readBack, (committed) => committed !== null)
    if (currentConfig !== null && sameMembership(currentConfig.membership, step.to)) return currentConfig
    if (currentConfig !== null && currentConfig.version !== version) {
      throw mayBeApplied ? concurrentChangeError(currentConfig) : versionChangedError(currentConfig, version)
    }
    if (clock.now() > until) throw await timeoutError(currentConfig, context)
    await clock.sleep(RETRY_MS, signal)
  }
}

/** Throws `refused.*` for a rejection that neither a retry nor the committed configuration can resolve. */
async function send(
  { joining, leaving, members }: ReconfigStep,
  version: bigint,
  { sessions, signal }: RequestContext,
): Promise<'applied' | 'not-applied' | 'unknown'> {
  try {
    await sessions.withAuthorizedMember(
      (session) => session.reconfig({ joining, leaving, members, version }),
      RESPONSE_TIMEOUT_MS,
    )
    return 'applied'
  } catch (error) {
    const isConflict = isCode(error, 'server.reconfig-in-progress', 'server.bad-version')
    const isUncertain = isCode(error, ...UNCERTAIN)
    if (!isConflict && !isUncertain) throw explainRejection(error)
    signal.throwIfAborted()
    return isUncertain ? 'unknown' : 'not-applied'
  }
}

/** `committed` is the configuration that was last read back, or null if it could not be read. */
async function timeoutError(committed: CommittedConfig | null, context: RequestContext): Promise<ZkopsError> {
  return committed === null ? unreadableConfigError(context) : undecidedError(committed.version)
}

export function versionChangedError({ version, membership }: CommittedConfig, planned: bigint): ZkopsError {
  const message = `another client changed the membership: the committed version is now ${hex64(version)}, but the plan expects ${hex64(planned)}`
  return new ZkopsError('refused.moved', message, {
    hint: `Plan again. Current members: ${entriesOf(membership).join(' ')}`,
  })
}

function concurrentChangeError({ version, membership }: CommittedConfig): ZkopsError {
  const message = `another client is changing the membership: the committed version ${hex64(version)} is not the requested membership`
  return new ZkopsError('stopped.moved', message, {
    hint: `Abort this change (zkops reconfig abort), and plan again from the current membership: ${entriesOf(membership).join(' ')}`,
  })
}

/** The error omits the version that was read before the request, which may be outdated. */
async function unreadableConfigError({ observe }: RequestContext): Promise<ZkopsError> {
  const observed = await observe()
  const cutOff = isCutOff(observed)
  const what = cutOff ? CUT_OFF : 'the outcome is unknown: no member accepts a session'
  const advice = cutOff ? CUT_OFF_HINT : noSessionAdvice(observed)
  return new ZkopsError('stopped.undecided', `the request may have been committed, but ${what}`, {
    hint: `${advice} Then run "zkops reconfig resume".`,
  })
}

function noSessionAdvice(observed: Pick<ObservedEnsemble, 'members' | 'membership'>): string {
  if (observed.members.some(({ answer }) => answer === null)) return noQuorumHint(observed)
  return 'Check the members (zkops ensemble status) and the network (zkops health network).'
}

function undecidedError(version: bigint): ZkopsError {
  const what = `the outcome is unknown: the committed version is still ${hex64(version)}, but the change may be committed later`
  return new ZkopsError('stopped.undecided', what, {
    hint: `Check that both the old and the new members have a quorum (zkops ensemble status), then run "zkops reconfig resume".`,
  })
}
