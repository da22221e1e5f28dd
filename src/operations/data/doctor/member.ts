/* Prepares the doctor for a member whose files are read through its `exec`. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { targetFlags } from '../../../config/inventory/target.ts'
import { DEFAULT_JUTE_MAXBUFFER } from '../../../formats/txnlog/scan.ts'
import { type MemberOptions, openMember } from '../../../input/open.ts'
import { isKind } from '../../../support/errors.ts'
import { warn } from '../../../support/warn.ts'

/** Returns undefined without --member. The paths are explicit, so that printed commands select the same files. */
export async function copyToExamine(request: MemberOptions, directory: string | undefined) {
  const options = { ...request, juteMaxbuffer: DEFAULT_JUTE_MAXBUFFER, mayBeMissing: true }
  const member = await openMember(options, [directory])
  if (member === undefined) return undefined
  const { directory: dir, layout, remote } = member
  const undo = join(dir, 'zkops-undo')
  if (existsSync(undo)) warn(`${undo} is not read. If a repair was interrupted, run the doctor on the member.`)
  const logDir = layout.logs === layout.snapshots ? undefined : layout.dataLogDir.value
  return { dir, config: layout.config.value ?? undefined, logDir, layout, remote }
}

/** Like `copyToExamine`, but first queries the member, so that the doctor can compare it with its files. */
export async function memberToExamine(request: MemberOptions, directory: string | undefined) {
  if (request.member === undefined) return undefined
  const { ids, ...names } = request.member
  const id = ids![0]!
  const { evidenceOf, queryMember } = await import('../../../ensemble/stop/observe.ts')
  // Opening the files reports a wrong selection, and needs no credentials.
  const queried = await queryMember(names, id, request.signal).catch((error) => {
    if (!isKind(error, 'usage') && !isKind(error, 'input')) throw error
  })
  const copy = (await copyToExamine(request, directory))!
  const evidence = evidenceOf(id, queried ?? null, copy.remote.survey)
  return { ...copy, running: { evidence, flags: `${targetFlags(names)} --member ${id}` } }
}
