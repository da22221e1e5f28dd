/* One session per member, each pinned to that member, and the barrier that orders reads across them. */

import { type Connection, withConnection } from '../../change/znodes/connection.ts'
import type { Target } from '../../ensemble/inventory/target.ts'
import type { SessionAuth } from '../../ensemble/session.ts'
import { counterOf } from '../../formats/zxid.ts'
import { idOf, type ObservedMember, servesInEnsemble, stateOf } from '../../net/observe/model.ts'
import { hex64, maxOf } from '../../support/bigint.ts'
import { clock } from '../../support/clock.ts'
import { ZkopsError } from '../../support/errors.ts'

export interface ReaderOptions {
  readonly target: Target
  /** The digest login. Without it, sessions use only the TLS and SASL credentials of the target. */
  readonly auth: SessionAuth | null
  readonly signal: AbortSignal
}

export interface MemberReader {
  readonly member: ObservedMember
  readonly connection: Connection
}

/** Why a member could not be read. A member that is listed here is not read again. */
export type ReadFailures = Map<ObservedMember, string>

const RETRY_MS = 20

/** Runs `work` with the members that accept a session, and records the others in `failures`. */
export async function withReaders<T>(
  members: readonly ObservedMember[],
  options: ReaderOptions,
  failures: ReadFailures,
  work: (readers: readonly MemberReader[]) => Promise<T>,
): Promise<T> {
  // A connection lasts only as long as its callback. Each callback therefore hands out its reader, and then waits for
  // `released`, which resolves when `work` has ended.
  const { promise: released, resolve: release } = Promise.withResolvers<void>()
  const sessions: Promise<unknown>[] = []
  const openReader = (member: ObservedMember): Promise<MemberReader> =>
    new Promise((resolve, reject) => {
      const hold = (connection: Connection): Promise<void> => {
        resolve({ member, connection: { ...connection, keepsFaults: true } })
        return released
      }
      sessions.push(withMember(member, options, hold).catch(reject))
    })
  try {
    const results = await Promise.all(members.map((member) => attempt(member, failures, () => openReader(member))))
    options.signal.throwIfAborted()
    const readers = results.filter((reader) => reader !== undefined)
    return await work(verifyServerIds(readers, failures))
  } finally {
    release()
    await Promise.all(sessions)
  }
}

async function withMember(
  member: ObservedMember,
  { target, auth, signal }: ReaderOptions,
  work: (connection: Connection) => Promise<void>,
): Promise<void> {
  const state = stateOf(member)
  if (!servesInEnsemble(state)) throw new ZkopsError('server.answer', `the server is ${state}`)
  if (member.answer?.refusesClients) throw new ZkopsError('server.answer', 'the leader serves no clients')
  const port = target.tls === null ? member.address.clientPort : member.address.securePort
  if (port === null) throw new ZkopsError('server.no-port', 'its client port is unknown')
  const pinnedTarget: Target = { ...target, connect: [{ host: member.address.host, port }], chroot: null }
  return withConnection(
    { target: pinnedTarget, findings: [] },
    { prompt: async () => '', auth, signal, sync: false, onlyReads: true },
    work,
  )
}

const SERVER_ID_SHIFT = 56n
const SERVER_ID_RANGE = 256

/** The highest byte of a session id is the server's id, which exposes a load balancer in front of the members. */
function verifyServerIds(readers: readonly MemberReader[], failures: ReadFailures): readonly MemberReader[] {
  const serverIds = readers.map(({ connection }) => Number(connection.session().id >> SERVER_ID_SHIFT))
  return readers.filter(({ member }, i) => {
    const id = idOf(member)
    // A member with an unknown id is accepted unless an earlier reader has reached the same server.
    const reachesMember = id === null ? serverIds.indexOf(serverIds[i]!) === i : id % SERVER_ID_RANGE === serverIds[i]
    if (!reachesMember) failures.set(member, `its address leads to server ${serverIds[i]}`)
    return reachesMember
  })
}

/** Returns undefined if the member fails now or has failed before. */
export async function attempt<T>(
  member: ObservedMember,
  failures: ReadFailures,
  read: () => Promise<T>,
): Promise<T | undefined> {
  if (failures.has(member)) return undefined
  try {
    return await read()
  } catch (error) {
    if (!(error instanceof ZkopsError)) throw error
    failures.set(member, error.message)
    return undefined
  }
}

const zxidSeenBy = ({ connection }: MemberReader): bigint => connection.session().lastZxid?.() ?? 0n

/**
 * Waits until every member has applied the highest zxid seen on any of them, and returns that zxid. A sync alone does
 * not guarantee this: it is not a quorum operation, and a leader may answer it before applying a commit.
 */
export async function catchUp(readers: readonly MemberReader[], failures: ReadFailures): Promise<bigint> {
  // The first zxid of an epoch is not a transaction, and followers never report it after a DIFF.
  const lastZxids = readers.filter(({ member }) => !failures.has(member)).map(zxidSeenBy)
  const zxid = lastZxids.filter((lastZxid) => counterOf(lastZxid) !== 0n).reduce(maxOf, 0n)
  await Promise.all(readers.map((reader) => attempt(reader.member, failures, () => waitForZxid(reader, zxid))))
  return zxid
}

async function waitForZxid(reader: MemberReader, zxid: bigint): Promise<void> {
  const { connection } = reader
  const deadline = clock.now() + connection.target.timeoutMs
  for (;;) {
    await connection.read((session) => session.sync('/'))
    if (zxidSeenBy(reader) >= zxid) return
    if (clock.now() >= deadline) throw new ZkopsError('server.timeout', `it has not caught up with ${hex64(zxid)}`)
    await clock.sleep(RETRY_MS, connection.signal)
  }
}
