/* Purges a member's files through its `exec`. The server keeps running, and nothing is written, so the disk may be full. */

import { dirname } from 'node:path'
import { accessRefusal } from '../../change/member/edit-refusal.ts'
import { runOnHost } from '../../change/member/host.ts'
import { leaseRefusal, requireNoChange } from '../../change/member/lease.ts'
import type { TargetHosts } from '../../config/inventory/target.ts'
import { withServerLimit } from '../../datadir/resolve/record-limit.ts'
import { isLocalHost } from '../../hosts/member-host.ts'
import { NEEDS_HOSTS } from '../../support/advice.ts'
import { type Applied, makePlan, NOTHING_APPLIED, refusedPreview } from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'
import { call } from '../../support/shell-words.ts'
import { type PurgeChange, type PurgeOptions, planPurge } from '../data/purge.ts'
import { type CopyRequest, openCopy } from './copy.ts'
import { onMember } from './plan.ts'

type Retention = Pick<PurgeOptions, 'keep' | 'keepForMs' | 'hasDefaultRetention' | 'juteMaxbuffer' | 'backup'>

/** The members for --all. Throws `usage` unless there is a way to the files of each. */
export function allMemberIds({ servers }: Pick<TargetHosts, 'servers'>): readonly number[] {
  const hasAccess = servers.length > 0 && servers.every(({ exec, host }) => exec !== null || isLocalHost(host))
  if (hasAccess) return servers.map(({ id }) => id)
  throw new ZkopsError('usage', 'cannot purge all members: there is no access to all hosts', { hint: NEEDS_HOSTS })
}

/** Throws as `planPurge` and `openCopy` do. */
export async function planMemberPurge(
  request: CopyRequest,
  { keep, keepForMs, hasDefaultRetention, juteMaxbuffer, backup }: Retention,
): Promise<PurgeChange> {
  const { signal, progress } = request
  const copy = await openCopy(request)
  const { root, host, files, location } = copy
  const change = await planPurge(
    withServerLimit(
      { keep, keepForMs, hasDefaultRetention, juteMaxbuffer, backup, signal, progress, opened: location },
      location,
    ),
  )
  const plan = makePlan(onMember(change.plan, root))
  const targets = plan.steps.map(({ target }) => target)
  if (targets.length === 0 || change.refused !== null) return { ...change, plan }
  const deniedDirectory = files.denied.find((path) => targets.some((target) => dirname(target) === path))
  let refused = leaseRefusal(files, host.dataDir)
  if (deniedDirectory !== undefined) refused ??= accessRefusal(copy, deniedDirectory)
  if (refused !== null) return refusedPreview(plan, refused, change.findings)

  const filesByPath = new Map(location.remote.listing.files.map((file) => [file.path, file]))
  // The script on the host detects a changed file by its size and its modification time in seconds.
  const pathAndStamp = (path: string): readonly string[] => {
    const { bytes, modifiedMs } = filesByPath.get(path)!
    return [path, `${bytes} ${Math.floor(modifiedMs / 1000)}`]
  }
  const anchor = plan.base.anchor as string
  const apply = async (): Promise<Applied> => {
    await requireNoChange(copy, signal)
    const lines = [
      call('begin_purge', ...pathAndStamp(anchor)),
      ...targets.map((path) => call('purge', ...pathAndStamp(path))),
      call('flush', ...new Set(targets.map((path) => dirname(path)))),
    ]
    await runOnHost(host, { lines }, signal)
    const detail = `${anchor} and the logs after it were read in full before the purge`
    const verified = [{ check: 'retention window', ok: true, detail }]
    return { ...NOTHING_APPLIED, stepsDone: targets.length, verified }
  }
  return { ...change, plan, apply }
}
