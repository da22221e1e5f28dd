/*
 * Judges the drafts of `roll config` in three stages: whether a rolling restart can apply such a change safely,
 * whether the new settings pass the lint, and whether the files can be replaced. A refusal skips the later stages.
 */

import { DYNAMIC_FILE, keysOf } from '../../../config/file-membership.ts'
import type { Judgement } from '../../../ensemble/judge-route.ts'
import { type Refusal, refusal } from '../../../support/change.ts'
import type { Finding } from '../../../support/finding.ts'
import { changedKeys, type MemberDraft } from '../drafts/draft.ts'
import { lintDrafts, UNKNOWN_KEY } from '../drafts/lint-drafts.ts'
import { configOf, readConfig } from '../drafts/member-config.ts'
import { checkReplaceable, type ReplaceOptions } from '../drafts/replaceable.ts'
import { rollFinding } from '../findings.ts'
import type { PlannedFlags } from '../jvm/draft.ts'
import type { RollEnv } from '../work.ts'
import type { DraftedChange } from './drafts.ts'
import { enablesReconfig, membershipChangeRefusal, unsafeChangeRefusal } from './refusals.ts'

export interface JudgeOptions extends ReplaceOptions {
  /** Allows new `server.N` entries, which turn a standalone server into an ensemble of one. */
  readonly membership?: boolean
}

interface ConfigJudgement extends Judgement {
  /** The undo brings back the faults that this change fixes, so its command has to accept these codes. */
  readonly undoRisks: readonly string[]
}

const SKIPPED: Judgement = { refused: null, findings: [] }

export async function judgeChange(
  change: DraftedChange,
  env: RollEnv,
  options: JudgeOptions,
): Promise<ConfigJudgement> {
  const { configDrafts, jvm } = change
  const safetyRefusal = refuseIfUnsafe(change, env, options)

  const draftsToLint = safetyRefusal === null ? await withJvmFlags(configDrafts, jvm.planned, env) : []
  const lint = await lintDrafts(draftsToLint, env)

  const contentRefusal = safetyRefusal ?? lint.refused ?? noEffectRefusal(change, lint.findings, env)
  const access = contentRefusal === null ? await checkReplaceable(configDrafts, env, options) : SKIPPED

  const undoRisks = new Set(lint.fixed)
  if (env.accept.includes('config.rejected')) undoRisks.add('config.rejected')
  return {
    refused: contentRefusal ?? access.refused,
    findings: [...lint.findings, ...jvm.findings, ...access.findings, ...rewriteFindings(configDrafts)],
    undoRisks: [...undoRisks],
  }
}

function refuseIfUnsafe({ configDrafts, jvm }: DraftedChange, env: RollEnv, options: JudgeOptions): Refusal | null {
  const membershipRefusal = options.membership === true ? null : membershipChangeRefusal(configDrafts)
  return membershipRefusal ?? unsafeChangeRefusal(configDrafts, env) ?? jvm.refused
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

/** Refuses a roll that changes only keys that, according to the lint, no server reads. */
function noEffectRefusal(
  { configDrafts, flagDrafts }: DraftedChange,
  lintFindings: readonly Finding[],
  { accept }: RollEnv,
): Refusal | null {
  if (flagDrafts.length > 0 || accept.includes(UNKNOWN_KEY)) return null
  const keys = [...new Set(configDrafts.flatMap(changedKeys))]
  const isUnread = (name: string): boolean => lintFindings.some(({ code, key }) => code === UNKNOWN_KEY && key === name)
  if (keys.length === 0 || !keys.every(isUnread)) return null
  const problem = `the roll would have no effect: its only change is ${keys.join(' and ')}, which no server reads from zoo.cfg`
  const advice = `Correct the spelling. For the JVM, pass --heap SIZE, --jvm-flag FLAG or --unset-jvm-flag FLAG instead. For the key of a plug-in, pass --accept ${UNKNOWN_KEY}`
  return refusal('lint', `${problem}. ${advice}`)
}

function rewriteFindings(drafts: readonly MemberDraft[]): readonly Finding[] {
  const rewritten = drafts.some(({ after }) => enablesReconfig(after) && !keysOf(after).has(DYNAMIC_FILE))
  const message =
    'with reconfigEnabled=true the servers rewrite zoo.cfg: they drop comments, reorder keys and move the server.N entries to zoo.cfg.dynamic.VERSION'
  return rewritten ? [rollFinding('roll.config-rewritten', 'info', message)] : []
}
