/* The repairs for members with different histories. A tree is exported to this machine before its member is emptied. */

import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { keeperRefusal, RESYNC_OTHERS, SET_ASIDE } from '../../change/member/gates.ts'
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

function setAsideJob(userOptions: UserOptions, request: MemberRequest): MemberJob {
  const { id, live, progress } = request
  let output = resolve(`saved-${id}.jsonl`)
  for (let n = 2; existsSync(output); n++) output = resolve(`saved-${id}-${n}.jsonl`)
  const job = finishingFirst('data repair', { ...userOptions, remedy: SET_ASIDE }, async (_, options) => {
    const { plan, ...change } = await repair({ ...options, live: undefined, acceptLoss: true })
    const steps = [
      { n: 0, ...reversibleStep('export', `the tree of server ${id}`, `to ${output}, unless it is empty`) },
      ...plan.steps,
    ]
    const loses = { ...LOSES_NOTHING, uncounted: `writes that only server ${id} has, until you import them` }
    const notes = [
      `to review those writes afterwards, run: zkops znode import ${quoted(output)}${targetFlags(live)} --dry-run`,
    ]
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
      await exportOffline(input, `server ${id}`, { path: '/', output, write() {}, showSecrets: true, progress })
      return output
    },
  }
}

/**
 * The member with the data stops first and starts first, so that no other member syncs from it with its old files, and
 * every quorum includes it. Each part is a change of its own, and the same command repeats them after an interruption.
 */
async function planResyncOthers(userOptions: UserOptions, request: MemberRequest): Promise<JobChange> {
  const { id: keeper, live, accept } = request
  const { servers, flags } = (await findTarget(live)).target
  const otherIds = servers.map(({ id }) => id).filter((id) => id !== keeper)
  const ids = [keeper, ...otherIds]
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

  const stops: JobChange[] = []
  for (const id of ids) stops.push(await planStop(id))
  const lostPaths = [...new Set(otherIds.flatMap((id) => znodesByMember.get(id) ?? []))]
  const idsToStart = request.starts ? ids : []
  const steps = [
    ...stops.flatMap(({ plan }) => plan.steps.map(({ n: _, ...step }) => step)),
    ...idsToStart.map((id) => ({
      action: 'start',
      target: `server ${id}`,
      detail: 'and verify it',
      reversible: false,
    })),
  ]
  const plan = makePlan({ ...draft, steps, loses: { ...draft.loses, znodes: lostPaths.slice(0, MAX_LOSS_ZNODES) } })
  const refused =
    stops.find((stop) => stop.refused !== null)?.refused ??
    keeperRefusal({
      keeper,
      kept: znodesByMember.get(keeper) ?? [],
      lost: userOptions.acceptLoss ? [] : lostPaths,
      accept,
      flags,
    })
  if (refused !== null) return refusedPreview(plan, refused)

  // Each part changes what the next one finds, so all but the first are planned again.
  const parts = [
    ...ids.map((id, i) => deferredPart(async () => (i === 0 ? stops[0]! : planStop(id)), stops[i]!.plan.steps.length)),
    ...idsToStart.map((id) => deferredPart(() => planStart(id), 1)),
  ]
  const apply = async (): Promise<Applied> => {
    const { applied } = await applyParts(parts, 'Start no member. Fix the cause, and run the same command again.')
    return { ...applied, journal: null, undo: null }
  }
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
