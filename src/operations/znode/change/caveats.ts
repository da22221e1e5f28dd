/* The refusals, findings and notes that follow from what a planner has observed. */

import { tallyWarning, znodeFinding } from '../../../change/znodes/findings.ts'
import { type Conflict, type Tally, tallyText } from '../../../change/znodes/model.ts'
import type { Target } from '../../../ensemble/inventory/target.ts'
import { flagsWithoutChroot } from '../../../ensemble/session.ts'
import { LOSES_NOTHING, type Loss, type Refusal, refusal } from '../../../support/change.ts'
import type { Finding } from '../../../support/finding.ts'
import { quoted } from '../../../support/shell-words.ts'
import type { PlanContext } from './plan-context.ts'

/** A note that does not apply is false, or undefined if its condition is a flag that was not passed. */
export type Notes = readonly (string | false | undefined)[]

export function conflictText({ count, first: [first] }: Tally<Conflict>): string {
  return `${first!.path}: ${first!.reason}${count > 1 ? ` (and ${count - 1} more)` : ''}`
}

function chrootRefusal(target: Target, parent: string): Refusal {
  const unrooted = flagsWithoutChroot(target)
  const advice =
    unrooted === target.flags
      ? 'Create it over a connection without the chroot'
      : `To create it, run: zkops znode create ${quoted(parent)} --parents${unrooted}`
  return refusal('conflict', `the parent ${parent} of the chroot ${target.chroot} does not exist. ${advice}`)
}

export function observedRefusal({
  observed,
  accept,
  packetBytes,
  connection,
  access,
}: PlanContext): Refusal | undefined {
  const { unreadable, denied, tooLarge, masked, unsupported, missingAboveChroot: above } = observed
  const caller = access.names.length === 0 ? '' : `This session is ${access.names.join(' and ')}. `
  const login = `${caller}Log in with that permission: pass --auth-user for a digest entry, --jaas for sasl, or --tls-cert for x509`

  if (above !== undefined) return chrootRefusal(connection.target, above)
  if (unreadable.count > 0) {
    return refusal('permission', `cannot save ${tallyText(unreadable)} for the undo: no READ permission. ${login}`)
  }
  if (denied.count > 0) return refusal('permission', `cannot write ${conflictText(denied)}. ${login}`)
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
  const uncounted = `the masked digest entries in the ACL of ${tallyText(masked)}`
  return { ...LOSES_NOTHING, znodes: ephemerals.first, ...(masked.count > 0 && { uncounted }) }
}

export function observedFindings({ observed, hasTrailingSlash, data: { path } }: PlanContext): Finding[] {
  const { ephemerals, skippedEphemerals, masked, notEmpty } = observed
  const deleted = `this deletes ${tallyText(ephemerals, 'ephemeral znode')}, which an undo will not recreate. With znode rm, --kind persistent keeps them`
  const skipped = `${tallyText(skippedEphemerals, 'ephemeral znode')} will not be recreated`
  const lost = `the masked digest entries in the ACL of ${tallyText(masked)} cannot be restored`
  const kept = `${tallyText(notEmpty)} will not be deleted, because children remain. Children that match are still deleted`
  const slash = `the path "${path}/" ends with a slash, so the change applies to all of ${path}`
  return [
    ...(hasTrailingSlash ? [znodeFinding('znode.empty-argument', 'warning', slash, { path })] : []),
    ...tallyWarning('znode.ephemeral', ephemerals, deleted),
    ...tallyWarning('znode.ephemeral', skippedEphemerals, skipped),
    ...tallyWarning('znode.masked-acl', masked, lost),
    ...tallyWarning('znode.kept', notEmpty, kept),
  ]
}

export function observedNotes({ observed, edits: { phases }, access, resumed, kind, rate }: PlanContext): Notes {
  const { provisional, parents, unsupported } = observed
  const entry = access.ownEntry.scheme === 'world' ? 'world:anyone:cdrwa' : 'the caller'
  const parentContent = kind === 'znode restore' ? '' : ', with empty data and an open ACL'
  const recreates = phases.create.count > 0 && kind !== 'znode create' && kind !== 'znode cp'
  const overwrites = phases.set.count + phases.grant.count + phases.restrict.count > provisional.count
  const lost = 'zxids, times or versions'
  const types = 'Servers do not report which znodes are containers or have a TTL'
  return [
    ...observed.accessChanges.notes(),
    // The plan of a single create shows the whole ACL.
    ...(kind === 'znode create' ? [] : observed.newAccess.notes()),
    resumed !== undefined && `This continues the unfinished change ${resumed.id}. One undo covers all its runs.`,
    parents.count > 0 && `This also creates ${tallyText(parents, 'missing parent')}${parentContent}.`,
    provisional.count > 0 &&
      `Until the last step, the ACL of ${tallyText(provisional)} has an additional entry for ${entry}, so that its content can be written.`,
    unsupported.count > 0 &&
      `The type of ${tallyText(unsupported)} is lost: the server can only create persistent znodes.`,
    recreates && `The client API cannot restore ${lost}: created znodes get new ones.`,
    phases.create.count > 0 && kind === 'znode undo' && `${types}, so all are recreated as persistent.`,
    phases.delete.count > 0 && `An undo restores values, ACLs and sequence counters, but not ${lost}.`,
    phases.delete.count > 0 && `${types}, so an undo recreates them as persistent.`,
    overwrites && 'An undo writes the old content again. It cannot restore versions, zxids or times.',
    rate !== undefined && `Writes are limited to ${rate} per second.`,
  ]
}
