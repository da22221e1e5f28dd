/* Verifies that the process of a restarted member has its new JVM flags. */

import { surveyOf } from '../../../change/restart/member-survey.ts'
import type { RollMember } from '../../../change/restart/view.ts'
import { nameList } from '../../../ensemble/network/model.ts'
import { flagText, isEmpty, unmetFlags, valuesIn, type WantedFlags } from '../../../hosts/launcher/flags.ts'
import type { Check } from '../../../support/change.ts'
import { SETUP_GAPS } from '../../../support/setup-gaps.ts'
import type { RollEnv } from '../work.ts'
import type { FlagDraft } from './saved.ts'

interface FlagComparison {
  /** How the process differs from the wanted flags, if it does. */
  readonly problem: string | undefined
  /** The flags in the environment of the process could be read too. */
  readonly isComplete: boolean
}

/** How the member's process differs from its new flags. Undefined if it has them, or cannot be seen. */
export async function flagProblem(member: RollMember, { after }: FlagDraft, env: RollEnv): Promise<string | undefined> {
  return (await compareProcess(member, after.flags, env))?.problem
}

/** Compares each drafted member's process with its new flags. Members with the same result share one check. */
export async function flagChecks(
  members: readonly RollMember[],
  drafts: readonly FlagDraft[],
  env: RollEnv,
): Promise<readonly Check[]> {
  const results = await Promise.all(
    members.flatMap((member) =>
      drafts.filter(({ id }) => id === member.id).map((draft) => flagCheck(member, draft, env)),
    ),
  )
  return [...Map.groupBy(results, ({ ok, detail }) => `${ok} ${detail}`).values()].map((group) => {
    const { id: _id, detail, ...outcome } = group[0]!
    return { check: 'JVM flags', ...outcome, detail: `${nameList(group.map(({ id }) => String(id)))}: ${detail}` }
  })
}

type MemberCheck = Omit<Check, 'check'> & { readonly id: number }

async function flagCheck(member: RollMember, { id, after }: FlagDraft, env: RollEnv): Promise<MemberCheck> {
  const comparison = await compareProcess(member, after.flags, env)
  if (comparison === undefined) return { id, ok: null, detail: SETUP_GAPS.noProcess, gap: 'noProcess' }
  if (comparison.problem !== undefined) return { id, ok: false, detail: comparison.problem }
  const detail = `the process has ${flagList(after.flags)}`
  return comparison.isComplete
    ? { id, ok: true, detail }
    : { id, ok: null, detail: `${detail}, but ${SETUP_GAPS.noEnvironment}`, gap: 'noEnvironment' }
}

/** Undefined if the member's process cannot be seen. */
async function compareProcess(
  member: RollMember,
  wanted: WantedFlags,
  env: RollEnv,
): Promise<FlagComparison | undefined> {
  const survey = await surveyOf(member, env)
  if (survey?.process === undefined) return undefined
  const unmet = unmetFlags(wanted, survey.flags)
  const isComplete = survey.flagsComplete
  if (isEmpty(unmet)) return { problem: undefined, isComplete }
  const problem = `it runs with ${flagList(valuesIn(survey.flags, unmet))} instead of ${flagList(unmet)}`
  return { problem, isComplete }
}

function flagList(flags: WantedFlags): string {
  return Object.entries(flags)
    .map(([name, flag]) => flagText(name, flag))
    .join(' and ')
}
