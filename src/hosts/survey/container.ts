/*
 * Surveys a container that may not be running. A temporary container has only its image and volumes, so the survey first
 * restores the variables and the configuration files that its entry point has written.
 */
import {
  type Inspection,
  inspect,
  needsTemporary,
  onVolumes,
  runArguments,
  stopRefusal,
  temporaryRefusal,
  volumeRefusal,
} from '../../net/platform/stopped.ts'
import type { Executor } from '../../net/remote/command.ts'
import { ZkopsError } from '../../support/errors.ts'
import { quoted } from '../../support/shell-words.ts'
import { preludeOf } from './container-prelude.ts'
import type { Survey } from './model.ts'
import type { SurveyResult } from './survey.ts'

const SHORT_ID_LENGTH = 12

/**
 * `survey` runs through exec when it is called without arguments. Otherwise it runs in a temporary container that the
 * engine starts with the arguments `temporary`, after the shell code `prelude`.
 */
export async function surveyContainer(
  executor: Executor,
  signal: AbortSignal,
  survey: (prelude?: string, temporary?: readonly string[]) => Promise<SurveyResult>,
): Promise<SurveyResult> {
  // Only exec can see a server process, so it comes first even if the container keeps exiting.
  const throughExec = await survey()
  const inspection = await inspect(executor, signal)
  if (inspection === undefined || !needsTemporary(inspection.inspected, Date.now())) return throughExec

  if (throughExec.failure === undefined) {
    const failure = registerVolumes(inspection, throughExec)
    // Data outside of volumes can be reached only through exec, while the container runs.
    const isRunning = inspection.inspected.State?.Status === 'running'
    return failure === undefined || isRunning ? throughExec : failed(failure)
  }

  const prelude = await preludeOf(inspection, executor.config)
  if (prelude instanceof ZkopsError) return failed(prelude)
  const throughTemporary = asStoppedContainer(await survey(prelude, await runArguments(inspection)), inspection)
  const failure = registerVolumes(inspection, throughTemporary)
  return failure === undefined ? throughTemporary : failed(failure)
}

const failed = (failure: ZkopsError): SurveyResult => ({ survey: undefined, failure })

/**
 * Records that the surveyed data is on volumes, so that later scripts may use a temporary container, even while this one
 * runs between two crashes. Returns the refusal if the data is elsewhere.
 */
function registerVolumes(inspection: Inspection, { survey }: SurveyResult): ZkopsError | undefined {
  if (survey === undefined) return undefined
  const refusal = volumeRefusal(inspection, dataPaths(survey))
  if (refusal === undefined && survey.dataDir !== undefined) onVolumes.add(inspection.inspected.Id)
  return refusal
}

/** Adapts the survey of a temporary container to the stopped one that it stands for. */
function asStoppedContainer(result: SurveyResult, inspection: Inspection): SurveyResult {
  const { survey } = result
  if (survey === undefined) return result
  const user = survey.user === undefined ? undefined : { ...survey.user, commandPrefix: asRootOnVolumes(inspection) }
  // A file that the temporary container lacks may be in the stopped container's own layer.
  return { ...result, survey: { ...survey, user, absent: [] } }
}

/** Throws `refused.executor` if the member is a container whose data could not be reached after a stop. */
export async function requireReachableAfterStop(
  executor: Executor,
  survey: Survey,
  signal: AbortSignal,
): Promise<void> {
  const inspection = await inspect(executor, signal)
  if (inspection === undefined) return
  const paths = dataPaths(survey)
  const refusal = stopRefusal(inspection, paths) ?? (await temporaryRefusal(inspection, executor, paths, signal))
  if (refusal !== undefined) throw refusal
}

/** The prefix that runs a command as root on the volumes of a stopped container, which cannot be entered. */
function asRootOnVolumes({ container, inspected: { Id = '', Image = '', HostConfig } }: Inspection): string {
  const engine = container.tool.replace('-compose', '')
  const namespace = HostConfig?.UsernsMode === 'host' ? ['--userns=host'] : []
  const options = ['--rm', '--network=none', '--entrypoint=', '--user=0', ...namespace]
  return [engine, 'run', ...options, `--volumes-from=${Id.slice(0, SHORT_ID_LENGTH)}`, Image].map(quoted).join(' ')
}

const dataPaths = ({ dataDir, dataLogDir }: Survey): readonly string[] =>
  [dataDir, dataLogDir].flatMap((directory) => directory?.realPath ?? directory?.path ?? [])
