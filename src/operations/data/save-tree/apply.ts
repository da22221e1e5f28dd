/* Causes snapshots until a simulated start shows that each member's files have what it serves. */

import { randomUUID } from 'node:crypto'
import { basename } from 'node:path'
import { filesOf } from '../../../datadir/access/obstacles.ts'
import { accessOf } from '../../../ensemble/access.ts'
import type { SessionAccess } from '../../../ensemble/session.ts'
import {
  isServing,
  maxFailedWrites,
  missingStores,
  snapCountOf,
  snapshotRefusal,
} from '../../../ensemble/stop/forced-snapshot.ts'
import type { RunningMember } from '../../../ensemble/stop/observe.ts'
import { judgeStop } from '../../../ensemble/stop/verdict.ts'
import { overHttpOrHttps } from '../../../net/admin/admin-server.ts'
import { adminSnapshot } from '../../../net/admin/admin-snapshot.ts'
import { withSession } from '../../../net/client/session.ts'
import { noClientPort, sessionEndpoint } from '../../../net/observe/source.ts'
import { hex64 } from '../../../support/bigint.ts'
import type { Check } from '../../../support/change.ts'
import { clock } from '../../../support/clock.ts'
import { ignoreCodes, isCode, isKind, ZkopsError } from '../../../support/errors.ts'
import { hostPort } from '../../../support/host-port.ts'
import { loadedBy } from '../doctor/running.ts'
import { observeMembers, type SaveContext, simulateStart } from './members.ts'

export const WRITES_PER_SECOND = 10_000
/** Stays below a follower's share of the default globalOutstandingLimit, at which other clients are throttled. */
const WINDOW = 200
const IMPOSSIBLE_VERSION = -2
const SNAPSHOT_TIMEOUT_MS = 600_000

/** The command needs a login. It does not roll the log, so it cannot replace a deleted one that is still in use. */
export function allowsAdminSnapshot({ answer, release, survey }: RunningMember, { found }: SaveContext): boolean {
  const openLogs = survey?.process?.openLogs ?? []
  const hasLog = openLogs.length > 0 && openLogs.every(({ isDeleted }) => !isDeleted)
  return hasLog && release.minor >= 9 && answer?.via === 'admin' && found.target.admin?.auth != null
}

/** A refusal is no failure, because the failing writes remain. */
export async function requestSnapshot(
  { observed }: RunningMember,
  { found, signal, progress }: SaveContext,
): Promise<void> {
  const access = await accessOf(found.target)
  const deadline = performance.now() + SNAPSHOT_TIMEOUT_MS
  const options = { auth: access.admin?.auth ?? null, routes: access.routes, deadline, signal }
  try {
    await overHttpOrHttps(access, (tls) => adminSnapshot({ ...observed.address.admin!, tls }, () => {}, options))
  } catch (error) {
    if (!isKind(error, 'server')) throw error
    progress.step(error.message)
  }
}

/** Deletes a znode that does not exist, `count` times. Throws `server.*`. */
async function sendFailingWrites(
  { observed }: RunningMember,
  count: number,
  access: SessionAccess,
  signal: AbortSignal,
): Promise<void> {
  const at = sessionEndpoint(observed, access.tls)
  if (at === null) throw noClientPort(observed)
  const connect = hostPort({ host: observed.address.host, port: at.port })
  const path = `/zkops-save-tree-${randomUUID().slice(0, 8)}/none`
  await withSession({ ...access, connect, signal }, async (session) => {
    const fail = (): Promise<void> => session.delete(path, IMPOSSIBLE_VERSION).catch(ignoreCodes('server.no-node'))
    for (let sent = 0; sent < count; sent += WINDOW) {
      const writes = Array.from({ length: Math.min(WINDOW, count - sent) }, fail)
      await Promise.all([...writes, clock.sleep((1000 * WINDOW) / WRITES_PER_SECOND, signal)])
    }
  })
}

const SETTLE_MS = 1000
/** The directories and the space are checked again after each batch. */
const BATCHES_PER_SNAP_COUNT = 5
const MIN_BATCH_WRITES = 10

