/* Finds a runnable ZooKeeper release, or installs one. */

import { randomUUID } from 'node:crypto'
import { existsSync } from 'node:fs'
import { mkdir, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import { releaseOf } from '../config/release.ts'
import { createAppDirectory } from '../support/app-directory.ts'
import { interrupted, systemErrorCode, ZkopsError } from '../support/errors.ts'
import { statOf } from '../support/file-status.ts'
import { packageRoot } from '../support/package-root.ts'
import type { Progress } from '../support/progress.ts'
import { renderTemplate } from '../support/template.ts'
import { cacheDirectory } from './directories.ts'
import { isRunning, processIdentity } from './process.ts'
import { findJava, findMaven, requireJava, runProgram } from './programs.ts'
import { artifactXml, DEFAULT_RELEASE, EXTRA_ARTIFACTS, lineOf, resolveRelease } from './releases.ts'

const COPY_GOAL = 'org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy-dependencies'

function releaseDirectory(version: string): string {
  return join(cacheDirectory(), 'zookeeper', version)
}

/**
 * Installs a runnable ZooKeeper release in the user's cache:
 *
 * 1. A POM is rendered that lists the release and the jars that the release's own POM omits.
 * 2. The locally installed Maven copies them to a temporary directory.
 * 3. That directory is renamed to its final path, so installation is atomic and concurrent installations do not
 *    conflict. The next installation removes the leftovers of one that was killed.
 *
 * Installs `version` if necessary, and returns its directory. The jars are in `lib/`.
 * Throws `environment.java`, `environment.maven` or `environment.install`.
 */
export async function installRelease(
  version: string,
  { progress, signal }: { readonly progress: Progress; readonly signal?: AbortSignal | undefined },
): Promise<string> {
  const directory = releaseDirectory(version)
  if (statOf(join(directory, 'lib'))?.isDirectory()) return directory
  findJava()
  const maven = findMaven()
  const parent = join(directory, '..')
  await createAppDirectory(parent, 'ZKOPS_CACHE')
  await sweep(parent)
  const { pid, startedAt } = processIdentity(process.pid)!
  // One process may install a release twice at the same time.
  const workDirectory = join(parent, `.installing-${pid}-${startedAt}-${randomUUID()}`)
  await mkdir(workDirectory)
  try {
    progress.step(`installing ZooKeeper ${version} with Maven …`)
    await writeFile(join(workDirectory, 'pom.xml'), await renderPom(version))
    const args = ['-B', '-q', COPY_GOAL, '-DincludeScope=runtime', `-DoutputDirectory=${join(workDirectory, 'lib')}`]
    const { exitCode, output } = await runProgram(maven, args, { cwd: workDirectory, signal })
    if (signal?.aborted) throw interrupted()
    if (exitCode !== 0) throw mavenFailed(version, output)
    await rename(workDirectory, directory).catch((error: unknown) => {
      // Another process may have finished the same installation first.
      if (!['ENOTEMPTY', 'EEXIST'].includes(systemErrorCode(error) ?? '')) throw error
    })
    progress.step(`installed ZooKeeper ${version}`)
    return directory
  } finally {
    await rm(workDirectory, { recursive: true, force: true })
  }
}

async function renderPom(version: string): Promise<string> {
  const template = await readFile(join(packageRoot(), 'templates/sandbox/pom.xml'), 'utf8')
  return renderTemplate(template, {
    version,
    extra: EXTRA_ARTIFACTS[releaseOf(version)!.line].map(artifactXml).join('\n'),
  })
}

/** Removes the leftovers of installations that were killed. */
async function sweep(parent: string): Promise<void> {
  for (const name of await readdir(parent)) {
    const match = /^\.installing-(\d+)-([^-]+)-/.exec(name)
    if (match === null || isRunning({ pid: Number(match[1]), startedAt: match[2]! })) continue
    await rm(join(parent, name), { recursive: true, force: true })
  }
}

/** Maven's first error has the cause, and the others are advice on its own options. */
function mavenFailed(version: string, output: string): ZkopsError {
  const text = stripVTControlCharacters(output).trim()
  const cause = /^\[ERROR\] (.+?)(?: -> \[Help \d+\])?$/m.exec(text)?.[1] ?? text.split('\n').at(-1)
  return new ZkopsError('environment.install', `Maven could not download ZooKeeper ${version}: ${cause}`, {
    hint: 'Check the release and the access to a Maven repository, or set --zookeeper-home or ZOOKEEPER_HOME to an extracted ZooKeeper release.',
  })
}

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
 * Selects `home` if it is given, then ZOOKEEPER_HOME unless a release is requested, and otherwise the release in the
 * cache, which is installed if missing. Throws `environment.*`, `usage`, and `input.*` for an invalid home.
 */
export async function locate(options: LocateOptions): Promise<Installation> {
  const home = options.home ?? (options.version === undefined ? process.env.ZOOKEEPER_HOME : undefined)
  if (home !== undefined && home !== '') {
    const found = await fromHome(resolve(home))
    if (options.version !== undefined && ![found.version, lineOf(found.version)].includes(options.version)) {
      throw new ZkopsError('usage', `${home} contains ZooKeeper ${found.version}, not ${options.version}`)
    }
    await requireJava(found.version)
    return found
  }
  const version = resolveRelease(options.version ?? DEFAULT_RELEASE)
  await requireJava(version)
  const debian = await fromDebian()
  if (debian?.version === version) return debian
  return fromCache(version, await installRelease(version, options))
}

/** Lists the installations in the cache, ZOOKEEPER_HOME and Debian's packages. */
export async function listInstallations(): Promise<readonly Installation[]> {
  const names = await readdir(join(cacheDirectory(), 'zookeeper')).catch(() => [])
  const cached = names.filter((name) => /^\d/.test(name)).map((name) => fromCache(name, releaseDirectory(name)))
  const home = process.env.ZOOKEEPER_HOME
  const others = await Promise.all([home ? fromHome(resolve(home)).catch(() => undefined) : undefined, fromDebian()])
  return [...cached, ...others.filter((one) => one !== undefined)].sort((a, b) =>
    a.version.localeCompare(b.version, 'en', { numeric: true }),
  )
}

function fromCache(version: string, directory: string): Installation {
  return { version, source: 'cache', location: directory, classPath: [join(directory, 'lib/*')] }
}

/** Finds zookeeper-X.Y.Z.jar in the directory (3.4) or in lib/ (3.5 and later). Throws `input.zookeeper-home`. */
async function fromHome(home: string): Promise<Installation> {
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

const DEBIAN_JARS = '/usr/share/java'
/** The jars on the class path of Debian's start script, and the others that its server needs. */
const DEBIAN_CLASS_PATH_JARS =
  /^(zookeeper|zookeeper-jute|slf4j-api|slf4j-log4j12|slf4j-reload4j|reload4j|log4j-1\.2|logback-classic|logback-core|netty|netty-.*|metrics-core|metrics-core3|snappy-java|commons-cli|commons-io|jetty9?-.*|jackson-(core|databind|annotations)|servlet-api(-3\.1)?|jakarta-servlet-api|javax.servlet-api|jline2?|spotbugs-annotations|audience-annotations)\.jar$/

/** Debian's libzookeeper-java, if it is installed. */
async function fromDebian(): Promise<Installation | undefined> {
  const names = await readdir(DEBIAN_JARS).catch(() => [])
  const version = names.map((name) => /^zookeeper-(\d+\.\d+\.\d+)\.jar$/.exec(name)?.[1]).find((found) => found)
  if (version === undefined || !existsSync(join(DEBIAN_JARS, 'zookeeper.jar'))) return undefined
  const classPath = names.filter((name) => DEBIAN_CLASS_PATH_JARS.test(name)).map((name) => join(DEBIAN_JARS, name))
  return { version, source: 'debian', location: DEBIAN_JARS, classPath }
}
