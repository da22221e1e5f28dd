/* Collects what readiness is judged by, from the client ports and the hosts of an ensemble. It changes nothing. */

import type { TargetBase } from '../../../config/inventory/build-target.ts'
import type { TargetServer } from '../../../config/inventory/target.ts'
import { findChartRefusal } from '../../../ensemble/chart-membership.ts'
import { type Target, targetOf } from '../../../ensemble/inventory/target.ts'
import { type ActionMember, memberActions } from '../../../ensemble/member-actions.ts'
import { observeFound } from '../../../ensemble/observe-target.ts'
import { locateMember } from '../../../hosts/survey/locate.ts'
import type { Survey } from '../../../hosts/survey/model.ts'
import { nullUnlessFatal, rethrowIfFatal } from '../../../support/errors.ts'
import { type Failure, isFailure, type JobReadiness, judgeJobs, type Remedies, type TriedMember } from './job-needs.ts'

const HOST_TIMEOUT_MS = 30_000

function failureOf(error: Error): Failure {
  rethrowIfFatal(error)
  return error.message
}

/** Queries the client ports, then inspects each host. A step that fails yields a `Failure`, which the jobs report. */
export async function tryJobs(
  entry: TargetBase,
  timeoutMs: number | undefined,
  remedies: Remedies,
  signal: AbortSignal,
): Promise<readonly JobReadiness[]> {
  const target = await targetOf(entry, { timeoutMs }).catch((error) =>
    `${failureOf(error)}. ${error.hint ?? ''}`.trim(),
  )
  const silentIds = isFailure(target) ? target : await silentMembers(target, signal).catch(failureOf)
  const portProblem = ({ id }: TargetServer): string | undefined => {
    if (isFailure(silentIds)) return silentIds
    return silentIds.includes(id) ? 'the client port does not answer' : undefined
  }

  const members = entry.servers.map((server) => actionMemberOf(server, portProblem(server) === undefined))
  const actions = await memberActions({
    target: entry,
    members,
    exec: undefined,
    timeoutMs: timeoutMs ?? HOST_TIMEOUT_MS,
  })
  const attempts = entry.servers.map(async (server, i): Promise<TriedMember> => {
    const host = await surveyOf(server, remedies, signal)
    // This detects the supervisor, such as systemd, that `actions.supervisor` then returns.
    if (!isFailure(host)) await actions.observe([members[i]!], signal).catch(nullUnlessFatal)
    return { server, portProblem: portProblem(server), host, supervisor: actions.supervisor(members[i]!) }
  })
  const hasLogin = !isFailure(target) && (target.auth !== null || target.sasl !== undefined)
  const [tried, chartRefusal] = await Promise.all([Promise.all(attempts), findChartRefusal(entry, signal)])
  return judgeJobs(tried, hasLogin, { ...remedies, isChart: chartRefusal !== null })
}

function actionMemberOf({ id, clientHost, ports }: TargetServer, up: boolean): ActionMember {
  return { id, host: clientHost, clientPort: ports.client ?? ports.secure, dataDir: null, dataLogDir: null, up }
}

async function silentMembers(target: Target, signal: AbortSignal): Promise<readonly (number | null)[]> {
  const { overview } = await observeFound({ target, findings: [] }, { signal })
  return overview.members.filter(({ answer }) => answer === null).map(({ address }) => address.id)
}

async function surveyOf(server: TargetServer, { access }: Remedies, signal: AbortSignal): Promise<Survey | Failure> {
  if (server.exec === null) return `no access to the host. Run: ${access}`
  return locateMember({ ...server, reachesStopped: true }, { signal }).then(({ survey }) => survey, failureOf)
}
