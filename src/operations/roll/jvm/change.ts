/* The part of `roll config` that changes JVM flags. */
import type { RollMember } from '../../../change/restart/view.ts'
import type { Judgement } from '../../../ensemble/verify-executors.ts'
import { refusal } from '../../../support/change.ts'
import { groupBy } from '../../../support/group.ts'
import { rollFinding } from '../findings.ts'
import { accessAdvice } from '../member-config.ts'
import type { RollEnv, RollPhase } from '../work.ts'
import { DeniedRead } from './caller.ts'
import { type FlagRequest, type PlannedFlags, planFlags, routeOf } from './draft.ts'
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
  const changes = await Promise.all(env.members.map((member) => memberChange(member, requestFor(member.id), env)))
  const findings = groupBy(
    changes.flatMap((change) => change.findings),
    ({ message }) => message,
  )
  return {
    planned: changes.flatMap((change) => change.planned),
    refused: changes.find(({ refused }) => refused !== null)?.refused ?? null,
    findings: [...findings.values()].map((same) => same[0]!),
  }
}

const NO_CHANGE: FlagChange = { planned: [], refused: null, findings: [] }

async function memberChange(member: RollMember, request: FlagRequest | undefined, env: RollEnv): Promise<FlagChange> {
  const planned = request && (await planFlags(member, request, env))
  if (planned === undefined) return NO_CHANGE
  const isOptional = request!.kind === 'profile'
  const skipped = (why: string): FlagChange => {
    const message = `the heap size of the profile is not applied: ${why}`
    return { ...NO_CHANGE, findings: [rollFinding('roll.heap-not-applied', 'warning', message)] }
  }
  if (planned instanceof DeniedRead) {
    const why = `${planned.message}. ${accessAdvice(routeOf(member, env).executor.exec)}`
    const refused = refusal('not-writable', why, { server: member.id, file: planned.file! })
    return isOptional ? skipped(why) : { ...NO_CHANGE, refused }
  }
  if (typeof planned === 'string') {
    const why = `cannot change the JVM flags of ${member.name}: ${planned}`
    const advice = `Then restart the members: zkops roll restart${env.flags}`
    return isOptional ? skipped(why) : { ...NO_CHANGE, refused: refusal('launcher', `${why}. ${advice}`) }
  }
  const judged = await judgeFlags(planned, env)
  if (isOptional && judged.refused?.code === 'refused.not-writable') return skipped(judged.refused.why)
  return { ...judged, planned: [planned] }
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
      if (!keepsConfig(member)) changes.unshift(config.detail!(member))
      return changes.join(', ') || 'the files have the flags'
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
