/* The log faults that make a start fail, with the server's error messages. */
import { readSync } from 'node:fs'
import { isSince } from '../../config/release.ts'
import { STOP } from '../../formats/kernel/stop.ts'
import { LOG_HEADER_BYTES, LOG_MAGIC } from '../../formats/txnlog/header.ts'
import type { LogEnd } from '../../formats/txnlog/scan.ts'
import { withQuietFile } from '../../io/quiet-open.ts'
import { systemErrorCode, ZkopsError } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import type { NamedLog } from './listing.ts'
import type { LoaderSettings } from './settings.ts'

/** The reason why a server does not start. */
export interface Refusal extends Pick<Finding, 'code' | 'file' | 'offset' | 'zxid'> {
  /** The message that the server logs. */
  readonly message: string
  /** The last valid zxid before a gap, or before an intact record that makes the start fail. */
  readonly after?: bigint
  /** The configuration is rejected for a missing myid file. */
  readonly lacksMyid?: boolean | undefined
}

export function openFailureRefusal(error: unknown, { file }: NamedLog): Refusal {
  if (!(error instanceof ZkopsError)) throw error
  const code = systemErrorCode(error.cause)
  // Without a system error, the path could be opened but is not a file.
  if (code === undefined) {
    return { code: 'log.directory', message: `java.io.FileNotFoundException: ${file} (Is a directory)`, file }
  }
  if (code === 'EACCES') return deniedRefusal('data.unreadable', file)
  const cause = code === 'ENOENT' ? 'No such file or directory' : code
  return { code: 'data.unreadable', message: `java.io.FileNotFoundException: ${file} (${cause})`, file }
}

/** The refusal of a server that may not open a file. */
export function deniedRefusal(code: string, file: string): Refusal {
  return { code, message: `java.io.FileNotFoundException: ${file} (Permission denied)`, file }
}

export function aclRefusal(zxid: bigint, { file }: NamedLog): Refusal {
  return { code: 'data.acl-missing', message: 'java.lang.RuntimeException: Failed to fetch acls for', file, zxid }
}

/** The codes of damage that makes the start fail in every release. */
export const DAMAGED_LOGS: ReadonlySet<string> = new Set(['log.checksum', 'log.length', 'log.undecodable', 'log.magic'])
/** The codes of a log without a complete header. If it is the newest log, it cannot have held transactions. */
export const SHORT_LOGS: ReadonlySet<string> = new Set(['log.empty', 'log.header-short'])

function magicRefusal({ file }: NamedLog, magic: number): Refusal {
  const message = `java.io.IOException: Transaction log: ${file} has invalid magic number ${magic} != ${LOG_MAGIC}`
  return { code: 'log.magic', message, file, offset: 0 }
}

export function unknownType(
  type: number | null | undefined,
  at: Pick<Refusal, 'file' | 'offset' | 'zxid'>,
  { release }: LoaderSettings,
): Refusal {
  // Releases before 3.9 print the format specifier literally.
  const typeText = `${isSince(release, '3.9.0') ? '' : '%d'}${type ?? ''}`
  return { code: 'log.unknown-type', message: `java.io.IOException: Unsupported Txn with type=${typeText}`, ...at }
}

/** Servers do not decompress logs, so they fail on the header of a compressed one. */
export function compressedLogRefusal(log: NamedLog): Refusal {
  const header = Buffer.alloc(LOG_HEADER_BYTES)
  const count = withQuietFile(log.file, (descriptor) => readSync(descriptor, header))
  return count < header.length ? shortRefusal(log, count) : magicRefusal(log, header.readInt32BE())
}

function shortRefusal({ file }: NamedLog, bytes: number): Refusal {
  return { code: bytes === 0 ? 'log.empty' : 'log.header-short', message: 'java.io.EOFException', file, offset: 0 }
}

/** Returns the refusal that the end of a log causes, or null if the server continues with the next log. */
export function endRefusal(
  end: LogEnd,
  log: NamedLog,
  isLast: boolean,
  lastZxid: bigint | null,
  settings: LoaderSettings,
): Refusal | null {
  const { file } = log
  if (end.kind === 'no-header') {
    if (end.bytes === 0 && isLast && settings.deletesEmptyLog) return null
    return shortRefusal(log, end.bytes)
  }
  if (end.kind === 'bad-magic') return magicRefusal(log, end.magic)
  const { stop, rest, offset } = end
  const at = { file, offset, ...(lastZxid === null ? {} : { zxid: lastZxid }) }
  switch (stop) {
    case STOP.badLength: {
      const length = rest.head?.length ?? 0
      // Jute reads the length -1 as a null buffer.
      const what =
        length === -1 ? 'java.lang.NullPointerException' : `java.io.IOException: Unreasonable length = ${length}`
      return { code: 'log.length', message: what, ...at }
    }
    case STOP.badChecksum:
      return { code: 'log.checksum', message: 'java.io.IOException: CRC check failed', ...at }
    case STOP.badInnerLength:
      return { code: 'log.undecodable', message: 'java.io.IOException: Unreasonable length', ...at }
    case STOP.unknownType:
      return unknownType(rest.head?.type, at, settings)
    default:
      return null
  }
}
