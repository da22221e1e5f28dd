/*
 * Rewrites the commands of a finding so that they work from this machine. They appear in the text of its remedy and in
 * its inquiry, the read-only command that examines it further. Both were written for the member's own host.
 */

import { type Draft, explanationOf, type Inquiry } from './draft.ts'
import { commandOn, type Evidence, isPod, PURGE_FLAGS } from './recovery/evidence.ts'

/** A command in the text of a remedy. Captures "data repair" and its --remedy flag, or else another command. */
const FILE_COMMAND = /zkops (?:(data repair)( --remedy [\w.-]*\w)?|(data (?:seed|init|purge)|epoch repair))(?! --)/g

/** Completes the commands of a finding for this machine. */
export function withLocalCommands(finding: Draft, evidence: Evidence): Draft {
  const { inquiry } = finding
  const doctorCommand = localCommand('data doctor', finding, evidence)
  const canReachHost = doctorCommand !== undefined
  const localFinding = canReachHost ? withLocalRemedy(finding, evidence) : finding

  if (inquiry?.host === undefined || inquiry.host.isClient) return localFinding
  // The spread comes last, so that a `next` from the doctor itself is kept.
  if (inquiry.command === 'data doctor' && canReachHost) return { next: doctorCommand, ...localFinding }
  return { ...localFinding, inquiry: localInquiry(inquiry, finding.code, evidence) }
}

/** A finding without a member is about a standalone server, which has the id 0. */
function localCommand(command: string, { member }: Draft, evidence: Evidence, flags = ''): string | undefined {
  return commandOn(Number(member ?? 0), command, evidence, command === 'data purge' ? PURGE_FLAGS : flags)
}

function withLocalRemedy(finding: Draft, evidence: Evidence): Draft {
  const { source, remedy } = finding
  const isFromMember = source === 'log' || source === 'host'
  if (!isFromMember || remedy === undefined) return finding

  const localRemedy = remedy.replace(
    FILE_COMMAND,
    (_, repair, repairFlags, otherCommand) =>
      `"${localCommand(repair ?? otherCommand, finding, evidence, repairFlags)}"`,
  )
  // A command that was already in quotes now has them twice.
  return { ...finding, remedy: localRemedy.replaceAll('""', '"') }
}

/** Replaces a command for the member's host by one that works from this machine, where that is possible. */
function localInquiry(inquiry: Inquiry, code: string, evidence: Evidence): Inquiry {
  const { collected, hosts, bundleFlags, present } = evidence
  const { command, host } = inquiry
  // The health check has just run, so repeating it would show nothing new.
  if (command === 'health check' && present !== undefined) return explanationOf(code)
  const readsFiles = command === 'data doctor' || command === 'snapshot du'
  if (bundleFlags !== undefined && !readsFiles) {
    return { command, args: collected === undefined ? bundleFlags : '' }
  }
  if (command === 'data doctor' && isPod(host!.id, evidence)) return { command: 'help', args: 'repair-a-pod' }
  // The paths in the log of a container do not exist on its host.
  const isContainer = hosts.some(({ id, container }) => id === host!.id && container)
  return isContainer ? explanationOf(code) : inquiry
}
