/* Prepares the doctor for a member whose files are read through its `exec`. */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { UNDO_DIRECTORY } from '../../../change/files/undo-bundle.ts'
import { DEFAULT_JUTE_MAXBUFFER } from '../../../formats/txnlog/scan.ts'
import { openMember } from '../../../input/common-steps.ts'
import type { MemberLocation } from '../../../input/member/open.ts'
import type { MemberOptions } from '../../../input/open.ts'
import { NEEDS_ROOT } from '../../../support/advice.ts'
import { ignoreKinds } from '../../../support/errors.ts'
import { warn } from '../../../support/warn.ts'

/** Returns undefined without --member. */
export async function copyToExamine(request: MemberOptions, directory: string | undefined) {
  const options = { ...request, juteMaxbuffer: DEFAULT_JUTE_MAXBUFFER, mayBeMissing: true }
  const member = await openMember(options, [directory])
  if (member === undefined) return undefined
  const undoDirectory = join(member.directory, UNDO_DIRECTORY)
  if (existsSync(undoDirectory)) {
    const { completeCopy } = await import('../../../input/member/bundles.ts')
    const { files } = await completeCopy(member, request.signal)
    if (files.manifests.size === 0 && files.denied.some((path) => undoDirectory.endsWith(path))) {
      warn(`cannot read ${undoDirectory}, so an interrupted repair is not detected. ${NEEDS_ROOT}`)
    }
  }
  return copyOptions(member)
}

/** The paths are explicit, so that printed commands select the same files. */
export function copyOptions({ directory: dir, layout, remote }: MemberLocation) {
  const logDir = layout.logs === layout.snapshots ? undefined : layout.dataLogDir.value
  return { dir, config: layout.config.value ?? undefined, logDir, layout, remote }
}

/** Like `copyToExamine`, but first queries the member, so that the doctor can compare it with its files. */
export async function memberToExamine(request: MemberOptions, directory: string | undefined) {
  if (request.member === undefined) return undefined
  const { ids, target } = request.member
  const id = ids![0]!
  const { evidenceOf, queryMember } = await import('../../../ensemble/stop/observe.ts')
  // Opening the files reports a wrong selection, and needs no credentials.
  const reply = await target
    .live()
    .then((live) => queryMember(live, id, request.signal))
    .catch(ignoreKinds('usage', 'input'))
  const copy = (await copyToExamine(request, directory))!
  const evidence = evidenceOf(id, reply ?? null, copy.remote.survey)
  return { ...copy, running: { evidence, flags: ` --member ${id}` } }
}
