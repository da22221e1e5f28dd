/*
 * Resolves the arguments of an offline command to the directories of one server.
 *
 * Flags take precedence over the configuration, and the configuration over neighbouring directories. Anything that
 * remains undetermined is reported as unknown. No snapshot or log is opened.
 */

import { existsSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import type { JvmEnv } from '../../config/jvm-env.ts'
import { isReadOnly } from '../../io/mounts.ts'
import { isCode, ZkopsError } from '../../support/errors.ts'
import { quoted } from '../../support/shell-words.ts'
import { isServerFileName, rejectForeignFile } from '../file-kind.ts'
import { isConfigName, isMemberFile } from '../names.ts'
import {
  type ConfiguredPaths,
  configDirectory,
  configIn,
  configReferencing,
  configuredPaths,
  dataDirNear,
  findConfig,
  relocate,
} from './configs.ts'
import { type Located, locateDataDir } from './data-dir.ts'
import { type Fact, given, inferred, type Unknown, unknown } from './fact.ts'
import { isSeparateLogDir } from './pairs.ts'
import { isSamePath, isUnusedRestore, type Store, statOrThrow, storeAt, VERSION_DIR } from './stores.ts'

export interface LayoutOptions {
  /** A volume, a data directory, its version-2, a file in it, or a configuration. */
  readonly directory?: string | undefined
  readonly config?: string | undefined
  readonly logDir?: string | undefined
}

export interface Layout {
  readonly dataDir: Fact<string>
  readonly dataLogDir: Fact<string>
  readonly config: Fact<string | null>
  /** The configured dataDir, if the data has been moved elsewhere. */
  readonly relocatedFrom: string | undefined
  /** The directories from which a server reads snapshots and logs. They need not exist. */
  readonly snapshots: string
  readonly logs: string
  readonly readOnly: boolean
  readonly unknowns: readonly Unknown[]
  /** Possible values of the unknown directory. */
  readonly candidates: readonly string[]
  /** A neighbouring directory with logs that the configuration does not use. */
  readonly unusedLogs: string | undefined
  /** Set for the image of another host, in which its path P is `root + P`. */
  readonly root?: string
  /** The JVM flags on that host. */
  readonly jvm?: JvmEnv | null
  /** On that host, dataDir and dataLogDir lead to the same directory. */
  readonly isOneDirectory?: boolean
}

/** Throws `usage` if no path was specified, and `input.*` for a path that is missing or is not ZooKeeper data. */
export function resolveLayout(options: LayoutOptions): Layout {
  const { directory, named } = classify(options)
  const located = directory === undefined ? locateConfigured(named!) : locateDataDir(directory, named, options.logDir)
  const layout = layoutOf(located, named, options)
  const { log, isFromLog } = located
  if (!isFromLog || isSamePath(layout.dataLogDir.value, log!.root)) return layout
  const why = `${log!.root} is named like the dataLogDir of ${located.data.root}, but a configuration says otherwise`
  return layoutOf({ data: log!, log: undefined, candidates: [], dataDir: unknown(log!.root, why) }, named, options)
}

function layoutOf(located: Located, named: ConfiguredPaths | undefined, options: LayoutOptions): Layout {
  const { data, dataDir } = located
  const config = named ?? (dataDir.status === 'unknown' ? undefined : findConfig(data.root, 'dataDir'))
  const isInPlace = config !== undefined && isSamePath(config.dataDir, data.root)
  const dataLogDir =
    options.logDir === undefined
      ? locateLogDir(located, config, named !== undefined)
      : given(storeAt(options.logDir).root, '--log-dir')
  // A server ignores files next to version-2, but a directory with no sign of a server may be a copy of version-2.
  const snapshots = versionDirectory(data, isInPlace || data.hasMyid)
  const isConfigured = options.logDir === undefined && dataLogDir.value === config?.dataLogDir
  const logs = isSamePath(dataLogDir.value, data.root)
    ? snapshots
    : versionDirectory(storeAt(options.logDir ?? dataLogDir.value), isConfigured)
  const candidates = located.candidates.map(({ root }) => root)
  const hasUnusedLogs = options.logDir === undefined && logs === snapshots && (located.log?.logs.length ?? 0) > 0
  return {
    dataDir,
    dataLogDir,
    config: configFact(config, named !== undefined),
    relocatedFrom: isInPlace ? undefined : config?.dataDir,
    snapshots,
    logs,
    readOnly: [data.path, logs].some(isReadOnly),
    unknowns: unknownsOf(located, dataLogDir, candidates),
    candidates,
    unusedLogs: hasUnusedLogs ? located.log?.path : undefined,
  }
}

interface Classified {
  readonly directory: string | undefined
  readonly named: ConfiguredPaths | undefined
}

function classify({ directory, config }: LayoutOptions): Classified {
  if (directory === undefined || directory === config) {
    if (config !== undefined) return { directory: undefined, named: namedConfig(config) }
    throw new ZkopsError(
      'usage',
      'no data directory specified: pass it as the argument, or pass the zoo.cfg with --config',
      { missing: 'files' },
    )
  }
  const isDirectory = statOrThrow(directory).isDirectory()
  if (isDirectory || isMemberFile(directory) || isServerFileName(basename(directory))) {
    const named = config === undefined ? undefined : namedConfig(config)
    const inside = isDirectory && named === undefined ? configDirectory(directory) : undefined
    if (inside !== undefined) return { directory: undefined, named: inside }
    return { directory: isDirectory ? directory : dirname(directory), named }
  }
  return { directory: undefined, named: configArgument(directory) }
}

/** Reads an argument that is neither a directory nor one of a server's data files as a configuration. */
function configArgument(file: string): ConfiguredPaths {
  rejectForeignFile(file)
  try {
    return configuredPaths(file)
  } catch (error) {
    if (!isCode(error, 'input.no-data-dir', 'input.too-long') || isConfigName(file)) throw error
    throw new ZkopsError('input.not-a-directory', `${file} is neither a directory nor a zoo.cfg that sets dataDir`, {
      file,
      hint: 'Pass a data directory, a volume or archive that contains one, or a zoo.cfg. For a server log, run zkops diagnose.',
    })
  }
}

/** Reads a configuration, or the one in a directory. */
export function namedConfig(path: string): ConfiguredPaths {
  return configuredPaths(statOrThrow(path).isDirectory() ? (configIn(path) ?? join(path, 'zoo.cfg')) : path)
}

function locateConfigured(config: ConfiguredPaths): Located {
  const { isVersioned, error } = storeAt(config.dataDir)
  const moved = isVersioned || error !== undefined ? undefined : dataDirNear(config)
  const dataDir =
    moved === undefined
      ? given(config.dataDir, config.file)
      : inferred(moved, `dataDir=${config.dataDir}, found in the volume of ${config.file}`)
  return { ...locateDataDir(dataDir.value, { ...config, dataDir: dataDir.value }, undefined), dataDir }
}

function locateLogDir(located: Located, config: ConfiguredPaths | undefined, isExplicit: boolean): Fact<string> {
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

/** Finds the configured dataLogDir `separate` when the dataDir is no longer at its configured path. */
function relocatedLogDir(
  { data, log }: Located,
  config: ConfiguredPaths,
  separate: string,
  isExplicit: boolean,
): Fact<string> | undefined {
  const moved = storeAt(relocate(separate, config.dataDir, data.root))
  if (!isExplicit && isUnusedRestore(data, moved)) {
    return inferred(data.root, 'dataDir was restored and has no logs yet')
  }

  const mayBeLogDir = (moved.isVersioned || moved.error !== undefined) && moved.snapshots.length === 0
  // For a copy next to the original, relocation yields the original's log directory, which must not be used.
  if (mayBeLogDir && !isSamePath(moved.root, separate)) {
    return inferred(moved.root, `dataLogDir=${separate} in ${config.file}, relocated like dataDir`)
  }

  if (log !== undefined || data.logs.length > 0) return undefined
  if (isExplicit && existsSync(separate)) return given(separate, config.file)
  return unknown(data.root, `${config.file} sets dataLogDir=${separate}, which was not found with ${data.root}`)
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

function versionDirectory(store: Store, isServerDirectory: boolean): string {
  const isCopy = !isServerDirectory && store.snapshots.length + store.logs.length > 0
  return store.isVersioned || isCopy ? store.path : join(store.root, VERSION_DIR)
}

function configFact(config: ConfiguredPaths | undefined, isExplicit: boolean): Fact<string | null> {
  if (config === undefined) return unknown(null, 'no configuration was found')
  return isExplicit
    ? given(config.file, 'the command line')
    : inferred(config.file, `matching dataDir=${config.dataDir}`)
}

function unknownsOf(
  { data, dataDir }: Located,
  dataLogDir: Fact<string>,
  candidates: readonly string[],
): readonly Unknown[] {
  const quotedRoot = quoted(data.root)
  const listed = candidates.length === 0 ? '' : ` (found: ${candidates.slice(0, 10).map(quoted).join(', ')})`
  if (dataDir.status === 'unknown') {
    const hint = isSeparateLogDir(data)
      ? `Pass the server's dataDir as the argument${listed}, with --log-dir ${quotedRoot}. If this directory is also the dataDir, add only that flag.`
      : `Pass the dataDir of one server as the argument${listed}, or its zoo.cfg with --config.`
    return [{ fact: 'dataDir', why: dataDir.source, flag: isSeparateLogDir(data) ? '--log-dir' : '--config', hint }]
  }
  if (dataLogDir.status !== 'unknown') return []
  const hint = `Pass the server's dataLogDir with --log-dir${listed}. If the server has no separate dataLogDir, pass --log-dir ${quotedRoot}.`
  return [{ fact: 'dataLogDir', why: dataLogDir.source, flag: '--log-dir', hint }]
}
