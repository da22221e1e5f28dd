/* Causes snapshots until a simulated start shows that each member's files have what it serves. */

import { basename } from 'node:path'
import { filesOf } from '../../../datadir/access/obstacles.ts'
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
import { hex64 } from '../../../support/bigint.ts'
import type { Check } from '../../../support/change.ts'
import { clock } from '../../../support/clock.ts'
import { isCode, ZkopsError } from '../../../support/errors.ts'
import { loadedBy } from '../doctor/running.ts'
import { observeMembers, type SaveContext, simulateStart } from './members.ts'
import { sendFailingWrites } from './trigger.ts'

const SETTLE_MS = 1000
/** The directories and the space are checked again after each batch. */
const BATCHES_PER_SNAP_COUNT = 5

/** Throws `stopped.*` and `server.*`. */
export async function forceSnapshots(
  unsaved: readonly RunningMember[],
  access: SessionAccess,
  context: SaveContext,
): Promise<readonly Check[]> {
  const { signal, progress } = context
  const limit = maxFailedWrites(unsaved)
  const batch = Math.max(10, Math.ceil(Math.min(...unsaved.map(snapCountOf)) / BATCHES_PER_SNAP_COUNT))
  const examined = new Map(unsaved.map((member) => [member.id, newestSnapshot(member)]))
  const checks: Check[] = []
  for (let sent = 0; ; ) {
    const members = await observeMembers(context)
    const pending = unsaved.filter(({ id }) => examined.has(id)).map((before) => sameServer(before, members))
    const changed = pending.filter(
      (one) => newestSnapshot(one) !== examined.get(one.id) && judgeStop(one).answer !== 'no',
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
    const obstacle = members.some((one) => isServing(one) && missingStores(one).length > 0)
      ? 'version-2 was deleted again'
      : snapshotRefusal(members, pending, batch)?.why
    if (obstacle !== undefined) throw new ZkopsError('stopped.changed', obstacle)
    if (sent >= limit)
      throw new ZkopsError('stopped.verify', `server ${pending[0]!.id} has no complete snapshot after ${sent} writes`)
    progress.start('sending writes that fail', limit, 'items')
    progress.update(sent)
    const entry = [...pending, ...members].find((one) => isServing(one) && !one.answer!.refusesClients) ?? pending[0]!
    await sendFailingWrites(entry, batch, access, signal)
    sent += batch
  }
}

/** After a restart, the files would match a tree that has lost the data. */
function sameServer(before: RunningMember, members: readonly RunningMember[]): RunningMember {
  const now = members.find(({ id }) => id === before.id)
  if (now?.used === undefined)
    throw new ZkopsError(
      'stopped.unreachable',
      `cannot examine the files of server ${before.id}: ${now?.failure ?? 'they were not found'}`,
    )
  const [old, current] = [before, now].map(({ survey }) => `${survey!.process?.pid} ${survey!.identity}`)
  if (old === current && (now.answer?.zxid ?? Infinity) >= (before.answer?.zxid ?? 0n)) return now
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
  if (examination instanceof ZkopsError)
    return [{ check, ok: false, detail: `a snapshot was written, but cannot be verified: ${examination.message}` }]
  if (examination === undefined) return undefined
  const loaded = loadedBy(examination)
  const { picked, lastZxid, tree } = examination.context.start
  if (!picked?.snapshot || picked.unloaded.length > 0 || judgeStop({ ...member, loaded }).answer === 'no')
    return undefined
  const { outcome, message, digestMatches } = examination.result.prediction
  const start = { check: `server ${id} would start`, ok: outcome === 'serves', detail: message }
  if (lastZxid === null) return [start]
  // The server counts the root twice. Under writes, its count may be from another zxid.
  const [nodes, served] = [tree.counts().nodes + 1, answer?.metrics.get('znode_count')]
  const isEqual = digestMatches !== false && (lastZxid !== answer?.zxid || nodes === (served ?? nodes))
  const detail = `a start loads ${basename(picked.snapshot.file)} and reaches ${hex64(lastZxid)} with ${nodes} znodes`
  const ok = isEqual && answer?.zxid != null
  return [{ check, ok, detail: ok ? detail : `${detail}, which the running server does not confirm` }, start]
}
