/* Determines a member's possible log locations from its process, its logging configuration and its launcher. */

import { posix } from 'node:path'
import { expand, systemProperties } from '../../../ensemble/survey/flags.ts'
import type { Survey } from '../../../ensemble/survey/model.ts'
import { utf8 } from '../../../net/remote/frame.ts'

/** A pattern such as %d{yyyy-MM-dd}, or an unresolved variable in the file name. */
const ROTATION_PLACEHOLDER = /%\w+(?:\{[^}]*\})?|\$\{[^}/]*\}(?!.*\/)/g
const XML_COMMENT = /<!--[\s\S]*?(?:-->|$)/g
const UNIT_OUTPUT_FILE = /(?<=^Standard(?:Output|Error)=(?:file|append|truncate):).*/gm
const MAX_PATH_LENGTH = 4096

/** Files in log directories that are not server logs. Audit logs, traces and JVM dumps can contain znode data. */
export const NOT_SERVER_LOGS = [
  '/version-2/',
  '/(log|snapshot)[.][0-9a-f]+([.]gz|[.]snappy)?$',
  '/([^/]*[-_.])?(gc|audit|trace)([.-]20[-0-9]*)?[.](log|txt)[^/]*$',
  '/(gc[-_]|hs_err|zookeeper-[^/-]*-cli-)[^/]*$',
  '[.](hprof|pid|jfr|lck)$',
].join('|')

const LOG_NAME = /\.(?:log|out|err)(?:$|[.-])/
const ALL_LOGS = ['*.log*', '*.out*', '*.err*']
const ZOOKEEPER_LOGS = ['*zookeeper*.log*', '*zookeeper*.out*']
const USUAL_DIRECTORIES = [
  '/var/log/zookeeper*',
  '/opt/*zookeeper*/logs',
  '/opt/zookeeper/*/logs',
  '/usr/local/*zookeeper*/logs',
  '/opt/bitnami/zookeeper/logs',
]
/** Other programs also write logs to these directories. */
const SHARED_DIRECTORIES = ['/logs', '/var/log', '/var/log/kafka', '/var/log/supervisor', '/root', '/home/*']
const anyOf = (...patterns: readonly RegExp[]): RegExp =>
  new RegExp(patterns.map(({ source }) => source).join('|'), 'gim')

/** Captures the file of an appender from an XML element, an XML attribute or a properties file. */
const APPENDER_FILE = anyOf(
  /<(?:file|fileNamePattern)>\s*([^<]{1,1024}?)\s*</,
  /\b(?:fileName|filePattern)="([^"]{1,1024})"/,
  /^[ \t]*(?:log4j\.)?appender\.[\w.]+\.(?:file|fileName|filePattern|fileNamePattern)[ \t]*[=:][ \t]*(\S+)/,
)
/** Captures the name and the value of a variable from XML attributes, an XML element or a properties file. */
const PROPERTY = anyOf(
  /<(?:property|variable)\s+name="([^"]+)"\s+value="([^"]*)"/,
  /<property\s+name="([^"]+)"\s*>([^<]*)</,
  /^[ \t]*(?:property\.)?([\w.-]+)[ \t]*=[ \t]*(\S*)/,
)
const STDERR_DESCRIPTOR = 2
const MAX_SOURCES = 100

/** Returns shell patterns of absolute paths, and `journal:UNIT`. */
export function logSources(survey: Survey): readonly string[] {
  const { openLogs, redirections } = outputsOf(survey)
  const declaredDirectories = logDirectories(survey).map(escapeGlob)
  const patterns = [
    ...[...openLogs, ...redirections].flatMap((path) => withRotations(escapeGlob(path))),
    ...appenderFiles(survey).flatMap(withRotations),
    ...declaredDirectories.flatMap((directory) =>
      logsIn(directory, /kafka|confluent/.test(directory) ? ZOOKEEPER_LOGS : ALL_LOGS),
    ),
    // The open files of a running server are reliable, whereas guesses could match another server's logs on the host.
    ...(openLogs.length > 0 ? [] : guessedPatterns(survey)),
  ]
  const paths = patterns.filter((pattern) => pattern.startsWith('/') && !/[\0\n$]/.test(pattern))
  return [...new Set([...unitsOf(survey).map((unit) => `journal:${unit}`), ...paths])].slice(0, MAX_SOURCES)
}

/** The files and units that the server is known to write to. Any other source was found by its name alone. */
export function certainSources(survey: Survey): ReadonlySet<string> {
  const { openLogs, redirections } = outputsOf(survey)
  // The journal of a unit that does not exist for the server, such as an agent's, has other content.
  const units = survey.installation?.units.map(({ name }) => name) ?? []
  return new Set([
    ...openLogs,
    ...redirections,
    ...appenderFiles(survey),
    ...units.map((unit) => `journalctl -u ${unit}`),
  ])
}

/**
 * The logs that the process has open, including its standard output and error, and the files to which systemd sends
 * those.
 */
function outputsOf({ logging, launchers }: Survey): Record<'openLogs' | 'redirections', readonly string[]> {
  const openLogs = logging.openFiles
    .filter(
      ({ descriptor, path }) =>
        (descriptor <= STDERR_DESCRIPTOR || LOG_NAME.test(path)) && !/^\/(dev|proc|sys)\//.test(path),
    )
    .map(({ path }) => path.replace(/ \(deleted\)$/, ''))
  const redirections = launchers.flatMap(({ content }) => utf8(content).match(UNIT_OUTPUT_FILE) ?? [])
  return { openLogs, redirections }
}

