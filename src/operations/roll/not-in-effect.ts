/*
 * Finds files that are installed but not in effect, because a roll stopped before it restarted the member. Servers
 * report few of their settings, so the roll journals are used. A file is pending if both conditions hold:
 *
 * 1. The member's last step installed a file and did not complete.
 * 2. The member is not known to have restarted since.
 */

import { journalName, journalsOf } from '../../change/ensemble/find.ts'
import { filterByKind } from '../../change/ensemble/journal.ts'
import { hasRestarted, type Trace, traceOf } from '../../change/restart/trace.ts'
import type { MemberDraft } from './draft.ts'
import { readSavedDrafts } from './kept-files.ts'
import type { RollEnv, RollJournal } from './work.ts'

interface IncompleteStep {
  /** The directory with that roll's saved files. */
  readonly directory: string
  readonly trace: Trace
}

/** Returns the drafts of the pending files. `before` is the file that the member is running with. */
export async function findPendingDrafts(env: RollEnv): Promise<readonly MemberDraft[]> {
  const journals = filterByKind<RollJournal>('roll', await journalsOf(journalName(env.found.target)))
  const incompleteSteps = new Map<number, IncompleteStep>()
  for (const { data, entries } of journals) {
    const { steps, kind: kindData } = data
    for (const entry of entries) {
      if (entry.event !== 'begin' && entry.event !== 'done') continue
      const { id } = steps[entry.step - 1]!
      if (entry.event === 'done') incompleteSteps.delete(id)
      else if (kindData != null && 'folder' in kindData) {
        incompleteSteps.set(id, { directory: kindData.folder, trace: entry.evidence!.trace as Trace })
      }
    }
  }
  const draftsByMember = env.members.map(async (member) => {
    const last = incompleteSteps.get(member.id)
    if (last === undefined || hasRestarted(last.trace, await traceOf(member), member, false) === true) return []
    // Without the saved files, the pending settings are unknown.
    return readSavedDrafts(last.directory, { ...env, members: [member] }).catch(() => [])
  })
  return (await Promise.all(draftsByMember)).flat()
}
