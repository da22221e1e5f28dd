/* The JVM flags of a member, from its environment files, its units and its process. Pure. */
import { type JvmEnv, parseJvmFlags } from '../../config/jvm-env.ts'
import { isAfterStart, launcherEnv } from '../../ensemble/preflight/next-start.ts'
import type { Survey } from '../../ensemble/survey/model.ts'

const PROPERTY_OR_MEMORY_FLAG = /^-(D|Xm[sx]|XX:Max)/

const withoutValue = (flag: string): string => flag.replace(/=.*/s, '=')

/**
 * Merges the flags in the environment files with the surveyed flags. The surveyed flags take precedence if they are
 * current: they come from a process whose files were not edited after its start, or from the launcher of a stopped
 * server. Null if neither source has any information.
 */
export function surveyedJvm(survey: Survey, config: string, pathPrefix: string): JvmEnv | null {
  const { process, launchers } = survey
  const fileEnv = launcherEnv(survey, config, pathPrefix)
  const isPredicted = process === undefined && survey.installation?.jvm?.isExact === true
  const isUnedited = process !== undefined && !launchers.some(({ modifiedMs }) => isAfterStart(survey, modifiedMs))
  const areFlagsCurrent = isPredicted || isUnedited
  const areFlagsComplete = isPredicted || (isUnedited && survey.flagsComplete)

  const flags = areFlagsCurrent ? survey.flags : unevaluatedFlags(survey, fileEnv, pathPrefix)
  if (!areFlagsCurrent && flags.length === 0) return fileEnv

  const launcherFile = launchers[0]?.path ?? config
  const flagSource = process === undefined ? launcherFile : `/proc/${process.pid}/cmdline`
  const file = pathPrefix + flagSource
  const relevantFlags = flags.filter((flag) => PROPERTY_OR_MEMORY_FLAG.test(flag))
  const flagEnv = parseJvmFlags(file, relevantFlags)
  const incompleteNote = { file, line: 1, prefix: '', message: 'the launcher may add more flags' }
  const baseEnv = fileEnv ?? { ...flagEnv, fatal: [], removed: [] }
  return {
    ...baseEnv,
    properties: mergedProperties(fileEnv, flagEnv.properties),
    heapBytes: areFlagsCurrent ? flagEnv.heapBytes : (fileEnv?.heapBytes ?? flagEnv.heapBytes),
    unknown: areFlagsComplete ? [] : (fileEnv?.unknown ?? [incompleteNote]),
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
