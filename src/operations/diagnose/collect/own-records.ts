/* Separates a server's records from other output, whose secrets no rule could recognize. */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { type LogLine, parseLine } from '../../../serverlog/layout.ts'
import { isFrame, isServerText, levelOf } from '../../../serverlog/record.ts'
import { isBanner } from '../../../serverlog/record-boundary.ts'
import { QUIET_SERVER } from '../../../serverlog/rules/routine.ts'
import { withoutPid } from '../../../serverlog/scanner.ts'
import type { Bundle } from './bundle.ts'
import type { CollectionProblem } from './problems.ts'
import type { CollectedMember } from './result.ts'

/** The console output of a server that dies before its first record, or that logs to another file. */
const CONSOLE_MESSAGES = [
  /Error: Could not create the Java/,
  /Error occurred during initialization of VM/,
  /Error: JAVA_HOME is not set/,
  /(?:Terminating due to )?java\.lang\.OutOfMemoryError/,
  /# (?:A fatal error has been detected by|There is insufficient memory for) the Java/,
  /nohup: .*java/,
  /\S*zk(?:Server|Env)\.sh: /,
  /\S+ ?: .* org\.apache\.zookeeper\.server\.\S*Main\b/,
  /Starting zookeeper \.\.\. /,
]
const CONSOLE_MESSAGE = new RegExp(`^(?:${CONSOLE_MESSAGES.map(({ source }) => source).join('|')})`)
const SERVER_UNIT = /zookeeper|\bzk[\w@.-]*\.service/i
const SUPERVISOR = / systemd$/

/** The parser needs a year for timestamps that lack one. Any year will do, because the times are not used here. */
const anyYear = (): number => 2000

function isOwnRecord(line: LogLine): boolean {
  const { text, isStamped } = line
  const isRecord = isStamped || levelOf(text) !== undefined || isFrame(text)
  const isServerRecord = isRecord && (isServerText(text) || QUIET_SERVER.test(text))
  return isServerRecord || isBanner(line) || CONSOLE_MESSAGE.test(text)
}

/**
 * Keeps the lines of every program that logged a server or launcher record. A journal or syslog names the program on
 * each line. Any other log is kept or dropped as a whole.
 * Such programs are added to `serverPrograms`, so that a log can be passed in several parts.
 */
export function ownRecords(log: string, serverPrograms: Set<string> = new Set()): string {
  const lines = log.split('\n')
  let program = ''
  const programOfLine = lines.map((rawLine) => {
    const line = parseLine(rawLine, anyYear)
    // A line without a program tag belongs to the program of the previous line.
    if (line.tag !== '') program = withoutPid(line.tag)
    if (!serverPrograms.has(program) && isOwnRecord(line)) serverPrograms.add(program)
    return program
  })
  // The messages of systemd about the server's unit are kept too.
  const isKept = (line: string, i: number): boolean =>
    serverPrograms.has(programOfLine[i]!) || (SUPERVISOR.test(programOfLine[i]!) && SERVER_UNIT.test(line))
  const keptLines = lines.filter(isKept)
  return keptLines.length === lines.length ? log : keptLines.join('\n')
}

/** The journal of a unit has the messages of systemd even if the server itself logs nothing. */
export function isOnlyFromSystemd(log: string): boolean {
  const isFromSystemd = (line: string): boolean => SUPERVISOR.test(withoutPid(parseLine(line, anyYear).tag))
  return log.trimEnd().split('\n').every(isFromSystemd)
}

/** Finds output that is not a log, such as a usage text. `recognized` holds the files with server or client messages. */
export function unrecognizedLogs(
  { directory }: Bundle,
  { logs }: CollectedMember,
  recognized: ReadonlySet<string>,
): readonly CollectionProblem[] {
  const hasRecord = (file: string): boolean =>
    recognized.has(file) ||
    readFileSync(file, 'latin1')
      .split('\n')
      .some((rawLine) => {
        const line = parseLine(rawLine, anyYear)
        // `clock` is NaN for a line without a timestamp.
        return !Number.isNaN(line.clock) || isBanner(line)
      })
  const logsWithoutRecords = logs.filter(({ file }) => !hasRecord(join(directory, file)))
  // A source is either an absolute path or a command. A file with redirected output often contains only JVM notices, so
  // files are reported only if none of the member's logs has a record.
  return logsWithoutRecords
    .filter(({ source }) => !source.startsWith('/') || logsWithoutRecords.length === logs.length)
    .map(({ source }) => ({
      kind: 'no-record',
      message: `no log record was recognized in ${source.startsWith('/') ? '' : 'the output of '}${source}`,
    }))
}
