/*
 * `roll config`: brings new settings into effect, one member at a time.
 *
 * 1. Each member's zoo.cfg is read and its replacement is built from one shared file, a directory with one file per
 *    member, or individual key changes.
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
  isMovedByServer,
  keysOf,
  listsSameMembers,
  membershipText,
  withCurrentMembership,
} from '../../config/file-membership.ts'
import { loadMember } from '../../config/files/load.ts'
import { configsAt, requireReadable } from '../../config/files/read-member.ts'
import { parseProperties } from '../../config/java/properties.ts'
import { type Member, memberId } from '../../config/member.ts'
import { rewriteProperties } from '../../config/rewrite.ts'
import { closingRefusal, type PortChange } from '../../ensemble/client-ports/closing.ts'
import { whileStopped } from '../../support/advice.ts'
import type { Refusal } from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import { quoted } from '../../support/shell-words.ts'
import { type ConfigDiff, diffOf } from './config-diff.ts'
import { changedKeys, checksOf, draftPhase, type MemberDraft, memberOf, refusal, settingMismatches } from './draft.ts'
import { rollFinding } from './findings.ts'
import { findPendingDrafts, readSavedDrafts, savedFilesDirectory, saveFiles } from './kept-files.ts'
import { acceptFlags, lintDrafts } from './lint-drafts.ts'
import { configOf, readConfig, readMemberFile } from './member-config.ts'
import { releaseFor } from './preflight.ts'
import { saslSwitchRefusal } from './quorum-sasl.ts'
import { checkReplaceable } from './replaceable.ts'
import type { KindData, RollEnv, RollKind, RollKindOf } from './work.ts'

export interface ConfigOptions {
  /** One zoo.cfg for all members, or a directory with one per member. */
  readonly path: string | undefined
  /** `key=value` sets a key, and `key=` removes it. */
  readonly set: readonly string[]
}

interface ConfigKindOptions extends Pick<RollKind, 'removesClientPort'> {
  /** Only the plan is wanted, so a file that the platform regenerates is a warning instead of a refusal. */
  readonly isPreview?: boolean
  /** Allows new `server.N` entries, which turn a standalone server into an ensemble of one. */
  readonly membership?: boolean
  /** Restarts a member even if its file does not change. */
  readonly force?: (member: RollMember) => boolean
}

/** Returns the new content of a member's file, or undefined to keep it. Throws `usage`, `input.*`. */
type ConfigBuilder = (member: RollMember, before: Uint8Array) => Uint8Array | undefined

/** Validates the options before any server is queried. Throws `usage`, `input.*`. */
export function configBuilder({ path, set }: ConfigOptions): ConfigBuilder {
  if ((path === undefined) === (set.length === 0)) {
    throw new ZkopsError('usage', 'specify either a zoo.cfg, a directory of zoo.cfg files, or --set key=value')
  }
  if (path === undefined) {
    const changes = new Map(set.map(parseSetting))
    return (_, before) => rewriteProperties(parseProperties(before), changes)
  }
  const loaded = configsAt(path).map((one) => ({ ...one, member: requireReadable(loadMember(one.file)).member }))
  if (loaded.length === 1 && loaded[0]!.file === path) {
    return (_, before) => keepLayout(loaded[0]!.member, before)
  }
  const byId = new Map(loaded.map(({ member }) => [idOf(member), member]))
  return ({ id }, before) => {
    const file = byId.get(id)
    return file && keepLayout(file, before)
  }
}

/**
 * Keeps the current dynamicConfigFile, because servers rename that file at every membership change. A static list is
 * kept too if the new file only stores or spells it in another way.
 */
function keepLayout({ properties: file, ensemble }: Member, before: Uint8Array): Uint8Array {
  const present = keysOf(before)
  if (present.has(DYNAMIC_FILE)) return rewriteProperties(file, new Map([[DYNAMIC_FILE, present.get(DYNAMIC_FILE)!]]))
  const given = keysOf(file.bytes)
  const keys = [...given.keys(), ...present.keys()].filter(isMovedByServer)
  const isRespelled =
    keys.some((key) => isMembershipKey(key) && given.get(key) !== present.get(key)) &&
    listsSameMembers(before, ensemble)
  const kept = keys.filter((key) => isMembershipKey(key) || !given.has(key))
  return isRespelled ? rewriteProperties(file, new Map(kept.map((key) => [key, present.get(key) ?? null]))) : file.bytes
}

function parseSetting(text: string): readonly [string, string | null] {
  const equals = text.indexOf('=')
  if (equals < 1) throw new ZkopsError('usage', `invalid setting "${text}": expected key=value`)
  const value = text.slice(equals + 1)
  return [text.slice(0, equals).trim(), value === '' ? null : value]
}

