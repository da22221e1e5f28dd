/* `reconfig enable`: surveys the members, then plans one rolling restart or, without an executor, the manual steps. */

import { findTargetToChange } from '../../../change/ensemble/maintenance.ts'
import { observerOf } from '../../../change/restart/observer.ts'
import { inRestartOrder } from '../../../change/restart/order.ts'
import { refusalOf } from '../../../change/restart/refusals.ts'
import { DOWNTIME } from '../../../change/restart/rollout.ts'
import { actionMember, type RollView, votersIn } from '../../../change/restart/view.ts'
import { formatEntry } from '../../../config/java/properties.ts'
import { hasBehavior } from '../../../config/patch-releases.ts'
import { releaseOf } from '../../../config/release.ts'
import { SUPER_DIGEST_KEY } from '../../../config/super-digest.ts'
import type { SecretPrompt } from '../../../ensemble/inventory/password.ts'
import type { FoundTarget, Target } from '../../../ensemble/inventory/target.ts'
import { memberActions, restartActions } from '../../../ensemble/member-actions.ts'
import { targetName } from '../../../ensemble/observe-target.ts'
import { noAnswerError } from '../../../ensemble/outage.ts'
import { configPathOf } from '../../../ensemble/survey/locate.ts'
import type { DigestLogin } from '../../../net/client/sasl/digest-md5.ts'
import { type Change, emptyPlan, idleChange, type Refusal, refusal, refusedChange } from '../../../support/change.ts'
import { ZkopsError } from '../../../support/errors.ts'
import type { Finding } from '../../../support/finding.ts'
import type { Int } from '../../../support/json-types.ts'
import { NOTHING_TO_UNDO } from '../../../support/plan-phrases.ts'
import type { TaskContext } from '../../../support/progress.ts'
import type { ConfigDiff } from '../../roll/config-diff.ts'
import { prepareRoll } from '../../roll/prepare.ts'
import type { RollEnv, RollOptions } from '../../roll/work.ts'
import { reconfigFinding } from '../findings.ts'
import { type Sessions, sessionsFor } from '../sessions.ts'
import { type EnablePlan, hasSuperuser, planEdits, type Restart } from './edits.ts'
import { enableKind, KIND, restartWarnings } from './kind.ts'
import { type NewSuperuser, newSuperuser, withRecordedLogin } from './superuser.ts'
import { type Survey, surveyMembers } from './survey.ts'

export interface EnableOptions extends RollOptions {
  readonly allowDowntime: boolean
  readonly assumeNoSuperuser: boolean
}

export interface PreparedEnable {
  readonly change: Change
  readonly files: readonly ConfigDiff[]
  /** @description The edits and restarts to perform, in order; empty unless there is no executor. */
  readonly manual: readonly ManualStep[]
}

/** Throws `usage`, `input.*` or `server.*`. */
export async function prepareEnable(
  options: EnableOptions,
  context: TaskContext,
  prompt: SecretPrompt,
): Promise<PreparedEnable> {
  const found = await findTargetToChange(options.live)
  const { target } = found
  const view = (await observerOf(found, context.signal)).first
  if (view.overview.members.every(({ answer }) => answer === null)) {
    throw noAnswerError(targetName(target), view.overview, target.flags)
  }
  const unsupported = releaseRefusal(view)
  if (unsupported !== null) return unchanged(found, unsupported)

  const sessions = await sessionsFor(target, withConfirmation(prompt), context.signal)
  const enabling: Enabling = { options, found, view, sessions }
  if (await canLocateConfigs(target, view, options.exec, context.signal)) return prepareRestarts(enabling, context)

  // Manual restarts are safe only on a healthy ensemble whose members are all known.
  const acceptsDowntime = true
  const unhealthy = refusalOf(view, [], acceptsDowntime)
  if (unhealthy !== null) return unchanged(found, unhealthy)
  return manualResult(await surveyAndPlan(enabling, null), enabling)
}

interface Enabling {
  readonly options: EnableOptions
  readonly found: FoundTarget
  readonly view: RollView
  readonly sessions: Sessions
}

interface SurveyedPlan extends EnablePlan {
  /** The superuser that the restarts set up, if any. */
  readonly superuser: NewSuperuser | undefined
  /** What the survey could not check. */
  readonly findings: readonly Finding[]
}

