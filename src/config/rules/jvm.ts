/* Lint rules about the flags and classes that the JVM is given. */

import { isFlagKnown, type JvmEnv } from '../jvm-env.ts'
import { aliasOf, KEYS, propertyOf } from '../keys/table.ts'
import type { KeySpec } from '../keys/types.ts'
import type { Diagnostic } from '../launcher/shell.ts'
import { configuredKeys, type Member, settingOf } from '../member.ts'
import { minimumJava, type Release } from '../release.ts'
import { unknownClass } from './class-names.ts'
import { type LintContext, type MemberIssue, memberRule, type Rule } from './rule.ts'

const MAX_REPORTED = 20

function issuesOf(diagnostics: readonly Diagnostic[] | undefined, prefix: string): readonly MemberIssue[] {
  return (diagnostics ?? []).slice(0, MAX_REPORTED).map(({ file, line, message, isLineEnding }) => ({
    file,
    message: `${prefix}${message}`,
    evidence: { line },
    remedy: isLineEnding ? 'Save the file with Unix (LF) line endings.' : undefined,
  }))
}

/** Finds the properties that resemble a key, but have the wrong case or prefix. */
function* unreadProperties(member: Member): Generator<MemberIssue> {
  for (const [name, flag] of member.flags) {
    const key = name.replace(/^zookeeper\./i, '')
    const spec = KEYS.find((candidate) => candidate.name.toLowerCase() === key.toLowerCase()) ?? aliasOf(key)
    const intendedName = intendedProperty(key, spec)
    // Launchers often pass both spellings.
    const isRedundant = settingOf(member, spec?.name ?? key)?.value === flag.value
    if (!intendedName || intendedName === name || isRedundant) continue

    const cause = intendedName.toLowerCase() === name.toLowerCase() ? ': property names are case-sensitive' : ''
    const message = `no server reads -D${name}${cause}`
    const remedy = `Rename the flag to -D${intendedName}.`
    yield { file: flag.file, message, evidence: { line: flag.line }, remedy }
  }
}

function intendedProperty(key: string, spec: KeySpec | undefined): string | null {
  if (key.startsWith('authProvider.')) return `zookeeper.${key}`
  return spec === undefined ? null : propertyOf(spec)
}

/** A removed option is an error if the Java version is known to reject it, and a warning if that is unknown. */
function* removedOptions(jvm: JvmEnv, { release, facts }: LintContext): Generator<MemberIssue> {
  if (jvm.removed.length === 0) return
  const localJava = jvm.java === null ? undefined : facts.host?.javaVersion?.(jvm.java)
  const installedJava = facts.java ?? localJava
  const oldestJava = oldestPossibleJava(installedJava, release)
  // `removed` is empty if this switch is set, but it could still be among flags that were not evaluated.
  const mayBeIgnored = !isFlagKnown(jvm, '-XX:+IgnoreUnrecognizedVMOptions')
  const remedy =
    'Remove the option. From Java 9 on, G1 is the default collector, and -Xlog:gc* replaces the GC logging options.'

  for (const { file, line, option, since } of jvm.removed.slice(0, MAX_REPORTED)) {
    const message = `Java ${since} and later do not start with ${option}`
    const evidence = { line, since }
    if (oldestJava.version >= since) {
      const level = mayBeIgnored ? 'MEDIUM' : undefined
      yield { file, level, message: `${message}, and ${oldestJava.reason}`, evidence, remedy }
    } else if (installedJava === undefined) {
      yield { file, level: 'MEDIUM', message, evidence, remedy }
    }
  }
}

function oldestPossibleJava(installed: number | undefined, release: Release): { version: number; reason: string } {
  const version = Math.max(installed ?? 0, minimumJava(release.name))
  if (version === installed) return { version, reason: `Java ${version} is installed` }
  return { version, reason: `ZooKeeper ${release.line} needs Java ${version}` }
}

export const JVM_RULES: readonly Rule[] = [
  memberRule({
    code: 'config.jvm-flag-invalid',
    level: 'ERROR',
    summary: 'Java does not start with these JVM flags.',
    cause:
      'A size is malformed, -Xms exceeds -Xmx, an argument is not an option or was removed from Java, or the file has CRLF line endings.',
    evidence: 'The file and line of the flag.',
    remedy: 'Correct the flag, for example -Xmx4g. ZK_SERVER_HEAP takes megabytes without a unit: ZK_SERVER_HEAP=4096.',
    source: 'zkEnv.sh, zkServer.sh',
    check: ({ jvm }, context) =>
      jvm === null ? [] : [...issuesOf(jvm.fatal, 'Java does not start: '), ...removedOptions(jvm, context)],
  }),
  memberRule({
    code: 'config.jvm-flag-ignored',
    level: 'MEDIUM',
    summary: 'JVM flags do not reach the server as written.',
    cause:
      'The launcher does not use the variable or file, a later line overwrites it, the assignment is invalid, or a property name has the wrong case or prefix.',
    evidence: 'The file and line of the flags.',
    remedy:
      'Write each assignment as SERVER_JVMFLAGS="$SERVER_JVMFLAGS -Dname=value". Debian\'s package reads conf/environment, and its init script passes only JAVA_OPTS.',
    source: 'zkEnv.sh, zkServer.sh',
    check: (member) => [...issuesOf(member.jvm?.ignored, ''), ...unreadProperties(member)],
  }),
  memberRule({
    code: 'config.jvm-flags-not-checked',
    level: 'INFO',
    summary: 'Some or all JVM flags are unknown and were not checked.',
    cause: 'There is no launcher environment file, or a value depends on shell code that zkops does not execute.',
    evidence: 'The line that could not be evaluated, if any.',
    remedy: 'To check the flags, set them with plain assignments in an environment file next to the configuration.',
    source: 'zkEnv.sh',
    check: ({ jvm }) => {
      if (jvm !== null) return issuesOf(jvm.unknown, 'JVM flags not fully checked: ')
      const flags = 'heap, db.autocreate, datadir.autocreate'
      return [{ message: `JVM flags not checked (${flags}): no java.env, zookeeper-env.sh or environment file found` }]
    },
  }),
  memberRule({
    code: 'config.unknown-class',
    level: 'ERROR',
    summary: 'A setting names a class that ZooKeeper does not provide.',
    cause:
      'The name is misspelled, lacks its package, or belongs to another release. The server exits or runs without the feature.',
    evidence: 'The class, and the most similar bundled class.',
    remedy: 'Correct the class name. If the class is your own, add it to the class path and ignore this finding.',
    source: 'ServerCnxnFactory.createFactory, WatchManagerFactory, ProviderRegistry',
    check: (member, { release }) => configuredKeys(member).flatMap((key) => unknownClass(member, key, release) ?? []),
  }),
]
