/*
 * Judges the drafts of `roll config` in three stages: whether a rolling restart can apply such a change safely,
 * whether the new settings pass the lint, and whether the files can be replaced. A refusal skips the later stages.
 */

import { DYNAMIC_FILE, keysOf } from '../../../config/file-membership.ts'
import type { Judgement } from '../../../ensemble/judge-route.ts'
import type { Refusal } from '../../../support/change.ts'
import type { Finding } from '../../../support/finding.ts'
import { changedKeys, type MemberDraft } from '../drafts/draft.ts'
import { lintDrafts } from '../drafts/lint-drafts.ts'
import { configOf, readConfig } from '../drafts/member-config.ts'
import { checkReplaceable } from '../drafts/replaceable.ts'
import { rollFinding } from '../findings.ts'
import type { PlannedFlags } from '../jvm/draft.ts'
import type { RollEnv } from '../work.ts'
import type { DraftedChange } from './drafts.ts'
import { enablesReconfig, membershipChangeRefusal, unsafeChangeRefusal } from './refusals.ts'

export interface JudgeOptions {
  /** Only the plan is wanted, so a file that the platform regenerates is a warning instead of a refusal. */
  readonly isPreview?: boolean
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

  const contentRefusal = safetyRefusal ?? lint.refused
  const access = contentRefusal === null ? await checkReplaceable(configDrafts, env, options.isPreview) : SKIPPED

  const undoRisks = new Set(lint.fixed)
  if (env.accept.includes('config.rejected')) undoRisks.add('config.rejected')
  return {
    refused: contentRefusal ?? access.refused,
    findings: [
      ...noEffectFindings(change, lint.findings),
      ...lint.findings,
      ...jvm.findings,
      ...access.findings,
      ...rewriteFindings(configDrafts),
    ],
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

/** Warns if the roll changes only keys that, according to the lint, no server reads. */
function noEffectFindings(
  { configDrafts, flagDrafts }: DraftedChange,
  lintFindings: readonly Finding[],
): readonly Finding[] {
  if (flagDrafts.length > 0) return []
  const keys = [...new Set(configDrafts.flatMap(changedKeys))]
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
