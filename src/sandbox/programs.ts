import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { constants } from 'node:fs'
import { delimiter, join } from 'node:path'
import { minimumJava } from '../config/release.ts'
import { ZkopsError } from '../support/errors.ts'
import { isAccessible } from '../support/file-status.ts'
import { javaMajor } from '../support/java-version.ts'

/** A program on the PATH, or undefined. */
export function findProgram(name: string): string | undefined {
  const directories = (process.env.PATH ?? '').split(delimiter).filter((directory) => directory !== '')
  return directories.map((directory) => join(directory, name)).find(isExecutable)
}

function isExecutable(file: string): boolean {
  return isAccessible(file, constants.X_OK)
}

/** Finds Java in JAVA_HOME, or else on the PATH. Throws `environment.java`. */
export function findJava(): string {
  const home = process.env.JAVA_HOME
  const java = home !== undefined && isExecutable(join(home, 'bin/java')) ? join(home, 'bin/java') : findProgram('java')
  if (java !== undefined) return java
  throw new ZkopsError('environment.java', 'Java was not found on the PATH or in JAVA_HOME', {
    hint: 'Install a Java runtime (8 or later; 17 for ZooKeeper 3.10). On Debian: apt-get install default-jre-headless.',
  })
}

const JAVA_MAJORS = new Map<string, Promise<number | undefined>>()

/** The major version of the Java that `findJava` returns; undefined if it does not report one. */
export function installedJavaMajor(): Promise<number | undefined> {
  const java = findJava()
  return JAVA_MAJORS.getOrInsertComputed(java, () =>
    runProgram(java, ['-version']).then(({ output }) => javaMajor(output)),
  )
}

/** Throws `environment.java` if the installed Java is too old for a ZooKeeper release. */
export async function requireJava(zookeeper: string): Promise<void> {
  const required = minimumJava(zookeeper)
  // Java 8 is the oldest in use, so older releases need no check.
  if (required <= 8) return
  const major = await installedJavaMajor()
  if (major === undefined || major >= required) return
  const message = `ZooKeeper ${zookeeper} requires Java ${required} or later, but ${findJava()} is Java ${major}`
  throw new ZkopsError('environment.java', message, {
    hint: `Install Java ${required} or later, and set JAVA_HOME to it.`,
  })
}

/** Maven on the PATH. Throws `environment.maven`. */
export function findMaven(): string {
  const maven = findProgram('mvn')
  if (maven !== undefined) return maven
  throw new ZkopsError('environment.maven', 'Maven (mvn) was not found on the PATH', {
    hint: 'Install Maven (on Debian: apt-get install maven), or set --zookeeper-home or ZOOKEEPER_HOME to an extracted ZooKeeper release.',
  })
}

/** Runs a program to completion and returns all of its output. */
export async function runProgram(
  program: string,
  args: readonly string[],
  options: { readonly cwd?: string; readonly signal?: AbortSignal | undefined } = {},
): Promise<{ readonly exitCode: number; readonly output: string }> {
  const child = spawn(program, args, { cwd: options.cwd, stdio: ['ignore', 'pipe', 'pipe'] })
  const chunks: Buffer[] = []
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk: Buffer) => chunks.push(chunk))
  return { exitCode: await exitOf(child, options.signal), output: Buffer.concat(chunks).toString() }
}

/** Returns the child's exit code. On an interruption, the child gets SIGTERM and is given time to clean up. */
export async function exitOf(child: ChildProcess, signal?: AbortSignal): Promise<number> {
  const stop = (): boolean => child.kill('SIGTERM')
  signal?.addEventListener('abort', stop)
  const [code] = await once(child, 'close').finally(() => signal?.removeEventListener('abort', stop))
  return code ?? 1
}