/** `env` is null without access to the members' files. */
async function surveyAndPlan(
  { options, found: { target }, view, sessions }: Enabling,
  env: RollEnv | null,
): Promise<SurveyedPlan> {
  const survey = await surveyMembers((env ?? view).members, sessions, env)
  const findings: Finding[] = []
  if (env === null) {
    findings.push(notChecked('standaloneEnabled, and reconfigEnabled on followers: no access to zoo.cfg'))
  }
  if (survey.enabled === null) {
    findings.push(notChecked('whether the settings are in effect: no session with the leader'))
  }

  const superuser = env !== null && canRestart(env, options) ? superuserToCreate(survey, target) : undefined
  const login = superuser ?? loginOf(target, sessions)
  return { ...planEdits(survey, { ...options, login, listed: target.servers }), superuser, findings }
}

function manualResult({ restarts, refused, findings }: SurveyedPlan, { found, view }: Enabling): PreparedEnable {
  if (restarts.length === 0) return unchanged(found, refused, findings)
  return {
    ...unchanged(found, NO_EXECUTOR, restartWarnings(restarts, view)),
    manual: manualSteps(restarts, found.target),
  }
}

async function prepareRestarts(enabling: Enabling, context: TaskContext): Promise<PreparedEnable> {
  const { options, view, sessions } = enabling
  const { target } = enabling.found
  const accept = new Set(options.accept)
  if (options.allowDowntime || votersIn(view).length === 1) accept.add(DOWNTIME)

  // The survey needs the roll's access to the hosts, so these are set by the callback.
  let superuser: NewSuperuser | undefined
  let files: readonly ConfigDiff[] = []
  let resultWithoutRoll: PreparedEnable | undefined
  const change = await prepareRoll({ ...options, accept: [...accept], kind: KIND }, context, async (env) => {
    const plan = await surveyAndPlan(enabling, env)
    superuser = plan.superuser
    if (plan.restarts.length === 0 || !canRestart(env, options)) {
      resultWithoutRoll = manualResult(plan, enabling)
      // An empty roll still checks the state of the ensemble, and its refusal takes precedence below.
      return { kind: KIND, phases: [] }
    }
    const verifyingSessions = superuser === undefined ? sessions : await sessionsAs(superuser, target, context.signal)
    const show = (diffs: readonly ConfigDiff[]): void => {
      files = diffs
    }
    return enableKind(plan.restarts, env, { sessions: verifyingSessions, show })
  })
  if (resultWithoutRoll !== undefined && change.refused === null) return resultWithoutRoll
  return { change: withRecordedLogin(change, target, superuser), files, manual: [] }
}

/**
 * The superuser that zkops sets up, if a member needs one. If other members already have a superuser, no second one is
 * created. The exception is an interrupted run, whose saved login is used for the remaining members.
 */
export function superuserToCreate({ members }: Survey, target: Target): NewSuperuser | undefined {
  if (members.every((member) => member.writable === true || hasSuperuser(member))) return undefined
  const superuser = newSuperuser(target)
  if (superuser?.exists) return superuser
  return members.some(hasSuperuser) ? undefined : superuser
}

function sessionsAs({ user, password }: NewSuperuser, target: Target, signal: AbortSignal): Promise<Sessions> {
  const auth = { scheme: 'digest', user, password: { kind: 'prompt' } } as const
  return sessionsFor({ ...target, auth }, async () => password, signal)
}

const notChecked = (what: string): Finding => reconfigFinding('reconfig.not-checked', 'info', `not checked: ${what}`)

function unchanged(
  found: FoundTarget,
  refused: Refusal | null,
  extraFindings: readonly Finding[] = [],
): PreparedEnable {
  const plan = emptyPlan(KIND, { ensemble: targetName(found.target) }, NOTHING_TO_UNDO)
  const findings = [...found.findings, ...extraFindings]
  const change = refused === null ? idleChange(plan, findings) : refusedChange(plan, refused, findings)
  return { change, files: [], manual: [] }
}

