/*
 * line    => [logger pattern prefix] message                    3.6+, audit.enable=true
 * message => key=value (TAB key=value)*                                            audit.AuditEvent.toString
 *   keys, in this order, absent when null: session user ip operation znode znode_type acl result
 *
 * The timestamp comes from the logger's pattern. ZooKeeper's default starts with %d{ISO8601}, which is the server's
 * local time without a zone.
 */

export interface AuditRecord {
  readonly session: bigint
  readonly user: string | null
  readonly ip: string | null
  /** create, delete, setData, setAcl, reconfig, multiOperation, ephemeralZNodeDeletionOnSessionCloseOrExpire, … */
  readonly operation: string
  readonly znode: string | null
  readonly success: boolean
  /** The timestamp interpreted as UTC, or null if the line does not start with one. */
  readonly timeMs: number | null
}

/** Returns null unless the line is an audit event with a session. */
export function parseAuditLine(line: string): AuditRecord | null {
  const start = line.indexOf('session=0x')
  if (start === -1) return null
  const fields = new Map<string, string>()
  for (const part of line.slice(start).split('\t')) {
    const equals = part.indexOf('=')
    if (equals > 0) fields.set(part.slice(0, equals), part.slice(equals + 1).replace(/\r?\n?$/, ''))
  }
  const session = fields.get('session')!
  const operation = fields.get('operation')
  if (!/^0x[0-9a-f]{1,16}$/.test(session) || operation === undefined) return null
  return {
    session: BigInt.asIntN(64, BigInt(session)),
    user: fields.get('user') ?? null,
    ip: fields.get('ip') ?? null,
    operation,
    znode: fields.get('znode') ?? null,
    success: fields.get('result') === 'success',
    timeMs: timeOf(line),
  }
}

/** Such as `2024-05-01 12:00:00,123`, after at most two characters of punctuation. */
const TIMESTAMP = /^\W{0,2}(\d{4}-\d\d-\d\d)[ T](\d\d:\d\d:\d\d)(?:[.,](\d{3}))?/

function timeOf(line: string): number | null {
  const match = TIMESTAMP.exec(line)
  if (match === null) return null
  const [, date, time, milliseconds = '000'] = match
  const timeMs = Date.parse(`${date}T${time}.${milliseconds}Z`)
  return Number.isNaN(timeMs) ? null : timeMs
}
