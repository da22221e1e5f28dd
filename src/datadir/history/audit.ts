/*
 * Finds the user and address behind a change in the servers' audit logs.
 *
 * 1. Lines about the watched znodes are kept by session, operation and znode. For all other lines, only the user and
 *    address of the session are kept.
 * 2. A change is joined with the lines of its session, operation and znode. If they name several users or addresses,
 *    the nearest in time is used and marked as ambiguous. Audit times are server-local and have no zone, so multiples
 *    of 15 minutes are ignored.
 * 3. A change without such a line (an ephemeral deleted with its session; TTL creates before ZOOKEEPER-4725) gets the
 *    user and address from other lines of its session.
 */

import { type AuditRecord, parseAuditLine } from '../../formats/audit/line.ts'
import { OP } from '../../formats/txnlog/ops.ts'
import { readLines } from '../../io/lines.ts'
import { hex64 } from '../../support/bigint.ts'
import { ZkopsError } from '../../support/errors.ts'
import type { ZnodeEvent } from './znode-events.ts'

/** The audit information for a change. */
export interface AuditInfo {
  readonly user: string | null
  readonly ip: string | null
  /** Whether the change matched its own line, other lines of its session, or nothing. */
  readonly match: 'operation' | 'session' | 'none'
  /** @description The matching audit lines name several users or addresses; the nearest in time is shown. */
  readonly ambiguous: boolean
}

export type AuditJoin = (event: ZnodeEvent) => AuditInfo

type Actor = Pick<AuditRecord, 'user' | 'ip' | 'timeMs'>

const NO_MATCH: AuditInfo = { user: null, ip: null, match: 'none', ambiguous: false }
const EPHEMERAL_END = 'ephemeralZNodeDeletionOnSessionCloseOrExpire'
/** The entry for the start of a server has no session. */
const SERVER_ENTRY = /\boperation=\w+\tresult=/
const MAX_ACTORS_PER_SESSION = 16
/** The names of the operations that have their own audit line. */
const AUDIT_OPERATION_NAMES: Readonly<Record<number, string>> = {
  [OP.create]: 'create',
  [OP.create2]: 'create',
  [OP.createContainer]: 'create',
  [OP.createTTL]: 'create',
  [OP.delete]: 'delete',
  [OP.deleteContainer]: 'delete',
  [OP.setData]: 'setData',
  [OP.setACL]: 'setAcl',
  [OP.reconfig]: 'reconfig',
}

/**
 * Indexes the audit logs, and returns a function that looks up a change in them. Throws `input.missing`,
 * `input.unreadable`, and `input.no-audit` for a file of another kind, or if no file has an entry of a client.
 */
export async function readAudit(
  files: readonly string[],
  isWatched: (znode: string) => boolean,
  signal: AbortSignal,
): Promise<AuditJoin> {
  const index = new AuditIndex(isWatched)
  let records = 0
  for (const file of files) records += await addRecords(file, index, signal)
  if (records === 0) throw noAuditError(files[0]!)
  return (event) => index.lookUp(event)
}

class AuditIndex {
  private readonly isWatched: (znode: string) => boolean
  private readonly actorsByOperation = new Map<string, Actor[]>()
  private readonly actorsBySession = new Map<bigint, Actor[]>()

  constructor(isWatched: (znode: string) => boolean) {
    this.isWatched = isWatched
  }

  add(record: AuditRecord): void {
    // The removal of an ephemeral znode is logged with the server's own user, so it does not identify the client.
    if (record.operation === EPHEMERAL_END) return
    this.addToSession(record)
    this.addToOperation(record)
  }

  lookUp(event: ZnodeEvent): AuditInfo {
    const isByServer = event.session === 0n
    if (isByServer) return NO_MATCH
    const operationActors = this.actorsOfOperation(event)
    if (operationActors !== undefined) return nearestActor(operationActors, event, 'operation')
    const sessionActors = this.actorsBySession.get(event.session)
    return sessionActors === undefined ? NO_MATCH : nearestActor(sessionActors, event, 'session')
  }

  private addToSession(record: AuditRecord): void {
    const { session, user, ip, timeMs } = record
    const actors = this.actorsBySession.getOrInsertComputed(session, () => [])
    if (actors.length >= MAX_ACTORS_PER_SESSION) return
    if (actors.every((actor) => isDifferentActor(actor, record))) actors.push({ user, ip, timeMs })
  }

  private addToOperation({ success, session, operation, znode, user, ip, timeMs }: AuditRecord): void {
    if (!success || znode === null || !this.isWatched(znode)) return
    const actors = this.actorsByOperation.getOrInsertComputed(operationKey(session, operation, znode), () => [])
    addToRun(actors, { user, ip, timeMs })
  }

  private actorsOfOperation({ type, session, path }: ZnodeEvent): readonly Actor[] | undefined {
    const operation = AUDIT_OPERATION_NAMES[type]
    if (operation === undefined) return undefined
    return this.actorsByOperation.get(operationKey(session, operation, path))
  }
}

/** Returns the number of records. The log of a member without writes is empty, or has only the server's own entries. */
async function addRecords(file: string, index: AuditIndex, signal: AbortSignal): Promise<number> {
  let records = 0
  let hasOtherLines = false
  let hasServerEntries = false
  for await (const line of readLines(file, signal)) {
    const record = parseAuditLine(line)
    if (record !== null) {
      index.add(record)
      records++
    } else if (SERVER_ENTRY.test(line)) {
      hasServerEntries = true
    } else {
      hasOtherLines = true
    }
  }
  if (records === 0 && hasOtherLines && !hasServerEntries) throw noAuditError(file)
  return records
}

function noAuditError(file: string): ZkopsError {
  return new ZkopsError('input.no-audit', `${file} contains no audit log entries`, {
    file,
    hint: 'Pass a log with session=0x… and operation=… entries. ZooKeeper 3.6 and later writes them if audit.enable=true and an audit logger is configured.',
  })
}

/** Appends an actor. Of consecutive actors with the same user and address, only the first and the last are kept. */
function addToRun(actors: Actor[], actor: Actor): void {
  const secondLast = actors.at(-2)
  const last = actors.at(-1)
  if (secondLast !== undefined && !isDifferentActor(secondLast, actor) && !isDifferentActor(last!, actor)) {
    actors[actors.length - 1] = actor
  } else {
    actors.push(actor)
  }
}

function nearestActor(actors: readonly Actor[], { timeMs }: ZnodeEvent, match: 'operation' | 'session'): AuditInfo {
  const distance = (actor: Actor) =>
    actor.timeMs === null ? Number.POSITIVE_INFINITY : clockDistance(actor.timeMs, Number(timeMs))
  let nearest = actors[0]!
  for (const actor of actors) if (distance(actor) < distance(nearest)) nearest = actor
  const { user, ip } = nearest
  return { user, ip, match, ambiguous: actors.some((actor) => isDifferentActor(actor, nearest)) }
}

const QUARTER_HOUR_MS = 15 * 60_000

/** Time zone offsets are multiples of 15 minutes, so the distance between two times is measured modulo that. */
function clockDistance(a: number, b: number): number {
  const remainderMs = Math.abs(a - b) % QUARTER_HOUR_MS
  return Math.min(remainderMs, QUARTER_HOUR_MS - remainderMs)
}

function operationKey(session: bigint, operation: string, znode: string): string {
  return `${hex64(session)} ${operation} ${znode}`
}

function isDifferentActor(a: Pick<Actor, 'user' | 'ip'>, b: Pick<Actor, 'user' | 'ip'>): boolean {
  return a.user !== b.user || a.ip !== b.ip
}
