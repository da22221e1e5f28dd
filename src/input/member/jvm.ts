/* The JVM flags of a member, from its environment files, its units and its process. Pure. */
import { type JvmEnv, parseJvmFlags } from '../../config/jvm-env.ts'
import { isAfterStart, launcherEnv } from '../../ensemble/preflight/next-start.ts'
import type { Survey } from '../../ensemble/survey/model.ts'

const PROPERTY_OR_MEMORY_FLAG = /^-(D|Xm[sx]|XX:Max)/

const withoutValue = (flag: string): string => flag.replace(/=.*/s, '=')

/**
 * The flags of the process take precedence over the files, unless a file was edited after the start. For a stopped
 * server, so do the flags that its launcher reports. `prefix` is put before each path.
 */
export function surveyedJvm(survey: Survey, config: string, prefix: string): JvmEnv | null {
  const { process, launchers } = survey
  const fileEnv = launcherEnv(survey, config, prefix)
  const isPredicted = process === undefined && survey.installation?.jvm?.isExact === true
  const isUnedited = process !== undefined && !launchers.some(({ modifiedMs }) => isAfterStart(survey, modifiedMs))
  const isCurrent = isPredicted || isUnedited
  const isComplete = isPredicted || (isUnedited && survey.flagsComplete)

  const flags = isCurrent ? survey.flags : unevaluatedFlags(survey, fileEnv, prefix)
  if (!isCurrent && flags.length === 0) return fileEnv

  const launcherFile = launchers[0]?.path ?? config
  const flagSource = process === undefined ? launcherFile : `/proc/${process.pid}/cmdline`
  const file = prefix + flagSource
  const relevantFlags = flags.filter((flag) => PROPERTY_OR_MEMORY_FLAG.test(flag))
  const flagEnv = parseJvmFlags(file, relevantFlags)
  const incompleteNote = { file, line: 1, prefix: '', message: 'the launcher may add more flags' }
  const defaults = fileEnv ?? { ...flagEnv, fatal: [], removed: [] }
  return {
    ...defaults,
    properties: mergedProperties(fileEnv, flagEnv.properties),
    heapBytes: isCurrent ? flagEnv.heapBytes : (fileEnv?.heapBytes ?? flagEnv.heapBytes),
    unknown: isComplete ? [] : (fileEnv?.unknown ?? [incompleteNote]),
  }
}

/** A flag that an environment file mentions may never reach the server. Only the evaluation of the file shows that. */
function unevaluatedFlags(
  { launchers, flags, launcherFlags }: Survey,
  fileEnv: JvmEnv | null,
  prefix: string,
): readonly string[] {
  const evaluatedFiles = [...(fileEnv?.files ?? []), ...(fileEnv?.ignored ?? []).map(({ file }) => file)]
  const isEvaluated = (flag: string): boolean =>
    launchers.some(
      ({ path, content }) => evaluatedFiles.includes(prefix + path) && content.includes(withoutValue(flag)),
    )
  return [...flags, ...launcherFlags].filter((flag) => !isEvaluated(flag))
}

/** A property with the same value in both keeps the file and line that set it. */
function mergedProperties(fileEnv: JvmEnv | null, observedProperties: JvmEnv['properties']): JvmEnv['properties'] {
  const properties = new Map(fileEnv?.properties)
  for (const [name, flag] of observedProperties) {
    if (properties.get(name)?.value !== flag.value) properties.set(name, flag)
  }
  return properties
}
