/*
 * Builds the installation of one server from the record of its host. installation.sh adds these keys for "host":
 *   own NAME, undecided NAME         the services of this server, and those that may be
 *   launcher ORIGIN PATH
 *   jar NAME
 *   pidFile UID PID NAMES PATH
 *   parent PID PROGRAM
 *   journal UNIT
 *   command, logDirectory            the launcher's answer, if the server has no service
 */
import { HOST, type InstallationRecord, isInitScript, unitOf } from '../../datadir/installation/record.ts'
import { shellWords } from '../../support/shell-words.ts'
import { flagsOfCommand, systemProperties } from '../survey/flags.ts'
import type { Installation, Jvm, Launcher, PidFile } from './model.ts'

/** A running server, with its command line. */
interface Running {
  readonly pid: number
  readonly words: readonly string[]
}

export function installationOf(record: InstallationRecord, running: Running | undefined): Installation {
  const unitsListedUnder = (key: string) =>
    record.all(HOST, key).flatMap((name) => (isInitScript(name) ? [] : unitOf(record, name, running?.pid)))
  const [, parentPid, program] = /^(\d+) (.+)/.exec(record.get(HOST, 'parent') ?? '') ?? []
  return {
    hasSystemd: record.get(HOST, 'systemd') !== undefined,
    unitsProblem: record.get(HOST, 'problem'),
    units: unitsListedUnder('own'),
    undecidedUnits: unitsListedUnder('undecided'),
    initScript: record.all(HOST, 'own').find(isInitScript),
    launcher: parseLauncher(record.get(HOST, 'launcher')),
    versions: versionsOfJars(record.all(HOST, 'jar')),
    jars: record.all(HOST, 'jar'),
    pidFile: parsePidFile(record.get(HOST, 'pidFile')),
    parent: program === undefined ? undefined : { pid: Number(parentPid), program },
    journalUnit: record.get(HOST, 'journal'),
    // The command line of a running process is exact. For a stopped server, it is predicted.
    jvm: running === undefined ? jvmOfNextStart(record) : parseJvmCommand(running.words, 'process', true),
  }
}

function parseLauncher(fact: string | undefined): Launcher | undefined {
  const [, origin, path] = /^(process|unit|configuration) (\/.*)/.exec(fact ?? '') ?? []
  return path === undefined ? undefined : launcherAt(path, origin as Required<Launcher>['origin'])
}

export function launcherAt(path: string, origin: Required<Launcher>['origin']): Launcher {
  return { kind: /\/zookeeper-server-start[^/]*$/.test(path) ? 'kafka' : 'zookeeper', path, origin }
}

/** Parses "UID PID NAMES PATH". PID is `-` if there is none, and NAMES says what kind of process the pid refers to. */
function parsePidFile(fact: string | undefined): PidFile | undefined {
  const [, uid, pid, names, path] = /^(\d+) (\d+|-) (server|other|nothing) (.*)/.exec(fact ?? '') ?? []
  if (path === undefined) return undefined
  return { path, uid: Number(uid), pid: pid === '-' ? undefined : Number(pid), names: names as PidFile['names'] }
}

/**
 * Predicts the JVM of a stopped server. Returns undefined if its command, or the service that starts it, is unknown.
 */
function jvmOfNextStart(record: InstallationRecord): Jvm | undefined {
  const ownServices = record.all(HOST, 'own')
  const isAmbiguous = ownServices.length === 0 ? record.get(HOST, 'undecided') !== undefined : ownServices.length > 1
  // Without a service, the command is recorded for the host.
  const [name = HOST] = ownServices
  const command = record.get(name, 'command')
  if (isAmbiguous || command === undefined) return undefined
  // Only a launcher reports a log directory, so a command without one comes from the unit itself.
  const origin = record.get(name, 'logDirectory') === undefined ? 'unit' : 'launcher'
  // A server without a service is started by hand, in an unknown environment, so its command is never exact.
  const isExact = name !== HOST && record.get(name, 'inexact') === undefined
  return parseJvmCommand(shellWords(command).words, origin, isExact)
}

function parseJvmCommand(words: readonly string[], origin: Jvm['origin'], isExact: boolean): Jvm {
  const flags = flagsOfCommand(words)
  const properties = systemProperties(flags)
  const logDirectory = properties.get('zookeeper.log.dir') ?? properties.get('kafka.logs.dir')
  const java = words.find((word) => /(^|\/)java$/.test(word)) ?? words[0]
  // An @file argument adds flags that the command line does not show.
  return { origin, java, flags, isExact: isExact && !flags.some((flag) => flag.startsWith('@')), logDirectory }
}

/** The distinct versions in file names such as zookeeper-3.9.5.jar. */
export function versionsOfJars(names: readonly string[]): readonly string[] {
  return [...new Set(names.flatMap((name) => /zookeeper-(\d+\.\d+\.\d+)/.exec(name)?.[1] ?? []))]
}
