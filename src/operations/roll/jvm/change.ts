/* The part of `roll config` that changes JVM flags. */
import type { RollMember } from '../../../change/restart/view.ts'
import { nameList } from '../../../ensemble/network/model.ts'
import type { Judgement } from '../../../ensemble/verify-executors.ts'
import { refusal } from '../../../support/change.ts'
import { groupBy } from '../../../support/group.ts'
import { rollFinding } from '../findings.ts'
import type { RollEnv, RollPhase } from '../work.ts'
import { type FlagRequest, type PlannedFlags, planFlags } from './draft.ts'
import { flagText } from './flags.ts'
import { flagProblem, installFlags } from './install.ts'
import { judgeFlags } from './judge.ts'
import type { FlagDraft } from './saved.ts'

export interface FlagChange extends Judgement {
  readonly planned: readonly PlannedFlags[]
}

/** Throws the failures of `exec`. */
export async function planFlagChange(
  requestFor: (id: number) => FlagRequest | undefined,
  env: RollEnv,
): Promise<FlagChange> {
  const outcomes = await Promise.all(
    env.members.map(async (member) => {
      const request = requestFor(member.id)
      return { member, request, outcome: request && (await planFlags(member, request, env)) }
    }),
  )
  const planned = outcomes.flatMap(({ outcome }) => (typeof outcome === 'object' ? [outcome] : []))
  const obstacles = outcomes.filter(({ outcome }) => typeof outcome === 'string')
  const blocking = obstacles.find(({ request }) => request!.kind !== 'profile')
  if (blocking !== undefined) {
    const why = `cannot change the JVM flags of ${blocking.member.name}: ${blocking.outcome}. Then restart the members: zkops roll restart${env.flags}`
    return { planned, refused: refusal('launcher', why, { server: blocking.member.id }), findings: [] }
  }
  const skipped = [...groupBy(obstacles, ({ outcome }) => outcome as string)].map(([why, same]) => {
    const { request } = same[0]!
    const flags = 'wanted' in request! ? Object.entries(request.wanted).map(([name, flag]) => flagText(name, flag)) : []
    const names = nameList(same.map(({ member }) => String(member.id)))
    return rollFinding(
      'roll.heap-not-applied',
      'warning',
      `the profile's ${flags.join(' ')} is not applied to ${names}: ${why}`,
    )
  })
  const judged = await Promise.all(planned.map((flags) => judgeFlags(flags, env)))
  const findings = groupBy(
    judged.flatMap((judgement) => judgement.findings),
    ({ message }) => message,
  )
  return {
    planned,
    refused: judged.find(({ refused }) => refused !== null)?.refused ?? null,
    findings: [...skipped, ...[...findings.values()].map((same) => same[0]!)],
  }
}

/** Extends the phase that installs zoo.cfg. `undo` is the command that restores the saved files, and `backup` their place. */
export function withFlags(
  config: RollPhase,
  drafts: readonly FlagDraft[],
  { undo, backup }: { readonly undo: string; readonly backup: string },
  env: RollEnv,
): RollPhase {
  const draftOf = (member: RollMember) => drafts.find(({ id }) => id === member.id)
  const pathsOf = (member: RollMember) => Object.keys(draftOf(member)?.after.files ?? {})
  const keepsConfig = (member: RollMember): boolean => config.isDone!(member)
  const begun = new Set<number>()
  return {
    ...config,
    detail(member) {
      const { files = {} } = draftOf(member)?.after ?? {}
      const changes = Object.entries(files).map(([path, text]) => `${text === null ? 'removes' : 'new'} ${path}`)
      return (
        [...(keepsConfig(member) ? [] : [config.detail!(member)]), ...changes].join(', ') || 'the files have the flags'
      )
    },
    isDone: (member) => keepsConfig(member) && draftOf(member) === undefined,
    changedFlags: (member) => Object.keys(draftOf(member)?.after.flags ?? {}),
    async before(member) {
      const draft = draftOf(member)
      if (draft !== undefined) {
        begun.add(member.id)
        await installFlags(member, draft, 'after', env)
      }
      if (!keepsConfig(member)) await config.before!(member)
    },
    replaced(member) {
      const file = config.replaced!(member)
      if (!begun.has(member.id) || pathsOf(member).length === 0) return file
      return {
        path: [file?.path ?? [], pathsOf(member)].flat().join(' and '),
        backup: `in ${backup}`,
        manual: `To restore the old files, run: ${undo} --member ${member.id}.`,
        async restore() {
          await file?.restore()
          await installFlags(member, draftOf(member)!, 'before', env)
        },
      }
    },
    async after(member) {
      const draft = draftOf(member)
      const problem = keepsConfig(member) ? undefined : await config.after!(member)
      return problem ?? (draft && (await flagProblem(member, draft, env)))
    },
  }
}
