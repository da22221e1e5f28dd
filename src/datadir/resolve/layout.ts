/*
 * Resolves the arguments of an offline command to the directories of one server.
 *
 * Flags take precedence over the configuration, and the configuration over neighbouring directories. Anything that
 * remains undetermined is reported as unknown. No snapshot or log is opened.
 */

import { basename, dirname, join } from 'node:path'
import type { JvmEnv } from '../../config/jvm-env.ts'
import { isReadOnly } from '../../io/mounts.ts'
import { isCode, ZkopsError } from '../../support/errors.ts'
import { quoted } from '../../support/shell-words.ts'
import { isServerFileName, rejectForeignFile } from '../file-kind.ts'
import { isConfigName, isMemberFile } from '../names.ts'
import { type ConfiguredPaths, configDirectory, configIn, configuredPaths, dataDirNear, findConfig } from './configs.ts'
import { type Located, locateDataDir } from './data-dir.ts'
import { type Fact, given, inferred, type Unknown, unknown } from './fact.ts'
import { locateLogDir } from './log-dir.ts'
import { isSeparateLogDir } from './pairs.ts'
import { isSamePath, type Store, statOrThrow, storeAt, VERSION_DIR } from './stores.ts'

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
  const { directory, explicitConfig } = classifyArguments(options)
  const located =
    directory === undefined
      ? locateConfigured(explicitConfig!)
      : locateDataDir(directory, explicitConfig, options.logDir)
  const layout = layoutOf(located, explicitConfig, options)
  const { log, isFromLog } = located
  if (!isFromLog || isSamePath(layout.dataLogDir.value, log!.root)) return layout

  // The argument was taken for a dataLogDir, but the dataDir that was inferred from it uses another one.
  const why = `${log!.root} is named like the dataLogDir of ${located.data.root}, but a configuration says otherwise`
  return layoutOf(
    { data: log!, log: undefined, candidates: [], dataDir: unknown(log!.root, why) },
    explicitConfig,
    options,
  )
}

function layoutOf(located: Located, explicitConfig: ConfiguredPaths | undefined, options: LayoutOptions): Layout {
  const { data, dataDir } = located
  const isExplicit = explicitConfig !== undefined
  const searchesConfig = !isExplicit && dataDir.status !== 'unknown'
  const config = searchesConfig ? findConfig(data.root, 'dataDir') : explicitConfig
  const isInPlace = config !== undefined && isSamePath(config.dataDir, data.root)
  const dataLogDir =
    options.logDir === undefined
      ? locateLogDir(located, config, isExplicit)
      : given(storeAt(options.logDir).root, '--log-dir')

  // A server ignores files next to version-2, but a directory with no sign of a server may be a copy of version-2.
  const snapshots = versionDirectory(data, isInPlace || data.hasMyid)
  const isConfiguredLogDir = options.logDir === undefined && dataLogDir.value === config?.dataLogDir
  const logs = isSamePath(dataLogDir.value, data.root)
    ? snapshots
    : versionDirectory(storeAt(options.logDir ?? dataLogDir.value), isConfiguredLogDir)

  const candidates = located.candidates.map(({ root }) => root)
  const hasUnusedLogs = options.logDir === undefined && logs === snapshots && (located.log?.logs.length ?? 0) > 0
  return {
    dataDir,
    dataLogDir,
    config: configFact(config, isExplicit),
    relocatedFrom: isInPlace ? undefined : config?.dataDir,
    snapshots,
    logs,
    readOnly: [data.path, logs].some(isReadOnly),
    unknowns: unknownsOf(located, dataLogDir, candidates),
    candidates,
    unusedLogs: hasUnusedLogs ? located.log?.path : undefined,
  }
}

/** At least one of the two is set. */
interface ClassifiedArguments {
  readonly directory: string | undefined
  readonly explicitConfig: ConfiguredPaths | undefined
}

function classifyArguments({ directory, config }: LayoutOptions): ClassifiedArguments {
  if (directory === undefined || directory === config) {
    if (config !== undefined) return { directory: undefined, explicitConfig: namedConfig(config) }
    throw new ZkopsError(
      'usage',
      'no data directory specified: pass it as the argument, or pass the zoo.cfg with --config',
      { missing: 'files' },
    )
  }

  if (statOrThrow(directory).isDirectory()) {
    if (config !== undefined) return { directory, explicitConfig: namedConfig(config) }
    // A directory such as /etc/zookeeper stands for the configuration in it.
    const containedConfig = configDirectory(directory)
    if (containedConfig !== undefined) return { directory: undefined, explicitConfig: containedConfig }
    return { directory, explicitConfig: undefined }
  }

  // A file such as myid or a snapshot stands for its directory.
  if (isMemberFile(directory) || isServerFileName(basename(directory))) {
    return { directory: dirname(directory), explicitConfig: config === undefined ? undefined : namedConfig(config) }
  }
  return { directory: undefined, explicitConfig: configArgument(directory) }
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

/**
 * Uses the configured dataDir if it has a version-2 or cannot be read. Otherwise the volume may be mounted elsewhere,
 * so the directory is searched for near the configuration.
 */
function locateConfigured(config: ConfiguredPaths): Located {
  const { isVersioned, error } = storeAt(config.dataDir)
  const relocatedDataDir = isVersioned || error !== undefined ? undefined : dataDirNear(config)
  const dataDir =
    relocatedDataDir === undefined
      ? given(config.dataDir, config.file)
      : inferred(relocatedDataDir, `dataDir=${config.dataDir}, found in the volume of ${config.file}`)
  return { ...locateDataDir(dataDir.value, { ...config, dataDir: dataDir.value }, undefined), dataDir }
}

/** The directory to read: version-2, even if it is missing, unless the store is a loose copy of its files. */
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

const MAX_LISTED_CANDIDATES = 10

function unknownsOf(
  { data, dataDir }: Located,
  dataLogDir: Fact<string>,
  candidates: readonly string[],
): readonly Unknown[] {
  const quotedRoot = quoted(data.root)
  const candidateList =
    candidates.length === 0 ? '' : ` (found: ${candidates.slice(0, MAX_LISTED_CANDIDATES).map(quoted).join(', ')})`
  if (dataDir.status === 'unknown' && isSeparateLogDir(data)) {
    const hint = `Pass the server's dataDir as the argument${candidateList}, with --log-dir ${quotedRoot}. If this directory is also the dataDir, add only that flag.`
    return [{ fact: 'dataDir', why: dataDir.source, flag: '--log-dir', hint }]
  }
  if (dataDir.status === 'unknown') {
    const hint = `Pass the dataDir of one server as the argument${candidateList}, or its zoo.cfg with --config.`
    return [{ fact: 'dataDir', why: dataDir.source, flag: '--config', hint }]
  }
  if (dataLogDir.status !== 'unknown') return []
  const hint = `Pass the server's dataLogDir with --log-dir${candidateList}. If the server has no separate dataLogDir, pass --log-dir ${quotedRoot}.`
  return [{ fact: 'dataLogDir', why: dataLogDir.source, flag: '--log-dir', hint }]
}
