/* The JVM flags of a member, from its environment files, its units and its process. Pure. */
import { type JvmEnv, parseJvmFlags } from '../../config/jvm-env.ts'
import { isAfterStart, launcherEnv } from '../../ensemble/preflight/next-start.ts'
import type { Survey } from '../../ensemble/survey/model.ts'

const PROPERTY_OR_MEMORY_FLAG = /^-(D|Xm[sx]|XX:Max)/

/**
 * The flags of the process take precedence over the files, unless a file was edited after the start. For a stopped
 * server, so do the flags that its launcher reports. `prefix` is put before each path.
 */
export function surveyedJvm(survey: Survey, config: string, prefix: string): JvmEnv | null {
  const { process, launchers } = survey
  const files = launcherEnv(survey, config, prefix)
  const isPredicted = process === undefined && survey.installation?.jvm?.isExact === true
  const isUnedited = process !== undefined && !launchers.some(({ modifiedMs }) => isAfterStart(survey, modifiedMs))
  const isCurrent = isPredicted || isUnedited
  const isComplete = isPredicted || (isUnedited && survey.flagsComplete)

  const flags = isCurrent ? survey.flags : unevaluatedFlags(survey, files, prefix)
  if (!isCurrent && flags.length === 0) return files

  const file = prefix + (process === undefined ? (launchers[0]?.path ?? config) : `/proc/${process.pid}/cmdline`)
  const relevantFlags = flags.filter((flag) => PROPERTY_OR_MEMORY_FLAG.test(flag))
  const observed = parseJvmFlags(file, relevantFlags)
  const incomplete = { file, line: 1, prefix: '', message: 'the launcher may add more flags' }
  return {
    ...(files ?? { ...observed, fatal: [], removed: [] }),
    properties: mergedProperties(files, observed.properties),
    heapBytes: isCurrent ? observed.heapBytes : (files?.heapBytes ?? observed.heapBytes),
    unknown: isComplete ? [] : (files?.unknown ?? [incomplete]),
  }
}

/** A flag that an environment file mentions may never reach the server. Only the evaluation of the file shows that. */
function unevaluatedFlags(
  { launchers, flags, launcherFlags }: Survey,
  files: JvmEnv | null,
  prefix: string,
): readonly string[] {
  const evaluated = [...(files?.files ?? []), ...(files?.ignored ?? []).map(({ file }) => file)]
  const isEvaluated = (flag: string): boolean =>
    launchers.some(
      ({ path, content }) => evaluated.includes(prefix + path) && content.includes(flag.replace(/=.*/s, '=')),
    )
  return [...flags, ...launcherFlags].filter((flag) => !isEvaluated(flag))
}

/** A property with the same value in both keeps the file and line that set it. */
function mergedProperties(files: JvmEnv | null, observed: JvmEnv['properties']): JvmEnv['properties'] {
  const properties = new Map(files?.properties)
  for (const [name, flag] of observed) {
    if (properties.get(name)?.value !== flag.value) properties.set(name, flag)
  }
  return properties
}
