/*
 * Parses the sections that templates/exec/survey.sh prints. See also directories.ts and permissions.ts.
 *
 *   clock NANOSECONDS, host NAME, zone OFFSET    the host's identity and the zone's possible names follow
 *   source inventory|matched|guessed             how the configuration was found
 *   process PID|absent|unknown                   the arguments follow, one on each line
 *   cwd PATH, stat FIELDS, descriptors COUNT     process details; also status, java, java-start, environment, mounts, open
 *   installation                                 the record of installation.sh, in two parts
 *   inherited, image                             from container.sh: JVM flags, and the data directories of the image
 *   logs DIRECTORY                               where the process has a transaction log open
 *   output PATH                                  the file to which zkServer.sh redirects the output of the server
 *   inputs, input-times, link-times, account     what its start has read: see inputs.ts
 *   jars, missing-units                          the open jars, and the required units that systemd cannot load
 *   lost-config PATH                             the configuration of the running server, if that is gone
 *   lost-unit NAME                               the unit of the process, if systemd cannot load that
 *   namespace shared                             the process has the mounts of the script
 *   KIND read|missing|denied MODIFIED PATH       a file: launcher, logging or one of SURVEYED_FILES
 *   memory KIB                                   the memory of the host; the limits of the process follow, in bytes
 *   paths                                        the directories of the configuration, the snapshots and the logs
 *   absent                                       the files of a start that certainly do not exist
 *   listing DIRECTORY                            the output of ls
 */

import { accountFromId } from '../../datadir/access/parse-credentials.ts'
import { READ, WRITE } from '../../datadir/access/permissions.ts'
import { InstallationRecord } from '../../datadir/installation/record.ts'
import { type Section, utf8 } from '../../net/remote/frame.ts'
import type { ScriptResult } from '../../net/remote/script.ts'
import { LIMITS } from '../../support/limits.ts'
import type { Installation } from '../installation/model.ts'
import { installationOf } from '../installation/parse.ts'
import { parseDirectories } from './directories.ts'
import { variablesOf, withEnvironment } from './flags.ts'
import { inputsOf } from './inputs.ts'
import { evaluatedFlags, flagWords } from './launcher-flags.ts'
import { type ClockReading, type RemoteFile, type ServerProcess, SURVEYED_FILES, type Survey } from './model.ts'
import { isDetached } from './mounts.ts'
import { type Permissions, permissionsOf } from './permissions.ts'
import { processOf, stateOf } from './process.ts'
import { readerOf, type SectionReader } from './sections.ts'

const CONFIG_SOURCES = ['inventory', 'matched', 'guessed'] as const

