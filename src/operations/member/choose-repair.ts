/* Selects the planner for `data repair`. Those that need a live ensemble are loaded on first use. */
import { guardLocalChange } from '../../change/files/unseen-server.ts'
import type { LiveOptions } from '../../ensemble/inventory/target.ts'
import { withNotes } from '../../support/change.ts'
import { forbidsStop } from '../../support/finding.ts'
import { diagnose } from '../data/doctor/doctor.ts'
import { memberToExamine } from '../data/doctor/member.ts'
import { planRepair, type RepairOptions } from '../data/repair/repair.ts'
import { refusedWhileUnsaved } from '../data/save-tree/other-remedies.ts'
import type { SaveOptions } from '../data/save-tree/plan.ts'
import type { JobChange, MemberRequest } from './rehearse.ts'

type Choice = Pick<RepairOptions, 'plan' | 'remedy' | 'acceptLoss'>

export interface RepairRequest {
  readonly choice: Choice
  /** The server whose tree the remedy data.save-tree saves. */
  readonly save: () => SaveOptions
  /** The files to repair. It is not called for data.save-tree, which needs none. */
  readonly subject: () => MemberSubject | LocalSubject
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
  readonly live: LiveOptions | undefined
  readonly options: Parameters<typeof diagnose>[0]
}

/** Throws `usage`, `input.*`, `refused.*` and `server.*`. */
export async function chooseRepair(request: RepairRequest): Promise<JobChange> {
  if (request.choice.remedy === 'data.save-tree') return saveTree(request)
  const subject = request.subject()
  return 'member' in subject ? repairMember(subject, request) : repairLocal(subject, request)
}

async function saveTree({ save }: RepairRequest): Promise<JobChange> {
  return (await import('../data/save-tree/plan.ts')).planSaveTree(save())
}

/** Asks for the password of `live`, and notes in the plan if its login was not used. */
async function withLogin(
  given: LiveOptions,
  { prompt }: RepairRequest,
  plan: (live: LiveOptions) => Promise<JobChange>,
): Promise<JobChange> {
  const { live, notes = [] } = await (await import('../data/repair/login.ts')).withEnteredPassword(given, prompt)
  const change = await plan(live)
  return { ...change, plan: withNotes(change.plan, notes) }
}

async function repairMember({ member, input, options }: MemberSubject, request: RepairRequest): Promise<JobChange> {
  const { plan, remedy } = request.choice
  const given = { ...options, ...request.choice }
  // For a server with more in memory than in its files, the doctor's first remedy saves the tree.
  if (plan === 1) {
    const { findings } = await diagnose({ ...given, ...(await memberToExamine(input, undefined)) })
    if (findings.some(forbidsStop)) return saveTree(request)
  }
  const separatesHistories = remedy === 'data.set-aside' || remedy === 'data.resync-others'
  const planner = separatesHistories
    ? (await import('./histories.ts')).planHistoryRepair
    : (await import('./outage.ts')).planMemberRepair
  return withLogin(member.live, request, (live) => planner(given, { ...member, live }))
}

async function repairLocal({ path, live, options }: LocalSubject, request: RepairRequest): Promise<JobChange> {
  const refused = await refusedWhileUnsaved(options)
  if (refused !== undefined) return request.choice.plan === 1 ? saveTree(request) : refused
  const plan = async (others?: LiveOptions): Promise<JobChange> => {
    const { change, typed } = await planRepair({ ...options, ...request.choice, live: others })
    return guardLocalChange({ ...change, typed }, path)
  }
  return live === undefined ? plan() : withLogin(live, request, plan)
}
