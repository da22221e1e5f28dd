/*
 * The remedy data.set-aside: empties a member, but first saves its tree on this machine, so that the writes that only
 * this member has can be reviewed and imported later.
 */

import { resolve } from 'node:path'
import { SET_ASIDE } from '../../change/member/join-gates.ts'
import { LOSES_NOTHING, NOTHING_APPLIED, reversibleStep } from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'
import { quoted } from '../../support/shell-words.ts'
import { applicationPaths } from '../data/member-tree.ts'
import type { RepairOptions } from '../data/repair/repair.ts'
import { readCopy } from './copy.ts'
import { finishingFirst, repair } from './jobs.ts'
import { planOnMember } from './phases.ts'
import type { JobChange, MemberJob, MemberRequest, OpenedMember } from './rehearse.ts'
import { exportMemberTree, unusedFile } from './save-writes.ts'

export function planSetAside(userOptions: Partial<RepairOptions>, request: MemberRequest): Promise<JobChange> {
  return planOnMember(setAsideJob(userOptions, request), { ...request, starts: false })
}

/** Creates the job that exports a member's tree to a new file in the current directory, and then empties the member. */
export function setAsideJob(userOptions: Partial<RepairOptions>, request: MemberRequest): MemberJob {
  const exportFile = unusedFile(resolve(`saved-${request.id}`))
  const job = finishingFirst('data repair', { ...userOptions, remedy: SET_ASIDE }, (_, options) =>
    planEmptying(options, exportFile, request),
  )
  return { ...job, beforePut: (member) => exportTree(member, exportFile, request) }
}

/** Plans the repair that empties the member, and shows the export as its first step. */
async function planEmptying(options: RepairOptions, exportFile: string, { id }: MemberRequest): Promise<JobChange> {
  const { plan, ...change } = await repair({ ...options, live: undefined, acceptLoss: true })
  const steps = [
    { n: 0, ...reversibleStep('export', `the tree of server ${id}`, `to ${exportFile}, unless it is empty`) },
    ...plan.steps,
  ]
  const loses = { ...LOSES_NOTHING, uncounted: `writes that only server ${id} has, until you import them` }
  const notes = [`to review those writes afterwards, run: zkops znode import ${quoted(exportFile)} --dry-run`]
  // The export happens in `beforePut`, so there is nothing to apply if the repair itself has no steps.
  const apply = plan.steps.length === 0 ? async () => NOTHING_APPLIED : change.apply
  return { ...change, plan: { ...plan, steps, loses, notes }, findings: [], typed: null, apply }
}

/** Returns the result for the report: the file, or why none was written. */
async function exportTree(member: OpenedMember, exportFile: string, request: MemberRequest): Promise<string> {
  const { id } = request
  const { tree, work } = await readCopy(member, request)
  if (applicationPaths(tree).length === 0) return 'the tree is empty, so no file was written'
  if (!tree.restored?.isIntact) {
    throw new ZkopsError('refused.no-help', `cannot export the tree of server ${id}: its files are damaged`)
  }
  await exportMemberTree(id, member.location, exportFile, work)
  return exportFile
}