/**
 * The systemd units whose journals are read. A template such as zk@.service becomes zk@*.service, to match its
 * instances.
 */
function unitsOf({ installation }: Survey): readonly string[] {
  const { units = [], undecidedUnits = [], journalUnit } = installation ?? {}
  const names = (units.length > 0 ? units : undecidedUnits).map(({ name }) => name.replace('@.', '@*.'))
  if (journalUnit !== undefined) return [journalUnit, ...names]
  return names.length > 0 ? names : ['*zookeeper*']
}

function logDirectories(survey: Survey): readonly string[] {
  const { variables, flags, process } = survey
  const properties = ['zookeeper.log.dir', 'kafka.logs.dir'].map((name) => systemProperties(flags).get(name))
  return [...properties, variables.get('ZOO_LOG_DIR'), variables.get('LOG_DIR')].flatMap((directory) =>
    directory ? absolutePaths(directory, process?.cwd) : [],
  )
}

/** The files of log4j and logback appenders. Date and index patterns match all rotations. */
function appenderFiles(survey: Survey): readonly string[] {
  return survey.logging.configs.flatMap(({ content }) => {
    const config = utf8(content).replace(XML_COMMENT, '')
    const defaults = declaredVariables(config, survey)
    // It is not certain that the launcher overrides the defaults, so the paths for both cases are searched.
    const variableSets = [withLauncherVariables(defaults, survey), defaults]
    // Kafka's logging configuration has additional appenders that only brokers use.
    const templates = [...config.matchAll(APPENDER_FILE)]
      .flatMap(capturesOf)
      .filter((template) => !template.includes('kafka.logs.dir'))
    return templates.flatMap((template) =>
      variableSets.flatMap((variables) => filePatterns(template, variables, survey)),
    )
  })
}

type Variables = ReadonlyMap<string, string>

const capturesOf = (match: RegExpMatchArray): string[] => match.slice(1).filter((group) => group !== undefined)

function declaredVariables(config: string, survey: Survey): Variables {
  const variables = new Map(survey.variables)
  for (const match of config.matchAll(PROPERTY)) {
    const [name, value] = capturesOf(match)
    variables.set(name!, value!)
  }
  return variables
}

/** The start scripts pass their log directory and system properties, which override the defaults in the file. */
function withLauncherVariables(defaults: Variables, survey: Survey): Variables {
  const variables = new Map(defaults)
  const [logDirectory] = logDirectories(survey)
  if (logDirectory !== undefined) variables.set('zookeeper.log.dir', logDirectory).set('kafka.logs.dir', logDirectory)
  for (const [name, value] of systemProperties(survey.flags)) variables.set(name, value)
  return variables
}

function filePatterns(template: string, variables: Variables, { process }: Survey): readonly string[] {
  // The template is expanded twice, because a variable may refer to another.
  const path = expand(expand(template, variables).slice(0, MAX_PATH_LENGTH), variables)
  return absolutePaths(path, process?.cwd).map((file) => escapeGlob(file).replace(ROTATION_PLACEHOLDER, '*'))
}

function guessedPatterns({ files: { config }, process }: Survey): readonly string[] {
  const cwd = process?.cwd
  const configDirectories = config === undefined ? [] : [posix.dirname(config.path)]
  const homes = configDirectories.map((directory) => posix.dirname(directory))
  const nearbyDirectories = [
    ...configDirectories,
    ...homes.flatMap((home) => [home, `${home}/bin`, `${home}/logs`]),
    ...(cwd ? [cwd] : []),
  ]
  return [
    ...USUAL_DIRECTORIES.flatMap((directory) => logsIn(directory, ALL_LOGS)),
    ...[...nearbyDirectories.map((path) => escapeGlob(posix.normalize(path))), ...SHARED_DIRECTORIES].flatMap(
      (directory) => logsIn(directory, ZOOKEEPER_LOGS),
    ),
    ...configDirectories.map((directory) => `${escapeGlob(directory)}/server.log*`),
  ]
}

function logsIn(directory: string, names: readonly string[]): readonly string[] {
  return names.map((name) => `${directory.replace(/\/$/, '')}/${name}`)
}

/** Matches `zookeeper.log.1.gz` and `zookeeper-2026-01-02.log`, but not the `zookeeper2.log` of another server. */
function withRotations(pattern: string): readonly string[] {
  return [pattern, `${pattern}[.-]*`, pattern.replace(/\.(log|out)$/, '[.-]20[0-9][0-9]*.$1*')]
}

function absolutePaths(path: string, cwd: string | undefined): readonly string[] {
  if (path.startsWith('/')) return [posix.normalize(path)]
  return cwd === undefined || path.startsWith('$') ? [] : [posix.join(cwd, path)]
}

/**
 * A pattern that matches this path: "a*b" becomes "a[*]b". Shells differ in how they treat a backslash, so "?" stands
 * for it.
 */
function escapeGlob(path: string): string {
  return path.replace(/[*?[]/g, '[$&]').replaceAll('\\', '?')
}
