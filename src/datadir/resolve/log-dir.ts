/* Finds the dataLogDir that belongs to a dataDir, from its configuration or else from the directories near it. */

import { existsSync } from 'node:fs'
import { type ConfiguredPaths, configReferencing, relocate } from './configs.ts'
import type { Located } from './data-dir.ts'
import { type Fact, given, inferred, unknown } from './fact.ts'
import { isSeparateLogDir } from './pairs.ts'
import { isSamePath, storeAt } from './stores.ts'
import { isUnusedRestore } from './unused-restore.ts'

/** `isExplicit` is true if the user passed the configuration, and false if it was found nearby. */
export function locateLogDir(located: Located, config: ConfiguredPaths | undefined, isExplicit: boolean): Fact<string> {
  if (config === undefined) return logDirFromFiles(located)
  const { data, log } = located
  const makeFact = isExplicit ? given : inferred
  if (config.dataLogDir === undefined || config.dataLogDir === config.dataDir) {
    const source = `${config.file} sets no separate dataLogDir`
    // A configuration found nearby may be an unused sample. Only actual logs contradict it; a directory name does not.
    const hasLogsElsewhere = data.snapshots.length > 0 && log !== undefined && isSeparateLogDir(log)
    if (!isExplicit && hasLogsElsewhere) return unknown(data.root, `${source}, but only ${log.root} has logs`)
    return makeFact(data.root, source)
  }
  if (isSamePath(config.dataDir, data.root)) return makeFact(config.dataLogDir, config.file)
  return relocatedLogDir(located, config, config.dataLogDir, isExplicit) ?? logDirFromFiles(located)
}

/** Finds the configured dataLogDir when the dataDir is no longer at its configured path. */
function relocatedLogDir(
  { data, log }: Located,
  config: ConfiguredPaths,
  configuredLogDir: string,
  isExplicit: boolean,
): Fact<string> | undefined {
  const relocatedStore = storeAt(relocate(configuredLogDir, config.dataDir, data.root))
  if (!isExplicit && isUnusedRestore(data, relocatedStore)) {
    return inferred(data.root, 'dataDir was restored and has no logs yet')
  }

  const mayBeLogDir =
    (relocatedStore.isVersioned || relocatedStore.error !== undefined) && relocatedStore.snapshots.length === 0
  // For a copy next to the original, relocation yields the original's log directory, which must not be used.
  if (mayBeLogDir && !isSamePath(relocatedStore.root, configuredLogDir)) {
    return inferred(relocatedStore.root, `dataLogDir=${configuredLogDir} in ${config.file}, relocated like dataDir`)
  }

  if (log !== undefined || data.logs.length > 0) return undefined
  if (isExplicit && existsSync(configuredLogDir)) return given(configuredLogDir, config.file)
  return unknown(data.root, `${config.file} sets dataLogDir=${configuredLogDir}, which was not found with ${data.root}`)
}

function logDirFromFiles({ data, log, candidates }: Located): Fact<string> {
  if (log !== undefined) {
    const owningConfig = configReferencing(log.root, 'dataLogDir') ?? configReferencing(log.root, 'dataDir')
    return owningConfig === undefined || isSamePath(owningConfig.dataDir, data.root)
      ? inferred(log.root, `the matching log directory near ${data.root}`)
      : unknown(data.root, `${log.root} belongs to the server of ${owningConfig.file}`)
  }
  if (data.logs.length > 0) {
    return candidates.length === 0
      ? inferred(data.root, 'dataDir contains transaction logs')
      : unknown(data.root, `both ${data.root} and ${candidates[0]!.root} contain data files`)
  }
  return data.snapshots.length > 0
    ? unknown(data.root, `${data.root} contains snapshots but no transaction logs`)
    : inferred(data.root, 'no separate log directory was found')
}
