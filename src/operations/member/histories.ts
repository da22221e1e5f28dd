/* The repairs for members with different histories. A tree is exported to this machine before its member is emptied. */

import { RESYNC_OTHERS } from '../../change/member/join-gates.ts'
import type { RepairOptions } from '../data/repair/repair.ts'
import { planOnMember } from './phases.ts'
import type { JobChange, MemberRequest } from './rehearse.ts'
import { planResyncOthers } from './resync-others.ts'
import { setAsideJob } from './set-aside.ts'

export function planHistoryRepair(userOptions: Partial<RepairOptions>, request: MemberRequest): Promise<JobChange> {
  if (userOptions.remedy === RESYNC_OTHERS) return planResyncOthers(userOptions, request)
  return planOnMember(setAsideJob(userOptions, request), { ...request, starts: false })
}
