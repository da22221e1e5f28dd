/* Rules that report the diagnostics of the launcher environment. */
import { isFlagKnown, type JvmEnv } from '../jvm-env.ts'
import { KEYS, propertyOf } from '../keys/table.ts'
import type { Diagnostic } from '../launcher/shell.ts'
import { minimumJava } from '../release.ts'
import { type Issue, type LintContext, memberRule, type Rule } from './rule.ts'

const MAX_REPORTED = 20

function issuesOf(diagnostics: readonly Diagnostic[] | undefined, prefix: string): readonly Omit<Issue, 'member'>[] {
  return (diagnostics ?? []).slice(0, MAX_REPORTED).map(({ file, line, message }) => ({
    file,
    message: `${prefix}${message}`,
    evidence: { line },
    remedy: message.includes('CRLF') ? 'Save the file with Unix (LF) line endings.' : undefined,
  }))
}

/** Finds the properties that differ only in case from one that servers read. */
function miscasedProperties({ properties, file }: JvmEnv): readonly Omit<Issue, 'member'>[] {
  const known = KEYS.flatMap((spec) => propertyOf(spec) ?? [])
  return [...properties].flatMap(([name, flag]) => {
    const intended = known.find((property) => property.toLowerCase() === name.toLowerCase())
    if (intended === undefined || known.includes(name)) return []
    return {
      file: flag.file ?? file,
      message: `no server reads -D${name}: property names are case-sensitive`,
      evidence: { line: flag.line },
      remedy: `Rename the flag to -D${intended}.`,
    }
  })
}

/** A removed option is an error if the Java version is known to reject it, and a warning if that is unknown. */
function removedOptions(jvm: JvmEnv, { release, facts }: LintContext): readonly Omit<Issue, 'member'>[] {
  if (jvm.removed.length === 0) return []
  const detected = jvm.java === null ? undefined : facts.host?.javaVersion?.(jvm.java)
  const oldest = Math.max(detected ?? 0, minimumJava(release.name))
  const isStrict = isFlagKnown(jvm, '-XX:+IgnoreUnrecognizedVMOptions')
  return jvm.removed.slice(0, MAX_REPORTED).flatMap(({ file, line, option, since }) => {
    if (oldest < since && detected !== undefined) return []
    const isCertain = oldest >= since && isStrict
    const version =
      oldest === detected ? `Java ${detected} is installed` : `ZooKeeper ${release.line} needs Java ${oldest}`
    return {
      file,
      level: isCertain ? undefined : 'MEDIUM',
      message: `Java ${since} and later do not start with ${option}${oldest >= since ? `, and ${version}` : ''}`,
      evidence: { line, since },
      remedy:
        'Remove the option. From Java 9 on, G1 is the default collector, and -Xlog:gc* replaces the GC logging options.',
    }
  })
}

export const invalidJvmFlag: Rule = memberRule(
  {
    id: 'L-J01',
    code: 'config.jvm-flag-invalid',
    level: 'ERROR',
    summary: 'Java does not start with these JVM flags.',
    cause:
      'A size is malformed, -Xms exceeds -Xmx, an argument is not an option or was removed from Java, or the file has CRLF line endings.',
    evidence: 'The file and line of the flag.',
    remedy: 'Correct the flag, for example -Xmx4g. ZK_SERVER_HEAP takes megabytes without a unit: ZK_SERVER_HEAP=4096.',
    source: 'zkEnv.sh, zkServer.sh',
  },
  ({ jvm }, context) =>
    jvm === null ? [] : [...issuesOf(jvm.fatal, 'Java does not start: '), ...removedOptions(jvm, context)],
)

export const ignoredJvmFlag: Rule = memberRule(
  {
    id: 'L-J02',
    code: 'config.jvm-flag-ignored',
    level: 'MEDIUM',
    summary: 'JVM flags do not reach the server as written.',
    cause:
      'The launcher does not use the variable or file, a later line overwrites it, the assignment is invalid, or a property name has the wrong case.',
    evidence: 'The file and line of the flags.',
    remedy:
      'Write each assignment as SERVER_JVMFLAGS="$SERVER_JVMFLAGS -Dname=value". Debian\'s package reads conf/environment, and its init script passes only JAVA_OPTS.',
    source: 'zkEnv.sh, zkServer.sh',
  },
  ({ jvm }) => (jvm === null ? [] : [...issuesOf(jvm.ignored, ''), ...miscasedProperties(jvm)]),
)

export const uncheckedJvmFlags: Rule = memberRule(
  {
    id: 'L-J03',
    code: 'config.jvm-flags-not-checked',
    level: 'INFO',
    summary: 'Some or all JVM flags are unknown and were not checked.',
    cause: 'There is no launcher environment file, or a value depends on shell code that zkops does not execute.',
    evidence: 'The line that could not be evaluated, if any.',
    remedy: 'To check the flags, set them with plain assignments in an environment file next to the configuration.',
    source: 'zkEnv.sh',
  },
  ({ jvm }) => {
    if (jvm !== null) return issuesOf(jvm.unknown, 'JVM flags not fully checked: ')
    const flags = 'heap, db.autocreate, datadir.autocreate'
    return [{ message: `JVM flags not checked (${flags}): no java.env, zookeeper-env.sh or environment file found` }]
  },
)
