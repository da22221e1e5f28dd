/* Findings for a member that listens for its peers on a loopback address. */

import { LOOPBACK } from '../../../serverlog/address.ts'
import type { History, Member } from '../../../serverlog/members.ts'
import type { Problem } from '../problem.ts'

/**
 * A host name that resolves to a loopback address other than 127.0.0.x, as in "zk1/127.0.1.1". Debian puts such an
 * entry into /etc/hosts, so it is rarely intended.
 */
const NAMED_LOOPBACK = /^(?!localhost|127\.)[^/]+\/127\.(?!0\.0\.)/

const FAILED_DIAL = /peer-unreachable|join-failed/

/** A single-host ensemble may use loopback addresses, so this requires evidence of other hosts as well as a symptom. */
export function loopbackBinds({ members, events }: History, symptoms: readonly Problem[]): readonly Problem[] {
  const dialedAddresses = events.filter(({ kind }) => FAILED_DIAL.test(kind)).flatMap(({ subject }) => subject || [])
  return members.flatMap((member): Problem[] => {
    const { name, electionAddress: address } = member
    if (address === undefined || !LOOPBACK.test(address)) return []
    const addresses = [...dialedAddresses, ...members.flatMap(({ electionAddress }) => electionAddress ?? [])]
    const isNamed = NAMED_LOOPBACK.test(address)
    const mayBeSingleHost = !isNamed && addresses.every((other) => LOOPBACK.test(other))
    if (mayBeSingleHost) return []

    const hasSymptom = symptoms.some((symptom) => isOngoingSymptomOf(member, symptom))
    const shown = member.events.findLast(({ kind }) => kind === 'listening')
    if (!hasSymptom || shown === undefined) return []
    const message = `${name} listens for its peers on the loopback address ${address}, which other hosts cannot reach`
    return [{ code: 'diagnose.loopback-bind', severity: 'error', message, events: [shown], shown }]
  })
}

function isOngoingSymptomOf(member: Member, { severity, recovery, peer, events, code }: Problem): boolean {
  if (severity === 'info' || recovery !== undefined) return false
  if (peer !== undefined) return peer === member.id
  return code === 'diagnose.election-loop' || events.some((event) => event.member === member)
}
