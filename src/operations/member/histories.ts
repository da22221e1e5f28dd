/* The repairs for members with different histories. A tree is exported to this machine before its member is emptied. */

import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { keeperRefusal, RESYNC_OTHERS, SET_ASIDE } from '../../change/member/join-gates.ts'
import { targetFlags } from '../../config/inventory/target.ts'
import { findTarget } from '../../ensemble/inventory/target.ts'
import {
  type Applied,
  idleChange,
  LOSES_NOTHING,
  MAX_LOSS_ZNODES,
  makePlan,
  NOTHING_APPLIED,
  refusedPreview,
  reversibleStep,
  throwIfRefused,
} from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'
import { quoted } from '../../support/shell-words.ts'
import { applicationPaths } from '../data/member-tree.ts'
import type { RepairOptions } from '../data/repair/repair.ts'
import { exportOffline } from '../znode/export.ts'
import { readCopy } from './copy.ts'
import { finishingFirst, repair, repairJob } from './jobs.ts'
import { applyParts, type Part } from './parts.ts'
import { planOnMember } from './prepare.ts'
import type { JobChange, MemberJob, MemberRequest } from './rehearse.ts'

type UserOptions = Partial<RepairOptions>

export function planHistoryRepair(userOptions: UserOptions, request: MemberRequest): Promise<JobChange> {
  if (userOptions.remedy === RESYNC_OTHERS) return planResyncOthers(userOptions, request)
  return planOnMember(setAsideJob(userOptions, request), { ...request, starts: false })
}

/** Creates the job that exports a member's tree to a new file in the current directory, and then empties the member. */
function setAsideJob(userOptions: UserOptions, request: MemberRequest): MemberJob {
  const { id, live, progress } = request
  let exportFile = resolve(`saved-${id}.jsonl`)
  for (let n = 2; existsSync(exportFile); n++) exportFile = resolve(`saved-${id}-${n}.jsonl`)
  const job = finishingFirst('data repair', { ...userOptions, remedy: SET_ASIDE }, async (_, options) => {
    const { plan, ...change } = await repair({ ...options, live: undefined, acceptLoss: true })
    const steps = [
      { n: 0, ...reversibleStep('export', `the tree of server ${id}`, `to ${exportFile}, unless it is empty`) },
      ...plan.steps,
    ]
    const loses = { ...LOSES_NOTHING, uncounted: `writes that only server ${id} has, until you import them` }
    const notes = [
      `to review those writes afterwards, run: zkops znode import ${quoted(exportFile)}${targetFlags(live)} --dry-run`,
    ]
    // The export happens in `beforePut`, so there is nothing to apply if the repair itself has no steps.
    const apply = plan.steps.length === 0 ? async () => NOTHING_APPLIED : change.apply
    return { ...change, plan: { ...plan, steps, loses, notes }, findings: [], typed: null, apply }
  })
  return {
    ...job,
    async beforePut(member) {
      const { tree, work } = await readCopy(member, request)
      if (applicationPaths(tree).length === 0) return 'the tree is empty, so no file was written'
      if (!tree.restored?.isIntact) {
        throw new ZkopsError('refused.no-help', `cannot export the tree of server ${id}: its files are damaged`)
      }
      const { snapshots: location, logs } = member.location
      const input = { ...work, kind: 'directory', location, logs: [logs], replayed: true } as const
      await exportOffline(input, `server ${id}`, {
        path: '/',
        output: exportFile,
        write() {},
        showSecrets: true,
        progress,
      })
      return exportFile
    },
  }
}

/**
 * Plans to empty all members except the requested one, the keeper, so that they sync from it. The keeper stops first
 * and starts first, so that no other member syncs from it while still having its own old files, and every quorum
 * includes it. Each stop and start is a change of its own, and the same command repeats them after an interruption.
 */
async function planResyncOthers(userOptions: UserOptions, request: MemberRequest): Promise<JobChange> {
  const { id: keeper, live, accept } = request
  const { servers, flags } = (await findTarget(live)).target
  const otherIds = servers.map(({ id }) => id).filter((id) => id !== keeper)
  const idsKeeperFirst = [keeper, ...otherIds]
  const base = { remedy: RESYNC_OTHERS, member: keeper }
  const draft = { kind: 'data repair', base, loses: LOSES_NOTHING, undo: 'The files are kept in zkops-undo.' }
  const keeperPlan = makePlan({ ...draft, steps: [reversibleStep('keep', `server ${keeper}`, 'its files')] })

  // The first plan for each member also records its znodes, while its copy is open and unchanged.
  const znodesByMember = new Map<number, readonly string[]>()
  const planStop = (id: number): Promise<JobChange> => {
    const stopRequest = { ...request, id, starts: false, keeper }
    const job =
      id === keeper
        ? { kind: draft.kind, plan: async () => idleChange(keeperPlan) }
        : setAsideJob(userOptions, stopRequest)
    const plan: MemberJob['plan'] = async (member, options) => {
      if (!znodesByMember.has(id)) znodesByMember.set(id, applicationPaths((await readCopy(member, request)).tree))
      return job.plan(member, options)
    }
    return planOnMember({ ...job, plan }, stopRequest)
  }
  const planStart = (id: number): Promise<JobChange> =>
    planOnMember(repairJob({ ...userOptions, remedy: undefined, acceptLoss: false }), { ...request, id, keeper })

  const stopChanges: JobChange[] = []
  for (const id of idsKeeperFirst) stopChanges.push(await planStop(id))
  const lostPaths = [...new Set(otherIds.flatMap((id) => znodesByMember.get(id) ?? []))]
  const idsToStart = request.starts ? idsKeeperFirst : []
  const steps = [
    ...stopChanges.flatMap(({ plan }) => plan.steps.map(({ n: _, ...step }) => step)),
    ...idsToStart.map((id) => ({
      action: 'start',
      target: `server ${id}`,
      detail: 'and verify it',
      reversible: false,
    })),
  ]
  const plan = makePlan({ ...draft, steps, loses: { ...draft.loses, znodes: lostPaths.slice(0, MAX_LOSS_ZNODES) } })
  const refused =
    stopChanges.find((stop) => stop.refused !== null)?.refused ??
    keeperRefusal({
      keeper,
      kept: znodesByMember.get(keeper) ?? [],
      // With --accept-loss, the znodes of the other members are no reason to refuse.
      lost: userOptions.acceptLoss ? [] : lostPaths,
      accept,
      flags,
    })
  if (refused !== null) return refusedPreview(plan, refused)

  // Each part changes what the next one finds, so all but the first are planned again.
  const parts = [
    ...idsKeeperFirst.map((id, i) =>
      deferredPart(async () => (i === 0 ? stopChanges[0]! : planStop(id)), stopChanges[i]!.plan.steps.length),
    ),
    ...idsToStart.map((id) => deferredPart(() => planStart(id), 1)),
  ]
  const apply = async (): Promise<Applied> => {
    const { applied } = await applyParts(parts, 'Start no member. Fix the cause, and run the same command again.')
    return { ...applied, journal: null, undo: null }
  }
  // If znodes are lost, the user must confirm by typing the keeper's name.
  return { plan, refused, findings: [], typed: lostPaths.length === 0 ? null : `server.${keeper}`, apply }
}

/** A part that is planned only when its turn comes. */
function deferredPart(planPart: () => Promise<JobChange>, stepCount: number): Part {
  return {
    stepCount,
    async apply() {
      const change = await planPart()
      throwIfRefused(change.refused)
      return change.apply()
    },
  }
}
