/* The files that config convert writes for one member. A draft is the planned content of one file. */

import { basename, dirname, join, relative } from 'node:path'
import { type Draft, draftOf } from '../../change/files/write.ts'
import type { ConvertedMember } from '../../config/convert/convert.ts'
import { isProblem } from '../../config/files/problem.ts'
import { modeForCopies } from '../../config/files/read-by-others.ts'
import { readBytes } from '../../config/files/server-view.ts'
import { type Member, memberId } from '../../config/member.ts'
import type { Converted } from './convert-findings.ts'

/** Null if there is no file, or if it cannot be read. */
export function textOf(file: string | undefined): string | null {
  if (file === undefined) return null
  const bytes = readBytes(file)
  return isProblem(bytes) ? null : bytes.toString()
}

/** A separate output directory gets a complete set of files, so unchanged files are copied. */
export function draftsOf({ member, directory, result }: Converted, output: string | undefined): Draft[] {
  const copiesAll = output !== undefined
  const { zooCfg, dynamic, env } = result
  const mode = modeForCopies(member)
  const drafts: Draft[] = []
  const write = (name: string, content: string | Uint8Array | null): void => {
    if (content === null) return
    const draft = draftOf(join(directory, name), Buffer.from(content as string), mode)
    if (draft !== undefined) drafts.push(draft)
  }

  const keptDynamic = copiesAll && dynamic === null ? unchangedDynamicFile(member, result) : undefined
  write(basename(member.file), zooCfg)
  write('zoo.cfg.dynamic', dynamic)
  if (keptDynamic !== undefined) write(keptDynamic.name, keptDynamic.text)

  const envFiles = member.jvm?.files ?? [join(dirname(member.file), 'java.env')]
  for (const file of envFiles) {
    // The conversion edits only the last file that the launcher reads.
    const convertedText = file === envFiles.at(-1) ? env : null
    if (copiesAll) write(basename(file), convertedText ?? textOf(file))
    else write(relative(directory, file), convertedText)
  }

  const id = memberId(member)
  if (copiesAll && id !== null) write('myid', `${id}\n`)
  return drafts
}

function unchangedDynamicFile(
  { dynamic, settings }: Member,
  { changes }: ConvertedMember,
): { name: string; text: string } | undefined {
  const path = settings.get('dynamicConfigFile')?.value
  const text = dynamic === null ? null : textOf(dynamic.file)
  const isRemoved = changes.some(({ key, after }) => key === 'dynamicConfigFile' && after === null)
  return path === undefined || text === null || isRemoved ? undefined : { name: basename(path), text }
}
