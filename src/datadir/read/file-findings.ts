/* Findings about a log as a file: its name, its header, stray copies, and directories named like logs. */

import { basename, dirname, resolve } from 'node:path'
import { HEADER_VERSION, LOG_HEADER_BYTES, type LogHeader } from '../../formats/txnlog/header.ts'
import { SERVERS } from '../../formats/txnlog/servers.ts'
import { ASK_DOCTOR } from '../../support/advice.ts'
import { hex64 } from '../../support/bigint.ts'
import { type Finding, makeFinding } from '../../support/finding.ts'
import type { LogFile } from '../data-files.ts'
import { isLiveLogName, makeLogName } from '../names.ts'

/** Reports a log whose name differs from its first zxid. */
export function nameFindings({ file, nameZxid, stray }: LogFile, firstZxid: bigint | null): Finding[] {
  // `stray` is false for a regular log, and otherwise the kind of copy. `strayFindings` reports the copies.
  const isComparable = nameZxid !== undefined && firstZxid !== null && stray === false
  if (!isComparable || nameZxid === firstZxid) return []
  const message = `the file name says ${hex64(nameZxid)}, but the first record is ${hex64(firstZxid)}: servers order logs by name`
  return [
    makeFinding('log.name-mismatch', 'error', message, {
      file,
      offset: LOG_HEADER_BYTES,
      zxid: firstZxid,
      evidence: { nameZxid, servers: SERVERS['name-mismatch'] },
      remedy: `Rename the file to ${makeLogName(firstZxid)} with zkops data repair, which checks that the zxids are then continuous.`,
    }),
  ]
}

/** Reports names that 3.6 and later read as a log, but 3.4 and 3.5 ignore. Directories of dated backups are exempt. */
export function strayFindings(logs: readonly LogFile[]): Finding[] {
  const directoryOf = (file: string) => dirname(resolve(file))
  const liveDirectories = new Set(logs.filter(({ file }) => isLiveLogName(file)).map(({ file }) => directoryOf(file)))
  return logs.flatMap((log) => {
    const { file, nameZxid, stray } = log
    const directory = directoryOf(file)
    // A copy matters only where a server may read it: beside regular logs, or in a version-2 directory.
    if (stray === false || !(liveDirectories.has(directory) || basename(directory) === 'version-2')) return []
    const isOnlyCopy = !logs.some((other) => other.stray === false && other.nameZxid === nameZxid)
    return [strayFinding(log, isOnlyCopy)]
  })
}

/** `isOnlyCopy` means that no regular log has the same zxid in its name. */
function strayFinding({ file, nameZxid, stray }: LogFile, isOnlyCopy: boolean): Finding {
  const servers = stray === 'copy' ? SERVERS['stray-copy'] : SERVERS['stray-copy.compressed']
  const serverBehavior =
    stray === 'copy' ? 'read this copy as a separate log' : 'treat this file as a log and refuse to start'
  let message = `servers of 3.6 and later ${serverBehavior}; 3.4 and 3.5 ignore it`
  let remedy = ASK_DOCTOR
  if (isOnlyCopy) {
    const compression = stray === 'compressed' ? ', and no compression' : ''
    message += ', which leaves a silent gap if no other log has its records'
    remedy = `Servers expect the name ${makeLogName(nameZxid ?? 0n)}${compression}. ${ASK_DOCTOR}`
  }
  const evidence = { onlyCopy: isOnlyCopy, servers }
  return makeFinding('log.stray-copy', stray === 'copy' ? 'warning' : 'error', message, { file, evidence, remedy })
}

export function logDirectoryFindings(directories: readonly string[]): Finding[] {
  return directories.map((file) => {
    const message = 'a directory has the name of a log: servers refuse to start (FileNotFoundException)'
    const remedy = 'Quarantine the directory with zkops data repair.'
    return makeFinding('log.directory', 'error', message, { file, evidence: { servers: SERVERS.directory }, remedy })
  })
}

/** The offsets of the fields in the header of a log. */
const HEADER_FIELD = { version: 4, dbId: 8 } as const

interface LogWithHeader {
  readonly file: string
  readonly header: LogHeader
}

/** Reports unexpected headers: a version other than 2, or a database id that is nonzero or differs from other logs. */
export function headerFindings(logs: readonly LogWithHeader[]): Finding[] {
  const majorityId = majorityDbId(logs)
  return logs.flatMap(({ file, header: { version, dbId } }) => {
    const findings: Finding[] = []
    if (version !== HEADER_VERSION) {
      const message = `the header version is ${version}; all releases write 2 and ignore this field`
      const remedy = 'None needed for the records. Find out what wrote the header.'
      const evidence = { version, servers: SERVERS['header-field'] }
      findings.push(
        makeFinding('log.header-version', 'warning', message, { file, offset: HEADER_FIELD.version, evidence, remedy }),
      )
    }
    if (dbId !== 0n || dbId !== majorityId) findings.push(dbIdFinding(file, dbId, majorityId))
    return findings
  })
}

function dbIdFinding(file: string, dbId: bigint, majorityId: bigint): Finding {
  const isForeign = dbId !== majorityId
  const message = isForeign
    ? `the database id is ${hex64(dbId)}, but the other logs have ${hex64(majorityId)}: servers replay the log anyway`
    : `the database id is ${hex64(dbId)}; all servers write 0 and ignore this field`
  const remedy = isForeign
    ? 'Before starting a server, check that the log belongs to this history (compare it with another member: zkops log diff). If it does not, run zkops data doctor.'
    : 'None needed if all logs have the same origin.'
  const evidence = { dbId, others: isForeign ? majorityId : null, servers: SERVERS['header-field'] }
  const severity = isForeign ? 'error' : 'warning'
  return makeFinding('log.foreign-dbid', severity, message, { file, offset: HEADER_FIELD.dbId, evidence, remedy })
}

/** The database id of the majority of logs. Without a majority it is 0, which every server writes. */
function majorityDbId(logs: readonly LogWithHeader[]): bigint {
  const groups = [...Map.groupBy(logs, ({ header }) => header.dbId)]
  return groups.find(([, group]) => group.length * 2 > logs.length)?.[0] ?? 0n
}
