/*
 * Surveys a member's host in one round trip, for every command that needs its process, files or disks.
 *
 * No other code looks for the server process on a member. One read-only script, templates/exec/survey.sh, returns the
 * facts. A file is `read`, `missing`, `denied` or `failed`, so a missing permission never counts as an absence.
 * Without `config` in the inventory, the server is identified by its data directory, its id and port, or the process
 * on its client port. Only a diagnosis guesses.
 *
 * A routine survey of a running server evaluates no launcher: pass `withInstallation` for the whole record.
 */
import { installationLibrary } from '../../datadir/installation/script.ts'
import { containerOf } from '../../net/platform/container.ts'
import type { Executor } from '../../net/remote/command.ts'
import type { Section } from '../../net/remote/frame.ts'
import { packagedScript, runScript, type ScriptOptions, type ScriptResult } from '../../net/remote/script.ts'
import { contained, ZkopsError } from '../../support/errors.ts'
import { scriptTemplate } from '../../support/script-template.ts'
import { quoted } from '../../support/shell-words.ts'
import type { Survey } from './model.ts'
import { parseSurvey } from './parse.ts'

export interface SurveyOptions extends Pick<ScriptOptions, 'signal' | 'timeoutMs' | 'name'> {
  /** Also collects `LoggingFacts`, and guesses the configuration if none matches. */
  readonly diagnosis?: boolean
  /** Without a server process, judges permissions for the user of the unit or the owner. A diagnosis always does. */
  readonly assumesUser?: boolean
  /** The client port, which identifies the configuration together with the id. With `any`, the id is enough. */
  readonly port?: number | 'any' | null
  /** The directories that the running server reports, in place of the executor's. */
  readonly dataDir?: string | null
  readonly dataLogDir?: string | null
  /** Identifies the server by its id and port alone, whatever paths the executor has. */
  readonly isUnguided?: boolean
  /** Also returns `installation`. A diagnosis always does. */
  readonly withInstallation?: boolean
  /** Additional files that the server would open. */
  readonly paths?: readonly string[] | undefined
}

export interface SurveyResult {
  /** Undefined after a failure. Only a diagnosis gets what was read before one, such as a hung disk. */
  readonly survey: Survey | undefined
  readonly failure: ZkopsError | undefined
}

/** The executor's `id`, `config` and directories select the server on a shared host. Throws `usage`, `interrupted`. */
export async function surveyHost(executor: Executor, options: SurveyOptions): Promise<SurveyResult> {
  if (!executor.reachesStopped || containerOf(executor) === undefined) return runSurvey(executor, options)
  const { surveyContainer } = await import('./container.ts')
  return surveyContainer(executor, options.signal, (prelude, temporary) =>
    runSurvey({ ...executor, reachesStopped: false }, { ...options, temporary }, prelude),
  )
}

/**
 * Assembles the script. A container gets a smaller library: it has no services, and kubectl puts the script in a URL.
 */
export function surveyScript(isContainer: boolean): string {
  const library = isContainer
    ? ['account', 'processes', 'container'].map(packagedScript)
    : [
        installationLibrary(),
        `inputs_awk=${quoted(scriptTemplate('inputs.awk'))}`,
        ...['neighbours', 'unmounted', 'host', 'inputs'].map(packagedScript),
      ]
  return [...library, packagedScript('survey')].join('\n')
}

/** `prelude` is shell code that prepares a temporary container. It is empty for an ordinary survey. */
async function runSurvey(
  executor: Executor,
  options: SurveyOptions & ScriptOptions,
  prelude = '',
): Promise<SurveyResult> {
  const args = scriptArguments(executor, options)
  const script = `${prelude}\n${surveyScript(containerOf(executor) !== undefined)}`
  const result = await runScript(executor, script, { ...options, args })

  let survey: Survey | undefined
  try {
    survey = parseResult(result, options)
  } catch (error) {
    return { survey: undefined, failure: result.failure ?? contained(error, options.signal) }
  }
  // A script that ends without a failure before the survey begins has exited in its prelude.
  const hasPreludeFailed = prelude !== '' && survey === undefined && result.failure === undefined
  return { survey, failure: hasPreludeFailed ? preludeError(executor, result) : result.failure }
}

const NO_PATHS = { config: null, dataDir: null, dataLogDir: null }

/** The positional arguments of survey.sh. An unknown value and a switch that is off are empty. */
function scriptArguments(executor: Executor, options: SurveyOptions): readonly string[] {
  const listed = options.isUnguided ? NO_PATHS : executor
  const { dataDir = listed.dataDir, dataLogDir = listed.dataLogDir, paths = [] } = options
  return [
    String(executor.id),
    String(options.port ?? ''),
    listed.config ?? '',
    withoutVersion(dataDir),
    withoutVersion(dataLogDir),
    options.diagnosis ? 'yes' : '',
    options.withInstallation ? 'yes' : '',
    ...paths,
  ]
}

function parseResult(result: ScriptResult, options: SurveyOptions): Survey | undefined {
  const hasFailed = result.failure !== undefined
  if (hasFailed && !options.diagnosis) return undefined
  const sections = hasFailed ? usablePartialSections(result.sections) : result.sections
  if (!sections.some(({ kind }) => kind === 'host')) return undefined

  const assumesUser = options.assumesUser ?? options.diagnosis
  const withInstallation = options.withInstallation || options.diagnosis
  return parseSurvey({ sections, startedMs: result.startedMs }, { assumesUser, withInstallation })
}

function preludeError({ id }: Executor, { stderr }: ScriptResult): ZkopsError {
  const message = `cannot copy the configuration of server ${id} into a temporary container: ${stderr}`
  return new ZkopsError('stopped.command', message, { hint: 'Add "--user root" to exec.' })
}

/**
 * Selects the usable sections of a survey that failed midway. Those between `host` and `paths` describe the process and
 * its configuration, and are dropped unless complete: a zoo.cfg without its dynamic file would list no servers.
 */
function usablePartialSections(sections: readonly Section[]): readonly Section[] {
  const indexOf = (kind: string): number => sections.findIndex((section) => section.kind === kind)
  return indexOf('paths') === -1 ? sections.slice(0, indexOf('host') + 1) : sections
}

/** Returns the survey, or after a failed `exec` an empty one whose `failure` tells a check why it has no answer. */
export function surveyOrFailure({ survey, failure }: SurveyResult): Survey | undefined {
  if (survey !== undefined || failure === undefined) return survey
  const emptySurvey = parseSurvey({ sections: [], startedMs: 0 })
  return { ...emptySurvey, failure: failure.message }
}

/** A final version-2 and trailing slashes, but not the slash of the root directory. */
const VERSION_SUFFIX = /(?<=.)(?:\/version-2)?\/*$/

/** Removes the suffix version-2, with which servers report their directories. Null becomes the empty string. */
export function withoutVersion(directory: string | null): string {
  return directory?.replace(VERSION_SUFFIX, '') ?? ''
}
