/*
 * Adds the files that carry JVM flags to the phase of a roll. A member may have a new zoo.cfg, new flags or both. They
 * are installed before one restart, verified after it, and rolled back together.
 */

import type { RollMember } from '../../../change/restart/view.ts'
import type { RollEnv, RollPhase } from '../work.ts'
import { installFlags } from './install.ts'
import type { FlagDraft } from './saved.ts'
import { flagProblem } from './verify.ts'

function actionOn(path: string, { before, after }: FlagDraft): string {
  if (after.files[path] === null) return 'removes'
  return before.files[path] === null ? 'creates' : 'edits'
}

/** Extends the phase that installs zoo.cfg. `undo` is the command that restores the saved files, and `backup` their place. */
export function withFlags(
  configPhase: RollPhase,
  drafts: readonly FlagDraft[],
  { undo, backup }: { readonly undo: string; readonly backup: string },
  env: RollEnv,
): RollPhase {
  const draftOf = (member: RollMember) => drafts.find(({ id }) => id === member.id)
  const pathsOf = (member: RollMember) => Object.keys(draftOf(member)?.after.files ?? {})
  const keepsConfig = (member: RollMember): boolean => configPhase.isDone!(member)
  // The members whose flag files may have been written, even partly, and must be restored in a rollback.
  const begunIds = new Set<number>()
  return {
    ...configPhase,
    detail(member) {
      const changes = pathsOf(member).map((path) => `${actionOn(path, draftOf(member)!)} ${path}`)
      if (!keepsConfig(member)) changes.unshift(configPhase.detail!(member))
      return changes.join(', ') || 'the files have the flags'
    },
    isDone: (member) => keepsConfig(member) && draftOf(member) === undefined,
    newFiles: (member) => draftOf(member)?.after.files ?? {},
    changedFlags: (member) => Object.keys(draftOf(member)?.after.flags ?? {}),
    newFlags: (member) => draftOf(member)?.after.flags,
    async before(member) {
      const draft = draftOf(member)
      if (draft !== undefined) {
        begunIds.add(member.id)
        // This hook runs before the restart, and installs the draft's new (`after`) version of the files.
        await installFlags(member, draft, 'after', env)
      }
      if (!keepsConfig(member)) await configPhase.before!(member)
    },
    replaced(member) {
      const file = configPhase.replaced!(member)
      if (!begunIds.has(member.id) || pathsOf(member).length === 0) return file
      const paths = file === undefined ? pathsOf(member) : [file.path, ...pathsOf(member)]
      return {
        path: paths.join(' and '),
        backup: `in ${backup}`,
        manual: `To restore the old files, run: ${undo} --member ${member.id}.`,
        async restore() {
          await file?.restore()
          await installFlags(member, draftOf(member)!, 'before', env)
        },
      }
    },
    async after(member) {
      const draft = draftOf(member)
      const problem = keepsConfig(member) ? undefined : await configPhase.after!(member)
      if (problem !== undefined || draft === undefined) return problem
      return flagProblem(member, draft, env)
    },
  }
}