function releaseRefusal({ overview }: RollView): Refusal | null {
  const releases = overview.members.flatMap(({ answer }) => releaseOf(answer?.version ?? '') ?? [])
  const old = releases.find((release) => !hasBehavior(release, 'reconfiguresSafely'))
  if (old === undefined) return null
  const why = `a member runs ${old.name}, and reconfig needs 3.5.5 or later. Upgrade first: see "zkops roll upgrade --help"`
  return { code: 'refused.release', why, counterexample: null }
}

/** Whether zkops can locate the zoo.cfg of every member, through the inventory or a sandbox. */
async function canLocateConfigs(
  target: Target,
  { members }: RollView,
  exec: string | undefined,
  signal: AbortSignal,
): Promise<boolean> {
  const configs = members.map(async ({ id }) => {
    const server = target.servers.find((listed) => listed.id === id)
    return server === undefined ? undefined : configPathOf(server, signal)
  })
  if ((await Promise.all(configs)).every(Boolean)) return members.length > 0
  const { sandbox } = await memberActions({
    target,
    members: members.map(actionMember),
    exec,
    timeoutMs: target.timeoutMs,
  })
  const isUnlistedStandalone = target.servers.length === 0 && members.some(({ state }) => state === 'standalone')
  return sandbox !== null && !isUnlistedStandalone
}

function canRestart({ members, actions }: RollEnv, { exec }: EnableOptions): boolean {
  if (exec !== undefined) return true
  return members.every((member) => restartActions(actions.supervisor(actionMember(member))) !== undefined)
}

function loginOf({ auth }: Target, { credentials }: Sessions): DigestLogin | null {
  if (auth?.scheme !== 'digest' || credentials === null) return null
  return { user: auth.user, password: credentials.slice(auth.user.length + 1) }
}

/** A mistyped password would create an unusable superuser. */
function withConfirmation(prompt: SecretPrompt): SecretPrompt {
  return async (question) => {
    const password = await prompt(question)
    if (password === (await prompt('Repeat the password: '))) return password
    throw new ZkopsError('usage', 'the two passwords differ')
  }
}

export interface ManualStep {
  /** The member's id, or null for a step that concerns the whole ensemble. */
  readonly server: Int | null
  readonly instruction: string
  /** @description The lines to set in the member's zoo.cfg. */
  readonly lines: readonly string[]
}

const NO_EXECUTOR = refusal(
  'no-executor',
  'cannot edit and restart the members. Pass --connect ssh://HOST --sudo, or list them in zkops.yaml with "exec" or with "restart" and "config" (see "zkops help add-a-member"). Otherwise follow the manual steps',
)

/** Lists the manual edits and the restart order, for when zkops cannot edit the files or restart the members. */
function manualSteps(restarts: readonly Restart[], { servers, flags }: Target): readonly ManualStep[] {
  const step = (server: number | null, instruction: string, lines: string[] = []) => ({ server, instruction, lines })
  const steps = inRestartOrder(restarts.map(({ member }) => member)).flatMap((member): readonly ManualStep[] => {
    const { edits, file, propertiesSeen } = restarts.find((restart) => restart.member === member)!
    const { id, name, state, address } = member
    const config = servers.find((server) => server.id === id)?.config ?? 'zoo.cfg'
    const lines = [...edits].map(([key, value]) => formatEntry(key, value))
    const unchecked = edits.has(SUPER_DIGEST_KEY) && (file === null || !propertiesSeen)
    const caution = unchecked ? ' (omit superDigest if the file or a JVM flag already sets one)' : ''
    const myid = `Write ${id} to the file myid in ${file?.get('dataDir') ?? 'the dataDir'} of ${name}.`
    const leaderNote = state === 'leading' ? ', the leader,' : ''

    const memberSteps: ManualStep[] = []
    if (state === 'standalone') memberSteps.push(step(id, myid))
    if (lines.length > 0) {
      memberSteps.push(step(id, `On ${name} (${address.host}), set these lines in ${config}${caution}:`, lines))
    }
    memberSteps.push(step(id, `Restart ${name}${leaderNote} and wait until srvr reports a Mode.`))
    return memberSteps
  })
  return [
    step(null, 'Check that each server can write to the directory of its zoo.cfg, where it will store the membership.'),
    ...steps,
    step(null, `Verify the result: zkops reconfig enable${flags}`),
  ]
}
