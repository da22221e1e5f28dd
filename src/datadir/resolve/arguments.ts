/* Classifies the paths on the command line as a directory to search, a configuration, or both. */

import { basename, dirname, join } from 'node:path'
import { isCode, ZkopsError } from '../../support/errors.ts'
import { isServerFileName, rejectForeignFile } from '../file-kind.ts'
import { isConfigName, isMemberFile } from '../names.ts'
import { type ConfiguredPaths, configDirectory, configIn, configuredPaths } from './configs.ts'
import type { LayoutOptions } from './layout.ts'
import { statOrThrow } from './stores.ts'

/** At least one of the two is set. */
interface ClassifiedArguments {
  readonly directory: string | undefined
  readonly explicitConfig: ConfiguredPaths | undefined
  /** The argument, if it is a directory that only stands for the configuration in it. */
  readonly configDir?: string
}

export function classifyArguments({ directory, config }: LayoutOptions): ClassifiedArguments {
  if (directory === undefined || directory === config) {
    if (config !== undefined) return { directory: undefined, explicitConfig: namedConfig(config) }
    throw noDirectoryError()
  }

  if (statOrThrow(directory).isDirectory()) {
    if (config !== undefined) return { directory, explicitConfig: namedConfig(config) }
    // A directory such as /etc/zookeeper stands for the configuration in it.
    const containedConfig = configDirectory(directory)
    if (containedConfig !== undefined)
      return { directory: undefined, explicitConfig: containedConfig, configDir: directory }
    return { directory, explicitConfig: undefined }
  }

  // A file such as myid or a snapshot stands for its directory.
  if (isMemberFile(directory) || isServerFileName(basename(directory))) {
    return { directory: dirname(directory), explicitConfig: config === undefined ? undefined : namedConfig(config) }
  }
  return { directory: undefined, explicitConfig: configArgument(directory) }
}

export function noDirectoryError(): ZkopsError {
  const message = 'no data directory specified: pass it as the argument, or pass the zoo.cfg with --config'
  return new ZkopsError('usage', message, { missing: 'files' })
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
