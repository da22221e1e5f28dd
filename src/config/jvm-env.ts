/*
 * The JVM flags that a launcher, the script that starts the server, derives from its environment files. The files are
 * parsed, never executed, so a flag that depends on a command or a condition is reported as unknown.
 */

import { basename } from 'node:path'
import { type Field, literalText, splitFields } from './launcher/expansion.ts'
import { reportCarriageReturns, reportUnusedFlags } from './launcher/ineffective-flags.ts'
import { interpretFlags, type JvmFlags, mayBeAnyFlag } from './launcher/jvm-flags.ts'
import { JAVA_VARIABLES, type Launcher, valuesPassedToJvm } from './launcher/passed-values.ts'
import { type Diagnostic, Shell, type ShellFile } from './launcher/shell.ts'

export const DEBIAN_HOME = '/usr/share/zookeeper'

/** The default heap of Apache's zkEnv.sh. */
export const LAUNCHER_HEAP_MIB = 1000

export interface JvmEnv extends JvmFlags {
  readonly launcher: Launcher
  /** The file that is sourced last, where new flags belong. */
  readonly file: string
  readonly files: readonly string[]
  /** Flags that are written in a file but do not reach the server as written. */
  readonly ignored: readonly Diagnostic[]
  /** The known text of the variables that Java itself reads. */
  readonly environmentOptions?: string | undefined
  /** The Java executable, if the files select one; null if its path is not a constant. */
  readonly java?: string | null | undefined
}

/** The variables with which the launcher is called. */
export type Inherited = Readonly<Record<string, string>>

const LAUNCHER_VARIABLES = ['SERVER_JVMFLAGS', 'JVMFLAGS', 'ZK_SERVER_HEAP', 'JAVA_OPTS']

export function parseJvmEnv(file: string, text: string): JvmEnv {
  return parseLauncherEnv([{ file, text }], 'apache')
}

/** Evaluates one or more files in the order in which the launcher sources them. */
export function parseLauncherEnv(sources: readonly ShellFile[], launcher: Launcher, inherited: Inherited = {}): JvmEnv {
  const shell = new Shell(LAUNCHER_VARIABLES)
  for (const [name, text] of Object.entries(inherited)) {
    shell.variables.set(name, [{ kind: 'literal', text, file: name, line: 1 }])
    shell.exported.add(name)
  }
  for (const source of sources) shell.source(source)
  const files = sources.map(({ file }) => file)
  const file = files.at(-1)!
  const passedValues = valuesPassedToJvm(shell, launcher)
  const flags = interpretFlags(file, passedValues.flatMap(splitFields))

  // `prefix` is the known start of an unknown flag. It is empty here, because such a statement may set any flag.
  const unevaluated = [...shell.unknown, ...shell.syntaxErrors].map((diagnostic) => ({ ...diagnostic, prefix: '' }))
  const unknown = [...unevaluated, ...flags.unknown]
  const mayPassAnyFlag = unknown.some(mayBeAnyFlag)

  const ignored = [
    ...shell.syntaxErrors.map((error) => ({ ...error, message: `${error.message}: the rest of the file is ignored` })),
    ...(mayPassAnyFlag ? [] : reportUnusedFlags(shell, passedValues.flat())),
    ...reportCarriageReturns(flags, file),
  ]
  const environmentOptions = JAVA_VARIABLES.flatMap((name) => splitFields(shell.variables.get(name) ?? []))
    .map(({ prefix }) => prefix)
    .join(' ')
  return { ...flags, launcher, file, files, unknown, ignored, environmentOptions, java: selectedJava(shell, launcher) }
}

/** Returns undefined if the files do not select a Java executable, and null if its path cannot be evaluated. */
function selectedJava({ variables }: Shell, launcher: Launcher): JvmEnv['java'] {
  const value = variables.get(launcher === 'apache' ? 'JAVA_HOME' : 'JAVA')
  if (value == null) return undefined
  const text = literalText(value)
  if (text === undefined) return null
  return launcher === 'apache' ? `${text}/bin/java` : text
}

/** Interprets the JVM options of a command line. `source` names its origin in diagnostics. */
export function parseJvmFlags(source: string, options: readonly string[]): JvmEnv {
  const fields = options.map((text): Field => ({ file: source, line: 1, text, prefix: text, certain: true }))
  return { ...interpretFlags(source, fields), launcher: 'apache', file: source, files: [], ignored: [] }
}

/** The values of the `-D` flags, by property name. */
export function propertyValues(env: JvmEnv | null): ReadonlyMap<string, string> {
  return new Map([...(env?.properties ?? [])].map(([name, { value }]) => [name, value]))
}

/** Whether the files fully determine a flag such as `-Xmx` or `-Dname=`. If so, a missing flag is known to be unset. */
export function isFlagKnown(env: JvmEnv | null, flag: string): boolean {
  return env !== null && !env.unknown.some(({ prefix }) => flag.startsWith(prefix))
}

/** Returns the shell line that adds flags when it is appended to `env.file`. */
export function flagAssignment(env: JvmEnv | null, flags: string): string {
  // Without a systemd unit, Debian's package may be started by its init script or by zkServer.sh, so the variables of
  // both are set.
  const variables = env?.launcher === 'debian' ? ['JAVA_OPTS', 'SERVER_JVMFLAGS'] : ['SERVER_JVMFLAGS']
  return variables.map((variable) => `${variable}="$${variable} ${flags}"`).join('; ')
}

/** Returns the name of the file next to zoo.cfg in which a new member gets additional flags. */
export function flagFileName(env: JvmEnv | null): 'environment' | 'java.env' {
  return env?.files.some((file) => basename(file) === 'environment') ? 'environment' : 'java.env'
}
