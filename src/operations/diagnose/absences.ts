/* Findings for unresponsive members, based on the state of their hosts. */

import type { Finding } from '../../support/finding.ts'
import { groupBy } from '../../support/group.ts'
import { collectFinding } from './collect/findings.ts'
import type { CollectedMember } from './collect/result.ts'
import type { Draft } from './draft.ts'
import { listText } from './problem.ts'
import type { DiagnosisFinding, Present, PresentMember } from './result.ts'

const MAX_NAMED_LOGS = 2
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
      const severity = hosts.some((collected) => collected.id === id && !collected.answered) ? 'error' : 'warning'
      return collectFinding('diagnose.client-port', severity, message, { member: String(id) })
    }),
  ].map((finding) => ({ ...finding, source: 'host' }))
}

/** If nothing explains why a server is not running, the finding says where no cause was found. */
export function withSearchedPlaces(finding: Draft, hosts: readonly CollectedMember[]): Draft {
  const { code, consequenceOf, member, message } = finding
  const host = hosts.find(({ id, process }) => String(id) === member && process === 'absent')
  if (code !== 'diagnose.not-running' || consequenceOf !== undefined || host === undefined) return finding
  const { logs, files, directories = [] } = host
  const sources = logs.map(({ source }) => source)
  const places = [
    ...(sources.length > MAX_NAMED_LOGS ? [sources[0]!, `${sources.length - 1} more logs`] : sources),
    ...files.flatMap(({ kind, status, source }) => (kind === 'config' && status === 'read' ? source : [])),
    ...directories.flatMap(({ status, setting }) => (status === 'present' ? `the listing of ${setting}` : [])),
  ]
  const searched = places.length === 0 ? '' : `; no further cause was found in ${listText(places, 'or')}`
  return { ...finding, message: `${message}${searched}${logs.length === 0 ? '; no log was read' : ''}` }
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
