/* Surveys the host of a member. Its paths come from the inventory, the sandbox or the server, in that order. */

import type { Texts } from '../../hosts/launcher/launcher.ts'
import { isLocalHost } from '../../hosts/member-host.ts'
import type { Survey } from '../../hosts/survey/model.ts'
import { type SurveyOptions, surveyHost, surveyOrFailure } from '../../hosts/survey/survey.ts'
import type { StartProbes } from '../../hosts/trial/examine.ts'
import { serverFiles } from '../../sandbox/files.ts'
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

/** Examines the next start of a running member, with the `planned` files. Empty if its supervisor has no launcher to ask. */
export async function startProbesFor(
  member: RollMember,
  survey: Survey | undefined,
  { actions, signal }: Pick<RestartEnv, 'actions' | 'signal'>,
  planned?: Texts,
): Promise<StartProbes> {
  if (survey?.process === undefined) return {}
  return (await actions.supervisor(actionMember(member)).probeStart?.(survey, { planned, signal })) ?? {}
}
