/* The JVM flags of a member, from its environment files, its units and its process. Pure. */
import { type JvmEnv, parseJvmFlags } from '../../config/jvm-env.ts'
import { JAVA_VARIABLES } from '../../config/launcher/passed-values.ts'
import type { Survey } from '../../hosts/survey/model.ts'
import { isAfterStart, launcherEnv } from '../../hosts/survey/next-start.ts'

const PROPERTY_OR_MEMORY_FLAG = /^-(D|Xm[sx]|XX:Max)/

const withoutValue = (flag: string): string => flag.replace(/=.*/s, '=')

/**
 * How well the surveyed flags describe the server's next start. `complete`: they are all of its flags. `partial`: they
 * apply, but there may be more. `unconfirmed`: the environment files may have replaced them.
 */
type Reliability = 'complete' | 'partial' | 'unconfirmed'

/** Merges the flags in the environment files with the surveyed flags. Null if neither source has any information. */
export function surveyedJvm(survey: Survey, config: string, pathPrefix: string): JvmEnv | null {
  const env = mergedJvm(survey, config, pathPrefix)
  if (env === null) return null
  const options = [env.environmentOptions, ...JAVA_VARIABLES.map((name) => survey.variables.get(name))]
  return { ...env, environmentOptions: options.join(' ') }
}

function mergedJvm(survey: Survey, config: string, pathPrefix: string): JvmEnv | null {
  const fileEnv = launcherEnv(survey, config, pathPrefix)
  const source = pathPrefix + flagSource(survey, config)
  const reliability = reliabilityOf(survey)
  if (reliability === 'complete') return { ...withFlags(fileEnv, survey.flags, source), unknown: [] }
  if (reliability === 'partial') return withFlags(fileEnv, survey.flags, source)

  // Unconfirmed flags only add to what the files say.
  const extraFlags = unevaluatedFlags(survey, fileEnv, pathPrefix)
  if (extraFlags.length === 0) return fileEnv
  const mergedEnv = withFlags(fileEnv, extraFlags, source)
  return { ...mergedEnv, heapBytes: fileEnv?.heapBytes ?? mergedEnv.heapBytes }
}

function reliabilityOf(survey: Survey): Reliability {
  // The flags of a stopped server are predicted from its launcher.
  if (survey.process === undefined) return survey.installation?.jvm?.isExact === true ? 'complete' : 'unconfirmed'
  const isEditedSinceStart = survey.launchers.some(({ modifiedMs }) => isAfterStart(survey, modifiedMs))
  if (isEditedSinceStart) return 'unconfirmed'
  return survey.flagsComplete ? 'complete' : 'partial'
}

/** The file to which the surveyed flags are attributed. */
function flagSource({ process, launchers }: Survey, config: string): string {
  if (process !== undefined) return `/proc/${process.pid}/cmdline`
  return launchers[0]?.path ?? config
}

/** Overrides the properties and the heap size of the environment files with `flags`, which come from `file`. */
function withFlags(fileEnv: JvmEnv | null, flags: readonly string[], file: string): JvmEnv {
  const relevantFlags = flags.filter((flag) => PROPERTY_OR_MEMORY_FLAG.test(flag))
  const flagEnv = parseJvmFlags(file, relevantFlags)
  const incompleteNote = { file, line: 1, prefix: '', message: 'the launcher may add more flags' }
  const baseEnv = fileEnv ?? { ...flagEnv, fatal: [], removed: [] }
  return {
    ...baseEnv,
    properties: mergedProperties(fileEnv, flagEnv.properties),
    heapBytes: flagEnv.heapBytes,
    unknown: fileEnv?.unknown ?? [incompleteNote],
  }
}

/**
 * The surveyed flags that no evaluated environment file mentions. A flag in such a file may never reach the server, so
 * the evaluation of the file alone decides whether it applies.
 */
function unevaluatedFlags(
  { launchers, flags, launcherFlags }: Survey,
  fileEnv: JvmEnv | null,
  pathPrefix: string,
): readonly string[] {
  const evaluatedFiles = [...(fileEnv?.files ?? []), ...(fileEnv?.ignored ?? []).map(({ file }) => file)]
  const isEvaluated = (flag: string): boolean =>
    launchers.some(
      ({ path, content }) => evaluatedFiles.includes(pathPrefix + path) && content.includes(withoutValue(flag)),
    )
  return [...flags, ...launcherFlags].filter((flag) => !isEvaluated(flag))
}

/**
 * Overrides the files' properties with the observed ones. A property with the same value in both keeps the file and
 * line that set it.
 */
function mergedProperties(fileEnv: JvmEnv | null, observedProperties: JvmEnv['properties']): JvmEnv['properties'] {
  const properties = new Map(fileEnv?.properties)
  for (const [name, flag] of observedProperties) {
    if (properties.get(name)?.value !== flag.value) properties.set(name, flag)
  }
  return properties
}
