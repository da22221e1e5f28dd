/*
 * `roll config`: brings new settings into effect, one member at a time.
 *
 * 1. The change is drafted. A draft is the old and the new version of a member's zoo.cfg, or of its JVM flags.
 * 2. Unsafe changes are refused: a membership change, quorum TLS in one step, or a file that the server would reject.
 * 3. Both versions are saved, the new files for a resume and the old ones for the undo.
 * 4. For each member, the files are installed, the member restarted, and its reported settings compared with them.
 */

import type { RollMember } from '../../../change/restart/view.ts'
import { quoted } from '../../../support/shell-words.ts'
import { checksOf, draftPhase, type MemberDraft, memberOf } from '../drafts/draft.ts'
import { readSavedDrafts, savedFilesDirectory, saveFiles } from '../drafts/kept-files.ts'
import { acceptFlags } from '../drafts/lint-drafts.ts'
import { flagDiffs } from '../jvm/diff.ts'
import { withFlags } from '../jvm/phase.ts'
import { type FlagDraft, readFlagDrafts, saveFlagDrafts } from '../jvm/saved.ts'
import { flagChecks } from '../jvm/verify.ts'
import { releaseFor } from '../members/member-facts.ts'
import type { KindData, RollEnv, RollKind, RollKindOf } from '../work.ts'
import { type ConfigDiff, diffOf } from './diff.ts'
import { type DraftedChange, draftChange } from './drafts.ts'
import { type JudgeOptions, judgeChange } from './judge.ts'
import type { ConfigRequest } from './request.ts'

interface ConfigKindOptions extends JudgeOptions, Pick<RollKind, 'removesClientPort'> {
  /** Restarts a member even if its file does not change. */
  readonly force?: (member: RollMember) => boolean
}

/** `onDiffs` receives the diffs for display. */
export function configKind(
  request: ConfigRequest,
  onDiffs: (diffs: readonly ConfigDiff[]) => void,
  options: ConfigKindOptions = {},
): RollKindOf<'roll config'> {
  return async (env) => {
    const change = await draftChange(request, env, options.force)
    const { configDrafts, flagDrafts } = change
    onDiffs(diffsOf(change, env))
    const savedDirectory = savedFilesDirectory(configDrafts, flagDrafts)
    const { refused, findings, undoRisks } = await judgeChange(change, env, options)

    return {
      ...installingRoll(configDrafts, flagDrafts, savedDirectory, env),
      base: { files: changedFiles(change) },
      removesClientPort: options.removesClientPort,
      refused,
      undo: undoCommand(savedDirectory, env) + acceptFlags(undoRisks),
      findings,
      repairs: repairableIds(change, env),
      async begin() {
        await saveFiles(savedDirectory, configDrafts)
        await saveFlagDrafts(savedDirectory, flagDrafts)
      },
    }
  }
}

function diffsOf({ configDrafts, jvm }: DraftedChange, env: RollEnv): readonly ConfigDiff[] {
  const configDiffs = configDrafts.map((draft) => diffOf(draft, releaseFor(memberOf(draft, env), env)))
  return [...configDiffs, ...jvm.planned.flatMap(flagDiffs)]
}

function changedFiles({ configDrafts, flagDrafts }: DraftedChange): { id: number; file: string }[] {
  const configFiles = configDrafts.map(({ id, file }) => ({ id, file }))
  const flagFiles = flagDrafts.flatMap(({ id, after }) => Object.keys(after.files).map((file) => ({ id, file })))
  return [...configFiles, ...flagFiles]
}

/** The members that may be down when the roll begins, because the roll may be what lets them start. */
function repairableIds({ configDrafts, flagDrafts, jvm }: DraftedChange, env: RollEnv): readonly number[] {
  const leftByFailedRoll = configDrafts.filter(({ pending }) => pending !== undefined)
  // If the flags are refused, all members count, so that the user sees that refusal and not the advice to start one.
  const mayNeedNewFlags = jvm.refused === null ? flagDrafts : env.members
  return [...leftByFailedRoll, ...mayNeedNewFlags].map(({ id }) => id)
}

/** Rebuilds the roll from its journal and the saved files. */
export function resumedConfig({ folder }: KindData['roll config']): RollKindOf<'roll config'> {
  return async (env) => installingRoll(await readSavedDrafts(folder, env), readFlagDrafts(folder), folder, env)
}

const undoCommand = (folder: string, { flags }: RollEnv): string =>
  `zkops roll config ${quoted(`${folder}/old`)}${flags}`

/** The part that a new and a resumed roll share: installs the drafts, and verifies that they are in effect. */
function installingRoll(
  drafts: readonly MemberDraft[],
  flagDrafts: readonly FlagDraft[],
  folder: string,
  env: RollEnv,
): RollKind<'roll config'> {
  const saved = { undo: undoCommand(folder, env), backup: `${folder}/old` }
  return {
    kind: 'roll config',
    phases: [withFlags(draftPhase(drafts, folder, env), flagDrafts, saved, env)],
    data: { folder },
    checks: async (members) => [...checksOf(members, drafts), ...(await flagChecks(members, flagDrafts, env))],
  }
}
