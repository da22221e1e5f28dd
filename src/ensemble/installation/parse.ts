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
  const unitsAmong = (key: string) =>
    record.all(HOST, key).flatMap((name) => (isInitScript(name) ? [] : unitOf(record, name, running?.pid)))
  const [, parentPid, program] = /^(\d+) (.+)/.exec(record.get(HOST, 'parent') ?? '') ?? []
  return {
    hasSystemd: record.get(HOST, 'systemd') !== undefined,
    unitsProblem: record.get(HOST, 'problem'),
    units: unitsAmong('own'),
    undecidedUnits: unitsAmong('undecided'),
    initScript: record.all(HOST, 'own').find(isInitScript),
    launcher: launcherOf(record.get(HOST, 'launcher')),
    versions: versionsOfJars(record.all(HOST, 'jar')),
    pidFile: pidFileOf(record.get(HOST, 'pidFile')),
    parent: program === undefined ? undefined : { pid: Number(parentPid), program },
    journalUnit: record.get(HOST, 'journal'),
    jvm: running === undefined ? nextJvm(record) : jvmOf(running.words, 'process', true),
  }
}

function launcherOf(fact: string | undefined): Launcher | undefined {
  const [, origin, path] = /^(process|unit|configuration) (\/.*)/.exec(fact ?? '') ?? []
  if (path === undefined) return undefined
  const kind = /\/zookeeper-server-start[^/]*$/.test(path) ? 'kafka' : 'zookeeper'
  return { kind, path, origin: origin as Required<Launcher>['origin'] }
}

function pidFileOf(fact: string | undefined): PidFile | undefined {
  const [, uid, pid, names, path] = /^(\d+) (\d+|-) (server|other|nothing) (.*)/.exec(fact ?? '') ?? []
  if (path === undefined) return undefined
  return { path, uid: Number(uid), pid: pid === '-' ? undefined : Number(pid), names: names as PidFile['names'] }
}

/** Unknown if more than one service may start the server. */
function nextJvm(record: InstallationRecord): Jvm | undefined {
  const ownServices = record.all(HOST, 'own')
  const isAmbiguous = ownServices.length === 0 ? record.get(HOST, 'undecided') !== undefined : ownServices.length > 1
  const [name = HOST] = ownServices
  const command = record.get(name, 'command')
  if (isAmbiguous || command === undefined) return undefined
  const origin = record.get(name, 'logDirectory') === undefined ? 'unit' : 'launcher'
  // The environment of a manual start is unknown.
  const isExact = name !== HOST && record.get(name, 'inexact') === undefined
  return jvmOf(shellWords(command).words, origin, isExact)
}

function jvmOf(words: readonly string[], origin: Jvm['origin'], isExact: boolean): Jvm {
  const flags = flagsOfCommand(words)
  const properties = systemProperties(flags)
  const logDirectory = properties.get('zookeeper.log.dir') ?? properties.get('kafka.logs.dir')
  const java = words.find((word) => /(^|\/)java$/.test(word)) ?? words[0]
  return { origin, java, flags, isExact: isExact && !flags.some((flag) => flag.startsWith('@')), logDirectory }
}

/** The distinct versions in file names such as zookeeper-3.9.5.jar. */
export function versionsOfJars(names: readonly string[]): readonly string[] {
  return [...new Set(names.flatMap((name) => /zookeeper-(\d+\.\d+\.\d+)/.exec(name)?.[1] ?? []))]
}
