/*
 * Replaces the data of all members, and keeps their configuration: stage, stop, put, start and verify.
 * This file checks whether the replacement may run, and data-swap.ts has its phases.
 */

import { jobChange } from '../../change/install/job.ts'
import type { ServerWork } from '../../change/install/servers.ts'
import { idOfSite } from '../../change/install/site.ts'
import { holdRefusal } from '../../change/pods/checks.ts'
import { podOutlook } from '../../change/pods/supervisor.ts'
import { counterOf } from '../../formats/zxid.ts'
import { type Refusal, refusedPreview, withNotes } from '../../support/change.ts'
import type { JobChange } from '../member/rehearse.ts'
import { DataSwap, type Hold } from './data-swap.ts'
import { holdsData, type MemberSite } from './member-site.ts'
import type { Members } from './members.ts'
import { ownerRefusal } from './owner.ts'
import { moveRefusal, transferRefusal } from './rehearse.ts'
import { type Attempt, attemptOf } from './replace-attempt.ts'
import type { Replacement } from './replacement.ts'

export async function replaceData(members: Members, replacement: Replacement, work: ServerWork): Promise<JobChange> {
  const { sites } = members
  const { target, signal } = work
  const attempt = await attemptOf(members, replacement, work)
  const { isContinued } = attempt
  const hasHoldFlag = work.movePods !== undefined
  const { needsHold, awaitsRelease } = holdOf(sites, attempt, hasHoldFlag)
  const job = new DataSwap(members, replacement, attempt, work).job({ needsHold, awaitsRelease })

  let { refused } = members
  if (!isContinued) refused ??= await changeRefusal(sites, replacement, signal)
  const hasData = sites.some((site) => holdsData(site) || counterOf(site.answer?.zxid ?? 0n) > 0n)
  // To replace existing data, the user must type the ensemble's name.
  const typed = hasData && !isContinued ? target.ensemble : null
  const change = { ...jobChange(job, refused, work), typed, awaitsRelease }
  if (refused !== null || !needsHold) return change

  const outlook = await podOutlook([isContinued ? 'start' : 'stop'], sites.map(idOfSite), work)
  const plan = withNotes(change.plan, outlook.notes)
  const podRefusal = holdRefusal('every pod', hasHoldFlag, outlook.refused)
  return podRefusal === null ? { ...change, plan } : refusedPreview(plan, podRefusal, change.findings)
}

/** A held pod runs without its server, so that its files can be replaced. With --hold, zkops holds and releases it. */
function holdOf(sites: readonly MemberSite[], { isContinued }: Attempt, hasHoldFlag: boolean): Hold {
  const changesUnheldPod = !isContinued && sites.some(({ pod }) => pod?.isHeld === false)
  if (hasHoldFlag || changesUnheldPod) return { needsHold: true, awaitsRelease: false }
  return { needsHold: false, awaitsRelease: sites.some(({ pod }) => pod?.isHeld) }
}

async function changeRefusal(
  sites: readonly MemberSite[],
  { refused, stage, stagedBytes = 0 }: Replacement,
  signal: AbortSignal,
): Promise<Refusal | null> {
  return (
    refused ??
    sites.map((site) => moveRefusal(site, stagedBytes)).find(Boolean) ??
    (stage === undefined ? null : ownerRefusal(sites)) ??
    (await transferRefusal(sites, stage !== undefined, signal))
  )
}
