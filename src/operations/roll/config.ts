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

import { resolve } from 'node:path'
import type { RollMember } from '../../change/restart/view.ts'
import {
  DYNAMIC_FILE,
  enables,
  isMembershipKey,
  keysOf,
  membershipText,
  withCurrentMembership,
} from '../../config/file-membership.ts'
import { loadMember } from '../../config/files/load.ts'
import { closingRefusal, type PortChange } from '../../ensemble/client-ports/closing.ts'
import { whileStopped } from '../../support/advice.ts'
import type { Refusal } from '../../support/change.ts'
import type { Finding } from '../../support/finding.ts'
import { quoted } from '../../support/shell-words.ts'
import { type ConfigDiff, diffOf } from './config-diff.ts'
import type { ConfigBuilder, ConfigRequest } from './config-request.ts'
import { changedKeys, checksOf, draftPhase, type MemberDraft, memberOf, refusal, settingMismatches } from './draft.ts'
import { rollFinding } from './findings.ts'
import { planFlagChange, withFlags } from './jvm/change.ts'
import { flagDiffs } from './jvm/diff.ts'
import type { PlannedFlags } from './jvm/draft.ts'
import { flagChecks } from './jvm/install.ts'
import { type FlagDraft, readFlagDrafts, saveFlagDrafts } from './jvm/saved.ts'
import { findPendingDrafts, readSavedDrafts, savedFilesDirectory, saveFiles } from './kept-files.ts'
import { acceptFlags, lintDrafts } from './lint-drafts.ts'
import { configOf, readConfig, readMemberFile } from './member-config.ts'
import { releaseFor } from './preflight.ts'
import { saslSwitchRefusal } from './quorum-sasl.ts'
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
  { config: wanted, flags: requestFor = () => undefined }: ConfigRequest,
  onDiffs: (diffs: readonly ConfigDiff[]) => void,
  options: ConfigKindOptions = {},
): RollKindOf<'roll config'> {
  return async (env) => {
    const pendingDrafts = await findPendingDrafts(env)
    const drafts = await Promise.all(env.members.map((member) => draftOf(member, wanted, pendingDrafts, env, options)))
    const changed = drafts.filter((draft) => draft !== undefined)
    const jvm = await planFlagChange(requestFor, env)
    const flagDrafts = jvm.planned.map(({ draft }) => draft)
    const configDiffs = changed.map((draft) => diffOf(draft, releaseFor(memberOf(draft, env), env)))
    onDiffs([...configDiffs, ...jvm.planned.flatMap(flagDiffs)])
    const savedDirectory = savedFilesDirectory(changed, flagDrafts)

    const forbidden =
      (options.membership === true ? null : membershipChangeRefusal(changed)) ??
      wildcardRefusal(changed) ??
      tlsSwitchRefusal(changed, env) ??
      saslSwitchRefusal(changed, env) ??
      closingRefusal(portChanges(changed, env), env.members.length) ??
      dataDirChangeRefusal(changed, env) ??
      jvm.refused
    const linted = await lintDrafts(forbidden === null ? await withJvmFlags(changed, jvm.planned, env) : [], env)
    const replaceable =
      (forbidden ?? linted.refused) === null ? await checkReplaceable(changed, env, options.isPreview) : undefined

    const accepted = new Set([...linted.fixed, ...env.accept.filter((code) => code === 'config.rejected')])
    const flagFiles = flagDrafts.flatMap(({ id, after }) => Object.keys(after.files).map((file) => ({ id, file })))
    const unread = flagDrafts.length === 0 ? unreadKeyFindings(changed, linted.findings) : []
    return {
      ...draftKind(changed, flagDrafts, savedDirectory, env),
      base: { files: [...changed.map(({ id, file }) => ({ id, file })), ...flagFiles] },
      removesClientPort: options.removesClientPort,
      refused: forbidden ?? linted.refused ?? replaceable!.refused,
      undo: undoOf(savedDirectory, env) + acceptFlags([...accepted]),
      findings: [
        ...unread,
        ...linted.findings,
        ...jvm.findings,
        ...(replaceable?.findings ?? []),
        ...rewriteFindings(changed),
      ],
      repairs: [
        ...changed.flatMap(({ id, pending }) => (pending === undefined ? [] : [id])),
        // New flags may be what a member needs to start, so their refusal precedes the advice to start it.
        ...(jvm.refused === null ? flagDrafts : env.members).map(({ id }) => id),
      ],
      async begin() {
        await saveFiles(savedDirectory, changed)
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
  const asked = planned.filter(({ next }) => next !== undefined)
  const extended = asked.map(async ({ member, next }): Promise<MemberDraft> => {
    const jvmFlags = { before: next!.launcher.command.flags, after: next!.flags }
    const draft = drafts.find(({ id }) => id === member.id)
    if (draft !== undefined) return { ...draft, jvmFlags }
    const bytes = await readConfig(member, env)
    return { id: member.id, file: (await configOf(member, env)).file, before: bytes, after: bytes, jvmFlags }
  })
  const others = drafts.filter(({ id }) => !asked.some(({ member }) => member.id === id))
  return [...others, ...(await Promise.all(extended))]
}

/** `added` are the lint findings that the change adds. */
function unreadKeyFindings(drafts: readonly MemberDraft[], added: readonly Finding[]): readonly Finding[] {
  const keys = [...new Set(drafts.flatMap(changedKeys))]
  const isUnread = (name: string): boolean =>
    added.some(({ code, key }) => code === 'config.unknown-key' && key === name)
  if (keys.length === 0 || !keys.every(isUnread)) return []
  const message = `THIS ROLL HAS NO EFFECT, but restarts the members: its only change is ${keys.join(' and ')}, which no server reads from zoo.cfg`
  return [rollFinding('roll.no-effect', 'warning', message)]
}

const enablesReconfig = (bytes: Uint8Array): boolean => enables(bytes, 'reconfigEnabled')

function rewriteFindings(drafts: readonly MemberDraft[]): readonly Finding[] {
  const rewritten = drafts.some(({ after }) => enablesReconfig(after) && !keysOf(after).has(DYNAMIC_FILE))
  const message =
    'with reconfigEnabled=true the servers rewrite zoo.cfg: they drop comments, reorder keys and move the server.N entries to zoo.cfg.dynamic.VERSION'
  return rewritten ? [rollFinding('roll.config-rewritten', 'info', message)] : []
}

function membershipChangeRefusal(drafts: readonly MemberDraft[]): Refusal | null {
  const draft = drafts.find((candidate) => changedKeys(candidate).some(isMembershipKey))
  if (draft === undefined) return null
  const why = `${changedKeys(draft).filter(isMembershipKey).join(', ')} of server ${draft.id} would change, and a rolling restart cannot safely change the membership. See: zkops help reconfig`
  return refusal('membership', why, draft)
}

const WILDCARD = /=(0\.0\.0\.0|\[[0:]+\]):/

/** With reconfig enabled, all members adopt the leader's entries, including the wildcard that it uses for itself. */
function wildcardRefusal(drafts: readonly MemberDraft[]): Refusal | null {
  const draft = drafts.find(
    ({ before, after }) =>
      !enablesReconfig(before) && enablesReconfig(after) && WILDCARD.test(membershipText(after) ?? ''),
  )
  if (draft === undefined) return null
  const why = `server ${draft.id} has a wildcard address in a server.N entry, which reconfigEnabled would copy to the other members. To replace it in the same rolling restart, see: zkops reconfig enable --help`
  return refusal('wildcard-host', why, draft)
}

/** A TLS-only member and a plaintext-only member cannot connect to each other. */
function tlsSwitchRefusal(drafts: readonly MemberDraft[], { flags }: RollEnv): Refusal | null {
  const draft = drafts.find(
    (candidate) =>
      changedKeys(candidate).includes('sslQuorum') &&
      ![candidate.before, candidate.after].every((file) => enables(file, 'portUnification')),
  )
  if (draft === undefined) return null
  const off = !enables(draft.after, 'sslQuorum')
  const advice = off
    ? `Disable it in three phases: zkops roll tls --off${flags}`
    : 'To enable it in three phases with portUnification, see: zkops roll tls --help'
  const why = `sslQuorum would change in one step, so restarted members could not connect to the others. ${advice}`
  return refusal('tls', why, draft)
}

/** The drafts show a moved port even if the hosts cannot be surveyed. */
function portChanges(drafts: readonly MemberDraft[], env: RollEnv): readonly PortChange[] {
  return drafts.map((draft) => {
    const files = (bytes: Uint8Array) => ({ config: loadMember(draft.file, bytes).member, list: undefined })
    return { ...memberOf(draft, env), current: files(draft.before), next: files(draft.after) }
  })
}

/** Refuses to change a voter's data directories: the new ones would lack transactions that it has acknowledged. */
function dataDirChangeRefusal(drafts: readonly MemberDraft[], { members }: RollEnv): Refusal | null {
  const directories = (bytes: Uint8Array) => {
    const keys = keysOf(bytes)
    const data = keys.get('dataDir') ?? ''
    return [data, keys.get('dataLogDir') ?? data].map((path) => resolve(path)).join(' and ')
  }
  const voters = new Set(members.flatMap(({ id, role }) => (role === 'participant' ? [id] : [])))
  const draft = drafts.find(
    (candidate) => voters.has(candidate.id) && directories(candidate.before) !== directories(candidate.after),
  )
  if (draft === undefined) return null
  const why = `server ${draft.id} would switch from ${directories(draft.before)} to ${directories(draft.after)}, and lose the transactions it acknowledged. Change one member at a time. ${whileStopped('move its directories (only log.* for a new dataLogDir), edit its zoo.cfg').slice(0, -1)}`
  return refusal('forgetful', why, draft)
}

/** `pendingDrafts` holds the files that are installed but not yet in effect. */
async function draftOf(
  member: RollMember,
  wanted: ConfigBuilder,
  pendingDrafts: readonly MemberDraft[],
  env: RollEnv,
  { force }: ConfigKindOptions,
): Promise<MemberDraft | undefined> {
  const { file } = await configOf(member, env)
  const onDisk = await readConfig(member, env)
  const given = wanted(member, onDisk)
  if (given === undefined) return undefined
  const after = (await repeatsDynamicFile(member, given, onDisk, env)) ? withCurrentMembership(given, onDisk) : given
  const pendingDraft = pendingDrafts.find(({ id, after: installed }) => id === member.id && onDisk.equals(installed))
  if (pendingDraft !== undefined) return { ...pendingDraft, after, pending: onDisk }
  if (onDisk.equals(after) && settingMismatches(member, file, after).length === 0 && force?.(member) !== true) {
    return undefined
  }
  return { id: member.id, file, before: onDisk, after }
}

/** Whether `given` lists the same members as the dynamic file, as a copy from before the server's rewrite does. */
async function repeatsDynamicFile(
  member: RollMember,
  given: Uint8Array,
  current: Uint8Array,
  env: RollEnv,
): Promise<boolean> {
  const dynamicFile = keysOf(current).get(DYNAMIC_FILE)
  const listed = membershipText(given)
  if (dynamicFile === undefined || listed === undefined) return false
  return listed === membershipText(await readMemberFile(member, dynamicFile, env))
}
