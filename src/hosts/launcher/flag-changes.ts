/* Compares the JVM flags of a running server with those of its next start. Pure. */

import { posix } from 'node:path'
import { flagName } from '../../config/launcher/flag-name.ts'
import { meaningOf } from './flags.ts'
import type { Program } from './launcher-trace.ts'
import type { NextCommand } from './next-command.ts'

export interface FlagChange {
  readonly running: string
  /** Undefined if the next start has no flag of this name. */
  readonly next: string | undefined
}

export interface FlagChanges {
  /** The flags that vanish, or fall back to the default of the launcher. */
  readonly lost: readonly FlagChange[]
  /** The flags for which the operator's settings have another value. */
  readonly changed: readonly FlagChange[]
  readonly added: readonly string[]
}

const anyOf = (patterns: readonly string[]): RegExp => new RegExp(`^(?:${patterns.join('|')})$`)

const LOGGING = String.raw`-D(?:zookeeper\.(?:log\.\w+|root\.logger)|kafka\.logs\.dir)=.*`
const APACHE = anyOf([
  LOGGING,
  '-Xmx1000m',
  String.raw`-XX:\+HeapDumpOnOutOfMemoryError|-XX:OnOutOfMemoryError=kill`,
  String.raw`-Dcom\.sun\.management\.jmxremote(?:\.local\.only=.*)?|-Dzookeeper\.jmx\.log4j\.disable=.*`,
])
const KAFKA = anyOf([
  LOGGING,
  '-Xm[xs]512M|-server',
  String.raw`-XX:\+(?:UseG1GC|ExplicitGCInvokesConcurrent|DisableExplicitGC)`,
  '-XX:(?:MaxGCPauseMillis=20|InitiatingHeapOccupancyPercent=35|MaxInlineLevel=15)',
  String.raw`-Xlog:gc\*:.*|-Xloggc:.*|-verbose:gc|-XX:\+(?:PrintGC\w+|UseGCLogFileRotation)`,
  '-XX:(?:NumberOfGCLogFiles|GCLogFileSize)=.*',
  String.raw`-Dcom\.sun\.management\.jmxremote(?:=true|\.(?:authenticate|ssl)=false)?`,
  String.raw`-Djava\.awt\.headless=true|-Dlog4j2?\.configuration(?:File)?=.*`,
])

/** The flags that some release of a launcher passes by itself. They come and go with the release. */
const LAUNCHER_FLAGS: Readonly<Record<Program['kind'], RegExp>> = {
  zookeeper: APACHE,
  debian: APACHE,
  kafka: KAFKA,
  java: anyOf([LOGGING]),
}

/** Captures the name of a flag for an output file, whose path often has the time of the start. */
const OUTPUT_FILE = /^(-Xloggc|-Xlog:[^:]*|-XX:(?:HeapDumpPath|ErrorFile|LogFile|StartFlightRecording))(?:[:=]|$)/
const AGENT = /^-(?:javaagent|agentpath):([^=]+)/
const COLLECTOR = /^-XX:\+Use(?:Serial|Parallel|ConcMarkSweep|G1|Z|Shenandoah)GC$/
const LOGGING_CONFIGURATION = /^-D(?:log4j2?|logback)\.configuration(?:File)?=/
const CLASS_PATH_OPTION = /^--?(?:cp|class-?path)(?:=|$)/

/** Flags with one subject replace each other, such as two collectors or two versions of an agent. */
function subjectOf(flag: string): string {
  if (COLLECTOR.test(flag)) return 'collector'
  if (LOGGING_CONFIGURATION.test(flag)) return 'logging configuration'
  const agent = AGENT.exec(flag)?.[1]
  if (agent !== undefined) return `agent ${posix.basename(agent).replace(/-\d.*|\.jar$/, '')}`
  return OUTPUT_FILE.exec(flag)?.[1] ?? flagName(flag)
}

/** A launcher prints its command without reliable quotes, so a flag is compared without them, up to its first space. */
function comparable(words: readonly string[]): readonly string[] {
  return words
    .flatMap((word) => word.replace(/["']/g, '').split(/\s+(?=-[DX])/))
    .map((flag) => flag.replace(/\s.*/s, ''))
    .filter((flag) => /^-[-A-Za-z]/.test(flag) && !CLASS_PATH_OPTION.test(flag))
}

/** A launcher spells the directories of its release with or without bin/.., depending on how it is called. */
const plainMeaning = (flag: string): string | number | null => meaningOf(flag.replaceAll('/bin/../', '/'))

/** `ignoredNames` are those of the flags that may differ, such as `-Xmx`. */
export function flagChanges(
  running: readonly string[],
  next: NextCommand,
  ignoredNames: readonly string[],
): FlagChanges {
  const bySubject = (words: readonly string[]): ReadonlyMap<string, string> => {
    const flags = comparable(words).filter((flag) => !ignoredNames.includes(flagName(flag)))
    return new Map(flags.map((flag) => [subjectOf(flag), flag]))
  }
  const runningFlags = bySubject(running)
  const nextFlags = bySubject(next.flags)
  const isLaunchers = (flag: string): boolean => LAUNCHER_FLAGS[next.kind].test(flag)
  // The operator may choose the very value that is the launcher's default.
  const chosenFlags = Object.values(next.environment).flatMap((value) => value.split(/\s+/))
  const isChosen = (flag: string | undefined): boolean =>
    flag !== undefined && (!isLaunchers(flag) || chosenFlags.includes(flag))

  const differences = [...runningFlags]
    .map(([subject, flag]): FlagChange => ({ running: flag, next: nextFlags.get(subject) }))
    .filter((change) => !isSame(change))
  return {
    lost: differences.filter((change) => !isChosen(change.next) && !isLaunchers(change.running)),
    changed: differences.filter((change) => isChosen(change.next)),
    added: [...nextFlags].flatMap(([subject, flag]) => (runningFlags.has(subject) || isLaunchers(flag) ? [] : flag)),
  }
}

function isSame({ running, next }: FlagChange): boolean {
  if (next === undefined) return false
  return OUTPUT_FILE.test(running) || plainMeaning(running) === plainMeaning(next)
}
