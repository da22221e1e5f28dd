/*
 * Reports whether the ensemble still has a quorum after a roll has stopped. The result is unknown if members may be
 * serving although this machine cannot query them.
 */

import { UNREACHED } from '../../../change/restart/state-text.ts'
import { CUT_OFF, isCutOff, RECOVER_HINT, unreachedVoters } from '../../../ensemble/outage.ts'
import type { Check } from '../../../support/change.ts'
import type { RollWork } from '../work.ts'

export async function checksAfterStop({ observer }: RollWork): Promise<readonly Check[]> {
  const { overview, members } = await observer.poll()
  const check = 'the ensemble has a quorum'
  if (isCutOff(overview)) return [{ check, ok: null, detail: CUT_OFF }]
  const notReady = members.filter(({ ready }) => !ready)
  const states = notReady.map(({ name, state, unreached, tlsFailure }) => {
    if (tlsFailure !== undefined) return `the TLS handshake with ${name} fails`
    return `${name} is ${unreached ? UNREACHED : state}`
  })
  const detail = [`${members.length - notReady.length} of ${members.length} members are serving`, ...states].join('; ')
  if (overview.hasQuorum) return [{ check, ok: true, detail, isNotable: true }]
  const mayServe = notReady.some(({ tlsFailure }) => tlsFailure !== undefined)
  if (mayServe || unreachedVoters(overview).length > 0) return [{ check, ok: null, detail }]
  const isAnyDown = notReady.some(({ answer }) => answer === null)
  return [{ check, ok: false, detail: `no, it is lost: ${detail}${isAnyDown ? `. ${RECOVER_HINT}` : ''}` }]
}
