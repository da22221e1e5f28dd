/* Finds a runnable ZooKeeper release, or installs one. */

import { readdir } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { ZkopsError } from '../support/errors.ts'
import type { Progress } from '../support/progress.ts'
import { findDebianInstallation } from './debian.ts'
import { cacheDirectory } from './directories.ts'
import { installRelease, releaseDirectory } from './install.ts'
import { requireJava } from './programs.ts'
import { DEFAULT_RELEASE, lineOf, resolveRelease } from './releases.ts'

/** A runnable ZooKeeper installation. */
export interface Installation {
  readonly version: string
  readonly source: 'cache' | 'home' | 'debian'
  /** The directory that is shown to the user. */
  readonly location: string
  /** Entries of a Java class path. */
  readonly classPath: readonly string[]
}

export interface LocateOptions {
  /** A release or release line. Undefined selects the release in `home`, or else the default. */
  readonly version?: string | undefined
  /** The directory of an extracted binary distribution. */
  readonly home?: string | undefined
  readonly progress: Progress
  readonly signal?: AbortSignal | undefined
}

/**
 * Selects `home` if it is given, then ZOOKEEPER_HOME unless a release is requested, then Debian's package if it has the
 * right release, and otherwise the release in the cache, which is installed if missing. Throws `environment.*`,
 * `usage`, and `input.*` for an invalid home.
 */
export async function locate(options: LocateOptions): Promise<Installation> {
  const defaultHome = options.version === undefined ? process.env.ZOOKEEPER_HOME : undefined
  const home = options.home ?? defaultHome
  if (home !== undefined && home !== '') return locateInHome(home, options.version)

  const version = resolveRelease(options.version ?? DEFAULT_RELEASE)
  await requireJava(version)
  const debian = await findDebianInstallation()
  if (debian?.version === version) return debian
  return cachedInstallation(version, await installRelease(version, options))
}

/** A requested version must name either the exact release in the home directory or its release line. */
async function locateInHome(home: string, requestedVersion: string | undefined): Promise<Installation> {
  const installation = await readHomeInstallation(resolve(home))
  const { version } = installation
  if (requestedVersion !== undefined && ![version, lineOf(version)].includes(requestedVersion)) {
    throw new ZkopsError('usage', `${home} contains ZooKeeper ${version}, not ${requestedVersion}`)
  }
  await requireJava(version)
  return installation
}

/** Lists the installations in the cache, ZOOKEEPER_HOME and Debian's packages. */
export async function listInstallations(): Promise<readonly Installation[]> {
  const names = await readdir(join(cacheDirectory(), 'zookeeper')).catch(() => [])
  const cachedReleases = names
    .filter((name) => /^\d/.test(name))
    .map((name) => cachedInstallation(name, releaseDirectory(name)))
  const home = process.env.ZOOKEEPER_HOME
  // An invalid ZOOKEEPER_HOME is left out of the list instead of causing an error.
  const homeAndDebian = await Promise.all([
    home ? readHomeInstallation(resolve(home)).catch(() => undefined) : undefined,
    findDebianInstallation(),
  ])
  return [...cachedReleases, ...homeAndDebian.filter((installation) => installation !== undefined)].sort((a, b) =>
    a.version.localeCompare(b.version, 'en', { numeric: true }),
  )
}

function cachedInstallation(version: string, directory: string): Installation {
  return { version, source: 'cache', location: directory, classPath: [join(directory, 'lib/*')] }
}

/** Finds zookeeper-X.Y.Z.jar in the directory (3.4) or in lib/ (3.5 and later). Throws `input.zookeeper-home`. */
async function readHomeInstallation(home: string): Promise<Installation> {
  for (const directory of [join(home, 'lib'), home]) {
    const names = await readdir(directory).catch(() => [])
    const version = names.map((name) => /^zookeeper-(\d+\.\d+\.\d+)[\w.-]*\.jar$/.exec(name)?.[1]).find(Boolean)
    if (version !== undefined) {
      return { version, source: 'home', location: home, classPath: [join(home, '*'), join(home, 'lib/*')] }
    }
  }
  const message = `${home} is not a ZooKeeper installation: no zookeeper-X.Y.Z.jar in it or in its lib directory`
  throw new ZkopsError('input.zookeeper-home', message, { file: home })
}
