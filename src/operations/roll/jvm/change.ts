/*
 * Plans and judges the new JVM flags of each member for `roll config`.
 *
 * edit.ts proposes edits of the launcher's files, and templates/exec/launcher.sh runs the real launcher with them in
 * place of those on disk. In hosts/launcher/, readers.ts says who else reads a file, and next-command.ts predicts the
 * command line that the preflight compares with the running one.
 */

import type { RollMember } from '../../../change/restart/view.ts'
import type { Judgement } from '../../../ensemble/judge-route.ts'
import { isObstacle } from '../../../hosts/launcher/launcher.ts'
import { DeniedRead } from '../../../hosts/launcher/read-text.ts'
import { type Refusal, refusal } from '../../../support/change.ts'
import { adviceToApply, composeSteps } from '../containers/advice.ts'
import { flagEdit } from '../containers/variables.ts'
import { rollFinding } from '../findings.ts'
import { accessAdvice } from '../members/host-access.ts'
import type { RollEnv } from '../work.ts'
import { type FlagRequest, type PlannedFlags, planFlags, routeOf } from './draft.ts'
import { HEAP_RISK, judgeFlags } from './judge.ts'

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
  const findingsByMessage = Map.groupBy(
    changes.flatMap((change) => change.findings),
    ({ message }) => message,
  )
  return {
    planned: changes.flatMap((change) => change.planned),
    refused: await firstRefusal(changes, requestFor, env),
    findings: [...findingsByMessage.values()].map((group) => group[0]!),
  }
}

interface MemberChange extends FlagChange {
  /** The refusal asks the user to edit the flags. */
  readonly needsEdit?: boolean
}

async function firstRefusal(
  changes: readonly MemberChange[],
  requestFor: (id: number) => FlagRequest | undefined,
  env: RollEnv,
): Promise<Refusal | null> {
  const { refused = null, needsEdit } = changes.find((change) => change.refused !== null) ?? {}
  if (refused === null || !needsEdit) return refused
  const next = await composeSteps(env, (service) => {
    const request = requestFor(service.id)
    const isOfficial = service.environment.has('ZOO_MY_ID')
    return isOfficial && request?.kind === 'flags' ? flagEdit(request.wanted, service) : undefined
  })
  if (next !== undefined) return { ...refused, next }
  return { ...refused, why: `${refused.why}. ${await adviceToApply('zkops roll restart', env)}` }
}

const NO_CHANGE: FlagChange = { planned: [], refused: null, findings: [] }

/** The refusals that say that no file can carry the flags. */
const UNEDITABLE = ['refused.not-writable', 'refused.launcher', 'refused.regenerated']

async function memberChange(member: RollMember, request: FlagRequest | undefined, env: RollEnv): Promise<MemberChange> {
  if (request === undefined) return NO_CHANGE
  const change = await requestedChange(member, request, env)
  const { refused } = change
  if (request.kind !== 'profile' || refused === null || !UNEDITABLE.includes(refused.code)) return change

  // The user has not named the heap of a generated profile, and may want only its zoo.cfg.
  if (env.accept.includes(HEAP_RISK)) {
    const message = `the heap size of the profile is not applied: ${refused.why}`
    return { ...NO_CHANGE, findings: [rollFinding('roll.heap-not-applied', 'warning', message)] }
  }
  const why = `cannot apply the heap size of the profile (to roll out only zoo.cfg, pass --accept ${HEAP_RISK}): ${refused.why}`
  return { ...change, refused: { ...refused, why } }
}

async function requestedChange(member: RollMember, request: FlagRequest, env: RollEnv): Promise<MemberChange> {
  const planned = await planFlags(member, request, env)
  if (planned === undefined) return NO_CHANGE
  if (planned instanceof DeniedRead) {
    const why = `${planned.message}. ${accessAdvice(routeOf(member, env).executor.exec)}`
    return { ...NO_CHANGE, refused: refusal('not-writable', why, { server: member.id, file: planned.file! }) }
  }
  if (isObstacle(planned)) {
    const why = `cannot change the JVM flags of ${member.name}: ${planned}`
    return { ...NO_CHANGE, refused: refusal('launcher', why), needsEdit: true }
  }
  return { ...(await judgeFlags(planned, env)), planned: [planned] }
}
