/* Findings for unresponsive members, based on the state of their hosts. */
import type { Finding } from '../../support/finding.ts'
import { groupBy } from '../../support/group.ts'
import { collectFinding } from './collect/findings.ts'
import type { CollectedMember } from './collect/result.ts'
import { listText } from './problem.ts'
import type { DiagnosisFinding, Present, PresentMember } from './result.ts'

const STALE_PID_REMEDY =
  'Start the server with zkops data repair, which removes that file. "zkServer.sh stop" would kill the other program.'

export function absences({ members }: Present, hosts: readonly CollectedMember[]): readonly DiagnosisFinding[] {
  const byCondition = groupBy(members, ({ condition }) => condition)
  const notRunning = ({ id, host }: PresentMember): readonly Finding[] => {
    const { process, platform, stalePidFile } = hosts.find((member) => member.id === id) ?? {}
    const why = platform?.state === 'down' ? platform.reason : `there is no server process on ${host}`
    const blocked =
      stalePidFile === undefined ? '' : `, and ${stalePidFile} names another program, which blocks a start`
    const details = { member: String(id), remedy: stalePidFile === undefined ? platform?.remedy : STALE_PID_REMEDY }
    const message = `server ${id} is not running: ${why}${blocked}`
    return process === 'absent' ? [collectFinding('diagnose.not-running', 'error', message, details)] : []
  }
  return [
    ...(byCondition.get('down') ?? []).flatMap(notRunning),
    ...(byCondition.get('suspended') ?? []).map(({ id, host }) => {
      const message = `the process of server ${id} on ${host} is suspended`
      const remedy = 'Resume it with "kill -CONT PID".'
      return collectFinding('diagnose.not-running', 'error', message, { member: String(id), remedy })
    }),
    ...unreachableHosts(byCondition.get('dark') ?? [], members.length),
    ...(byCondition.get('unreachable') ?? []).map(({ id, host }) => {
      const message = `server ${id} is running, but its client port on ${host} does not answer this machine`
      // This machine may intentionally have access to the AdminServer only.
      const severity = hosts.some((one) => one.id === id && !one.answered) ? 'error' : 'warning'
      return collectFinding('diagnose.client-port', severity, message, { member: String(id) })
    }),
  ].map((finding) => ({ ...finding, source: 'host' }))
}

function unreachableHosts(unreachable: readonly PresentMember[], total: number): readonly Finding[] {
  if (unreachable.length < total || total < 2) {
    return unreachable.map(({ id, host }) => {
      const message = `${host}, the host of server ${id}, answers neither exec nor on the client port`
      return collectFinding('diagnose.host-dark', 'error', message, { member: String(id) })
    })
  }
  const message = `none of ${listText(unreachable.map(({ host }) => host))} answers exec or on the client port`
  const remedy =
    'Check the network of this machine first, or run the command on another one. The ensemble may be healthy.'
  return [collectFinding('diagnose.host-dark', 'error', message, { remedy })]
}
