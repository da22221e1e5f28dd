/*
 * Says how to correct the settings of a container of Compose that does not start. The container keeps its environment, and
 * the zoo.cfg that its entry point has written from it, so no edit of the Compose file takes effect without a new one.
 */

import { composeFilesOf, serviceOf, UP } from '../net/platform/compose-project.ts'
import { type ComposeService, readComposeService } from '../net/platform/compose-service.ts'
import { judgeContainer } from '../net/platform/container-state.ts'
import { type Inspection, inspect, needsTemporary, volumeRefusal } from '../net/platform/stopped.ts'
import type { Executor } from '../net/remote/command.ts'
import { call } from '../support/shell-words.ts'
import { dataPathsOf, type Survey } from './survey/model.ts'
import { surveyHost } from './survey/survey.ts'

/** Undefined unless the member is such a container, and is down. Surveys it if `known` is missing. Throws `interrupted`. */
export async function composeRemedy(
  executor: Executor,
  known: Survey | undefined,
  signal: AbortSignal,
): Promise<string | undefined> {
  const inspection = await inspect(executor, signal)
  if (inspection === undefined) return undefined
  const { container, inspected } = inspection
  if (serviceOf(inspected) === undefined || !needsTemporary(inspected, Date.now())) return undefined
  // A container that may serve is recreated only by a roll.
  const { state, isCrashLoop } = judgeContainer(inspected, container)
  if (state !== 'down' && !isCrashLoop) return undefined

  const survey = known ?? (await surveyHost({ ...executor, reachesStopped: true }, { signal, port: 'any' })).survey
  if (survey === undefined) return undefined
  const paths = { config: survey.files.config?.path, dataPaths: dataPathsOf(survey) }
  return recreationAdvice(inspection, await readComposeService(inspection), paths)
}

/**
 * A sentence without its full stop. Undefined if a new container might lack the data, or if nothing points to the
 * Compose file, because zoo.cfg is mounted. `service` is undefined if Compose cannot read the files. Pure.
 */
export function recreationAdvice(
  inspection: Omit<Inspection, 'run'>,
  service: ComposeService | undefined,
  { config, dataPaths }: { readonly config: string | undefined; readonly dataPaths: readonly string[] },
): string | undefined {
  const { container, inspected } = inspection
  const isMounted = (path: string): boolean => volumeRefusal(inspection, [path]) === undefined
  const isReplaced = (path: string): boolean =>
    service?.replacedMounts?.some((target) => `${path}/`.startsWith(`${target}/`)) === true
  const keepsData = dataPaths.length > 0 && dataPaths.every((path) => isMounted(path) && !isReplaced(path))
  if (!keepsData) return undefined

  const name = serviceOf(inspected)!
  const files = composeFilesOf(inspected).join(' and ') || 'the Compose file'
  if (service !== undefined && service.changedVariables.length > 0 && !service.mayDependOnShell) {
    const change = `the change of ${service.changedVariables.join(', ')} in ${files}`
    return `The container does not have ${change} yet. To apply it, recreate the container with "${service.recreate}"`
  }
  if (config !== undefined && isMounted(config)) return undefined
  const edit = `Make the change in the service ${name} of ${files}`
  if (service !== undefined) return `${edit}, and then recreate its container with "${service.recreate}"`
  const up = call(container.tool.replace('-compose', ''), 'compose', ...UP, name)
  return `${edit}, and then recreate its container with "${up}", in the directory and environment of that project`
}
