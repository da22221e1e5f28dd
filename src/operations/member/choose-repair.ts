/* Selects the planner for `data repair`. Those that need a live ensemble are loaded on first use. */

import { guardLocalChange } from '../../change/files/unseen-server.ts'
import type { FoundTarget } from '../../ensemble/inventory/target.ts'
import { withNotes } from '../../support/change.ts'
import { forbidsStop } from '../../support/finding.ts'
import { diagnose } from '../data/doctor/doctor.ts'
import { memberToExamine } from '../data/doctor/member.ts'
import { planRepair, type RepairOptions } from '../data/repair/repair.ts'
import { refusedWhileUnsaved } from '../data/save-tree/other-remedies.ts'
import type { SaveOptions } from '../data/save-tree/plan.ts'
import type { JobChange, MemberRequest } from './rehearse.ts'

/** For a server with more in memory than in its files, the doctor's first remedy saves the tree. */
const SAVE_TREE_RANK = 1

type Choice = Pick<RepairOptions, 'plan' | 'remedy' | 'acceptLoss'>

export interface RepairRequest {
  readonly choice: Choice
  /** The server whose tree the remedy data.save-tree saves. */
  readonly save: () => SaveOptions
  /** The files to repair. Undefined for data.save-tree, which needs none. */
  readonly subject: MemberSubject | LocalSubject | undefined
  readonly prompt: SaveOptions['prompt']
}

interface MemberSubject {
  readonly member: MemberRequest
  readonly input: Parameters<typeof memberToExamine>[0]
  readonly options: Parameters<typeof diagnose>[0]
}

interface LocalSubject {
  /** The data directory or zoo.cfg. */
  readonly path: string | undefined
  /** The other members, if they are to be queried. */
  readonly live: FoundTarget | undefined
  readonly options: Parameters<typeof diagnose>[0]
}

/** Throws `usage`, `input.*`, `refused.*` and `server.*`. */
export async function chooseRepair(request: RepairRequest): Promise<JobChange> {
  const { subject } = request
  if (subject === undefined) return saveTree(request)
  return 'member' in subject ? repairMember(subject, request) : repairLocal(subject, request)
}

async function saveTree({ save }: RepairRequest): Promise<JobChange> {
  const { planSaveTree } = await import('../data/save-tree/plan.ts')
  return planSaveTree(save())
}

/** Asks for the password of the ensemble's login, and notes in the plan if that login was not used. */
async function withLogin(
  found: FoundTarget,
  { prompt }: RepairRequest,
  plan: (live: FoundTarget) => Promise<JobChange>,
): Promise<JobChange> {
  const { withEnteredPassword } = await import('../data/repair/login.ts')
  const { live, notes } = await withEnteredPassword(found, prompt)
  const change = await plan(live)
  return { ...change, plan: withNotes(change.plan, notes) }
}

async function repairMember({ member, input, options }: MemberSubject, request: RepairRequest): Promise<JobChange> {
  const { plan, remedy } = request.choice
  const repairOptions = { ...options, ...request.choice }
  if (plan === SAVE_TREE_RANK) {
    const { findings } = await diagnose({ ...repairOptions, ...(await memberToExamine(input, undefined)) })
    if (findings.some(forbidsStop)) return saveTree(request)
  }
  if (remedy === 'data.resync-others') {
    const { planResyncOthers } = await import('./resync-others.ts')
    return withLogin(member.live, request, (live) => planResyncOthers(repairOptions, { ...member, live }))
  }
  if (remedy === 'data.set-aside') {
    const { planSetAside } = await import('./set-aside.ts')
    return withLogin(member.live, request, (live) => planSetAside(repairOptions, { ...member, live }))
  }
  const { planMemberRepair } = await import('./outage.ts')
  return withLogin(member.live, request, (live) => planMemberRepair(repairOptions, { ...member, live }))
}

async function repairLocal({ path, live, options }: LocalSubject, request: RepairRequest): Promise<JobChange> {
  const refused = await refusedWhileUnsaved(options)
  if (refused !== undefined) return request.choice.plan === SAVE_TREE_RANK ? saveTree(request) : refused
  const plan = async (others?: FoundTarget): Promise<JobChange> => {
    const { change, typed } = await planRepair({ ...options, ...request.choice, live: others })
    return guardLocalChange({ ...change, typed }, path)
  }
  return live === undefined ? plan() : withLogin(live, request, plan)
}
