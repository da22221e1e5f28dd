/* The refusals, findings and notes that follow from what a planner has observed. */

import { hiddenAclRefusal } from '../../../change/znodes/default-acl.ts'
import { denialRefusal, loginAdvice } from '../../../change/znodes/denial.ts'
import { tallyWarning, znodeFinding } from '../../../change/znodes/findings.ts'
import type { Conflict } from '../../../change/znodes/model.ts'
import { type Tally, tallyText } from '../../../change/znodes/tally.ts'
import { selectingFlags } from '../../../config/inventory/target.ts'
import type { Target } from '../../../ensemble/inventory/target.ts'
import { flagsWithoutChroot } from '../../../ensemble/session.ts'
import { LOSES_NOTHING, type Loss, type Refusal, refusal } from '../../../support/change.ts'
import type { Finding } from '../../../support/finding.ts'
import { UNDO_LIMITS } from '../../../support/plan-phrases.ts'
import { quoted } from '../../../support/shell-words.ts'
import type { PlanContext } from './plan-context.ts'

/** A note that does not apply is false, or undefined if its condition is a flag that was not passed. */
export type Notes = readonly (string | false | undefined)[]

export function conflictText({ count, first: [first] }: Tally<Conflict>): string {
  return `${first!.path}: ${first!.reason}${count > 1 ? ` (and ${count - 1} more)` : ''}`
}

function chrootRefusal(target: Target, parent: string): Refusal {
  const unrootedFlags = flagsWithoutChroot(target)
  // A command can be suggested only if the chroot can be removed from the flags.
  const keepsChroot = unrootedFlags === selectingFlags(target)
  const advice = keepsChroot
    ? 'Create it over a connection without the chroot'
    : `To create it, run: zkops znode create ${quoted(parent)} --parents${unrootedFlags}`
  return refusal('conflict', `the parent ${parent} of the chroot ${target.chroot} does not exist. ${advice}`)
}

export function observedDenial({ observed: { unreadable, denied }, access }: PlanContext): Refusal | undefined {
  if (unreadable.count === 0) return denied.count === 0 ? undefined : denialRefusal(conflictText(denied), access)
  const why = `cannot save ${tallyText(unreadable)} for the undo: no READ permission. ${loginAdvice(access)}`
  return refusal('permission', why)
}

/** The first other reason to refuse the plan. Those that --accept cannot override come first. */
export function observedRefusal({ observed, accept, packetBytes, connection }: PlanContext): Refusal | undefined {
  const { tooLarge, masked, unsupported, hiddenAcl, opened, missingAboveChroot: chrootParent } = observed
  if (chrootParent !== undefined) return chrootRefusal(connection.target, chrootParent)
  if (hiddenAcl !== undefined) return hiddenAclRefusal(hiddenAcl.path, hiddenAcl.ancestor)
  if (opened.count > 0) {
    const why = `without a login, ${tallyText(opened)} would be open to every client until the last step sets the ACL. Log in as any user: pass --auth-user, --jaas or --tls-cert`
    return refusal('permission', why)
  }
  if (tooLarge.count > 0 && !accept.includes('value-too-large')) {
    const why = `the request for ${tallyText(tooLarge)} would exceed ${packetBytes} bytes. If the servers have a higher jute.maxbuffer, pass --jute-maxbuffer`
    return refusal('value-too-large', why)
  }
  if (masked.count > 0 && !accept.includes('masked-acl')) {
    const why = `the digest hashes in the ACL of ${tallyText(masked)} are masked and cannot be restored. Read the znodes as a user with ADMIN permission, or pass --accept masked-acl to lose those entries`
    return refusal('masked-acl', why)
  }
  if (unsupported.count > 0 && !accept.includes('znode-type')) {
    const why = `the server cannot create ${tallyText(unsupported)} as a container or with a TTL, which needs Apache ZooKeeper 3.5 or later and, for a TTL, extendedTypesEnabled=true. Pass --accept znode-type to create persistent znodes`
    return refusal('znode-type', why)
  }
  return undefined
}

