/* Plans the change of each member's JVM flags. */

import { surveyOf } from '../../../change/restart/member-survey.ts'
import type { RollMember } from '../../../change/restart/view.ts'
import { entersContainer } from '../../../ensemble/command-routes.ts'
import { factsScript, flagSourceOf } from '../../../ensemble/config-source.ts'
import { isEmpty, unmetFlags, valuesIn, type WantedFlags, withStartHeap } from '../../../hosts/launcher/flags.ts'
import { hostLauncher } from '../../../hosts/launcher/host-launcher.ts'
import { type FlagLauncher, isObstacle, type Obstacle } from '../../../hosts/launcher/launcher.ts'
import { DeniedRead, readText } from '../../../hosts/launcher/read-text.ts'
import type { HostRoute } from '../../../hosts/supervisor/command.ts'
import type { Survey } from '../../../hosts/survey/model.ts'
import { serverFiles } from '../../../sandbox/files.ts'
import { GET_HOSTS } from '../../../support/advice.ts'
import { capitalized } from '../../../support/capitalized.ts'
import { SETUP_GAPS } from '../../../support/setup-gaps.ts'
import { configOf } from '../drafts/member-config.ts'
import { hostOf, restartExecutor } from '../members/host-access.ts'
import type { RollEnv } from '../work.ts'
import { findEdit, findLastingEdit } from './edit.ts'
import { sandboxLauncher } from './sandbox-launcher.ts'
import type { FlagDraft, SavedState } from './saved.ts'

export type FlagRequest =
  /** The heap of a `profile` can be left out with `--accept heap` where no file can carry it. */
  | { readonly kind: 'flags' | 'profile'; readonly wanted: WantedFlags }
  | { readonly kind: 'saved'; readonly state: SavedState }

export interface PlannedFlags {
  readonly member: RollMember
  readonly draft: FlagDraft
  /** What the running server has for the flags that change, or else what its files give. */
  readonly present: WantedFlags
  /** The launcher, and all flags that it will pass. Undefined if saved files are restored. */
  readonly next: { readonly launcher: FlagLauncher; readonly flags: readonly string[] } | undefined
  readonly memoryBytes: number | undefined
}

export function routeOf(member: RollMember, env: RollEnv): HostRoute {
  return { executor: restartExecutor(member, env), timeoutMs: env.waitMs }
}

/**
 * Returns the plan, or undefined if the member already has the flags. If they cannot be changed, returns the reason: an
 * `Obstacle`, which is a sentence, or the `DeniedRead` of a file. Throws the failures of `exec`.
 */
export async function planFlags(
  member: RollMember,
  request: FlagRequest,
  env: RollEnv,
): Promise<PlannedFlags | Obstacle | DeniedRead | undefined> {
  const survey = await surveyOf(member, env, { withInstallation: true })
  const runningFlags = runningFlagsOf(survey)
  const planned =
    request.kind === 'saved'
      ? await planRestore(member, request.state, survey, env)
      : await planEdit(member, request.wanted, survey, env).catch(rethrowUnlessDenied)
  if (isObstacle(planned) || planned instanceof DeniedRead) {
    // An obstacle does not matter if there is nothing to change.
    const hasFlags =
      request.kind !== 'saved' && survey?.flagsComplete && isEmpty(unmetFlags(request.wanted, survey.flags))
    return hasFlags ? undefined : planned
  }
  const { before, after } = planned.draft
  // Even with correct files, a member needs a restart if its process lacks the flags. If no process is visible, a
  // member that serves is assumed to have them.
  const needsRestart = runningFlags === undefined ? !member.ready : !isEmpty(unmetFlags(after.flags, runningFlags))
  if (Object.keys(after.files).length === 0 && !needsRestart) return undefined
  const present = runningFlags === undefined ? before.flags : valuesIn(runningFlags, after.flags)
  return { ...planned, member, present, memoryBytes: survey?.memoryBytes }
}

function runningFlagsOf(survey: Survey | undefined): readonly string[] | undefined {
  return survey?.process === undefined ? undefined : survey.flags
}

function rethrowUnlessDenied(error: unknown): DeniedRead {
  if (error instanceof DeniedRead) return error
  throw error
}

type Planned = Pick<PlannedFlags, 'draft' | 'next'>

async function planEdit(
  member: RollMember,
  requested: WantedFlags,
  survey: Survey | undefined,
  env: RollEnv,
): Promise<Planned | Obstacle> {
  const launcher = await launcherOf(member, survey, env)
  if (isObstacle(launcher)) return launcher
  const wanted = withStartHeap(requested, launcher.command.flags)
  const find = env.accept.includes('regenerated') ? findEdit : findLastingEdit
  const flagEdit = await find(launcher, wanted, runningFlagsOf(survey))
  if (isObstacle(flagEdit)) return flagEdit
  const editedFiles = launcher.files.filter(({ path }) => flagEdit.edits.has(path))
  const draft = {
    id: member.id,
    unit: launcher.unit,
    before: {
      files: Object.fromEntries(editedFiles.map(({ path, text }) => [path, text])),
      flags: valuesIn(launcher.command.flags, wanted),
    },
    after: { files: Object.fromEntries(flagEdit.edits), flags: wanted },
  }
  return { draft, next: { launcher, flags: flagEdit.command.flags } }
}

async function launcherOf(
  member: RollMember,
  survey: Survey | undefined,
  env: RollEnv,
): Promise<FlagLauncher | Obstacle> {
  const { signal } = env
  const { sandbox } = env.actions
  const route = routeOf(member, env)
  const server = sandbox?.servers.find(({ id }) => id === member.id)
  if (server !== undefined) {
    return sandboxLauncher(sandbox!, server, await readText(route, serverFiles(sandbox!, server).jvmFlags, signal))
  }
  if (entersContainer(route.executor.exec) && !survey?.installation?.hasSystemd) {
    const host = hostOf(member, env)
    const { file } = await configOf(member, env)
    const { stdout } = await host.run(factsScript(file), '\n')
    return `it runs in a container. Set the flags in ${flagSourceOf(stdout.toString())}`
  }
  if (survey === undefined) return `${SETUP_GAPS.noHost}. ${capitalized(GET_HOSTS)}`
  if (survey.installation === undefined || survey.files.config === undefined) {
    return survey.failure ?? 'its installation was not found. Set config for the server in zkops.yaml'
  }
  if (member.answer !== null && survey.process === undefined) return SETUP_GAPS.noProcess
  return hostLauncher(survey, route, signal)
}

/** Plans the return to the files that an earlier roll has saved. A null text stands for a file that does not exist. */
async function planRestore(
  member: RollMember,
  { unit, files, flags }: SavedState,
  survey: Survey | undefined,
  env: RollEnv,
): Promise<Planned> {
  const route = routeOf(member, env)
  const currentFiles = await Promise.all(
    Object.keys(files).map(async (path) => [path, await readText(route, path, env.signal)] as const),
  )
  const differingFiles = currentFiles.filter(([path, text]) => text !== files[path])
  const draft = {
    id: member.id,
    unit,
    before: { files: Object.fromEntries(differingFiles), flags: valuesIn(survey?.flags ?? [], flags) },
    after: { files: Object.fromEntries(differingFiles.map(([path]) => [path, files[path] ?? null])), flags },
  }
  return { draft, next: undefined }
}
