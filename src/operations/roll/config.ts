/*
 * `roll config`: brings new settings into effect, one member at a time.
 *
 * 1. Each member's zoo.cfg is read and its replacement is built from one shared file, a directory with one file per
 *    member, or individual key changes.
 *    JVM flags are planned in the same way, for the files that the member's launcher reads (jvm/).
 * 2. Unsafe changes are refused: a membership change, quorum TLS in one step, or a file that the server would reject.
 * 3. Both versions are saved, the new files for a resume and the old ones for the undo.
 * 4. For each member, the file is installed, the member restarted, and its reported settings compared with the file.
 */

import type { RollMember } from '../../change/restart/view.ts'
import { DYNAMIC_FILE, keysOf, membershipText, withCurrentMembership } from '../../config/file-membership.ts'
import type { Finding } from '../../support/finding.ts'
import { quoted } from '../../support/shell-words.ts'
import { type ConfigDiff, diffOf } from './config-diff.ts'
import { enablesReconfig, membershipChangeRefusal, unsafeChangeRefusal } from './config-refusals.ts'
import type { ConfigBuilder, ConfigRequest } from './config-request.ts'
import { changedKeys, checksOf, draftPhase, type MemberDraft, memberOf, settingMismatches } from './draft.ts'
import { rollFinding } from './findings.ts'
import { readMemberFile } from './host-access.ts'
import { planFlagChange, withFlags } from './jvm/change.ts'
import { flagDiffs } from './jvm/diff.ts'
import type { PlannedFlags } from './jvm/draft.ts'
import { type FlagDraft, readFlagDrafts, saveFlagDrafts } from './jvm/saved.ts'
import { flagChecks } from './jvm/verify.ts'
import { findPendingDrafts, readSavedDrafts, savedFilesDirectory, saveFiles } from './kept-files.ts'
import { acceptFlags, lintDrafts } from './lint-drafts.ts'
import { configOf, readConfig } from './member-config.ts'
import { releaseFor } from './member-facts.ts'
import { checkReplaceable } from './replaceable.ts'
import type { KindData, RollEnv, RollKind, RollKindOf } from './work.ts'

interface ConfigKindOptions extends Pick<RollKind, 'removesClientPort'> {
  /** Only the plan is wanted, so a file that the platform regenerates is a warning instead of a refusal. */
  readonly isPreview?: boolean
  /** Allows new `server.N` entries, which turn a standalone server into an ensemble of one. */
  readonly membership?: boolean
  /** Restarts a member even if its file does not change. */
  readonly force?: (member: RollMember) => boolean
}

/** `onDiffs` receives the diffs for display. */
export function configKind(
  { config: buildConfig, flags: requestFor = () => undefined }: ConfigRequest,
  onDiffs: (diffs: readonly ConfigDiff[]) => void,
  options: ConfigKindOptions = {},
): RollKindOf<'roll config'> {
  return async (env) => {
    const pendingDrafts = await findPendingDrafts(env)
    const drafts = await Promise.all(
      env.members.map((member) => draftOf(member, buildConfig, pendingDrafts, env, options)),
    )
    const changedDrafts = drafts.filter((draft) => draft !== undefined)
    const jvm = await planFlagChange(requestFor, env)
    const flagDrafts = jvm.planned.map(({ draft }) => draft)
    const configDiffs = changedDrafts.map((draft) => diffOf(draft, releaseFor(memberOf(draft, env), env)))
    onDiffs([...configDiffs, ...jvm.planned.flatMap(flagDiffs)])
    const savedDirectory = savedFilesDirectory(changedDrafts, flagDrafts)

    // Each stage runs only if the one before has passed: the kind of change, the lint, and the access to the files.
    const membershipRefusal = options.membership === true ? null : membershipChangeRefusal(changedDrafts)
    const changeRefusal = membershipRefusal ?? unsafeChangeRefusal(changedDrafts, env) ?? jvm.refused
    const draftsToLint = changeRefusal === null ? await withJvmFlags(changedDrafts, jvm.planned, env) : []
    const lint = await lintDrafts(draftsToLint, env)
    const contentRefusal = changeRefusal ?? lint.refused
    const replaceable =
      contentRefusal === null ? await checkReplaceable(changedDrafts, env, options.isPreview) : undefined

    // The undo brings back the faults that this change fixes, so its command has to accept them.
    const risksOfUndo = new Set([...lint.fixed, ...env.accept.filter((code) => code === 'config.rejected')])
    const flagFiles = flagDrafts.flatMap(({ id, after }) => Object.keys(after.files).map((file) => ({ id, file })))
    const noEffectFindings = flagDrafts.length === 0 ? unreadKeyFindings(changedDrafts, lint.findings) : []
    return {
      ...draftKind(changedDrafts, flagDrafts, savedDirectory, env),
      base: { files: [...changedDrafts.map(({ id, file }) => ({ id, file })), ...flagFiles] },
      removesClientPort: options.removesClientPort,
      refused: contentRefusal ?? replaceable!.refused,
      undo: undoOf(savedDirectory, env) + acceptFlags([...risksOfUndo]),
      findings: [
        ...noEffectFindings,
        ...lint.findings,
        ...jvm.findings,
        ...(replaceable?.findings ?? []),
        ...rewriteFindings(changedDrafts),
      ],
      // The members that may be down when the roll begins, because it may be what repairs them.
      repairs: [
        ...changedDrafts.filter(({ pending }) => pending !== undefined).map(({ id }) => id),
        // New flags may be what a member needs to start, so their refusal precedes the advice to start it.
        ...(jvm.refused === null ? flagDrafts : env.members).map(({ id }) => id),
      ],
      async begin() {
        await saveFiles(savedDirectory, changedDrafts)
        await saveFlagDrafts(savedDirectory, flagDrafts)
      },
    }
  }
}

