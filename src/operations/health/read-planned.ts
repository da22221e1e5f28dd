/* Reads the planned work for a health check, in a session that never prompts and never endangers a member. */

import { type PlannedWork, readPlannedWork } from '../../change/ensemble/planned-work.ts'
import { accessOf } from '../../ensemble/access.ts'
import { answeringAddresses } from '../../ensemble/client-address.ts'
import type { Target } from '../../ensemble/inventory/target.ts'
import { authOf } from '../../ensemble/session.ts'
import { mustAvoidWrites, writeHazard } from '../../ensemble/stop/write-guard.ts'
import { withSession } from '../../net/client/session.ts'
import { nullUnlessFatal, ZkopsError } from '../../support/errors.ts'
import { hostPort } from '../../support/host-port.ts'
import { recordOwnSession } from '../../support/own-sessions.ts'
import type { CheckOptions } from './check.ts'
import type { HealthView } from './view.ts'

interface ReadResult {
  readonly work?: PlannedWork
  /** Why there is no `work`, unless the lack of a quorum explains that. */
  readonly problem?: string
}

export async function readFromEnsemble(
  view: HealthView,
  target: Target,
  { local, signal }: Pick<CheckOptions, 'local' | 'signal'>,
): Promise<ReadResult> {
  const { members, expected } = view
  if (!mayGrantSession(view) || mustAvoidWrites(members)) return {}
  const guardOptions = { includeLocal: local === true, opensSessions: true, signal }
  const hazard = local === false ? undefined : await writeHazard(members, target, guardOptions)
  if (hazard !== undefined) return {}

  const { timeoutMs, tls, sasl, routes } = await accessOf(target)
  const auth = await authOf(target, () => Promise.reject(new ZkopsError('usage', 'no prompt'))).catch(() => null)
  // A check of one member has not queried the others.
  const addresses = expected.singleMember ? target.connect.map(hostPort) : answeringAddresses(members, tls !== null)
  if (addresses.length === 0) return {}
  try {
    const options = { connect: addresses.join(','), timeoutMs, tls, sasl, routes, auth, signal }
    return await withSession(options, async (session) => {
      recordOwnSession(session.id)
      return { work: await readPlannedWork(session) }
    })
  } catch (error) {
    nullUnlessFatal(error)
    return view.hasQuorum ? { problem: `cannot read it from the ensemble: ${(error as Error).message}` } : {}
  }
}

/** A session waits for the end of an election. That is in vain if too few members run. */
function mayGrantSession({ members, hasQuorum, isEnsemble, quorum, unseenVoters, expected }: HealthView): boolean {
  if (hasQuorum || expected.singleMember) return true
  const responding = members.filter(({ answer }) => answer !== null).length
  return responding > 0 && (!isEnsemble || responding + unseenVoters >= quorum.needed)
}
