/*
 * The JVM flags that a launcher derives from its environment files. The files are parsed, never executed.
 *
 *   apache         zkEnv.sh sources zookeeper-env.sh and then java.env.
 *                  zkServer.sh passes -Xmx${ZK_SERVER_HEAP}m $SERVER_JVMFLAGS $JVMFLAGS.
 *   debian         The init script sources conf/environment and /etc/default/zookeeper, and passes $JAVA_OPTS.
 *   debian-script  A unit runs Debian's zkServer.sh, which sources conf/environment and passes $SERVER_JVMFLAGS $JVMFLAGS.
 */

import { basename } from 'node:path'
import {
  conditional,
  type Field,
  literalText,
  type ShellValue,
  type SourceLine,
  splitFields,
} from './launcher/expansion.ts'
import { interpretFlags, type JvmFlags, mayBeAnyFlag } from './launcher/jvm-flags.ts'
import { type Diagnostic, Shell, type ShellFile } from './launcher/shell.ts'

export type Launcher = 'apache' | 'debian' | 'debian-script'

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
  /** The Java executable, if the files select one; null if its path is not a constant. */
  readonly java?: string | null | undefined
}

const LAUNCHER_VARIABLES = ['SERVER_JVMFLAGS', 'JVMFLAGS', 'ZK_SERVER_HEAP', 'JAVA_OPTS']

export function parseJvmEnv(file: string, text: string): JvmEnv {
  return parseLauncherEnv([{ file, text }], 'apache')
}

/** Evaluates one or more files in the order in which the launcher sources them. */
export function parseLauncherEnv(sources: readonly ShellFile[], launcher: Launcher): JvmEnv {
  const shell = new Shell(LAUNCHER_VARIABLES)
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
  return { ...flags, launcher, file, files, unknown, ignored, java: selectedJava(shell, launcher) }
}

function reportCarriageReturns({ properties }: JvmFlags, defaultFile: string): readonly Diagnostic[] {
  return [...properties]
    .filter(([, { value }]) => value.includes('\r'))
    .map(([name, flag]) => ({
      file: flag.file ?? defaultFile,
      line: flag.line,
      message: `the value of -D${name} includes a carriage return (CRLF line ending)`,
      isLineEnding: true,
    }))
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

/** Returns the values that reach the JVM, from the lowest precedence to the highest. */
function valuesPassedToJvm({ variables, exported }: Shell, launcher: Launcher): readonly ShellValue[] {
  const variable = (name: string): ShellValue => variables.get(name) ?? []
  const exportedVariable = (name: string): ShellValue => (exported.has(name) ? variable(name) : [])
  const autocreate = autocreateFlag(variable('ZOO_DATADIR_AUTOCREATE_DISABLE'))
  const maxHeap = maxHeapFlag(variable('ZK_SERVER_HEAP'))
  const scriptFlags = [autocreate, variable('SERVER_JVMFLAGS'), variable('JVMFLAGS')]
  // With the 'debian' launcher, `scriptFlags` apply only if zkServer.sh is used instead of the service, so they are
  // marked as conditional.
  const passedFlags = {
    apache: [maxHeap, ...scriptFlags],
    debian: [...scriptFlags.map((value) => value.map(conditional)), variable('JAVA_OPTS')],
    'debian-script': scriptFlags,
  }[launcher]
  return [
    exportedVariable('JAVA_TOOL_OPTIONS'),
    exportedVariable('JDK_JAVA_OPTIONS'),
    ...passedFlags,
    exportedVariable('_JAVA_OPTIONS'),
  ]
}

/** zkServer.sh adds this flag if the variable has any value. The flag is attributed to the line that sets it. */
function autocreateFlag([origin]: ShellValue): ShellValue {
  return origin === undefined ? [] : [{ ...origin, text: '-Dzookeeper.datadir.autocreate=false' }]
}

/** Builds `-Xmx${ZK_SERVER_HEAP}m`. */
function maxHeapFlag(megabytes: ShellValue): ShellValue {
  const [origin] = megabytes
  if (origin === undefined) return []
  return [{ ...origin, kind: 'literal', text: '-Xmx' }, ...megabytes, { ...origin, kind: 'literal', text: 'm' }]
}

const JVM_FLAG_START = /(?:^|[\s=])-[XD]\w/

/** Reports the lines whose -X or -D flags never reach the server. CLIENT_JVMFLAGS and ZOOMAIN are exempt. */
function reportUnusedFlags({ assignments, variables }: Shell, passedFlags: ShellValue): readonly Diagnostic[] {
  const lineId = ({ file, line }: SourceLine): string => `${file}:${line}`
  const usedLines = new Set([...passedFlags, ...(variables.get('CLIENT_JVMFLAGS') ?? [])].map(lineId))
  return assignments.flatMap(({ name, value, at }) => {
    // Only flags that are written on this line count, and not those that an expanded variable brings in.
    const hasFlags = value.some((part) => lineId(part) === lineId(at) && JVM_FLAG_START.test(part.text))
    if (!hasFlags || name === 'ZOOMAIN') return []
    if (name === null) return [{ ...at, message: 'the flags on this line are not part of a valid shell assignment' }]
    if (usedLines.has(lineId(at))) return []
    // If the variable still holds this very value, no later line has replaced it.
    const cause = variables.get(name) === value ? 'the launcher does not pass' : 'a later line reassigns'
    return [{ ...at, message: `the flags on this line do not reach the server: ${cause} ${name}` }]
  })
}
