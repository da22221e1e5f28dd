/* Classifies a file by its name and first bytes, for the search in inputs.ts. */

import { basename } from 'node:path'
import { isMemberFile } from '../../../datadir/names.ts'
import { decompressHint } from '../../../formats/compression/other-compressors.ts'
import { archiveFormat, readHead } from '../../../support/archive-format.ts'
import type { Severity } from '../../../support/finding.ts'

export const GZIP_MAGIC = '\x1f\x8b'

const JOURNAL_MAGIC = 'LPKSHHRH'

/** The first bytes of a transaction log (ZKLG) or a snapshot (ZKSN). */
const DATA_MAGIC = /^ZK(?:LG|SN)\0/

const DATA_FILE = /^(?:(?:log|snapshot)\.[0-9a-f]+(?:\.|$)|(?:current|accepted)Epoch$)/

export const CONFIG_NAME = /^(?:zoo[\w.-]*\.cfg|zookeeper[\w.-]*\.properties|zookeeper\.conf)$/

const CONFIG_KEY = /^\s*(?:dataDir|clientPort|tickTime|server\.\d+|dynamicConfigFile)\s*[=:]/m

export const LOG_LINE = /^\[?\d{4}-\d\d-\d\d[ T]\d\d:/m

export const LOG_NAME = /\.(?:log|out|err)(?:$|[.-])|^(?:messages|syslog|journal|stdout|stderr)/

const PASS_ARCHIVE = 'Pass it as an argument, with a name that ends in .tar, .tar.gz, .tgz or .zip.'

const PASS_JOURNAL = 'Pass the output of "journalctl --file FILE -o short-iso-precise".'

type Classification =
  | { readonly kind: 'log' | 'config' | 'data' | 'other' }
  /** A format that may contain logs, but is not read. */
  | { readonly kind: 'unsupported'; readonly severity: Severity; readonly message: string; readonly remedy: string }

/** A file that the user named (`isArgument`) is accepted on weaker evidence than one that was found in a directory. */
export function classifyFile(file: string, isArgument: boolean): Classification {
  const name = basename(file)
  if (isMemberFile(file)) return { kind: isArgument || DATA_FILE.test(name) ? 'data' : 'other' }
  const head = readHead(file)
  const mayBeLog = isArgument || LOG_NAME.test(name)
  // If the file is unreadable, the later attempt to read it reports the reason.
  if (head === undefined) {
    if (CONFIG_NAME.test(name)) return { kind: 'config' }
    return { kind: mayBeLog ? 'log' : 'other' }
  }

  const text = head.toString('latin1')
  if (isDataFile(name, text)) return { kind: 'data' }
  if (isConfigFile(name, text, isArgument)) return { kind: 'config' }
  return classifyPossibleLog(file, head, mayBeLog)
}

function classifyPossibleLog(file: string, head: Buffer, mayBeLog: boolean): Classification {
  if (archiveFormat(file) !== undefined) {
    return { kind: 'unsupported', severity: 'info', message: 'the archive was not opened', remedy: PASS_ARCHIVE }
  }

  // Only gzip is read. Other compressors are recognized by their first four bytes.
  const compressionHint = head.length < Int32Array.BYTES_PER_ELEMENT ? undefined : decompressHint(head.readInt32BE())
  if (compressionHint !== undefined) {
    if (!mayBeLog) return { kind: 'other' }
    return { kind: 'unsupported', severity: 'warning', message: 'the file was not read', remedy: compressionHint }
  }

  const text = head.toString('latin1')
  if (text.startsWith(JOURNAL_MAGIC)) {
    return { kind: 'unsupported', severity: 'info', message: 'the binary journal was not read', remedy: PASS_JOURNAL }
  }
  const isText = !text.includes('\0')
  return { kind: mayBeLog || text.startsWith(GZIP_MAGIC) || isText ? 'log' : 'other' }
}

/** A rotated server log, such as log.1.gz, can have the name of a transaction log, but those are never compressed. */
function isDataFile(name: string, head: string): boolean {
  if (DATA_MAGIC.test(head)) return true
  if (!DATA_FILE.test(name) || LOG_LINE.test(head)) return false
  return name.startsWith('snapshot') || !head.startsWith(GZIP_MAGIC)
}

function isConfigFile(name: string, head: string, isArgument: boolean): boolean {
  if (CONFIG_NAME.test(name) && !name.includes('sample')) return true
  return isArgument && CONFIG_KEY.test(head) && !LOG_LINE.test(head)
}