/** Rebuilds the roll from its journal and the saved files. */
export function resumedConfig({ folder }: KindData['roll config']): RollKindOf<'roll config'> {
  return async (env) => draftKind(await readSavedDrafts(folder, env), readFlagDrafts(folder), folder, env)
}

const undoOf = (folder: string, { flags }: RollEnv): string => `zkops roll config ${quoted(`${folder}/old`)}${flags}`

function draftKind(
  drafts: readonly MemberDraft[],
  flagDrafts: readonly FlagDraft[],
  folder: string,
  env: RollEnv,
): RollKind<'roll config'> {
  const saved = { undo: undoOf(folder, env), backup: `${folder}/old` }
  return {
    kind: 'roll config',
    phases: [withFlags(draftPhase(drafts, folder, env), flagDrafts, saved, env)],
    data: { folder },
    checks: async (members) => [...checksOf(members, drafts), ...(await flagChecks(members, flagDrafts, env))],
  }
}

/** A flag can be a setting too, so a zoo.cfg is linted with the new flags even if the file stays. */
async function withJvmFlags(
  drafts: readonly MemberDraft[],
  planned: readonly PlannedFlags[],
  env: RollEnv,
): Promise<readonly MemberDraft[]> {
  const launcherPlans = planned.filter(({ next }) => next !== undefined)
  const draftsWithFlags = launcherPlans.map(async ({ member, next }): Promise<MemberDraft> => {
    const jvmFlags = { before: next!.launcher.command.flags, after: next!.flags }
    const draft = drafts.find(({ id }) => id === member.id)
    if (draft !== undefined) return { ...draft, jvmFlags }
    const bytes = await readConfig(member, env)
    return { id: member.id, file: (await configOf(member, env)).file, before: bytes, after: bytes, jvmFlags }
  })
  const otherDrafts = drafts.filter(({ id }) => !launcherPlans.some(({ member }) => member.id === id))
  return [...otherDrafts, ...(await Promise.all(draftsWithFlags))]
}

/** Warns if the lint findings that the change adds show that no server reads any changed key. */
function unreadKeyFindings(drafts: readonly MemberDraft[], lintFindings: readonly Finding[]): readonly Finding[] {
  const keys = [...new Set(drafts.flatMap(changedKeys))]
  const isUnread = (name: string): boolean =>
    lintFindings.some(({ code, key }) => code === 'config.unknown-key' && key === name)
  if (keys.length === 0 || !keys.every(isUnread)) return []
  const message = `THIS ROLL HAS NO EFFECT, but restarts the members: its only change is ${keys.join(' and ')}, which no server reads from zoo.cfg`
  return [rollFinding('roll.no-effect', 'warning', message)]
}

function rewriteFindings(drafts: readonly MemberDraft[]): readonly Finding[] {
  const rewritten = drafts.some(({ after }) => enablesReconfig(after) && !keysOf(after).has(DYNAMIC_FILE))
  const message =
    'with reconfigEnabled=true the servers rewrite zoo.cfg: they drop comments, reorder keys and move the server.N entries to zoo.cfg.dynamic.VERSION'
  return rewritten ? [rollFinding('roll.config-rewritten', 'info', message)] : []
}

/**
 * The member's zoo.cfg before and after the roll, or undefined if it needs no restart for that file. `pendingDrafts`
 * are files that an earlier roll has installed, but that are not in effect yet. Such a draft keeps its `before`, so
 * that the undo returns to the file that last worked.
 */
async function draftOf(
  member: RollMember,
  buildConfig: ConfigBuilder,
  pendingDrafts: readonly MemberDraft[],
  env: RollEnv,
  { force }: ConfigKindOptions,
): Promise<MemberDraft | undefined> {
  const { file } = await configOf(member, env)
  const onDisk = await readConfig(member, env)
  const newContent = buildConfig(member, onDisk)
  if (newContent === undefined) return undefined
  const after = (await repeatsDynamicFile(member, newContent, onDisk, env))
    ? withCurrentMembership(newContent, onDisk)
    : newContent
  const pendingDraft = pendingDrafts.find(({ id, after: installed }) => id === member.id && onDisk.equals(installed))
  if (pendingDraft !== undefined) return { ...pendingDraft, after, pending: onDisk }

  const isInEffect = onDisk.equals(after) && settingMismatches(member, file, after).length === 0
  if (isInEffect && force?.(member) !== true) return undefined
  return { id: member.id, file, before: onDisk, after }
}

/** Whether `newContent` lists the same members as the dynamic file, as a copy from before the server's rewrite does. */
async function repeatsDynamicFile(
  member: RollMember,
  newContent: Uint8Array,
  current: Uint8Array,
  env: RollEnv,
): Promise<boolean> {
  const dynamicFile = keysOf(current).get(DYNAMIC_FILE)
  const newMembership = membershipText(newContent)
  if (dynamicFile === undefined || newMembership === undefined) return false
  return newMembership === membershipText(await readMemberFile(member, dynamicFile, env))
}
