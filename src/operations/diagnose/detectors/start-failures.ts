/* Findings for failed starts. */

import { hasBehavior } from '../../../config/patch-releases.ts'
import { nearestRelease } from '../../../config/release.ts'
import { phraseOf } from '../../../serverlog/advice/advice.ts'
import type { History, MemberEvent } from '../../../serverlog/members.ts'
import { groupDefinedBy } from '../../../support/group.ts'
import { restartAfter, startAfterExit, statesAfter } from '../incidents/later-states.ts'
import { incidentsOf } from '../incidents/recency.ts'
import { asSecondInstance, isSecondInstance, type Problem, type Recovery } from '../problem.ts'
import { rootCauseText } from './unexplained.ts'

const RESYNC_REMEDY =
  'If the other members have a quorum, resync this one with zkops data repair --remedy data.resync, which first checks that nothing is lost. Otherwise, if its logs begin with the first transaction, run zkops data seed.'

export const START_FAILURES: Readonly<Record<string, string>> = {
  'data.acl-missing': 'a znode has an ACL that the snapshot does not define',
  'data.config': 'the configuration is invalid',
  'data.disk-full': 'the disk is full',
  'data.epoch-accepted': 'acceptedEpoch is lower than currentEpoch',
  'data.epoch-behind': 'currentEpoch is lower than the epoch of the last transaction',
  'data.epoch-unreadable': 'an epoch file does not contain a number',
  'data.heap': 'the data does not fit in the Java heap',
  'data.missing': 'a data directory is missing and cannot be created',
  'data.mixed': 'transaction logs or snapshots are in the wrong directory',
  'data.no-snapshot': 'there are transaction logs but no usable snapshot',
  'data.no-valid-snapshot': 'none of the snapshots can be loaded',
  'data.not-writable': 'a data directory is not writable',
  'data.snapshot-blocked': 'a directory has the name of the snapshot to be written',
  'data.snapshot-refused': 'a snapshot is damaged',
  'data.unreadable': 'a data file is not accessible',
  'diagnose.bind-failed': 'a port cannot be opened',
  'diagnose.open-files': 'it has no file descriptors left',
  'diagnose.peer-unresolved': 'a host name does not resolve',
  'diagnose.port-in-use': 'a port is in use',
  'diagnose.sasl': 'the SASL login failed',
  'diagnose.tls': 'the TLS setup failed',
  'log.checksum': 'a record of a transaction log fails its checksum',
  'log.directory': 'a directory has the name of a transaction log',
  'log.empty': 'a transaction log is empty or ends inside its header',
  'log.gap': 'transactions are missing from the logs',
  'log.header-short': 'a transaction log is empty or ends inside its header',
  'log.length': 'a record of a transaction log has a damaged length or exceeds jute.maxbuffer',
  'log.magic': 'a transaction log has an invalid header',
  'log.undecodable': 'a record of a transaction log cannot be applied',
  'log.unknown-type': 'a transaction log has a record of an unknown type',
}

/** Groups each member's failed starts by code, and reports each incident. `groupBy` omits the undefined key. */
export function startFailures({ members }: History): readonly Problem[] {
  return members.flatMap(({ name, states }) =>
    [...groupDefinedBy(states, (event) => (event.kind === 'start-failed' ? failureCode(event) : undefined)).values()]
      .flatMap((failures) => incidentsOf(failures, endOfFailure))
      .map((events) => incidentProblem(name, events)),
  )
}

const lacksReason = ({ advice }: MemberEvent): boolean => advice?.variant === 'no-reason'

/** A failure without a reason says no more than an exit does. */
function endOfFailure(failure: MemberEvent): Recovery | undefined {
  return lacksReason(failure) ? startAfterExit(failure) : restartAfter(failure)
}

function incidentProblem(name: string, events: readonly MemberEvent[]): Problem {
  const latest = events.at(-1)!
  // The console output has the reason but no dates. Each start overwrites it, so it is that of the latest failure.
  const consoleOutput = events.findLast((event) => Number.isNaN(event.time) && !lacksReason(event))
  const shown = lacksReason(latest) ? (consoleOutput ?? latest) : latest
  const code = failureCode(shown)
  // The start script reports the same failure once more, without its reason.
  const laterStates = statesAfter(latest).filter((state) => !lacksReason(state))
  const recovery = endOfFailure(latest)
  const hasLaterFailure = laterStates.some(({ kind }) => kind === 'start-failed')

  const advicePhrase = adviceText(shown)
  const reason = advicePhrase === undefined ? `: ${reasonText(code, shown)}` : ` because it ${advicePhrase}`
  const message = `${name} failed to start${reason}${recovery === undefined ? laterOutcomeText(laterStates) : ''}`
  const problem: Problem = {
    code,
    severity: recovery === undefined && !hasLaterFailure ? 'error' : 'warning',
    message,
    events,
    shown,
    recovery,
    stopsStart: true,
    remedy: code === 'data.no-snapshot' && shown.member.role === 'quorum' ? RESYNC_REMEDY : undefined,
  }

  const isServing = laterStates.some(({ kind }) => kind === 'serving')
  return isServing && isSecondInstance(shown) ? asSecondInstance(problem) : problem
}

function laterOutcomeText(laterStates: readonly MemberEvent[]): string {
  if (laterStates.some(({ kind }) => kind === 'start-failed')) return '; a later start failed for another reason'
  if (laterStates.some(({ kind }) => kind === 'start')) return '; the log ends during the next start'
  return laterStates.length > 0 ? '; the process is running, and tries again in every election' : ''
}

/**
 * An empty log and a truncated header cause the same message. Releases that delete an empty newest log rarely fail on
 * an empty one, so for them the failure is attributed to a truncated header.
 */
function failureCode({ code, member }: MemberEvent): string {
  const release = nearestRelease(member.version ?? '')
  return code === 'log.empty' && release && hasBehavior(release, 'deletesEmptyLog') ? 'log.header-short' : code!
}

function reasonText(code: string, { text }: MemberEvent): string {
  const reason = START_FAILURES[code]
  if (reason === undefined) return rootCauseText(text)
  return code === 'data.config' && rootCauseText(text) !== text ? `${reason} (${rootCauseText(text)})` : reason
}

export function adviceText({ advice, subject }: MemberEvent): string | undefined {
  return advice?.phrase && phraseOf(advice.phrase, subject)
}
