/* Finds the server process of a data directory from what every user may read. The directory need not exist. */
import { resolve } from 'node:path'
import { attemptUnless, ZkopsError } from '../support/errors.ts'
import { rootOf } from './data-files.ts'
import { localServers } from './installation/processes.ts'
import { configuredPaths } from './resolve/configs.ts'
import { isSamePath } from './resolve/stores.ts'

export interface LocalServer {
  readonly pid: number
  /** The absolute path of the zoo.cfg that it was started with. */
  readonly config: string
}

/** `path` is the server's dataDir, its version-2 or its zoo.cfg. */
export function localServerOf(path: string): LocalServer | undefined {
  const root = rootOf(resolve(path))
  for (const { pid, config: configArgument } of localServers()) {
    if (configArgument === undefined) continue
    const config = resolve(configArgument)
    const dataDir = attemptUnless(ZkopsError, () => configuredPaths(config).dataDir)
    if (dataDir !== undefined && [config, dataDir].some((serverPath) => isSamePath(serverPath, root))) {
      return { pid, config }
    }
  }
  return undefined
}
