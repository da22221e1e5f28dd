/*
 * Reads each member's files, and drafts what `roll config` would replace them with. A draft holds the content before
 * and after the roll. Nothing is written here.
 */

import type { RollMember } from '../../../change/restart/view.ts'
import { DYNAMIC_FILE, keysOf, membershipText, withCurrentMembership } from '../../../config/file-membership.ts'
import { type MemberDraft, settingMismatches } from '../drafts/draft.ts'
import { findPendingDrafts } from '../drafts/kept-files.ts'
import { configOf, readConfig } from '../drafts/member-config.ts'
import { type FlagChange, planFlagChange } from '../jvm/change.ts'
import type { FlagDraft } from '../jvm/saved.ts'
import { readMemberFile } from '../members/host-access.ts'
import type { RollEnv } from '../work.ts'
import type { ConfigBuilder, ConfigRequest } from './request.ts'

export interface DraftedChange {
  /** One draft for each member that restarts because of its zoo.cfg. */
  readonly configDrafts: readonly MemberDraft[]
  /** The planned JVM flags, with their own refusal and findings. */
  readonly jvm: FlagChange
  /** The drafts of `jvm`. */
  readonly flagDrafts: readonly FlagDraft[]
}

/** `force` selects members that restart even if their new file is already in effect. */
export async function draftChange(
  { config: buildConfig, flags: flagsFor = () => undefined }: ConfigRequest,
  env: RollEnv,
  force: (member: RollMember) => boolean = () => false,
): Promise<DraftedChange> {
  const pendingDrafts = await findPendingDrafts(env)
  const drafts = await Promise.all(env.members.map((member) => draftOf(member, buildConfig, pendingDrafts, env, force)))
  const jvm = await planFlagChange(flagsFor, env)
  return {
    configDrafts: drafts.filter((draft) => draft !== undefined),
    jvm,
    flagDrafts: jvm.planned.map(({ draft }) => draft),
  }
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
  force: (member: RollMember) => boolean,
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
  if (isInEffect && !force(member)) return undefined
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
