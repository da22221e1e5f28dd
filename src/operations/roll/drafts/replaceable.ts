/* Checks that a member's zoo.cfg can be replaced, and that the new file will last. */

import { actionMember } from '../../../change/restart/view.ts'
import { keysOf } from '../../../config/file-membership.ts'
import { entersContainer } from '../../../ensemble/command-routes.ts'
import {
  factOf,
  factsScript,
  followsEnvironment,
  regeneratedFrom,
  whyManaged,
} from '../../../ensemble/config-source.ts'
import type { Judgement } from '../../../ensemble/judge-route.ts'
import { readMyId } from '../../../hosts/member-host.ts'
import type { Refusal } from '../../../support/change.ts'
import { adviceToApply, composeSteps } from '../containers/advice.ts'
import { officialEdit, settingsAdvice } from '../containers/variables.ts'
import { rollFinding } from '../findings.ts'
import { hostOf, unwritableRefusal } from '../members/host-access.ts'
import type { RollEnv } from '../work.ts'
import { type MemberDraft, memberOf, refusal } from './draft.ts'

export interface ReplaceOptions {
  /** Only the plan is wanted, so a regenerated file is a warning, and the settings are still validated. */
  readonly isPreview?: boolean | undefined
  /** A refusal shows the superuser's digest, because it is that of a password which the user has. */
  readonly showsDigest?: boolean | undefined
}

export async function checkReplaceable(
  drafts: readonly MemberDraft[],
  rollEnv: RollEnv,
  options: ReplaceOptions = {},
): Promise<Judgement> {
  const refusals = await Promise.all(drafts.map((draft) => replaceRefusal(draft, drafts, rollEnv, options)))
  const refused = refusals.find((found) => found !== null) ?? null
  if (!options.isPreview || refused?.code !== 'refused.regenerated') return { refused, findings: [] }
  const message = `--execute will be refused: ${refused.why}`
  return { refused: null, findings: [rollFinding('roll.config-generated', 'warning', message)] }
}

/** A restart through Kubernetes or OpenShift, or a command that removes a Docker or Podman container. */
const RECREATES_CONTAINER = /\b(kubectl|oc)\s|\b(docker|podman)\b.*\s(rm|down|--force-recreate)(\s|$)/

/** Refuses an edit that a start, a new container or configuration management would discard. */
async function regeneratedRefusal(
  draft: MemberDraft,
  drafts: readonly MemberDraft[],
  facts: string,
  rollEnv: RollEnv,
  { showsDigest = false, isPreview }: ReplaceOptions,
): Promise<Refusal | null> {
  if (rollEnv.accept.includes('regenerated')) return null
  const member = memberOf(draft, rollEnv)
  const { exec, commands } = rollEnv.actions.executor(actionMember(member), 'restart')
  // Even a container that this roll only restarts is replaced some day.
  const isRecreated =
    entersContainer(exec) ||
    [exec ?? '', ...commands.map(({ command }) => command)].some((text) => RECREATES_CONTAINER.test(text))
  const whyRegenerated = regeneratedFrom(facts, isRecreated)
  // A restart without an edit leaves nothing to revert.
  const edits = settingsAdvice(draft, factOf(facts, 'image'), showsDigest)
  const why = whyRegenerated ?? (edits === '' ? undefined : whyManaged(Buffer.from(draft.before).toString('latin1')))
  if (why === undefined) return null

  // A file that is mounted or deployed is read again by the same container.
  const needsNewContainer = whyRegenerated !== regeneratedFrom(facts, false)
  // Only the first refusal is shown, so its steps cover all members.
  if (needsNewContainer && factOf(facts, 'image') === 'official' && draft === drafts[0] && !isPreview) {
    const next = await composeSteps(rollEnv, (service) => {
      const own = drafts.find(({ id }) => id === service.id)
      return own === undefined ? {} : officialEdit(own, service, showsDigest)
    })
    const problem = `a new container of ${member.name} would lose an edit of ${draft.file}, so make the change in the Compose file`
    if (next !== undefined) return { ...refusal('regenerated', problem, draft), next }
  }
  const dependsOnPlatform = needsNewContainer || followsEnvironment(facts) || /\b(kubectl|oc)\s/.test(exec ?? '')
  const advice = await adviceToApply('zkops roll restart', rollEnv, dependsOnPlatform ? undefined : [])
  const remedy = edits === '' ? why : `${why}: ${edits}`
  return refusal('regenerated', `${draft.file} of ${member.name} ${remedy}. ${advice}`, draft)
}

/** Refuses a file that is regenerated, that cannot be transferred or written, or that belongs to another server. */
async function replaceRefusal(
  draft: MemberDraft,
  drafts: readonly MemberDraft[],
  rollEnv: RollEnv,
  options: ReplaceOptions,
): Promise<Refusal | null> {
  const member = memberOf(draft, rollEnv)
  const host = hostOf(member, rollEnv)
  const [{ stdout }, stdinFault] = await Promise.all([host.run(factsScript(draft.file)), host.probeInput()])
  const regenerated = await regeneratedRefusal(draft, drafts, stdout.toString(), rollEnv, options)
  if (regenerated !== null) return regenerated

  const subject = `${draft.file} of ${member.name}`
  const { exec } = rollEnv.actions.executor(actionMember(member), 'restart')
  if (stdinFault !== undefined) return refusal('executor', `cannot replace ${subject}: ${stdinFault.why}`, draft)
  const unwritable = await unwritableRefusal(member, draft.file, rollEnv)
  if (unwritable !== null) return unwritable
  // A local file must belong to this member, so its myid is read. With an exec, the executor check has done that.
  const dataDir = exec === null ? keysOf(draft.before).get('dataDir') : undefined
  const id = dataDir === undefined ? undefined : await readMyId(host, dataDir)
  if (id === undefined || id === member.id) return null
  const why = `${draft.file} on this machine belongs to server ${id}, according to ${dataDir}/myid. Set exec or config for ${member.name} in zkops.yaml`
  return refusal('wrong-member', why, draft)
}