const COMMENT_LINE = /^[ \t]*[#;].*/gm

interface ParseOptions {
  readonly assumesUser?: boolean | undefined
  readonly withInstallation?: boolean | undefined
}

export function parseSurvey(
  { sections, startedMs }: Pick<ScriptResult, 'sections' | 'startedMs'>,
  { assumesUser = false, withInstallation = false }: ParseOptions = {},
): Survey {
  const reader = readerOf(sections)
  const { all, detail, text, lines } = reader
  const files: Survey['files'] = Object.fromEntries(
    SURVEYED_FILES.flatMap((kind) => all(kind).map((section) => [kind, fileOf(section)])),
  )
  const process = processOf(reader)
  const recordParts = all('installation').map(({ body }) => utf8(body))
  const record = new InstallationRecord(recordParts.join('\n'))
  const installation = installationOf(record, process && { pid: process.pid, words: lines('process') })

  const [configPath, ...dataPaths] = text('paths').split('\n')
  const [dataPath, logPath] = dataPaths
  const permissions = permissionsOf(sections, record, dataPaths.filter(Boolean), assumesUser)
  const directories = parseDirectories(sections, permissions)
  const directoryAt = (wanted: string | undefined) => directories.find(({ path }) => path === wanted)

  return {
    hostname: detail('host'),
    identity: [detail('host'), ...lines('host'), files.config?.path].join(' '),
    clock: clockOf(all('clock'), startedMs),
    state: stateOf(detail('process'), detail('stat')),
    process,
    seesNoServer: all('no-server').length > 0,
    installation: withInstallation && all('installation').length > 0 ? installation : undefined,
    installedVersion: installation.versions?.length === 1 ? installation.versions[0] : undefined,
    installedJars: installation.jars,
    units: installation.units,
    hasUndecidedUnits: installation.undecidedUnits.length > 0,
    memoryBytes: memoryOf(reader, installation, process),
    user: permissions.user,
    callerUid: accountFromId(detail('grants'))?.uid,
    ...launchFacts(reader, installation, process, files.config?.path),
    configSource: files.config === undefined ? undefined : CONFIG_SOURCES.find((source) => source === detail('source')),
    files,
    isConfigDetached: isDetached(permissions.mountOf(files.config?.path ?? '')),
    configDir: directoryAt(configPath),
    dataDir: directoryAt(dataPath),
    dataLogDir: directoryAt(logPath),
    directories,
    imageDirectories: lines('image'),
    paths: openedPaths(permissions),
    absent: lines('absent'),
    outputFile: outputFileOf(detail('output'), permissions),
    inputs: process && inputsOf(reader, process, files),
    missingUnits: lines('missing-units'),
    lostConfig: detail('lost-config') || undefined,
    lostUnit: detail('lost-unit') || undefined,
    openJars: lines('jars'),
    logging: loggingFacts(reader),
  }
}

/** The limit of a unit does not apply to a server that was started outside it. */
function memoryOf(
  { detail, lines }: SectionReader,
  { units }: Installation,
  process: ServerProcess | undefined,
): number | undefined {
  const limitingUnits = process === undefined && units.length === 1 ? units : units.filter(({ hasServer }) => hasServer)
  const limits = [
    1024 * Number(detail('memory')),
    ...lines('memory').map(Number),
    ...limitingUnits.flatMap(({ memoryBytes }) => memoryBytes ?? []),
  ].filter((bytes) => bytes > 0)
  return limits.length === 0 ? undefined : Math.min(...limits)
}

type LaunchFacts = Pick<Survey, 'flags' | 'flagsComplete' | 'launcherFlags' | 'variables' | 'launchers'>

function launchFacts(
  { all, text, lines }: SectionReader,
  installation: Installation,
  process: ServerProcess | undefined,
  config: string | undefined,
): LaunchFacts {
  const { jvm } = installation
  const launchers = all('launcher').map(fileOf)
  const launcherText = launchers.map(({ content }) => utf8(content).replace(COMMENT_LINE, '')).join('\n')
  const variables = variablesOf(launcherText, lines('environment'))

  // For a running server, `jvm` has the flags of the process, which may differ from those now in the launcher's files.
  // For a stopped one, it already describes the next start.
  const fileFlags = evaluatedFlags(launchers, installation, config)
  const launcherFlags =
    process === undefined ? (jvm?.flags ?? [...flagWords(text('inherited')), ...fileFlags]) : fileFlags
  const isEnvironmentRead = all('environment').some(({ error }) => error === undefined)
  return {
    flags: withEnvironment(jvm?.flags ?? launcherFlags, variablesOf('', lines('environment'))),
    flagsComplete: jvm?.origin === 'process' && jvm.isExact && isEnvironmentRead,
    launcherFlags,
    variables,
    launchers,
  }
}

function openedPaths(permissions: Permissions): Survey['paths'] {
  return new Map(
    [...permissions.inodes].map(([path, { changedMs, mode }]) => [
      path,
      { changedMs, mode, readable: permissions.check(path, READ) },
    ]),
  )
}

function outputFileOf(path: string, permissions: Permissions): Survey['outputFile'] {
  return permissions.inodes.has(path) ? { path, writable: permissions.check(path, WRITE) } : undefined
}

function loggingFacts({ all, detail, lines }: SectionReader): Survey['logging'] {
  return {
    utcOffset: detail('zone'),
    zoneNames: lines('zone'),
    openFiles: lines('open').map((line) => ({
      descriptor: Number.parseInt(line, 10),
      path: line.replace(/^\d+ /, ''),
    })),
    configs: all('logging').map(fileOf),
    listing: all('listing')
      .map(({ detail, body }) => `${detail}:\n${utf8(body)}`)
      .join('\n'),
  }
}

/** `detail` has the status, the modification time if known, and the path: "read 1700000000 /conf/zoo.cfg". */
function fileOf({ detail, body, error: failure }: Section): RemoteFile {
  const error = body.length > LIMITS.configuration.bytes ? 'the file exceeds 16 MiB' : failure
  const [, status, seconds, path = ''] = /^(\w+) (\d*) (.*)/.exec(detail) ?? []
  const reported = status === 'read' || status === 'missing' ? status : 'denied'
  return {
    path,
    status: error === undefined ? reported : 'failed',
    content: body,
    modifiedMs: seconds ? 1000 * Number(seconds) : undefined,
    error,
  }
}

/** Captures the seconds, and the milliseconds if date has printed nanoseconds. */
const CLOCK_READING = /^(\d{9,10})(?:(\d{3})\d{6})?$/

/**
 * Bounds the offset of the host's clock from this machine's. Each reading was taken after the command started and
 * before its output arrived, which gives an interval. The result is the intersection of the intervals.
 */
function clockOf(readings: readonly Section[], startedMs: number): ClockReading | undefined {
  const bounds = readings.flatMap(({ detail, arrivedMs }) => {
    const [, seconds, millis] = CLOCK_READING.exec(detail) ?? []
    if (seconds === undefined) return []
    const timeMs = 1000 * Number(seconds) + Number(millis ?? 0)
    const resolutionMs = millis === undefined ? 1000 : 1
    return [{ minMs: timeMs - arrivedMs, maxMs: timeMs + resolutionMs - startedMs }]
  })
  if (bounds.length === 0) return undefined
  return { minMs: Math.max(...bounds.map(({ minMs }) => minMs)), maxMs: Math.min(...bounds.map(({ maxMs }) => maxMs)) }
}
