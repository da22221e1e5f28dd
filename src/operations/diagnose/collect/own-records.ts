/* Separates a server's records from other output, whose secrets no rule could recognize. */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { isBanner, type LogLine, parseLine } from '../../../serverlog/layout.ts'
import { isFrame, isServerText, levelOf } from '../../../serverlog/record.ts'
import { QUIET_SERVER } from '../../../serverlog/rules/routine.ts'
import { withoutPid } from '../../../serverlog/scanner.ts'
import type { Bundle } from './bundle.ts'
import type { CollectionProblem } from './problems.ts'
import type { CollectedMember } from './result.ts'

/** The console output of a server that dies before its first record, or that logs to another file. */
const CONSOLE =
  /^(?:Error: Could not create the Java|Error occurred during initialization of VM|Error: JAVA_HOME is not set|(?:Terminating due to )?java\.lang\.OutOfMemoryError|# (?:A fatal error has been detected by|There is insufficient memory for) the Java|nohup: .*java|\S*zk(?:Server|Env)\.sh: |\S+ ?: .* org\.apache\.zookeeper\.server\.\S*Main\b|Starting zookeeper \.\.\. )/
const SUPERVISOR = / systemd$/

/** Only the presence of a timestamp matters here. */
const anyYear = (): number => 2000

function isOwnRecord(line: LogLine): boolean {
  const { text, isStamped } = line
  const isRecord = isStamped || levelOf(text) !== undefined || isFrame(text)
  const isServerRecord = isRecord && (isServerText(text) || QUIET_SERVER.test(text))
  return isServerRecord || isBanner(line) || CONSOLE.test(text)
}

/**
 * Keeps the lines of every program that logged a server or launcher record. A journal or syslog names the program on
 * each line. Any other log is kept or dropped as a whole. `own` has the programs of the log's earlier parts.
 */
export function ownRecords(log: string, own: Set<string> = new Set()): string {
  const lines = log.split('\n')
  let program = ''
  const programs = lines.map((raw) => {
    const line = parseLine(raw, anyYear)
    if (line.tag !== '') program = withoutPid(line.tag)
    if (!own.has(program) && isOwnRecord(line)) own.add(program)
    return program
  })
  const isKept = (line: string, i: number): boolean =>
    own.has(programs[i]!) || (SUPERVISOR.test(programs[i]!) && /zookeeper|\bzk[\w@.-]*\.service/i.test(line))
  return lines.filter(isKept).join('\n')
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
      .some((raw) => {
        const line = parseLine(raw, anyYear)
        return !Number.isNaN(line.clock) || isBanner(line)
      })
  const withoutRecords = logs.filter(({ file }) => !hasRecord(join(directory, file)))
  // If the server has a separate log, a file with redirected output often contains only JVM notices.
  return withoutRecords
    .filter(({ source }) => !source.startsWith('/') || withoutRecords.length === logs.length)
    .map(({ source }) => ({
      kind: 'no-record',
      message: `no log record was recognized in ${source.startsWith('/') ? '' : 'the output of '}${source}`,
    }))
}
