/* What the check could not see. */

import { memberKey } from '../../../ensemble/overview.ts'
import { type MissingData, type ObservedMember, stateOf } from '../../../net/observe/model.ts'
import { settingAdvice } from '../../../support/setup-gaps.ts'
import { allOf, ensembleNeed, hostChecks, noNeed } from '../coverage.ts'
import { idsOf, isSustained, memberRule, namesOf, type Rule, rule } from '../rule.ts'

const EXEC_FAILED = 'health.exec-failed'
const SLOW_REMEDY = 'Check the host for high load or a hung mount. If the host is always this slow, raise --timeout.'

export const execFailed: Rule = memberRule({
  code: EXEC_FAILED,
  summary: "A member's host could not be checked, so a full disk would go unnoticed.",
  cause:
    'The command that reaches the host fails, for example because cron has no ssh agent, or the host is overloaded.',
  evidence:
    'The error of the command, and whether it timed out. A host has twice the timeout to answer, and at least 10 seconds. A slower host is only a note until that has lasted three runs or five minutes. Without a state file, it is a warning at once.',
  remedy:
    'Check that the host is up, and that this user can log in without a prompt: cron has no ssh agent. To accept that hosts are not checked, pass --no-local.',
  source: 'the address, or exec in zkops.yaml. A timeout is a note until it has lasted three runs or five minutes.',
  needs: allOf(
    hostChecks,
    ensembleNeed('host', ({ hostFailures }) => hostFailures !== undefined),
  ),
  *check(member, view) {
    const failure = view.hostFailures?.get(memberKey(member))
    if (failure === undefined) return
    const { why, timedOut, remedy } = failure
    const mayBeTransient = timedOut && !view.expected.stateless && !isSustained(view, EXEC_FAILED, member)
    yield {
      severity: mayBeTransient ? 'info' : 'warning',
      message: `disks, memory and files were not checked: ${why}`,
      evidence: { error: why, timedOut },
      remedy: timedOut ? SLOW_REMEDY : remedy,
    }
  },
})

const NO_CLIENT_PORT: MissingData = {
  what: 'anything',
  why: 'no client port is known',
  setting: 'ports.client in zkops.yaml, or list all members in --connect,',
}

function missingDataOf(member: ObservedMember): readonly MissingData[] {
  const { address, answer } = member
  const hasPort = address.clientPort !== null || address.securePort !== null
  if (member.unreachable !== undefined && hasPort) return []
  if (answer !== null) return answer.missingData
  return stateOf(member) === 'unknown' ? [NO_CLIENT_PORT] : []
}

function unreportedText(
  { what, whatOfSeveral = what }: MissingData,
  affectedMembers: readonly ObservedMember[],
  memberCount: number,
): string {
  if (affectedMembers.length === memberCount) return `no member reports ${what}`
  if (affectedMembers.length === 1) return `${namesOf(affectedMembers)} does not report ${what}`
  return `${namesOf(affectedMembers)} do not report ${whatOfSeveral}`
}

export const VISIBILITY_RULES: readonly Rule[] = [
  execFailed,
  rule({
    code: 'health.blind',
    summary: 'Some data could not be collected.',
    cause:
      'The AdminServer is off, unreachable or slow and the four-letter command is not whitelisted, or the release is too old to report the data.',
    evidence:
      'The members concerned. The best interface is tried first, and the next one when it fails or after a third of --timeout. Unless the inventory names the port of the AdminServer, zkops tries 8080, and trusts the reply only if it has the server id or client port of the member.',
    remedy: 'Apply the setting named in the finding.',
    source: '4lw.commands.whitelist; only srvr is allowed by default since 3.5.3',
    needs: noNeed,
    *check({ members }) {
      const gaps = members.flatMap((member) => missingDataOf(member).map((data) => ({ ...data, member })))
      for (const group of Map.groupBy(gaps, ({ what, setting }) => `${what} ${setting}`).values()) {
        const { why, setting, remedy } = group[0]!
        const affectedMembers = group.map(({ member }) => member)
        yield {
          severity: 'info',
          message: `${unreportedText(group[0]!, affectedMembers, members.length)}: ${why}`,
          evidence: { members: idsOf(affectedMembers) },
          remedy: remedy ?? `${settingAdvice(setting)} to collect this data.`,
        }
      }
    },
  }),
]
