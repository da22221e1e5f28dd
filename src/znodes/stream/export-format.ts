/*
 * A znode export is JSON Lines:
 *
 *     header  => {"zkopsExport":1,"path","chroot","source","zxid","exportedAt"}
 *     znode*  => {"path","type","ttlMs","data" | "dataBytes" and "redacted","acl","stat"}, in tree order
 *     trailer => {"end":true,"znodes","sha256"}
 *
 * `sha256` covers the header and znode lines, each ended by a line feed.
 */
import { decodeAcl, decodeData, encodeAcl, encodeData } from '../../change/znodes/json.ts'
import { counterOf, DerivedCounter, type SavedCounter } from '../../change/znodes/sequence.ts'
import { NODE_KINDS, type NodeKind } from '../../formats/snapshot/node.ts'
import { hex64 } from '../../support/bigint.ts'
import { ZkopsError } from '../../support/errors.ts'
import { isRecord } from '../../support/is-record.ts'
import { checkPath } from '../../support/znode-path.ts'
import type { RecordStat, ZnodeRecord } from './record.ts'

export const EXPORT_VERSION = 1

export interface ExportHeader {
  /** The root of the subtree. Like all paths in the file, it is relative to `chroot`. */
  readonly path: string
  readonly chroot: string | null
  /** The ensemble or directory that was read. */
  readonly source: string
  /** The zxid of an offline tree. Null for a running ensemble, which is not read at a single point in time. */
  readonly zxid: string | null
  readonly exportedAt: string
}

export const DIRECTORY_HINT =
  'Name a file: zkops does not copy directories. For Solr, use "solr zk upconfig" or "solr zk downconfig".'

export const MAX_TTL_MS = 2 ** 40 - 1

/** Formats one znode, whose ACL must be known. Undefined data is written as redacted, and null data as null. */
export function znodeLine({ path, type, ttlMs, data, redactedBytes, acl, stat }: ZnodeRecord): string {
  const value = data === undefined ? { dataBytes: redactedBytes, redacted: true } : { data: encodeData(data) }
  return `${JSON.stringify({ path, type, ttlMs, ...value, acl: encodeAcl(acl!), stat: stat && statJson(stat) })}\n`
}

function statJson({ czxid, mzxid, ctime, mtime, version, cversion, aversion, numChildren }: RecordStat): object {
  const isoTime = (ms: bigint) => new Date(Number(ms)).toJSON()
  return {
    czxid: hex64(czxid),
    mzxid: hex64(mzxid),
    ctime: isoTime(ctime),
    mtime: isoTime(mtime),
    version,
    cversion,
    aversion,
    numChildren,
  }
}

/** Returns the reason if the path is not one that a server accepts. */
export function pathProblem(path: unknown): string | undefined {
  if (typeof path !== 'string') return '"path" is missing'
  try {
    checkPath(path)
    return undefined
  } catch (error) {
    if (error instanceof ZkopsError) return error.message
    throw error
  }
}

const isInt32 = (value: unknown): value is number => typeof value === 'number' && value === (value | 0)

const isValidTtl = (ms = 0): boolean => Number.isInteger(ms) && ms > 0 && ms <= MAX_TTL_MS

/**
 * Computes the counter for sequential children from cversion and numChildren. Exports of earlier zkops releases lack
 * numChildren, and get a `DerivedCounter` instead. Undefined if the stat is missing or invalid.
 */
function parseSequenceCounter(stat: unknown): SavedCounter | undefined {
  if (!isRecord(stat) || !isInt32(stat.cversion)) return undefined
  const { cversion, numChildren } = stat
  if (numChildren === undefined) return new DerivedCounter(cversion)
  return isInt32(numChildren) && numChildren >= 0 ? { value: counterOf({ cversion, numChildren }) } : undefined
}

/**
 * Parses the fields of a znode line. Returns the record, or the reason as a string if the line is invalid. Of the stat,
 * only the sequence counter, data version and mtime are read.
 */
export function recordOf(fields: Readonly<Record<string, unknown>>): ZnodeRecord | string {
  const problem = pathProblem(fields.path)
  if (problem !== undefined) return problem
  const path = fields.path as string
  const type = fields.type as NodeKind
  if (!NODE_KINDS.includes(type)) return `"type" must be one of ${NODE_KINDS.join(', ')}`
  const ttlMs = type === 'ttl' ? (fields.ttlMs as number) : undefined
  if (type === 'ttl' && !isValidTtl(ttlMs)) return 'invalid "ttlMs"'
  const acl = decodeAcl(fields.acl)
  if (acl === undefined) return '"acl" must be a list of at least one entry with "perms", "scheme" and "id"'

  const stat = isRecord(fields.stat) ? fields.stat : undefined
  const counter = parseSequenceCounter(stat)
  const version = isInt32(stat?.version) ? stat.version : undefined
  if (fields.redacted !== undefined && fields.redacted !== false) {
    const redactedBytes = typeof fields.dataBytes === 'number' ? fields.dataBytes : undefined
    return { path, type, ttlMs, acl, data: undefined, redactedBytes, counter }
  }

  const data = decodeData(fields.data)
  if (data === undefined) return '"data" must be null, or have an "encoding" of utf8 or base64 and a valid "value"'
  const mtime = typeof stat?.mtime === 'string' ? stat.mtime : undefined
  return { path, type, ttlMs, acl, data, counter, version, mtime }
}
