/* Verifies that the new membership can commit a write (POST2). */

import { randomBytes } from 'node:crypto'
import { OWN_ROOT } from '../../../change/ensemble/own-znodes.ts'
import type { Overview } from '../../../ensemble/overview.ts'
import { idOf } from '../../../net/observe/model.ts'
import type { Check } from '../../../support/change.ts'
import { isCode, ZkopsError } from '../../../support/errors.ts'
import { canaryParent, createCanary } from '../../health/canary/parent.ts'
import type { Sessions } from '../sessions.ts'

/** Writes on one member and reads on another, because a sync does not prove that the new configuration is active. */
export async function quorumWrite(overview: Overview, sessions: Sessions): Promise<Check> {
  const check = 'POST2 a write, and a read at another member'
  const path = `${OWN_ROOT}/probe-${randomBytes(6).toString('hex')}`
  const data = randomBytes(8)
  const leader = overview.leader ?? overview.members.find(({ answer }) => answer !== null)
  const reader = overview.members.findLast((member) => member !== leader && member.answer !== null) ?? leader
  if (leader === undefined || reader === undefined) return { check, ok: false, detail: 'no member answers' }
  try {
    return await sessions.at(leader, async (session) => {
      // Without the lock, the parent znode may not exist.
      await createCanary(session, canaryParent(overview.members, OWN_ROOT), path, data)
      const read = await sessions.at(reader, async (other) => {
        await other.sync('/')
        return other.get(path)
      })
      const ok = read?.equals(data) === true
      await session.delete(path)
      const where = `written on server ${idOf(leader)}, read on server ${idOf(reader)}`
      return { check, ok, detail: ok ? where : `${where}, but the value was not found` }
    })
  } catch (error) {
    if (!(error instanceof ZkopsError)) throw error
    const cannotCheck = isCode(error, 'server.no-port', 'server.no-auth')
    return { check, ok: cannotCheck ? null : false, detail: error.message }
  }
}
