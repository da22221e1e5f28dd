/* Downloads ZooKeeper releases with Maven. */

import { randomUUID } from 'node:crypto'
import { mkdir, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import { releaseOf } from '../config/release.ts'
import { createAppDirectory } from '../support/app-directory.ts'
import { DAY_MS } from '../support/duration.ts'
import { interrupted, systemErrorCode, ZkopsError } from '../support/errors.ts'
import { statOf } from '../support/file-status.ts'
import { packageRoot } from '../support/package-root.ts'
import type { Progress } from '../support/progress.ts'
import { renderTemplate } from '../support/template.ts'
import { cacheDirectory } from './directories.ts'
import { findJava, findMaven, runProgram } from './programs.ts'
import { artifactXml, EXTRA_ARTIFACTS } from './releases.ts'

export const DEPENDENCY_PLUGIN = 'org.apache.maven.plugins:maven-dependency-plugin:3.11.0'
export const COPY_GOAL = `${DEPENDENCY_PLUGIN}:copy-dependencies`
const WORK_PREFIX = '.installing-'

export function releaseDirectory(version: string): string {
  return join(cacheDirectory(), 'zookeeper', version)
}

/**
 * Installs a runnable ZooKeeper release in the user's cache:
 *
 * 1. A POM is rendered that lists the release and the jars that the release's own POM omits.
 * 2. The locally installed Maven copies them to a temporary directory.
 * 3. That directory is renamed to its final path, so installation is atomic and concurrent installations do not
 *    conflict. A later installation removes the leftovers of one that was killed.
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
  const workDirectory = join(parent, `${WORK_PREFIX}${randomUUID()}`)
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

/** Removes the leftovers of killed installations. Their age decides, because containers and hosts can share a cache. */
async function sweep(parent: string): Promise<void> {
  for (const name of await readdir(parent)) {
    if (!name.startsWith(WORK_PREFIX)) continue
    const path = join(parent, name)
    const modifiedAt = statOf(path)?.mtimeMs
    const isLeftover = modifiedAt !== undefined && Date.now() - modifiedAt > DAY_MS
    if (isLeftover) await rm(path, { recursive: true, force: true })
  }
}

/** Maven's first error has the cause, which may continue on indented lines. The others are advice on its own options. */
function mavenFailed(version: string, output: string): ZkopsError {
  const text = stripVTControlCharacters(output).trim().replaceAll('\n[ERROR] \t', ' ')
  const cause = /^\[ERROR\] (.+?)(?: -> \[Help \d+\])?$/m.exec(text)?.[1] ?? text.split('\n').at(-1)
  return new ZkopsError('environment.install', `Maven could not download ZooKeeper ${version}: ${cause}`, {
    hint: 'Check the release and the access to a Maven repository, or set --zookeeper-home or ZOOKEEPER_HOME to an extracted ZooKeeper release.',
  })
}
