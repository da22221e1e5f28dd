/* Surveys the host of a member. Its paths come from the inventory, the sandbox or the server, in that order. */

import type { Obstacle } from '../../hosts/launcher/launcher.ts'
import type { NextCommand } from '../../hosts/launcher/next-command.ts'
import { isLocalHost } from '../../hosts/member-host.ts'
import type { Survey } from '../../hosts/survey/model.ts'
import { type SurveyOptions, surveyHost, surveyOrFailure } from '../../hosts/survey/survey.ts'
import { serverFiles } from '../../sandbox/files.ts'
import { rethrowIfFatal } from '../../support/errors.ts'
import type { RestartEnv } from './commands.ts'
import { actionMember, type RollMember } from './view.ts'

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

/** Predicts the command line of a running member's next start. Undefined if its supervisor has no launcher to ask. */
export async function nextCommandFor(
  member: RollMember,
  survey: Survey | undefined,
  { actions, signal }: Pick<RestartEnv, 'actions' | 'signal'>,
): Promise<NextCommand | Obstacle | undefined> {
  if (survey?.process === undefined) return undefined
  try {
    return await actions.supervisor(actionMember(member)).nextCommand?.(survey, signal)
  } catch (error) {
    rethrowIfFatal(error)
    return (error as Error).message
  }
}
