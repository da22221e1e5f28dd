/* Watches a restarted member's process to detect a new process or an exit, and to find the cause of a failed start. */

import { isLocalHost } from '../../ensemble/member-host.ts'
import type { ServiceState } from '../../ensemble/supervisor/model.ts'
import type { Survey } from '../../ensemble/survey/model.ts'
import { type SurveyOptions, surveyHost, surveyOrFailure } from '../../ensemble/survey/survey.ts'
import { serverFiles } from '../../sandbox/files.ts'
import { clock } from '../../support/clock.ts'
import { nullOnFailure } from '../../support/errors.ts'
import type { LoggedCause, RestartEnv } from './commands.ts'
import { actionMember, type RollMember } from './view.ts'

export interface StartWatch {
  /** True if the member's process started after the restart began, and otherwise undefined. */
  isNew(): Promise<true | undefined>
  /**
   * Undefined unless the start has failed. Call it only while the member is not responding. While the host `reboots`,
   * the errors of the shutdown do not count as a failed start.
   */
  failure(reboots?: boolean): Promise<StartFailure | undefined>
  /** The likely cause of the failure, based on the member's log since the restart. */
  cause(): Promise<LoggedCause | undefined>
}

export interface StartFailure {
  /** What the supervisor reports. Absent if the failure was inferred from the missing process. */
  readonly reason?: string
}

interface StartEvidence {
  state(): Promise<ServiceState>
  survey(): Promise<Survey | undefined>
  cause: StartWatch['cause']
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
  return startWatch(oldPid, {
    state: () => env.actions.supervisor(actionMember(member)).state(env.signal),
    survey: async () =>
      (await surveyOf(member, env, { timeoutMs: SURVEY_TIMEOUT_MS }).catch(nullOnFailure)) ?? undefined,
    async cause() {
      if (server === undefined) return undefined
      return (await env.loggedCause(server, sinceMs, env.signal).catch(nullOnFailure)) ?? undefined
    },
  })
}

/**
 * The supervisor decides if it can. Otherwise a missing process is inconclusive: the command may return before the start,
 * or exec may not see the server. So a new process must have exited, or the log must show a failure, and the launcher
 * must have had time to retry.
 */
export function startWatch(oldPid: number | undefined, { state, survey, cause }: StartEvidence): StartWatch {
  let canSeeProcesses = oldPid !== undefined
  let hasSeenNewProcess = false
  // A survey runs a command on the host, so `isNew` and `failure` share one rate limit.
  let nextSurveyMs = 0
  let failedAtMs: number | undefined
  const sinceMs = Date.now()

  const isRetryOverdue = (): boolean => failedAtMs !== undefined && clock.now() - failedAtMs >= RETRY_MS

  /** Whether the absence of a process means that a start was tried and has failed. */
  const hasFailedStart = async (reboots: boolean): Promise<boolean> => {
    if (hasSeenNewProcess) return true
    return !reboots && (await cause())?.severity === 'error'
  }

  return {
    cause,
    async isNew() {
      if (clock.now() < nextSurveyMs) return undefined
      const { process, clock: offset } = (await survey()) ?? {}
      nextSurveyMs = clock.now() + SURVEY_MS
      // The server in a new container has the same pid as the old one, so compare start times instead.
      if (process?.startedAtMs === undefined || offset === undefined) return undefined
      const startedAtLocalMs = process.startedAtMs - offset.minMs
      return startedAtLocalMs > sinceMs - START_TIME_ERROR_MS ? true : undefined
    },
    async failure(reboots = false) {
      if (clock.now() < nextSurveyMs) return undefined
      const service = await state()
      // The supervisor gives a reason only if it knows that the start has failed.
      if ('reason' in service) return service
      const host = await survey()
      if (host?.process !== undefined && host.process.pid !== oldPid) hasSeenNewProcess = true
      // If the member was down, a readable myid file shows that the survey runs where its process would be visible.
      canSeeProcesses ||= hasSeenNewProcess || host?.files.myid?.status === 'read'
      const isAbsent = canSeeProcesses && host?.state === 'absent'
      if (isAbsent && failedAtMs === undefined && (await hasFailedStart(reboots))) {
        failedAtMs = clock.now()
      }
      nextSurveyMs = clock.now() + SURVEY_MS
      const hasEnded = isAbsent && service.kind !== 'starting' && isRetryOverdue()
      return hasEnded ? {} : undefined
    },
  }
}

/** Formats the logged cause and its remedy as a hint. */
export function causeText({ code, message, excerpt, file, remedy }: LoggedCause): string {
  const quote = excerpt === undefined || message.includes(excerpt) ? '' : `: "${excerpt}"`
  return `Likely cause: ${message} (${code}), in ${file}${quote}. ${remedy}`
}

/** Returns undefined if the member's host is inaccessible. If the survey fails partway, the result is partial. */
export async function surveyOf(
  member: RollMember,
  { actions, signal }: Pick<RestartEnv, 'actions' | 'signal'>,
  options: Pick<SurveyOptions, 'paths' | 'timeoutMs' | 'withInstallation'> = {},
): Promise<Survey | undefined> {
  const reported = actionMember(member)
  const { exec, values } = actions.executor(reported, 'restart')
  if (exec === null && !isLocalHost(member.address.host)) return undefined
  const spec = actions.sandbox?.servers.find(({ id }) => id === member.id)
  const sandbox = spec === undefined ? undefined : serverFiles(actions.sandbox!, spec)
  const config = values.config ?? sandbox?.config ?? null
  const dataDir = values.dataDir ?? sandbox?.dataDir ?? reported.dataDir ?? null
  const dataLogDir = values.dataLogDir ?? sandbox?.logDir ?? reported.dataLogDir ?? null
  const port = member.address.clientPort ?? member.address.securePort
  const result = await surveyHost({ ...values, exec, config }, { ...options, signal, port, dataDir, dataLogDir })
  return surveyOrFailure(result)
}
