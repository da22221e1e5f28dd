/*
 * The one-line summary of `health network`: the problems, what was tested, and the leader. A link is one tested
 * connection, and HERE is this machine. A port is idle if it is closed and the member has no reason to listen on it.
 */

import { HERE } from '../../ensemble/network/model.ts'
import { CUT_OFF } from '../../ensemble/outage.ts'
import type { NetworkCheck } from '../../operations/health/network/check.ts'
import { plural } from '../../support/plural.ts'
import { printable } from '../common/style.ts'

export function networkHeadline(check: NetworkCheck): string {
  const { links, leader, findings } = check
  if (findings.some(({ code }) => code === 'network.cut-off')) return CUT_OFF
  const testedText = `${plural(links.length, 'port')} tested from ${sourcesText(check)}`
  const leaderText = leader === null ? 'no stable leader' : `server ${printable(leader)} is the leader`
  const idleCount = links.filter(
    ({ verdict, port, from }) => verdict === 'idle' && port === 'quorum' && from !== HERE,
  ).length
  const caveat = idleCount === 0 ? '' : `; ${plural(idleCount, 'idle quorum port')} may also be rejected by a firewall`
  return `${problemsText(check)}; ${testedText}; ${leaderText}${caveat}`
}

function sourcesText({ views }: NetworkCheck): string {
  const probingMembers = views.filter((view) => view.looked && view.from !== HERE).length
  const sources: string[] = []
  if (views.some((view) => view.from === HERE)) sources.push('this machine')
  if (probingMembers > 0) sources.push(plural(probingMembers, 'member'))
  return sources.join(' and ') || 'nowhere'
}

function problemsText({ links, findings }: NetworkCheck): string {
  const faults = links.filter(({ verdict }) => verdict === 'fault').length
  const unreachedCount = findings.filter(({ code }) => code === 'network.member-unreached').length
  // A firewall may rightly keep this machine from the election ports, so a failure from here proves nothing.
  const unansweredLinks = links.filter(
    ({ verdict, port, outcome }) => verdict === 'unjudged' && port === 'election' && outcome !== 'open',
  )
  const isTestedOnlyFromHere = links.every(({ from }) => from === HERE)

  const problems: string[] = []
  if (faults > 0) problems.push(`${faults} blocked`)
  if (unreachedCount > 0) {
    problems.push(`${plural(unreachedCount, 'member')} not reached`)
  } else if (unansweredLinks.length > 0 && isTestedOnlyFromHere) {
    problems.push(
      `unknown: ${plural(unansweredLinks.length, 'election port')} without an answer, which only the members can test`,
    )
  }
  return problems.join(', ') || 'no blocked ports found'
}
