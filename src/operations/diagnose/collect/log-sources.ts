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
const USUAL_DIRECTORIES = [
  '/var/log/zookeeper*',
  '/opt/*zookeeper*/logs',
  '/opt/zookeeper/*/logs',
  '/usr/local/*zookeeper*/logs',
  '/opt/bitnami/zookeeper/logs',
]
/** Other programs also write logs to these directories. */
const SHARED_DIRECTORIES = ['/logs', '/var/log', '/var/log/kafka', '/var/log/supervisor', '/root', '/home/*']
const APPENDER_FILE =
  /<(?:file|fileNamePattern)>\s*([^<]{1,1024}?)\s*<|\b(?:fileName|filePattern)="([^"]{1,1024})"|^[ \t]*(?:log4j\.)?appender\.[\w.]+\.(?:file|fileName|filePattern|fileNamePattern)[ \t]*[=:][ \t]*(\S+)/gim
const PROPERTY =
  /<(?:property|variable)\s+name="([^"]+)"\s+value="([^"]*)"|<property\s+name="([^"]+)"\s*>([^<]*)<|^[ \t]*(?:property\.)?([\w.-]+)[ \t]*=[ \t]*(\S*)/gim
const MAX_SOURCES = 100

/** Returns shell patterns of absolute paths, and `journal:UNIT`. */
export function logSources(survey: Survey): readonly string[] {
  const { open, redirected } = outputsOf(survey)
  const declared = logDirectories(survey).map(literal)
  const patterns = [
    ...[...open, ...redirected].flatMap((path) => withRotations(literal(path))),
    ...appenderFiles(survey).flatMap(withRotations),
    ...declared.flatMap((directory) => logsIn(directory, !/kafka|confluent/.test(directory))),
    // The open files of a running server are reliable, whereas guesses could match another server's logs on the host.
    ...(open.length > 0 ? [] : guesses(survey)),
  ]
  const paths = patterns.filter((pattern) => pattern.startsWith('/') && !/[\0\n$]/.test(pattern))
  return [...new Set([...unitsOf(survey).map((unit) => `journal:${unit}`), ...paths])].slice(0, MAX_SOURCES)
}

/** The files and units that the server is known to write to. Any other source was found by its name alone. */
export function certainSources(survey: Survey): ReadonlySet<string> {
  const { open, redirected } = outputsOf(survey)
  // The journal of a unit that does not exist for the server, such as an agent's, has other content.
  const units = survey.installation?.units.map(({ name }) => name) ?? []
  return new Set([...open, ...redirected, ...appenderFiles(survey), ...units.map((unit) => `journalctl -u ${unit}`)])
}

function outputsOf({ logging, launchers }: Survey): Record<'open' | 'redirected', readonly string[]> {
  const open = logging.openFiles
    .filter(({ descriptor, path }) => (descriptor <= 2 || LOG_NAME.test(path)) && !/^\/(dev|proc|sys)\//.test(path))
    .map(({ path }) => path.replace(/ \(deleted\)$/, ''))
  const redirected = launchers.flatMap(({ content }) => utf8(content).match(UNIT_OUTPUT_FILE) ?? [])
  return { open, redirected }
}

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
    directory ? absolute(directory, process?.cwd) : [],
  )
}

/** The files of log4j and logback appenders. Date and index patterns match all rotations. */
function appenderFiles(survey: Survey): readonly string[] {
  const [logDirectory] = logDirectories(survey)
  return survey.logging.configs.flatMap(({ content }) => {
    const text = utf8(content).replace(XML_COMMENT, '')
    const values = new Map(survey.variables)
    for (const match of text.matchAll(PROPERTY)) {
      const [name, value] = match.slice(1).filter((part) => part !== undefined)
      values.set(name!, value!)
    }
    const declared = new Map(values)
    // The start scripts pass their log directory, which overrides the default in the file.
    if (logDirectory !== undefined) values.set('zookeeper.log.dir', logDirectory).set('kafka.logs.dir', logDirectory)
    for (const [name, value] of systemProperties(survey.flags)) values.set(name, value)
    return [...text.matchAll(APPENDER_FILE)].flatMap((match) => {
      const template = match[1] ?? match[2] ?? match[3]!
      // Kafka's logging configuration has additional appenders that only brokers use.
      if (/kafka\.logs\.dir/.test(template)) return []
      return [values, declared].flatMap((known) => {
        const path = expand(expand(template, known).slice(0, MAX_PATH_LENGTH), known)
        return absolute(path, survey.process?.cwd).map((file) => literal(file).replace(ROTATION_PLACEHOLDER, '*'))
      })
    })
  })
}

function guesses({ files: { config }, process }: Survey): readonly string[] {
  const cwd = process?.cwd
  const conf = config === undefined ? [] : [posix.dirname(config.path)]
  const homes = conf.map((directory) => posix.dirname(directory))
  const shared = [...conf, ...homes.flatMap((home) => [home, `${home}/bin`, `${home}/logs`]), ...(cwd ? [cwd] : [])]
  return [
    ...USUAL_DIRECTORIES.flatMap((directory) => logsIn(directory, true)),
    ...[...shared.map((path) => literal(posix.normalize(path))), ...SHARED_DIRECTORIES].flatMap((directory) =>
      logsIn(directory, false),
    ),
    ...conf.map((directory) => `${literal(directory)}/server.log*`),
  ]
}

function logsIn(directory: string, isOwn: boolean): readonly string[] {
  const names = isOwn ? ['*.log*', '*.out*', '*.err*'] : ['*zookeeper*.log*', '*zookeeper*.out*']
  return names.map((name) => `${directory.replace(/\/$/, '')}/${name}`)
}

/** Matches `zookeeper.log.1.gz` and `zookeeper-2026-01-02.log`, but not the `zookeeper2.log` of another server. */
function withRotations(pattern: string): readonly string[] {
  return [pattern, `${pattern}[.-]*`, pattern.replace(/\.(log|out)$/, '[.-]20[0-9][0-9]*.$1*')]
}

function absolute(path: string, cwd: string | undefined): readonly string[] {
  if (path.startsWith('/')) return [posix.normalize(path)]
  return cwd === undefined || path.startsWith('$') ? [] : [posix.join(cwd, path)]
}

/** A pattern that matches this path. */
function literal(path: string): string {
  return path.replace(/[*?[]/g, '[$&]').replaceAll('\\', '?')
}
