/* Refuses to reboot a host whose server would not start again. */

import { actionMember } from '../../../change/restart/view.ts'
import { startsAtBoot } from '../../../ensemble/preflight/host-risks.ts'
import { type Refusal, refusal } from '../../../support/change.ts'
import type { Surveys } from '../members/member-facts.ts'
import type { RollEnv } from '../work.ts'

const BOOT = 'boot'
/** These words as a command of their own, and not as a part of a name such as zk-shutdown.sh. */
const REBOOT_COMMAND = /(?<![\w.-])(reboot|shutdown)(?![\w./-])/

/** `ids` are the members that the roll restarts. */
export function rebootRefusal(ids: readonly number[], surveys: Surveys, roll: RollEnv): Refusal | null {
  if (roll.accept.includes(BOOT)) return null
  for (const member of roll.members.filter(({ id }) => ids.includes(id))) {
    const { commands } = roll.actions.executor(actionMember(member), 'restart')
    const survey = surveys.get(member.id)
    if (survey === undefined || !commands.some(({ command }) => REBOOT_COMMAND.test(command))) continue
    const verdict = startsAtBoot(survey)
    if (verdict.answer !== 'no') continue
    const problem = `the command reboots the host of ${member.name}, but ${verdict.problem}`
    const override = `If something else starts the server, pass --accept ${BOOT}`
    return refusal(BOOT, `${problem}. ${override}. ${verdict.remedy.replace(/\.$/, '')}`, { server: member.id })
  }
  return null
}