/** What an undo cannot bring back. It has every overwritten value, because unreadable znodes are refused. */
export function observedLoss({ observed }: PlanContext): Loss {
  const { ephemerals, masked } = observed
  const loss = { ...LOSES_NOTHING, znodes: ephemerals.first }
  if (masked.count === 0) return loss
  return { ...loss, uncounted: `the masked digest entries in the ACL of ${tallyText(masked)}` }
}

export function observedFindings({ observed, hasTrailingSlash, data: { path } }: PlanContext): Finding[] {
  const { ephemerals, skippedEphemerals, masked, notEmpty } = observed
  const deletedMessage = `this deletes ${tallyText(ephemerals, 'ephemeral znode')}, which an undo will not recreate. With znode rm, --kind persistent keeps them`
  const skippedMessage = `${tallyText(skippedEphemerals, 'ephemeral znode')} will not be recreated`
  const maskedMessage = `the masked digest entries in the ACL of ${tallyText(masked)} cannot be restored`
  const keptMessage = `${tallyText(notEmpty)} will not be deleted, because children remain. Children that match are still deleted`
  const slashMessage = `the path "${path}/" ends with a slash, so the change applies to all of ${path}`
  return [
    ...(hasTrailingSlash ? [znodeFinding('znode.empty-argument', 'warning', slashMessage, { path })] : []),
    ...tallyWarning('znode.ephemeral', ephemerals, deletedMessage),
    ...tallyWarning('znode.ephemeral', skippedEphemerals, skippedMessage),
    ...tallyWarning('znode.masked-acl', masked, maskedMessage),
    ...tallyWarning('znode.kept', notEmpty, keptMessage),
  ]
}

export function observedNotes(planning: PlanContext): Notes {
  const { observed, resumed, kind, rate } = planning
  const notes = observed.accessChanges.notes()
  // The plan of a single create shows an ACL that was passed, so it needs only the comparison with the ancestor.
  notes.push(...observed.newAccess.notes(kind === 'znode create' ? 'exceeding' : 'all'))
  if (resumed !== undefined) {
    notes.push(`This continues the unfinished change ${resumed.id}. One undo covers all its runs.`)
  }
  notes.push(...creationNotes(planning), ...lostMetadataNotes(planning))
  if (rate !== undefined) notes.push(`Writes are limited to ${rate} per second.`)
  return notes
}

export const inheritedNote = (znodes: string): string => `The ACL of a protected ancestor is copied to ${znodes}.`

function creationNotes({ observed, kind }: PlanContext): string[] {
  const { provisional, parents, inherited, unsupported } = observed
  const notes: string[] = []
  if (parents.count > 0) {
    const parentContent = kind === 'znode restore' ? '' : ', with empty data'
    notes.push(`This also creates ${tallyText(parents, 'missing parent')}${parentContent}.`)
  }
  if (inherited.count > 0) notes.push(inheritedNote(tallyText(inherited, 'new znode')))
  if (provisional.count > 0) {
    notes.push(
      `Until the last step, the ACL of ${tallyText(provisional)} has an additional entry for the caller, so that its content can be written.`,
    )
  }
  if (unsupported.count > 0) {
    notes.push(`The type of ${tallyText(unsupported)} is lost: the server can only create persistent znodes.`)
  }
  return notes
}

const LOST_FIELDS = 'zxids, times or versions'
const TYPES_UNREPORTED = 'Servers do not report which znodes are containers or have a TTL'

function lostMetadataNotes({ observed, edits: { phases }, kind }: PlanContext): string[] {
  const notes: string[] = []
  const createsNewZnodes = kind === 'znode create' || kind === 'znode cp'
  const recreates = phases.create.count > 0 && !createsNewZnodes
  if (recreates) notes.push(`The client API cannot restore ${LOST_FIELDS}: created znodes get new ones.`)
  if (recreates && kind === 'znode undo') notes.push(`${TYPES_UNREPORTED}, so all are recreated as persistent.`)
  if (phases.delete.count > 0) notes.push(UNDO_LIMITS.deleted, UNDO_LIMITS.types)

  // The write that replaces a provisional ACL overwrites nothing that existed before.
  const overwrites = phases.set.count + phases.grant.count + phases.restrict.count > observed.provisional.count
  if (overwrites) notes.push(UNDO_LIMITS.overwritten)
  return notes
}
