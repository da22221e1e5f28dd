/* Watches a restarted member's process to detect a new process or an exit, and to find the cause of a failed start. */

import type { ServiceState } from '../../hosts/supervisor/model.ts'
import type { Survey } from '../../hosts/survey/model.ts'
import { clock } from '../../support/clock.ts'
import { nullUnlessFatal } from '../../support/errors.ts'
import type { LoggedCause, RestartEnv } from './commands.ts'
import { surveyOf } from './member-survey.ts'
import { actionMember, type RollMember } from './view.ts'

export interface StartFailure {
  /** What the supervisor reports. Absent if the failure was inferred from the missing process. */
  readonly reason?: string
}

interface StartEvidence {
  state(): Promise<ServiceState>
  survey(): Promise<Survey | undefined>
  cause(): Promise<LoggedCause | undefined>
}

const SURVEY_MS = 2000
/** The time allowed for a launcher to start a new process. */
const RETRY_MS = 5000
const SURVEY_TIMEOUT_MS = 10_000
/** The tolerance for process start times, which are derived from a boot time in whole seconds. */
const START_TIME_ERROR_MS = 1000

/** Call it before the restart command runs. `oldPid` is the process that the preflight found. */
export function watchStart(member: RollMember, oldPid: number | undefined, env: RestartEnv): StartWatch {
  const sinceMs = Date.now()
  const server = env.found.target.servers.find(({ id }) => id === member.id)
  return new StartWatch(oldPid, {
    state: () => env.actions.supervisor(actionMember(member)).state(env.signal),
    survey: async () =>
      (await surveyOf(member, env, { timeoutMs: SURVEY_TIMEOUT_MS }).catch(nullUnlessFatal)) ?? undefined,
    async cause() {
      if (server === undefined) return undefined
      return (await env.loggedCause(server, sinceMs, env.signal).catch(nullUnlessFatal)) ?? undefined
    },
  })
}

/**
 * The supervisor decides if it can. Otherwise a missing process is inconclusive: the command may return before the start,
 * or exec may not see the server. So a new process must have exited, or the log must show a failure, and the launcher
 * must have had time to retry.
 */
export class StartWatch {
  readonly #oldPid: number | undefined
  readonly #evidence: StartEvidence
  readonly #sinceMs = Date.now()
  #canSeeProcesses: boolean
  #hasSeenNewProcess = false
  /** A survey runs a command on the host, so `isNew` and `failure` share one rate limit. */
  #nextSurveyMs = 0
  #failedAtMs: number | undefined

  constructor(oldPid: number | undefined, evidence: StartEvidence) {
    this.#oldPid = oldPid
    this.#evidence = evidence
    this.#canSeeProcesses = oldPid !== undefined
  }

  /** The likely cause of the failure, based on the member's log since the restart. */
  cause(): Promise<LoggedCause | undefined> {
    return this.#evidence.cause()
  }

  /** True if the member's process started after the restart began, and otherwise undefined. */
  async isNew(): Promise<true | undefined> {
    if (clock.now() < this.#nextSurveyMs) return undefined
    const { process, clock: offset } = (await this.#evidence.survey()) ?? {}
    this.#nextSurveyMs = clock.now() + SURVEY_MS
    // The server in a new container has the same pid as the old one, so compare start times instead.
    if (process?.startedAtMs === undefined || offset === undefined) return undefined
    const startedAtLocalMs = process.startedAtMs - offset.minMs
    return startedAtLocalMs > this.#sinceMs - START_TIME_ERROR_MS ? true : undefined
  }

  /**
   * Undefined unless the start has failed. Call it only while the member is not responding. While the host `reboots`,
   * the errors of the shutdown do not count as a failed start.
   */
  async failure(reboots = false): Promise<StartFailure | undefined> {
    if (clock.now() < this.#nextSurveyMs) return undefined
    const service = await this.#evidence.state()
    // The supervisor gives a reason only if it knows that the start has failed.
    if ('reason' in service) return service

    const host = await this.#evidence.survey()
    this.#recordSurvey(host)
    const isAbsent = this.#canSeeProcesses && host?.state === 'absent'
    if (isAbsent && this.#failedAtMs === undefined && (await this.#hasFailedStart(reboots))) {
      this.#failedAtMs = clock.now()
    }
    this.#nextSurveyMs = clock.now() + SURVEY_MS

    const hasEnded = isAbsent && service.kind !== 'starting' && this.#isRetryOverdue()
    return hasEnded ? {} : undefined
  }

  #recordSurvey(host: Survey | undefined): void {
    if (host?.process !== undefined && host.process.pid !== this.#oldPid) this.#hasSeenNewProcess = true
    // If the member was down, a readable myid file shows that the survey runs where its process would be visible.
    this.#canSeeProcesses ||= this.#hasSeenNewProcess || host?.files.myid?.status === 'read'
  }

  /** Whether the absence of a process means that a start was tried and has failed. */
  async #hasFailedStart(reboots: boolean): Promise<boolean> {
    if (this.#hasSeenNewProcess) return true
    return !reboots && (await this.cause())?.severity === 'error'
  }

  #isRetryOverdue(): boolean {
    return this.#failedAtMs !== undefined && clock.now() - this.#failedAtMs >= RETRY_MS
  }
}

/** Formats the logged cause and its remedy as a hint. */
export function causeText({ code, message, excerpt, file, remedy }: LoggedCause): string {
  const quote = excerpt === undefined || message.includes(excerpt) ? '' : `: "${excerpt}"`
  return `Likely cause: ${message} (${code}), in ${file}${quote}. ${remedy}`
}
