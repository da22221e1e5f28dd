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
import { journalsOf } from '../../../change/ensemble/find.ts'
import { filterByKind } from '../../../change/ensemble/journal.ts'
import { hasRestarted, type Trace, traceOf } from '../../../change/restart/trace.ts'
import { ensembleName } from '../../../ensemble/identity.ts'
import { putOwnFile } from '../../../io/replace-file.ts'
import { throwFileError } from '../../../support/errors.ts'
import { LIMITS, readBounded } from '../../../support/limits.ts'
import { stateDirectory } from '../../../support/state-directory.ts'
import type { FlagDraft } from '../jvm/saved.ts'
import type { RollEnv, RollJournal } from '../work.ts'
import type { MemberDraft } from './draft.ts'
import { configOf } from './member-config.ts'

export function savedFilesDirectory(drafts: readonly MemberDraft[], flagDrafts: readonly FlagDraft[] = []): string {
  const hash = createHash('sha256')
  for (const { id, before, after } of drafts) {
    hash.update(`${id} ${before.length} ${after.length}\n`).update(before).update(after)
  }
  for (const draft of flagDrafts) hash.update(JSON.stringify(draft))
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
  const read = (kind: string, id: number) =>
    readBounded(join(directory, kind, String(id), 'zoo.cfg'), LIMITS.configuration)
  return Promise.all(
    env.members
      .filter(({ id }) => ids.includes(id))
      .map(async (member) => {
        const before = read('old', member.id)
        const after = read('new', member.id)
        return { id: member.id, file: (await configOf(member, env)).file, before, after }
      }),
  )
}

interface IncompleteStep {
  /** The directory with that roll's saved files. */
  readonly directory: string
  readonly trace: Trace
}

/**
 * Finds files that are installed but not in effect, because a roll stopped before it restarted the member. Servers
 * report few of their settings, so the roll journals are used. A file is pending if both conditions hold:
 * 1. The member's last step installed a file and did not complete.
 * 2. The member is not known to have restarted since.
 * Returns the drafts of the pending files. `before` is the file that the member is running with.
 */
export async function findPendingDrafts(env: RollEnv): Promise<readonly MemberDraft[]> {
  const journals = filterByKind<RollJournal>('roll', await journalsOf(ensembleName(env.found.target)))
  const incompleteSteps = incompleteStepsIn(journals)
  const draftsByMember = env.members.map(async (member) => {
    const lastStep = incompleteSteps.get(member.id)
    if (lastStep === undefined) return []
    const wasSeenDown = false
    if (hasRestarted(lastStep.trace, await traceOf(member), member, wasSeenDown) === true) return []
    // Without the saved files, the pending settings are unknown.
    return readSavedDrafts(lastStep.directory, { ...env, members: [member] }).catch(() => [])
  })
  return (await Promise.all(draftsByMember)).flat()
}

/** The last step of each member, by id, if it installed a file and did not complete. */
function incompleteStepsIn(journals: readonly RollJournal[]): ReadonlyMap<number, IncompleteStep> {
  const incompleteSteps = new Map<number, IncompleteStep>()
  for (const { data, entries } of journals) {
    const { steps, kind: kindData } = data
    for (const entry of entries) {
      if (entry.event !== 'begin' && entry.event !== 'done') continue
      const { id } = steps[entry.step - 1]!
      if (entry.event === 'done') {
        incompleteSteps.delete(id)
      } else if (kindData != null && 'folder' in kindData) {
        incompleteSteps.set(id, { directory: kindData.folder, trace: entry.evidence!.trace as Trace })
      }
    }
  }
  return incompleteSteps
}