/** Throws `stopped.*` and `server.*`. */
export async function forceSnapshots(
  unsaved: readonly RunningMember[],
  access: SessionAccess,
  context: SaveContext,
): Promise<readonly Check[]> {
  const { signal, progress } = context
  const limit = maxFailedWrites(unsaved)
  const batch = Math.max(MIN_BATCH_WRITES, Math.ceil(Math.min(...unsaved.map(snapCountOf)) / BATCHES_PER_SNAP_COUNT))
  // The newest snapshot that was examined, for each member that is not saved yet.
  const examined = new Map(unsaved.map((member) => [member.id, newestSnapshot(member)]))
  const checks: Check[] = []
  for (let sent = 0; ; ) {
    const members = await observeMembers(context)
    const pending = unsaved.filter(({ id }) => examined.has(id)).map((before) => sameServer(before, members))
    const changed = pending.filter(
      (member) => newestSnapshot(member) !== examined.get(member.id) && judgeStop(member).answer !== 'no',
    )
    for (const member of changed) {
      const verified = await verify(member, context)
      if (verified === undefined) examined.set(member.id, newestSnapshot(member))
      else examined.delete(member.id)
      checks.push(...(verified ?? []))
    }
    if (examined.size === 0) return checks
    if (changed.length > 0) {
      // A snapshot that did not load may still be growing.
      await clock.sleep(SETTLE_MS, signal)
      continue
    }

    const obstacle = members.some((member) => isServing(member) && missingStores(member).length > 0)
      ? 'version-2 was deleted again'
      : snapshotRefusal(members, pending, batch)?.why
    if (obstacle !== undefined) throw new ZkopsError('stopped.changed', obstacle)
    if (sent >= limit) {
      throw new ZkopsError('stopped.verify', `server ${pending[0]!.id} has no complete snapshot after ${sent} writes`)
    }
    progress.start('sending writes that fail', limit, 'items')
    progress.update(sent)
    const entry =
      [...pending, ...members].find((member) => isServing(member) && !member.answer!.refusesClients) ?? pending[0]!
    await sendFailingWrites(entry, batch, access, signal)
    sent += batch
  }
}

/** After a restart, the files would match a tree that has lost the data. */
function sameServer(before: RunningMember, members: readonly RunningMember[]): RunningMember {
  const now = members.find(({ id }) => id === before.id)
  if (now?.used === undefined) {
    throw new ZkopsError(
      'stopped.unreachable',
      `cannot examine the files of server ${before.id}: ${now?.failure ?? 'they were not found'}`,
    )
  }
  const processOf = ({ survey }: RunningMember): string => `${survey!.process?.pid} ${survey!.identity}`
  const hasKeptZxid = (now.answer?.zxid ?? Infinity) >= (before.answer?.zxid ?? 0n)
  if (processOf(before) === processOf(now) && hasKeptZxid) return now
  throw new ZkopsError(
    'stopped.changed',
    `server ${before.id} was restarted before its tree was saved, and may have lost data`,
  )
}

function newestSnapshot({ used }: RunningMember): string {
  const file = filesOf(used!.snapshots, 'snapshot')[0]?.file
  return `${file?.name} ${file?.bytes} ${file?.modifiedMs}`
}

/** Undefined while the files still lack something. */
async function verify(member: RunningMember, context: SaveContext): Promise<readonly Check[] | undefined> {
  const { id, answer } = member
  const check = `the files of server ${id} have its tree`
  const examination = await simulateStart(member, context).catch((error) => {
    if (isCode(error, 'input.unreadable')) return error
    throw error
  })
  if (examination instanceof ZkopsError) {
    return [{ check, ok: false, detail: `a snapshot was written, but cannot be verified: ${examination.message}` }]
  }
  if (examination === undefined) return undefined
  const loaded = loadedBy(examination)
  const { picked, lastZxid, tree } = examination.context.start
  if (!picked?.snapshot || picked.unloaded.length > 0 || judgeStop({ ...member, loaded }).answer === 'no') {
    return undefined
  }
  const { outcome, message } = examination.result.prediction
  const differs = examination.result.findings.some(({ code }) => code === 'data.digest-mismatch')
  const start = { check: `server ${id} would start`, ok: outcome === 'serves', detail: message }
  if (lastZxid === null) return [start]
  // The server counts the root twice. Under writes, its count may be from another zxid.
  const nodes = tree.counts().nodes + 1
  const served = answer?.metrics.get('znode_count')
  const isEqual = !differs && (lastZxid !== answer?.zxid || nodes === (served ?? nodes))
  const detail = `a start loads ${basename(picked.snapshot.file)} and reaches ${hex64(lastZxid)} with ${nodes} znodes`
  const ok = isEqual && answer?.zxid != null
  return [{ check, ok, detail: ok ? detail : `${detail}, which the running server does not confirm` }, start]
}
