/* Installs the libraries of an application into zkops's cache, with Maven or pip. */
import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, rename, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { cacheDirectory } from '../../src/sandbox/directories.ts'
import { COPY_GOAL } from '../../src/sandbox/install.ts'
import { findMaven, runProgram } from '../../src/sandbox/programs.ts'
import { sha256 } from '../../src/support/sha256.ts'
import type { Application } from './applications.ts'

const LOGGING = ['org.slf4j:slf4j-api:1.7.36', 'org.slf4j:slf4j-reload4j:1.7.36']
/** A second logging back end, and JSP support whose snapshot dependencies are not on Maven Central. */
const UNWANTED_GROUPS = ['ch.qos.logback', 'org.glassfish.web']

/** Returns the directory with the application's jars or Python packages. */
export async function install(application: Application): Promise<string> {
  const requirements = application.runtime === 'java' ? pom(application) : application.artifacts.join('\n')
  const parent = join(cacheDirectory(), 'applications')
  const target = join(parent, sha256(Buffer.from(requirements)).slice(0, 16))
  if (existsSync(target)) return target
  await mkdir(parent, { recursive: true })
  const work = await mkdtemp(join(parent, '.installing-'))
  try {
    const [file, settings, lib] = [join(work, 'requirements'), join(work, 'settings.xml'), join(work, 'lib')]
    await writeFile(file, requirements)
    await writeFile(settings, centralOnly(join(work, 'no-repository')))
    const goal = [COPY_GOAL, '-DincludeScope=runtime', `-DoutputDirectory=${lib}`]
    const maven = ['-B', '-q', '--global-settings', settings, '-f', file, ...goal]
    const pip = ['-m', 'pip', 'install', '--quiet', '--target', lib, '--requirement', file]
    const { exitCode, output } =
      application.runtime === 'java' ? await runProgram(findMaven(), maven) : await runProgram('python3', pip)
    if (exitCode !== 0) throw new Error(`cannot install ${application.artifacts.join(', ')}:\n${output}`)
    await rename(lib, target)
    return target
  } finally {
    await rm(work, { recursive: true, force: true })
  }
}

/** Some artifacts declare further repositories. These settings replace them with a directory that does not exist. */
function centralOnly(missing: string): string {
  const mirror = `<id>none</id><mirrorOf>*,!central</mirrorOf><url>${pathToFileURL(missing)}</url>`
  return `<settings><mirrors><mirror>${mirror}</mirror></mirrors></settings>`
}

function pom({ artifacts, alone = [], boms = [], excluded = [] }: Extract<Application, { runtime: 'java' }>): string {
  const dependencies = [
    ...[...LOGGING, ...artifacts].map((artifact) => dependency(artifact, [...UNWANTED_GROUPS, ...excluded])),
    ...alone.map((artifact) => dependency(artifact, ['*'])),
  ]
  const imports = boms.map((bom) => `<dependency>${coordinates(bom)}<type>pom</type><scope>import</scope></dependency>`)
  const managed = `<dependencyManagement><dependencies>${imports.join('')}</dependencies></dependencyManagement>`
  const project = `<modelVersion>4.0.0</modelVersion>${coordinates('zkops:fixtures:1')}${boms.length > 0 ? managed : ''}`
  return `<project>${project}<dependencies>${dependencies.join('')}</dependencies></project>`
}

function dependency(artifact: string, excluded: readonly string[]): string {
  const exclusions = excluded.map((pattern) => {
    const [group, name = '*'] = pattern.split(':')
    return `<exclusion><groupId>${group}</groupId><artifactId>${name}</artifactId></exclusion>`
  })
  return `<dependency>${coordinates(artifact)}<exclusions>${exclusions.join('')}</exclusions></dependency>`
}

function coordinates(artifact: string): string {
  const [group, name, version] = artifact.split(':')
  return `<groupId>${group}</groupId><artifactId>${name}</artifactId><version>${version}</version>`
}
