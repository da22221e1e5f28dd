/* Lint rules about the flags and classes that the JVM is given. */

import { didYouMean } from '../../support/did-you-mean.ts'
import { isFlagKnown, type JvmEnv } from '../jvm-env.ts'
import { aliasOf, isReadBy, KEYS, keySpec, propertyOf } from '../keys/table.ts'
import type { KeySpec } from '../keys/types.ts'
import type { Diagnostic } from '../launcher/shell.ts'
import { configuredKeys, type Member, settingOf } from '../member.ts'
import { minimumJava, type Release } from '../release.ts'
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
function unreadProperties(member: Member): readonly MemberIssue[] {
  return [...member.flags].flatMap(([name, flag]) => {
    const key = name.replace(/^zookeeper\./i, '')
    const spec = KEYS.find((candidate) => candidate.name.toLowerCase() === key.toLowerCase()) ?? aliasOf(key)
    const intendedName = intendedProperty(key, spec)
    // Launchers often pass both spellings.
    const isRedundant = settingOf(member, spec?.name ?? key)?.value === flag.value
    if (!intendedName || intendedName === name || isRedundant) return []
    const cause = intendedName.toLowerCase() === name.toLowerCase() ? ': property names are case-sensitive' : ''
    const message = `no server reads -D${name}${cause}`
    const remedy = `Rename the flag to -D${intendedName}.`
    return { file: flag.file, message, evidence: { line: flag.line }, remedy }
  })
}

function intendedProperty(key: string, spec: KeySpec | undefined): string | null {
  if (key.startsWith('authProvider.')) return `zookeeper.${key}`
  return spec === undefined ? null : propertyOf(spec)
}

/** A removed option is an error if the Java version is known to reject it, and a warning if that is unknown. */
function removedOptions(jvm: JvmEnv, { release, facts }: LintContext): readonly MemberIssue[] {
  if (jvm.removed.length === 0) return []
  const installedJava = jvm.java === null ? undefined : facts.host?.javaVersion?.(jvm.java)
  const oldestPossibleJava = Math.max(installedJava ?? 0, minimumJava(release.name))
  // `removed` is empty if this switch is set, but it could still be among flags that were not evaluated.
  const cannotBeIgnored = isFlagKnown(jvm, '-XX:+IgnoreUnrecognizedVMOptions')
  return jvm.removed.slice(0, MAX_REPORTED).flatMap(({ file, line, option, since }) => {
    const isRemoved = oldestPossibleJava >= since
    if (!isRemoved && installedJava !== undefined) return []
    const isCertain = isRemoved && cannotBeIgnored
    const javaNote =
      oldestPossibleJava === installedJava
        ? `Java ${installedJava} is installed`
        : `ZooKeeper ${release.line} needs Java ${oldestPossibleJava}`
    return {
      file,
      level: isCertain ? undefined : 'MEDIUM',
      message: `Java ${since} and later do not start with ${option}${isRemoved ? `, and ${javaNote}` : ''}`,
      evidence: { line, since },
      remedy:
        'Remove the option. From Java 9 on, G1 is the default collector, and -Xlog:gc* replaces the GC logging options.',
    }
  })
}

const QUALIFIED_CLASS_NAME = /^[\w$]+(\.[\w$]+)+$/
const PACKAGE = 'org.apache.zookeeper.'

/** Returns the bundled classes that a key can name, relative to ZooKeeper's package. */
function bundledClasses(key: string, { minor }: Release): readonly string[] {
  switch (key.startsWith('authProvider.') ? 'authProvider.N' : key) {
    case 'serverCnxnFactory':
      return ['server.NIOServerCnxnFactory', 'server.NettyServerCnxnFactory']
    case 'watchManagerName':
      return ['server.watch.WatchManager', 'server.watch.WatchManagerOptimized']
    case 'audit.impl.class':
      return [minor >= 8 ? 'audit.Slf4jAuditLogger' : 'audit.Log4jAuditLogger']
    case 'metricsProvider.className':
      return ['impl.Default', 'impl.Null', 'prometheus.Prometheus'].map((name) => `metrics.${name}MetricsProvider`)
    case 'authProvider.N': {
      const names = ['SASL', 'Digest', 'IP']
      if (minor >= 5) names.push('X509')
      if (minor >= 6) names.push('Key', 'Ensemble')
      return names.map((name) => `server.auth.${name}AuthenticationProvider`)
    }
    default:
      return []
  }
}

function unknownClass(member: Member, key: string, release: Release): MemberIssue | undefined {
  const classes = bundledClasses(key, release).map((name) => PACKAGE + name)
  if (classes.length === 0) return undefined
  const spec = keySpec(key)
  const setting = settingOf(member, key)
  if (setting === undefined || (spec !== undefined && !isReadBy(spec, release))) return undefined

  const { value } = setting
  // Classes of other vendors may be on the server's class path.
  const isThirdParty = QUALIFIED_CLASS_NAME.test(value) && !didYouMean(value.slice(0, PACKAGE.length), [PACKAGE])
  if (classes.includes(value) || isThirdParty) return undefined

  const nearestClass = classes.find((name) => name.endsWith(`.${value}`)) ?? didYouMean(value, classes)
  // The package of another Apache project may resemble ZooKeeper's, without being a misspelling of it.
  const isPlugin = nearestClass === undefined && value.startsWith('org.apache.') && !value.startsWith(PACKAGE)
  if (isPlugin) return undefined
  return {
    setting,
    message: `ZooKeeper ${release.name} has no class "${value}" for ${key}`,
    // A server starts without an authentication provider or audit logger that it does not use.
    level: /^(authProvider|audit)\./.test(key) ? 'HIGH' : 'ERROR',
    remedy: nearestClass === undefined ? undefined : `Set ${setting.key}=${nearestClass}`,
    evidence: { value, didYouMean: nearestClass ?? null },
  }
}

export const JVM_RULES: readonly Rule[] = [
  memberRule({
    id: 'L-J01',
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
    id: 'L-J02',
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
    id: 'L-J03',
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
    id: 'L-J04',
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
