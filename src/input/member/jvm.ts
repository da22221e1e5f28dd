/* The JVM flags of a member, from its environment files, its units and its process. Pure. */
import { type JvmEnv, parseJvmFlags } from '../../config/jvm-env.ts'
import { isAfterStart, launcherEnv } from '../../ensemble/preflight/next-start.ts'
import type { Survey } from '../../ensemble/survey/model.ts'

/** The process takes precedence over the files unless one is newer, and so does the launcher's answer. `prefix` is put before each path. */
export function surveyedJvm(survey: Survey, config: string, prefix: string): JvmEnv | null {
  const { process, launchers, flags, launcherFlags } = survey
  const files = launcherEnv(survey, config, prefix)
  const isPredicted = process === undefined && survey.installation?.jvm?.isExact === true
  const isUnedited = process !== undefined && !launchers.some(({ modifiedMs }) => isAfterStart(survey, modifiedMs))
  const isCurrent = isPredicted || isUnedited
  const isComplete = isPredicted || (isUnedited && survey.flagsComplete)
  // A flag that an environment file mentions may never reach the server. Only the evaluation of the file shows that.
  const evaluated = [...(files?.files ?? []), ...(files?.ignored ?? []).map(({ file }) => file)]
  const isEvaluated = (flag: string): boolean =>
    launchers.some(
      ({ path, content }) => evaluated.includes(prefix + path) && content.includes(flag.replace(/=.*/s, '=')),
    )
  const others = isCurrent ? flags : [...flags, ...launcherFlags].filter((flag) => !isEvaluated(flag))
  if (!isCurrent && others.length === 0) return files
  const file = prefix + (process === undefined ? (launchers[0]?.path ?? config) : `/proc/${process.pid}/cmdline`)
  const seen = parseJvmFlags(
    file,
    others.filter((flag) => /^-(D|Xm[sx]|XX:Max)/.test(flag)),
  )
  const properties = new Map(files?.properties)
  for (const [name, flag] of seen.properties) if (properties.get(name)?.value !== flag.value) properties.set(name, flag)
  const partly = { file, line: 1, prefix: '', message: 'the launcher may add more flags' }
  return {
    ...(files ?? { ...seen, fatal: [], removed: [] }),
    properties,
    heapBytes: isCurrent ? seen.heapBytes : (files?.heapBytes ?? seen.heapBytes),
    unknown: isComplete ? [] : (files?.unknown ?? [partly]),
  }
}
