import type { Config } from '@oclif/core/config'
import type { PJSON } from '@oclif/core/interfaces'

/** The parts of the configuration that oclif's Command and the zkops commands use. */
export type QuickConfig = Pick<
  Config,
  'root' | 'version' | 'bin' | 'topicSeparator' | 'scopedEnvVar' | 'scopedEnvVarKeys' | 'runHook'
>

/**
 * Builds a command's configuration without searching the disk for plugins, hooks, themes or a user's package.json.
 * oclif's own loading takes longer than most commands, and runs twice. Help is rendered with the full Config.
 */
export function quickConfig(root: string, { name, version, oclif }: PJSON): QuickConfig {
  const bin = oclif.bin ?? name
  const envVarName = (key: string) => `${bin}_${key}`.toUpperCase()
  return {
    root,
    version,
    bin,
    topicSeparator: ' ',
    scopedEnvVar: (key) => process.env[envVarName(key)],
    scopedEnvVarKeys: (key) => [envVarName(key)],
    runHook: async () => ({ failures: [], successes: [] }),
  }
}
