/*
 * Reads where a server is configured to log. An appender of log4j or logback names its file by a template, such as
 * ${zookeeper.log.dir}/zookeeper.log. The variables come from the configuration itself and from the launcher.
 */

import { expand, systemProperties } from '../../../hosts/survey/flags.ts'
import type { Survey } from '../../../hosts/survey/model.ts'
import { utf8 } from '../../../net/remote/frame.ts'
import { absolutePaths, escapeGlob } from './log-patterns.ts'

/** A pattern such as %d{yyyy-MM-dd}, or an unresolved variable in the file name. */
const ROTATION_PLACEHOLDER = /%\w+(?:\{[^}]*\})?|\$\{[^}/]*\}(?!.*\/)/g

const XML_COMMENT = /<!--[\s\S]*?(?:-->|$)/g

const MAX_PATH_LENGTH = 4096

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

type Variables = ReadonlyMap<string, string>

export function logDirectories(survey: Survey): readonly string[] {
  const { variables, flags, process } = survey
  const properties = ['zookeeper.log.dir', 'kafka.logs.dir'].map((name) => systemProperties(flags).get(name))
  return [...properties, variables.get('ZOO_LOG_DIR'), variables.get('LOG_DIR')].flatMap((directory) =>
    directory ? absolutePaths(directory, process?.cwd) : [],
  )
}

/** The files of log4j and logback appenders. Date and index patterns match all rotations. */
export function appenderFiles(survey: Survey): readonly string[] {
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
