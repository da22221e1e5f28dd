/* Determines a member's possible log locations from its process, its logging configuration and its launcher. */

import { posix } from 'node:path'
import type { Survey } from '../../../hosts/survey/model.ts'
import { utf8 } from '../../../net/remote/frame.ts'
import { escapeGlob, logsIn, withRotations } from './log-patterns.ts'
import { appenderFiles, logDirectories } from './logging-config.ts'

const UNIT_OUTPUT_FILE = /(?<=^Standard(?:Output|Error)=(?:file|append|truncate):).*/gm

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

const STDERR_DESCRIPTOR = 2
const MAX_SOURCES = 100

/** Returns shell patterns of absolute paths, `owned:UID:PATTERN` for the files of that user or root, and `journal:UNIT`. */
export function logSources(survey: Survey): readonly string[] {
  // The open files of a running server are reliable, so nothing needs to be guessed.
  const guesses = outputsOf(survey).openLogs.length > 0 ? [] : guessedPatterns(survey).filter(isUsable)
  const paths = [...declaredPatterns(survey), ...guesses]
  return [...new Set([...unitsOf(survey).map((unit) => `journal:${unit}`), ...paths])].slice(0, MAX_SOURCES)
}

/** The files that receive the output of the server, with their rotations. */
export function openPatterns(survey: Survey): readonly string[] {
  const { openLogs, redirections } = outputsOf(survey)
  return [...openLogs, ...redirections].flatMap((path) => withRotations(escapeGlob(path))).filter(isUsable)
}

/** The places that the server's process, launcher and logging configuration name. */
export function declaredPatterns(survey: Survey): readonly string[] {
  const inDirectories = logDirectories(survey)
    .map(escapeGlob)
    .flatMap((directory) => logsIn(directory, /kafka|confluent/.test(directory) ? ZOOKEEPER_LOGS : ALL_LOGS))
  const patterns = [...openPatterns(survey), ...appenderFiles(survey).flatMap(withRotations), ...inDirectories]
  return [...new Set(patterns.filter(isUsable))].slice(0, MAX_SOURCES)
}

const isUsable = (pattern: string): boolean => /^(owned:\d+:)?\//.test(pattern) && !/[\0\n$]/.test(pattern)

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

function guessedPatterns({ files: { config }, process, user, callerUid }: Survey): readonly string[] {
  const cwd = process?.cwd
  const configDirectories = config === undefined ? [] : [posix.dirname(config.path)]
  const homes = configDirectories.map((directory) => posix.dirname(directory))
  const nearbyDirectories = [
    ...configDirectories,
    ...homes.flatMap((home) => [home, `${home}/bin`, `${home}/logs`]),
    ...(cwd ? [cwd] : []),
  ]
  const ownPatterns = [
    ...USUAL_DIRECTORIES.flatMap((directory) => logsIn(directory, ALL_LOGS)),
    ...nearbyDirectories.flatMap((path) => logsIn(escapeGlob(posix.normalize(path)), ZOOKEEPER_LOGS)),
    ...configDirectories.map((directory) => `${escapeGlob(directory)}/server.log*`),
  ]
  const sharedPatterns = SHARED_DIRECTORIES.flatMap((directory) => logsIn(directory, ZOOKEEPER_LOGS))

  // The log of a server whose data directory has the wrong owner is the one that explains its failure.
  const isUserKnown = user !== undefined && user.origin !== 'directory-owner'
  const owned = (pattern: string): string => `owned:${user?.uid ?? callerUid ?? 0}:${pattern}`
  return [...(isUserKnown ? ownPatterns.map(owned) : ownPatterns), ...sharedPatterns.map(owned)]
}
