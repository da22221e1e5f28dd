/* Finds the server process of a data directory from what every user may read. The directory need not exist. */
import { readlinkSync } from 'node:fs'
import { isAbsolute, resolve } from 'node:path'
import { attempt, attemptUnless, ZkopsError } from '../support/errors.ts'
import { rootOf } from './data-files.ts'
import { configuredPaths } from './resolve/configs.ts'
import { isSamePath } from './resolve/stores.ts'
import { serverProcesses } from './server-process.ts'

export interface LocalServer {
  readonly pid: number
  /** The absolute path of the zoo.cfg that it was started with. */
  readonly config: string
}

/** `path` is the server's dataDir, its version-2 or its zoo.cfg. */
export function localServerOf(path: string): LocalServer | undefined {
  const root = rootOf(resolve(path))
  for (const { pid, argument } of serverProcesses()) {
    const base = isAbsolute(argument) ? '/' : attempt(() => readlinkSync(`/proc/${pid}/cwd`))
    if (base === undefined) continue
    const config = resolve(base, argument)
    const dataDir = attemptUnless(ZkopsError, () => configuredPaths(config).dataDir)
    if (dataDir !== undefined && [config, dataDir].some((one) => isSamePath(one, root))) return { pid, config }
  }
  return undefined
}
