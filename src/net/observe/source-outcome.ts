/*
 * Combines the outcomes of a member's sources. If the client port has responded in place of the AdminServer, the result
 * says why the AdminServer's data is missing and how to get it.
 */

import { SLOW_ADMIN_ADVICE } from '../../support/setup-gaps.ts'
import { isTimeout, RelayError } from '../transport.ts'
import type { MemberAddress, MemberResponse, ObservedMember, Source, SourceFailure } from './model.ts'
import { ownData } from './model.ts'

export type FailureBySource = Partial<Record<Source, SourceFailure>>

/** Keyed by the error code of the AdminServer's failure. */
const ADMIN_REMEDIES: Readonly<Record<string, string>> = {
  'server.tls':
    'For an AdminServer with HTTPS, pass its CA certificate with --admin-tls-ca. For one with HTTP, remove those settings.',
  'server.auth-failed': 'Pass --admin-auth-user and --admin-password-file.',
}

export function memberFromSources(
  address: MemberAddress,
  answer: MemberResponse | null,
  failureBySource: FailureBySource,
): ObservedMember {
  // The service on the default AdminServer port is seldom the cause, so the client port's failure comes last.
  const failures = [failureBySource.admin, failureBySource['4lw']].filter((failure) => failure !== undefined)
  if (answer === null) return { address, answer, failures }
  const isAdminLate = answer.via !== 'admin' && address.admin !== null && failureBySource.admin === undefined
  return {
    address,
    answer: isAdminLate
      ? withLateAdmin(answer, 'within a third of the timeout')
      : withAdminProblem(answer, failureBySource.admin),
    failures,
  }
}

/** A port that is closed on the host too adds nothing: the AdminServer is off. */
export function withRelayedAdminFailure(answer: MemberResponse, error: unknown): MemberResponse {
  if (isTimeout(error)) return withLateAdmin(answer, 'in time through its host')
  return error instanceof RelayError ? { ...answer, adminRelayFault: error.why } : answer
}

/** Attributes data that the whitelist blocks to the AdminServer, which had not responded in time to supply it. */
function withLateAdmin(answer: MemberResponse, when: string): MemberResponse {
  const missingData = answer.missingData.map((missing) => {
    if (!missing.setting.startsWith('4lw.')) return missing
    const why = `the AdminServer did not answer ${when}, and ${missing.why}`
    return { ...missing, why, remedy: SLOW_ADMIN_ADVICE }
  })
  return { ...answer, missingData, isAdminLate: true }
}

/** Reports an AdminServer that is up but rejects the TLS settings or the login. */
function withAdminProblem(answer: MemberResponse, failure: SourceFailure | undefined): MemberResponse {
  const remedy = ADMIN_REMEDIES[failure?.code ?? '']
  if (failure === undefined || remedy === undefined) return answer
  const missingData = {
    ...ownData((its) => `the data of ${its} AdminServer`),
    why: failure.message,
    setting: 'admin in zkops.yaml',
    remedy,
  }
  return { ...answer, missingData: [...answer.missingData, missingData] }
}
