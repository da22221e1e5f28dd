/*
 * Decides whether `roll tls` may begin. Every member must be serving and support quorum TLS, its zoo.cfg must be
 * replaceable, its stores must work, and the files of every phase must pass the linter.
 */

import type { RollMember } from '../../../change/restart/view.ts'
import { isSince, releaseOf } from '../../../config/release.ts'
import type { Judgement } from '../../../ensemble/judge-route.ts'
import type { Refusal } from '../../../support/change.ts'
import { distinctBy } from '../../../support/group.ts'
import { lintDrafts } from '../drafts/lint-drafts.ts'
import { checkReplaceable } from '../drafts/replaceable.ts'
import type { RollEnv } from '../work.ts'
import type { Migration, Phase, TlsOptions } from './migration.ts'
import { withoutPasswordFiles } from './passwords.ts'
import { judgeStores } from './stores.ts'

export async function judgeMigration(
  { configsById, passwords, phases }: Migration,
  options: TlsOptions,
  env: RollEnv,
): Promise<Judgement> {
  const { members } = env
  const allDrafts = phases.flatMap(({ drafts }) => drafts)
  const lastDrafts = distinctBy(allDrafts, ({ id }) => id)
  // This check covers the whole change, from each member's current file to its last draft.
  const overallDrafts = lastDrafts.map((draft) => ({ ...draft, before: configsById.get(draft.id)! }))
  const fileJudgement = await checkReplaceable(overallDrafts, env)
  const checkableDrafts = lastDrafts.map((draft) => ({
    ...draft,
    after: withoutPasswordFiles(draft.after, passwords.get(draft.id)!),
  }))
  const storeJudgement = options.off || phases.length === 0 ? null : await judgeStores(checkableDrafts, env)
  const lintJudgement = await lintPhases(phases, env)
  return {
    refused:
      notReadyRefusal(members, env) ??
      releaseTooOldRefusal(members) ??
      fileJudgement.refused ??
      storeJudgement?.refused ??
      lintJudgement.refused,
    findings: [...fileJudgement.findings, ...(storeJudgement?.findings ?? []), ...lintJudgement.findings],
  }
}

/** Returns the judgement of the first phase that is refused, or else the roll's own findings about the last phase. */
async function lintPhases(phases: readonly Phase[], env: RollEnv): Promise<Judgement> {
  const judgements: Judgement[] = []
  for (const { drafts } of phases) judgements.push(await lintDrafts(drafts, env))
  const firstFailure = judgements.find(({ refused }) => refused !== null)
  if (firstFailure !== undefined) return firstFailure

  // The linter's warnings about a half-finished migration are expected, so they are left out.
  const lastFindings = judgements.at(-1)?.findings ?? []
  return { refused: null, findings: lastFindings.filter(({ code }) => code.startsWith('roll.')) }
}

function notReadyRefusal(members: readonly RollMember[], { flags }: RollEnv): Refusal | null {
  const notReadyMember = members.find(({ ready }) => !ready)
  if (notReadyMember === undefined) return null
  const why = `${notReadyMember.name} is ${notReadyMember.state}, and could not rejoin the others after the change. Start it first: zkops roll restart --member ${notReadyMember.id}${flags}`
  return { code: 'refused.degraded', why, counterexample: { server: notReadyMember.id, state: notReadyMember.state } }
}

function releaseTooOldRefusal(members: readonly RollMember[]): Refusal | null {
  const outdatedMember = members.find(({ version }) => {
    const release = releaseOf(version ?? '')
    return release !== undefined && !isSince(release, '3.5.5')
  })
  if (outdatedMember === undefined) return null
  const why = `${outdatedMember.name} runs ${outdatedMember.version}, but quorum TLS requires 3.5.5 or later`
  return { code: 'refused.release', why, counterexample: { server: outdatedMember.id, runs: outdatedMember.version } }
}
