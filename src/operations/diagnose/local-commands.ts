/*
 * A log suggests commands for the member's own host. This file chooses those that work from this machine instead.
 * `cli/advice/` adds their target when they are printed.
 */

import type { Member } from '../../serverlog/members.ts'
import { quoted } from '../../support/shell-words.ts'
import { type Draft, explanationOf, type Inquiry } from './draft.ts'
import { commandOn, type Evidence, hasHostAccess, holdFlag, isPod } from './recovery/evidence.ts'

const CHANGE = /zkops (data (?:repair|purge))(?! --member)/g

export function withLocalCommands(finding: Draft, evidence: Evidence): Draft {
  const { inquiry, member, remedy } = finding
  // A finding without a member is about a standalone server, which has the id 0.
  const id = Number(member ?? 0)
  const doctorCommand = commandOn(id, 'data doctor', evidence)
  const canReachHost = doctorCommand !== undefined
  const withHold = (line: string, command: string): string =>
    line + (canReachHost ? holdFlag(id, command, evidence) : '')
  const localFinding = remedy === undefined ? finding : { ...finding, remedy: remedy.replace(CHANGE, withHold) }

  if (inquiry?.host === undefined || inquiry.host.isClient) return localFinding
  // The spread comes last, so that a `next` from the doctor itself is kept.
  if (inquiry.command === 'data doctor' && canReachHost) return { next: doctorCommand, ...localFinding }
  return { ...localFinding, inquiry: localInquiry(inquiry, finding.code, evidence) }
}

/** Replaces a command for the member's host by one that works from this machine, where that is possible. */
function localInquiry(inquiry: Inquiry, code: string, evidence: Evidence): Inquiry {
  const { hosts, savedFlags = '', present } = evidence
  const { command, host } = inquiry
  // The health check has just run, so repeating it would show nothing new.
  if (command === 'health check' && present !== undefined) return explanationOf(code)
  const readsFiles = command === 'data doctor' || command === 'snapshot du'
  if (hasHostAccess(evidence) && !readsFiles) return { command, args: savedFlags }
  if (command === 'data doctor' && isPod(host!.id, evidence)) return { command: 'help', args: 'kubernetes' }
  // The paths in the log of a container do not exist on its host.
  const isContainer = hosts.some(({ id, container }) => id === host!.id && container)
  if (isContainer) return explanationOf(code)
  const foreignMember = evidence.foreign?.find(({ name }) => name === host!.name)
  return foreignMember === undefined ? inquiry : withPlaceholders(inquiry, foreignMember)
}

/** If the command were pasted on this machine, the paths from the log would select another server. */
function withPlaceholders(inquiry: Inquiry, { config, dataDir, dataLogDir }: Member): Inquiry {
  let args = ` ${inquiry.args} `
  for (const [placeholder, path] of Object.entries({ ZOO_CFG: config, DATA_DIR: dataDir, LOG_DIR: dataLogDir })) {
    if (path !== undefined) args = args.replace(` ${quoted(path)} `, ` ${placeholder} `)
  }
  return { ...inquiry, args: args.trim() }
}
