/*
 * The old and new files of a roll, saved in the state directory and readable only by their owner:
 *
 *     zkops/rolls/<16 hex of their content>/old/N/zoo.cfg, new/N/zoo.cfg
 *
 * Both `old` and `new` are valid input directories for `zkops roll config`.
 */

import { createHash } from 'node:crypto'
import { mkdir, readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { putOwnFile } from '../../io/replace-file.ts'
import { throwFileError } from '../../support/attempt.ts'
import { LIMITS } from '../../support/limits.ts'
import { readBounded } from '../../support/read-file.ts'
import { stateDirectory } from '../../support/state-directory.ts'
import type { MemberDraft } from './draft.ts'
import { configOf } from './member-config.ts'
import type { RollEnv } from './work.ts'

export function savedFilesDirectory(drafts: readonly MemberDraft[]): string {
  const hash = createHash('sha256')
  for (const { id, before, after } of drafts) {
    hash.update(`${id} ${before.length} ${after.length}\n`).update(before).update(after)
  }
  return join(stateDirectory('rolls'), hash.digest('hex').slice(0, 16))
}

/** Throws `stopped.output`. */
export async function saveFiles(directory: string, drafts: readonly MemberDraft[]): Promise<void> {
  for (const { id, before, after } of drafts) {
    for (const [kind, bytes] of Object.entries({ old: before, new: after })) {
      const memberDirectory = join(directory, kind, String(id))
      await mkdir(memberDirectory, { recursive: true, mode: 0o700 })
      await putOwnFile(join(memberDirectory, 'zoo.cfg'), bytes, 0o600)
    }
  }
}

/** Reads the saved files of the members that have any. Throws `input.*`. */
export async function readSavedDrafts(directory: string, env: RollEnv): Promise<readonly MemberDraft[]> {
  const ids = (await readdir(join(directory, 'new')).catch(throwFileError(directory))).map(Number)
  const read = async (kind: string, id: number) =>
    readBounded(join(directory, kind, String(id), 'zoo.cfg'), LIMITS.configuration)
  return Promise.all(
    env.members
      .filter(({ id }) => ids.includes(id))
      .map(async (member) => {
        const [before, after] = await Promise.all([read('old', member.id), read('new', member.id)])
        return { id: member.id, file: (await configOf(member, env)).file, before, after }
      }),
  )
}
