/* Findings for unresponsive members, based on the state of their hosts. */

import type { Finding } from '../../../support/finding.ts'
import { listText, plural } from '../../../support/plural.ts'
import { collectFinding } from '../collect/findings.ts'
import type { CollectedMember, CollectedUnit } from '../collect/result.ts'
import type { Draft } from '../draft.ts'
import type { DiagnosisFinding, Present, PresentMember } from '../result.ts'
import { isInCrashLoop } from './present.ts'

const MAX_NAMED_LOGS = 2
const STALE_PID_REMEDY =
  'Start the server with zkops data repair, which removes that file. "zkServer.sh stop" would kill the other program.'
const STOPPED_REMEDY =
  'Unless it is meant to stay stopped, start it with zkops data repair, which checks its files first.'
const CRASH_LOOP_REMEDY =
  'Remove the cause of the exits. Then start the server with zkops data repair, which checks its files first.'

/** A `dark` member's host does not answer at all. An `unreachable` member runs, but its client port is silent. */
export function absences({ members }: Present, hosts: readonly CollectedMember[]): readonly DiagnosisFinding[] {
  const membersThatAre = (wanted: PresentMember['condition']) => members.filter(({ condition }) => condition === wanted)
  return [
    ...membersThatAre('down').flatMap((member) => missingProcessFindings(member, hosts)),
    ...membersThatAre('suspended').map(suspendedFinding),
    ...darkHostFindings(membersThatAre('dark'), members.length),
    ...membersThatAre('unreachable').map((member) => silentPortFinding(member, hosts)),
  ].map((finding) => ({ ...finding, source: 'host' }))
}

function missingProcessFindings(
  { id, host }: PresentMember,
  hosts: readonly CollectedMember[],
): readonly (Finding & Pick<Draft, 'variant'>)[] {
  const hostState = hosts.find((member) => member.id === id)
  if (hostState === undefined || !lacksProcess(hostState)) return []

  const { variant, why, remedy } = absenceOf(hostState, host)
  const message = `server ${id} ${variant === 'crash-loop' ? 'is in a crash loop' : 'is not running'}: ${why}`
  // A start that fails on the files has got past the pid file, which then names a process of the next attempt.
  const stalePidFile = variant === 'crash-loop' && hostState.startFaults?.length ? undefined : hostState.stalePidFile
  const blocked = stalePidFile === undefined ? '' : `, and ${stalePidFile} names another program, which blocks a start`
  const details = { member: String(id), remedy: stalePidFile === undefined ? remedy : STALE_PID_REMEDY }
  const finding = collectFinding('diagnose.not-running', 'error', message + blocked, details)
  return [variant === undefined ? finding : { ...finding, variant }]
}

const lacksProcess = (host: CollectedMember): boolean => host.process === 'absent' || isInCrashLoop(host)

interface Absence {
  readonly variant?: 'crash-loop' | 'held' | 'stopped'
  readonly why: string
  readonly remedy?: string | undefined
}

/** What the supervisor says about a server without a lasting process. */
function absenceOf({ platform, unit, process }: CollectedMember, host: string): Absence {
  if (platform?.state === 'held') return { variant: 'held', why: platform.reason, remedy: platform.remedy }
  if (platform?.isCrashLoop) return { variant: 'crash-loop', why: platform.reason, remedy: platform.remedy }
  if (platform?.state === 'down') return { why: platform.reason, remedy: platform.remedy }
  const byUnit = unit && unitAbsence(unit, host)
  if (byUnit !== undefined) return byUnit
  if (process !== 'running') return { why: `there is no server process on ${host}`, remedy: platform?.remedy }
  return {
    variant: 'crash-loop',
    why: `its new process on ${host} cannot complete its start`,
    remedy: CRASH_LOOP_REMEDY,
  }
}

function unitAbsence({ name, state, restarts }: CollectedUnit, host: string): Absence | undefined {
  const unit = `${name} on ${host}`
  const restarted = `systemd has restarted ${unit} ${plural(restarts, 'time')}`
  switch (state) {
    case 'stopped':
      return { variant: 'stopped', why: `${unit} was stopped`, remedy: STOPPED_REMEDY }
    case 'inactive':
      return { variant: 'stopped', why: `${unit} is inactive, and systemd shows no failure`, remedy: STOPPED_REMEDY }
    case 'crash-loop':
      return { variant: 'crash-loop', why: restarted, remedy: CRASH_LOOP_REMEDY }
    case 'start-limit':
      return { variant: 'crash-loop', why: `${restarted}, and has reached its start limit`, remedy: CRASH_LOOP_REMEDY }
    default:
      return undefined
  }
}

function suspendedFinding({ id, host }: PresentMember): Finding {
  const message = `the process of server ${id} on ${host} is suspended`
  const remedy = 'Resume it with "kill -CONT PID".'
  return collectFinding('diagnose.not-running', 'error', message, { member: String(id), remedy })
}

function silentPortFinding({ id, host }: PresentMember, hosts: readonly CollectedMember[]): Finding {
  const message = `server ${id} is running, but its client port on ${host} does not answer this machine`
  // A member that answered on another port is only a warning, because this machine may intentionally have access to the
  // AdminServer alone.
  const severity = hosts.some((member) => member.id === id && !member.answered) ? 'error' : 'warning'
  return collectFinding('diagnose.client-port', severity, message, { member: String(id) })
}

/** Appends the logs and files that were searched to a "not running" finding for which no cause was found. */
export function withSearchedPlaces(finding: Draft, hosts: readonly CollectedMember[]): Draft {
  const { code, variant, consequenceOf, member, message } = finding
  const host = hosts.find((candidate) => String(candidate.id) === member && lacksProcess(candidate))
  const isExplained = consequenceOf !== undefined || variant === 'stopped' || variant === 'held'
  if (code !== 'diagnose.not-running' || isExplained || host === undefined) return finding

  const places = searchedPlaces(host)
  const clauses = [message]
  if (places.length > 0) clauses.push(`no further cause was found in ${listText(places, 'or')}`)
  if (host.logs.length === 0) clauses.push('no log was read')
  return { ...finding, message: clauses.join('; ') }
}

function searchedPlaces({ logs, files, directories = [], startFaults }: CollectedMember): readonly string[] {
  const sources = logs.map(({ source }) => source)
  const logNames = sources.length > MAX_NAMED_LOGS ? [sources[0]!, `${sources.length - 1} more logs`] : sources
  const configs = files.filter(({ kind, status }) => kind === 'config' && status === 'read')
  const listings = directories.filter(({ status }) => status === 'present')
  return [
    ...logNames,
    ...configs.map(({ source }) => source),
    ...(startFaults === undefined ? listings.map(({ setting }) => `the listing of ${setting}`) : ['a simulated start']),
  ]
}

/**
 * Reports each silent host. If all of several hosts are silent, one finding suspects this machine's network instead.
 */
function darkHostFindings(darkMembers: readonly PresentMember[], memberCount: number): readonly Finding[] {
  if (darkMembers.length < memberCount || memberCount < 2) {
    return darkMembers.map(({ id, host }) => {
      const message = `${host}, the host of server ${id}, answers neither a remote command nor on the client port`
      return collectFinding('diagnose.host-dark', 'error', message, { member: String(id) })
    })
  }
  const message = `none of ${listText(darkMembers.map(({ host }) => host))} answers a remote command or on the client port`
  const remedy =
    'Check the network of this machine first, or run the command on another one. The ensemble may be healthy.'
  return [collectFinding('diagnose.host-dark', 'error', message, { remedy })]
}