/** Prefers the number in the directory name, because myid may be that of this machine. Throws `usage`. */
function idOf(member: Member): number {
  const serverId = /(\d+)\/(?:conf\/)?zoo\.cfg$/.exec(member.file)?.[1] ?? memberId(member)
  if (serverId !== null) return Number(serverId)
  throw new ZkopsError('usage', `cannot determine which member ${member.file} belongs to`, {
    hint: 'Name the files DIR/1/zoo.cfg, DIR/2/zoo.cfg and so on, or put a myid file next to each.',
  })
}

/** `onDiffs` receives the diffs for display. */
export function configKind(
  wanted: ConfigBuilder,
  onDiffs: (diffs: readonly ConfigDiff[]) => void,
  options: ConfigKindOptions = {},
): RollKindOf<'roll config'> {
  return async (env) => {
    const pendingDrafts = await findPendingDrafts(env)
    const drafts = await Promise.all(env.members.map((member) => draftOf(member, wanted, pendingDrafts, env, options)))
    const changed = drafts.filter((draft) => draft !== undefined)
    onDiffs(changed.map((draft) => diffOf(draft, releaseFor(memberOf(draft, env), env))))
    const savedDirectory = savedFilesDirectory(changed)
    const forbidden =
      (options.membership === true ? null : membershipChangeRefusal(changed)) ??
      wildcardRefusal(changed) ??
      tlsSwitchRefusal(changed, env) ??
      saslSwitchRefusal(changed, env) ??
      closingRefusal(portChanges(changed, env), env.members.length) ??
      dataDirChangeRefusal(changed, env)
    const linted = await lintDrafts(forbidden === null ? changed : [], env)
    const replaceable =
      (forbidden ?? linted.refused) === null ? await checkReplaceable(changed, env, options.isPreview) : undefined
    const accepted = new Set([...linted.fixed, ...env.accept.filter((code) => code === 'config.rejected')])
    return {
      ...draftKind(changed, savedDirectory, env),
      base: { files: changed.map(({ id, file }) => ({ id, file })) },
      removesClientPort: options.removesClientPort,
      refused: forbidden ?? linted.refused ?? replaceable!.refused,
      undo: `zkops roll config ${quoted(`${savedDirectory}/old`)}${env.flags}${acceptFlags([...accepted])}`,
      findings: [...linted.findings, ...(replaceable?.findings ?? []), ...rewriteFindings(changed)],
      repairs: changed.flatMap(({ id, pending }) => (pending === undefined ? [] : [id])),
      begin: () => saveFiles(savedDirectory, changed),
    }
  }
}

/** Rebuilds the roll from its journal and the saved files. */
export function resumedConfig({ folder }: KindData['roll config']): RollKindOf<'roll config'> {
  return async (env) => draftKind(await readSavedDrafts(folder, env), folder, env)
}

const draftKind = (drafts: readonly MemberDraft[], folder: string, env: RollEnv): RollKind<'roll config'> => ({
  kind: 'roll config',
  phases: [draftPhase(drafts, folder, env)],
  data: { folder },
  checks: async (members) => checksOf(members, drafts),
})

const enablesReconfig = (bytes: Uint8Array): boolean => enables(bytes, 'reconfigEnabled')

function rewriteFindings(drafts: readonly MemberDraft[]): readonly Finding[] {
  const rewritten = drafts.some(({ after }) => enablesReconfig(after) && !keysOf(after).has(DYNAMIC_FILE))
  const message =
    'with reconfigEnabled=true the servers rewrite zoo.cfg: they drop comments, reorder keys and move the server.N entries to zoo.cfg.dynamic.VERSION'
  return rewritten ? [rollFinding('roll.config-rewritten', 'info', message)] : []
}

function membershipChangeRefusal(drafts: readonly MemberDraft[]): Refusal | null {
  const draft = drafts.find((one) => changedKeys(one).some(isMembershipKey))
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
    (one) =>
      changedKeys(one).includes('sslQuorum') &&
      ![one.before, one.after].every((file) => enables(file, 'portUnification')),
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
    return [data, keys.get('dataLogDir') ?? data].map((one) => resolve(one)).join(' and ')
  }
  const voters = new Set(members.flatMap(({ id, role }) => (role === 'participant' ? [id] : [])))
  const draft = drafts.find((one) => voters.has(one.id) && directories(one.before) !== directories(one.after))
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
  if (onDisk.equals(after) && settingMismatches(member, file, after).length === 0 && force?.(member) !== true)
    return undefined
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
