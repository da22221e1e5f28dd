/* Runs the commands that stop and start a member, and waits for their effect. */

import type { TargetServer } from '../../config/inventory/target.ts'
import type { FoundTarget } from '../../ensemble/inventory/target.ts'
import type { MemberAction, MemberActions } from '../../ensemble/member-actions.ts'
import { routesOf } from '../../ensemble/routes.ts'
import { CutShortError } from '../../hosts/supervisor/command.ts'
import { hasStopped, type StopEvidence, waitWhile } from '../../hosts/supervisor/stopped.ts'
import { isListening } from '../../net/listening.ts'
import { clock } from '../../support/clock.ts'
import { isCode, nullUnlessFatal, type ZkopsError } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import type { Progress } from '../../support/progress.ts'
import type { Trace } from './trace.ts'
import { actionMember, type Observer, type RollMember } from './view.ts'

export type LoggedCause = Finding & { readonly excerpt?: string | undefined }

export interface RestartEnv {
  readonly found: FoundTarget
  readonly observer: Observer
  readonly actions: MemberActions
  readonly waitMs: number
  readonly accept: readonly string[]
  readonly signal: AbortSignal
  /** A resumed roll began with a dynamic configuration. The present view may have that of a member which has lost it. */
  readonly wasDynamic?: boolean
  /** Diagnoses what the server has logged since a failed start. */
  loggedCause(server: TargetServer, sinceMs: number, signal: AbortSignal): Promise<LoggedCause | undefined>
}

export interface RestartWork extends RestartEnv {
  readonly progress: Progress
  /** Replaces `waitMs` for a member whose host reboots. */
  readonly bootMs: number
  /** Restarted members may be unable to rejoin until a quorum of them has been restarted. */
  readonly outage: boolean
  /** Too few members run for a quorum, so a restarted one cannot rejoin yet. */
  readonly lacksQuorum?: boolean
}

const PORT_POLL_MS = 100
const PORT_TIMEOUT_MS = 1000

/**
 * Returns the error of a restart command that hung or was cut short, because the member may restart nevertheless.
 * Other errors are thrown, except that a stop may fail for a server that is already down.
 */
export async function runAction(
  action: MemberAction,
  mayBeDown: boolean,
  signal: AbortSignal,
): Promise<ZkopsError | undefined> {
  try {
    await action.run(signal)
  } catch (error) {
    if (action.verb === 'restart' && (error instanceof CutShortError || isCode(error, 'server.timeout'))) return error
    const mayFail = mayBeDown && action.verb === 'stop' && !action.mustSucceed
    if (!mayFail || !isCode(error, 'stopped.command')) throw error
  }
  return undefined
}

/**
 * Polls the client port, for a member whose restart cannot be detected from its process. `seenAway` becomes true once
 * the port refuses a connection. The caller sets `over` to end the polling.
 */
export function watchPort({ address, answer }: RollMember, traceBefore: Trace, { found }: RestartWork) {
  const routes = routesOf(found.target)
  const port = address.clientPort ?? address.securePort
  // Polling never begins if the member has no client port, did not answer before, or has a known process.
  const portWatch = { seenAway: false, over: port === null || answer === null || traceBefore.process !== null }
  void clock.repeat(PORT_POLL_MS, async () => {
    // Null means that the host did not respond, which does not prove that the port is closed.
    if (!portWatch.over) {
      portWatch.seenAway = (await isListening(address.host, port!, PORT_TIMEOUT_MS, routes)) === false
    }
    return !portWatch.over && !portWatch.seenAway
  })
  return portWatch
}

/** Returns false if the member has no client port, and null if its host does not respond. */
export async function isPortOpen({ address }: RollMember, { found }: RestartEnv): Promise<boolean | null> {
  const port = address.clientPort ?? address.securePort
  return port !== null && isListening(address.host, port, PORT_TIMEOUT_MS, routesOf(found.target))
}

/**
 * Waits while there is evidence that the stopped server still runs. Only a start follows, so if the query for the
 * process fails, the state of the client port is enough to decide. Throws `stopped.not-gone`.
 */
export function waitForExit(member: RollMember, work: RestartWork): Promise<void> {
  const { sighting } = work.actions.supervisor(actionMember(member))
  const evidence: StopEvidence = {
    // The server itself is not queried: only its process and its port count as evidence.
    responds: async () => false,
    async sighting() {
      const seen = await sighting(work.signal).catch(nullUnlessFatal)
      return seen ?? undefined
    },
    isPortOpen: () => isPortOpen(member, work),
  }
  return waitWhile(member.name, work, async () => (await hasStopped(evidence)) === 'no')
}
