/*
 * Keeps a roll from publishing the secrets in zoo.cfg. A member's first step closes the file or its directory to other
 * users. Its rollback opens the path again, and so does a later roll that returns to the old settings.
 */

import { journalsOf } from '../../change/ensemble/find.ts'
import { filterByKind } from '../../change/ensemble/journal.ts'
import type { RollMember } from '../../change/restart/view.ts'
import { newSecretKeys, SECRET_READABLE, type SecretChange, secretsIn } from '../../change/secrets/exposure.ts'
import {
  isStillClosed,
  leakRefusal,
  leakText,
  type PlannedProtection,
  type Protection,
  planProtection,
  serverFactsOf,
} from '../../change/secrets/protection.ts'
import { DYNAMIC_FILE, isMovedByServer, keysOf, membershipText } from '../../config/file-membership.ts'
import { entersContainer } from '../../ensemble/command-routes.ts'
import { ensembleName } from '../../ensemble/identity.ts'
import type { Judgement } from '../../ensemble/judge-route.ts'
import type { Survey } from '../../hosts/survey/model.ts'
import { bytesOf } from '../../hosts/survey/next-start.ts'
import { type DraftedMember, judgeAdminServers } from './admin-secrets.ts'
import { enablesReconfig } from './config/refusals.ts'
import { changedKeys, type MemberDraft } from './drafts/draft.ts'
import { readSavedDrafts } from './drafts/kept-files.ts'
import { configOf, readConfig } from './drafts/member-config.ts'
import { rollFinding } from './findings.ts'
import { hostOf } from './members/host-access.ts'
import type { Surveys } from './members/member-facts.ts'
import { executorOf } from './members/runtime.ts'
import type { PathChanges, RollJournal, Unplanned } from './work.ts'

interface SecretJudgement extends Judgement {
  readonly pathChanges: PathChanges
  /** The undo of the roll, which accepts a secret that it publishes again. */
  readonly undo: string | undefined
}

/** `members` are those that the roll restarts. Throws the failures of `exec`. */
export async function judgeSecrets(
  members: readonly RollMember[],
  surveys: Surveys,
  roll: Unplanned,
): Promise<SecretJudgement> {
  // A refused kind may have drafted nothing that can be inspected.
  const dueMembers = roll.kind.refused == null ? members : []
  const drafted = await draftedMembers(dueMembers, surveys, roll)
  const admin = await judgeAdminServers(drafted, roll)
  const results = await Promise.all(drafted.map((member) => judgeMember(member, roll)))
  const planned = results.flatMap(({ closing }) => closing ?? [])
  const leaks = planned.flatMap((protection) => leakText(protection) ?? [])
  return {
    refused: leakRefusal(planned, roll.accept) ?? admin.refused,
    findings: [...leaks.map((message) => rollFinding('roll.secret-readable', 'warning', message)), ...admin.findings],
    undo: admin.undoPublishes ? acceptingUndo(roll) : roll.kind.undo,
    pathChanges: {
      closing: planned.filter(({ closures }) => closures.length > 0),
      reopening: results.flatMap(({ reopening }) => reopening ?? []),
    },
  }
}

function acceptingUndo({ kind: { undo, isUndoManual }, accept }: Unplanned): string | undefined {
  const needsFlag = undo !== undefined && isUndoManual !== true && !accept.includes(SECRET_READABLE)
  return needsFlag ? `${undo} --accept ${SECRET_READABLE}` : undo
}

async function draftedMembers(
  members: readonly RollMember[],
  surveys: Surveys,
  roll: Unplanned,
): Promise<readonly DraftedMember[]> {
  const drafted = members.map(async (member) => {
    const survey = surveys.get(member.id)
    const draft = await overallDraft(member, survey, roll)
    return draft === undefined ? [] : [{ member, survey, draft }]
  })
  return (await Promise.all(drafted)).flat()
}

interface MemberPaths {
  readonly closing?: PlannedProtection
  readonly reopening?: Protection
}

async function judgeMember({ member, survey, draft }: DraftedMember, roll: Unplanned): Promise<MemberPaths> {
  const reopening = await findUndoneProtection(member, draft, roll)
  if (reopening !== undefined) return { reopening }

  const keys = [...secretsIn(draft.after).keys()]
  const newKeys = newSecretKeys(draft.before, draft.after)
  const rewrite = rewriteOf(draft.after, survey)
  if ((rewrite === 'now' ? keys : newKeys).length === 0) return {}
  const change = { keys, newKeys, rewrite, ...serverFactsOf(survey) }
  return { closing: await planProtection(hostOf(member, roll), member.id, draft.file, change) }
}

/** The member's zoo.cfg now and after the last phase. Undefined if the roll neither replaces it nor can see it. */
async function overallDraft(
  member: RollMember,
  survey: Survey | undefined,
  roll: Unplanned,
): Promise<MemberDraft | undefined> {
  const { id } = member
  const surveyed = survey?.files.config
  const present = bytesOf(surveyed)
  const after = roll.kind.phases.flatMap((phase) => (phase.writtenConfig ?? phase.newConfig)?.(member) ?? []).at(-1)
  if (after === undefined) {
    // No script runs in a stopped container, although its files can be surveyed.
    const isStoppedContainer = member.answer === null && entersContainer(executorOf(member, roll)?.exec ?? null)
    if (present === undefined || isStoppedContainer) return undefined
    return { id, file: surveyed!.path, before: present, after: present }
  }
  const { file } = await configOf(member, roll)
  return { id, file, before: present ?? (await readConfig(member, roll)), after }
}

/** With reconfigEnabled, a starting server moves its server.N entries to a dynamic file. */
function rewriteOf(config: Uint8Array, survey: Survey | undefined): SecretChange['rewrite'] {
  if (!enablesReconfig(config) || survey?.configDir?.writable.answer === 'no') return 'never'
  if (keysOf(config).has(DYNAMIC_FILE)) return 'later'
  return membershipText(config) === undefined ? 'never' : 'now'
}

/** What the last roll that closed a path of this member has closed, if the draft undoes that roll. */
async function findUndoneProtection(
  member: RollMember,
  draft: MemberDraft,
  roll: Unplanned,
): Promise<Protection | undefined> {
  if (changedKeys(draft).length === 0) return undefined
  const journals = filterByKind<RollJournal>('roll', await journalsOf(ensembleName(roll.found.target)))
  const protectionIn = ({ data }: RollJournal) => data.pathChanges?.closing.find(({ id }) => id === member.id)
  const journal = journals.findLast(protectionIn)
  const kindData = journal?.data.kind
  if (journal === undefined || kindData == null || !('folder' in kindData)) return undefined

  // Without the saved files, the old settings are unknown, and the path stays closed.
  const [earlier] = await readSavedDrafts(kindData.folder, { ...roll, members: [member] }).catch(() => [])
  if (earlier === undefined || !returnsTo(earlier.before, draft)) return undefined
  const protection = protectionIn(journal)!
  return (await isStillClosed(hostOf(member, roll), protection)) ? protection : undefined
}

/** Whether the draft only restores values of `old`, and leaves neither a newer secret nor a newer cause of a rewrite. */
function returnsTo(old: Uint8Array, draft: MemberDraft): boolean {
  const { after } = draft
  const isRestored = (key: string): boolean =>
    key === DYNAMIC_FILE || isMovedByServer(key) || keysOf(after).get(key) === keysOf(old).get(key)
  const hasNewSecret = newSecretKeys(old, after).length > 0
  return changedKeys(draft).every(isRestored) && !hasNewSecret && enablesReconfig(after) === enablesReconfig(old)
}
