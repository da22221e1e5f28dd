/* `reconfig enable`: surveys the members, then plans one rolling restart or, without an executor, the manual steps. */

import { observerOf } from '../../../change/restart/observer.ts'
import { refusalOf } from '../../../change/restart/refusals.ts'
import { DOWNTIME } from '../../../change/restart/rollout.ts'
import { actionMember, type RollView, votersIn } from '../../../change/restart/view.ts'
import { hasBehavior } from '../../../config/patch-releases.ts'
import { releaseOf } from '../../../config/release.ts'
import { findChartRefusal } from '../../../ensemble/chart-membership.ts'
import type { SecretPrompt } from '../../../ensemble/inventory/password.ts'
import type { FoundTarget, Target } from '../../../ensemble/inventory/target.ts'
import { memberActions, restartActions } from '../../../ensemble/member-actions.ts'
import { targetName } from '../../../ensemble/observe-target.ts'
import { noAnswerError } from '../../../ensemble/outage.ts'
import { configPathOf } from '../../../hosts/survey/locate.ts'
import { GET_HOSTS } from '../../../support/advice.ts'
import { type Change, emptyPlan, idleChange, type Refusal, refusal, refusedChange } from '../../../support/change.ts'
import type { Finding } from '../../../support/finding.ts'
import { NOTHING_TO_UNDO } from '../../../support/plan-phrases.ts'
import type { TaskContext } from '../../../support/progress.ts'
import type { ConfigDiff } from '../../roll/config/diff.ts'
import { prepareRoll } from '../../roll/prepare.ts'
import type { RollEnv, RollOptions } from '../../roll/work.ts'
import { reconfigFinding } from '../findings.ts'
import { type Sessions, sessionsFor } from '../sessions.ts'
import { type EnablePlan, planEdits } from './edits.ts'
import { enableKind, KIND, restartWarnings } from './kind.ts'
import { loginOf, sessionsAs, superuserToCreate, withConfirmation } from './login.ts'
import { type ManualStep, manualSteps } from './manual-steps.ts'
import { loginRecording, type NewSuperuser, withRecordedLogin } from './superuser.ts'
import { surveyMembers } from './survey.ts'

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
  const found = options.live
  const { target } = found
  const view = (await observerOf(found, context.signal)).first
  if (view.overview.members.every(({ answer }) => answer === null)) {
    throw noAnswerError(targetName(target), view.overview)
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
  /** Every member lets the login of the target change the membership. */
  readonly isAuthorized: boolean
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
  const isAuthorized = survey.members.every(({ writable }) => writable === true)
  const login = superuser ?? loginOf(target, sessions)
  return { ...planEdits(survey, { ...options, login, listed: target.servers }), superuser, findings, isAuthorized }
}

function manualResult(
  { restarts, refused, findings, isAuthorized }: SurveyedPlan,
  { found, view }: Enabling,
): PreparedEnable {
  // The operator may have made the edits, as for containers.
  const recording = restarts.length === 0 && refused === null && isAuthorized ? loginRecording(found.target) : undefined
  if (recording !== undefined)
    return { change: { ...recording, findings: [...found.findings, ...findings] }, files: [], manual: [] }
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
    return enableKind(plan.restarts, env, {
      sessions: verifyingSessions,
      superuser,
      show,
    })
  })
  if (resultWithoutRoll !== undefined && change.refused === null) return resultWithoutRoll
  const explained = await withChartAdvice(change, target, context.signal)
  return { change: withRecordedLogin(explained, target, superuser), files, manual: [] }
}

/** Reconfig is enabled in order to change the members, which a chart does without it. */
async function withChartAdvice(change: Change, target: Target, signal: AbortSignal): Promise<Change> {
  const { refused } = change
  const chartRefusal = refused?.code === 'refused.regenerated' ? await findChartRefusal(target, signal) : null
  if (refused === null || chartRefusal === null) return change
  return { ...change, refused: { ...refused, why: `${chartRefusal.why}. To enable reconfig anyway: ${refused.why}` } }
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

const NO_EXECUTOR = refusal(
  'no-executor',
  `cannot edit and restart the members. Follow the manual steps, or ${GET_HOSTS}`,
)
