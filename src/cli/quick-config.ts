import type { Config } from '@oclif/core/config'
import type { PJSON } from '@oclif/core/interfaces'

/** What oclif's Command and our own commands read of the configuration. */
export type QuickConfig = Pick<
  Config,
  'root' | 'version' | 'bin' | 'topicSeparator' | 'scopedEnvVar' | 'scopedEnvVarKeys' | 'runHook'
>

/**
 * The configuration of a running command, without looking for plugins, hooks, themes and a user's package.json on disk:
 * oclif's own load takes longer than most of our commands, and it does it twice. Help is rendered with the full Config.
 */
export function quickConfig(root: string, { name, version, oclif }: PJSON): QuickConfig {
  const bin = oclif.bin ?? name
  const scoped = (key: string) => `${bin}_${key}`.toUpperCase()
  return {
    root,
    version,
    bin,
    topicSeparator: ' ',
    scopedEnvVar: (key) => process.env[scoped(key)],
    scopedEnvVarKeys: (key) => [scoped(key)],
    runHook: async () => ({ failures: [], successes: [] }),
  }
}
