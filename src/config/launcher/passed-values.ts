/*
 * The shell variables that each launcher puts on the Java command line. A value is a list of text fragments, each of
 * which records the line that it was written on.
 *
 *   apache         zkEnv.sh sources zookeeper-env.sh and then java.env.
 *                  zkServer.sh passes -Xmx${ZK_SERVER_HEAP}m $SERVER_JVMFLAGS $JVMFLAGS.
 *   debian         The init script sources conf/environment and /etc/default/zookeeper, and passes $JAVA_OPTS.
 *   debian-script  A unit runs Debian's zkServer.sh, which sources conf/environment and passes $SERVER_JVMFLAGS $JVMFLAGS.
 */

import { conditional, type ShellValue } from './expansion.ts'
import type { Shell } from './shell.ts'

export type Launcher = 'apache' | 'debian' | 'debian-script'

/** The variables that Java itself reads, so that their options are not arguments of the process. */
export const JAVA_VARIABLES = ['JAVA_TOOL_OPTIONS', 'JDK_JAVA_OPTIONS', '_JAVA_OPTIONS']

/** Returns the values that reach the JVM, from the lowest precedence to the highest. */
export function valuesPassedToJvm({ variables, exported }: Shell, launcher: Launcher): readonly ShellValue[] {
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
