/* The part of `roll config` that changes JVM flags. */

import type { RollMember } from '../../../change/restart/view.ts'
import type { Judgement } from '../../../ensemble/verify-executors.ts'
import { refusal } from '../../../support/change.ts'
import { groupBy } from '../../../support/group.ts'
import { rollFinding } from '../findings.ts'
import { accessAdvice } from '../host-access.ts'
import type { RollEnv, RollPhase } from '../work.ts'
import { DeniedRead } from './caller.ts'
import { type FlagRequest, type PlannedFlags, planFlags, routeOf } from './draft.ts'
import { installFlags } from './install.ts'
import { judgeFlags } from './judge.ts'
import { isObstacle } from './launcher.ts'
import type { FlagDraft } from './saved.ts'
import { flagProblem } from './verify.ts'

export interface FlagChange extends Judgement {
  readonly planned: readonly PlannedFlags[]
}

/** Throws the failures of `exec`. */
export async function planFlagChange(
  requestFor: (id: number) => FlagRequest | undefined,
  env: RollEnv,
): Promise<FlagChange> {
  const changes = await Promise.all(env.members.map((member) => memberChange(member, requestFor(member.id), env)))
  // A finding that several members share is reported once.
  const findingsByMessage = groupBy(
    changes.flatMap((change) => change.findings),
    ({ message }) => message,
  )
  return {
    planned: changes.flatMap((change) => change.planned),
    refused: changes.find(({ refused }) => refused !== null)?.refused ?? null,
    findings: [...findingsByMessage.values()].map((group) => group[0]!),
  }
}

const NO_CHANGE: FlagChange = { planned: [], refused: null, findings: [] }

async function memberChange(member: RollMember, request: FlagRequest | undefined, env: RollEnv): Promise<FlagChange> {
  if (request === undefined) return NO_CHANGE
  const planned = await planFlags(member, request, env)
  if (planned === undefined) return NO_CHANGE
  // The user has not asked for the heap of a generated profile explicitly, so an obstacle does not refuse the roll.
  const isOptional = request.kind === 'profile'
  const skipWithWarning = (why: string): FlagChange => {
    const message = `the heap size of the profile is not applied: ${why}`
    return { ...NO_CHANGE, findings: [rollFinding('roll.heap-not-applied', 'warning', message)] }
  }
  if (planned instanceof DeniedRead) {
    const why = `${planned.message}. ${accessAdvice(routeOf(member, env).executor.exec)}`
    const refused = refusal('not-writable', why, { server: member.id, file: planned.file! })
    return isOptional ? skipWithWarning(why) : { ...NO_CHANGE, refused }
  }
  if (isObstacle(planned)) {
    const why = `cannot change the JVM flags of ${member.name}: ${planned}`
    const advice = `Then restart the members: zkops roll restart${env.flags}`
    return isOptional ? skipWithWarning(why) : { ...NO_CHANGE, refused: refusal('launcher', `${why}. ${advice}`) }
  }
  const judgement = await judgeFlags(planned, env)
  if (isOptional && judgement.refused?.code === 'refused.not-writable') return skipWithWarning(judgement.refused.why)
  return { ...judgement, planned: [planned] }
}

/** Extends the phase that installs zoo.cfg. `undo` is the command that restores the saved files, and `backup` their place. */
export function withFlags(
  configPhase: RollPhase,
  drafts: readonly FlagDraft[],
  { undo, backup }: { readonly undo: string; readonly backup: string },
  env: RollEnv,
): RollPhase {
  const draftOf = (member: RollMember) => drafts.find(({ id }) => id === member.id)
  const pathsOf = (member: RollMember) => Object.keys(draftOf(member)?.after.files ?? {})
  const keepsConfig = (member: RollMember): boolean => configPhase.isDone!(member)
  // The members whose flag files may have been written, even partly, and must be restored in a rollback.
  const begunIds = new Set<number>()
  return {
    ...configPhase,
    detail(member) {
      const { files = {} } = draftOf(member)?.after ?? {}
      const changes = Object.entries(files).map(([path, text]) => `${text === null ? 'removes' : 'new'} ${path}`)
      if (!keepsConfig(member)) changes.unshift(configPhase.detail!(member))
      return changes.join(', ') || 'the files have the flags'
    },
    isDone: (member) => keepsConfig(member) && draftOf(member) === undefined,
    changedFlags: (member) => Object.keys(draftOf(member)?.after.flags ?? {}),
    async before(member) {
      const draft = draftOf(member)
      if (draft !== undefined) {
        begunIds.add(member.id)
        // This hook runs before the restart, and installs the draft's new (`after`) version of the files.
        await installFlags(member, draft, 'after', env)
      }
      if (!keepsConfig(member)) await configPhase.before!(member)
    },
    replaced(member) {
      const file = configPhase.replaced!(member)
      if (!begunIds.has(member.id) || pathsOf(member).length === 0) return file
      const paths = file === undefined ? pathsOf(member) : [file.path, ...pathsOf(member)]
      return {
        path: paths.join(' and '),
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
      const problem = keepsConfig(member) ? undefined : await configPhase.after!(member)
      if (problem !== undefined || draft === undefined) return problem
      return flagProblem(member, draft, env)
    },
  }
}
