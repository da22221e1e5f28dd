/* Judges the client ports that a roll closes, whether it installs the files itself or finds them deployed. */

import type { RollMember } from '../../../change/restart/view.ts'
import { closedPorts, entryOpensPlainPort, type PortChange } from '../../../ensemble/client-ports/closing.ts'
import { closingRefusal } from '../../../ensemble/client-ports/closing-refusal.ts'
import { connectedAddresses } from '../../../ensemble/client-ports/connected.ts'
import type { Judgement } from '../../../ensemble/judge-route.ts'
import { nameList } from '../../../ensemble/network/model.ts'
import { nextStartFor } from '../../../ensemble/preflight/judge.ts'
import { isUnknownStart } from '../../../hosts/survey/next-start.ts'
import { refusal } from '../../../support/change.ts'
import type { Finding } from '../../../support/finding.ts'
import { plural } from '../../../support/plural.ts'
import { rollFinding } from '../findings.ts'
import { restartExecutor } from '../members/host-access.ts'
import type { Surveys } from '../members/member-facts.ts'
import type { Roll } from './preflight.ts'

const SHOWN_ADDRESSES = 5
const CLIENT_PORT = 'client-port'
const PASSED: Judgement = { refused: null, findings: [] }

/** `ids` are the members that the roll restarts. */
export async function judgeClientPorts(ids: readonly number[], surveys: Surveys, roll: Roll): Promise<Judgement> {
  const { kind, members, accept, observer } = roll
  const allChanges = members.flatMap((member) => {
    const evidence = { id: member.id, survey: surveys.get(member.id) }
    const newConfig = kind.phases.at(-1)?.newConfig?.(member)
    const current = nextStartFor(evidence)
    const next = nextStartFor({ ...evidence, newConfig })
    return isUnknownStart(current) || isUnknownStart(next) ? [] : [{ ...member, current, next }]
  })
  const changes = allChanges.filter(({ id }) => ids.includes(id))
  const lostPort = closingRefusal(changes, observer.first.members.length)
  const isAccepted = accept.includes(CLIENT_PORT)
  if (lostPort !== null && !isAccepted) return { refused: lostPort, findings: [] }

  const staysOpen = kind.removesClientPort ? judgeOpenEntries(allChanges) : PASSED
  const closing = await judgeClosing(changes, roll)
  const refused = isAccepted ? null : (staysOpen.refused ?? closing.refused)
  return { refused, findings: [...closing.findings, ...staysOpen.findings] }
}

/** Refuses to close a port that has clients. */
async function judgeClosing(changes: readonly (RollMember & PortChange)[], roll: Roll): Promise<Judgement> {
  const closingPorts = changes.flatMap((member) => closedPorts(member).map(({ port }) => ({ member, port })))
  if (closingPorts.length === 0) return PASSED
  const lists = await Promise.all(
    closingPorts.map(({ member, port }) => connectedAddresses(restartExecutor(member, roll), port, roll.signal)),
  )
  const connections = lists.flatMap((list) => list ?? [])
  const addresses = [...new Set(connections)].sort()
  const ports = [...new Set(closingPorts.map(({ port }) => port))]
  const finding = (severity: Finding['severity'], usage: string): Finding => {
    const message = `the roll closes client port ${ports.join(', ')}, which ${usage}`
    return rollFinding('roll.port-closes', severity, message, { evidence: { ports, addresses } })
  }

  if (connections.length > 0) {
    const shown = addresses.slice(0, SHOWN_ADDRESSES).join(', ')
    const more = addresses.length > SHOWN_ADDRESSES ? ' and more' : ''
    const inUse = finding('warning', `still has ${plural(connections.length, 'connection')} from ${shown}${more}`)
    const advice = `Move those clients to the other port first, or pass --accept ${CLIENT_PORT}`
    return {
      refused: refusal(CLIENT_PORT, `${inUse.message}. ${advice}`, { ports: ports.join(', ') }),
      findings: [inUse],
    }
  }
  const usage = lists.includes(undefined)
    ? finding('warning', 'may still have clients: its connections could not be listed')
    : finding('info', 'has no connection now')
  return { refused: null, findings: [usage] }
}

/** Refuses to remove clientPort while that would not close the port. */
function judgeOpenEntries(changes: readonly PortChange[]): Judgement {
  const ids = changes.filter(entryOpensPlainPort).map(({ id }) => String(id))
  if (ids.length === 0) return PASSED
  const message = `the plaintext port of ${nameList(ids)} stays open without clientPort, because the server.N entries name it`
  const advice = `To remove only the setting, pass --accept ${CLIENT_PORT}. To close the port, first remove it from the entries. See: zkops help secure-an-ensemble`
  return {
    refused: refusal(CLIENT_PORT, `${message}. ${advice}`),
    findings: [rollFinding('roll.port-stays-open', 'warning', message)],
  }
}
