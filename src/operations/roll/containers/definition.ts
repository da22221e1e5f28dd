/*
 * Finds out what a member's restart does to the definition of its container: its image and its environment. An engine
 * restarts the same container, so a change of these needs a new one. A deleted pod is created from its StatefulSet.
 */

import { surveyOf } from '../../../change/restart/member-survey.ts'
import { actionMember, type RollMember } from '../../../change/restart/view.ts'
import { ownerOf } from '../../../hosts/supervisor/container.ts'
import { keepsContainer } from '../../../hosts/supervisor/written.ts'
import { composeFilesOf } from '../../../net/platform/compose-project.ts'
import { type ComposeService, readComposeService } from '../../../net/platform/compose-service.ts'
import { containerOf } from '../../../net/platform/container.ts'
import type { Pod } from '../../../net/platform/kubernetes-objects.ts'
import { findPodSet } from '../../../net/platform/pod-set.ts'
import { inspect, volumeRefusal } from '../../../net/platform/stopped.ts'
import { type Executor, memberCommand } from '../../../net/remote/command.ts'
import { nullUnlessFatal } from '../../../support/errors.ts'
import type { RollEnv } from '../work.ts'

export interface ContainerDefinition {
  readonly kind: 'container'
  readonly member: Pick<RollMember, 'id' | 'name' | 'ready'>
  /** The value of {host}. */
  readonly host: string
  /** With `recreates`, the command is `compose.recreate`. A container with an owner has `none`, unless one is written. */
  readonly restart: 'keeps' | 'recreates' | 'unknown' | 'none'
  /** The supervisor that creates the container, such as a unit of systemd. */
  readonly owner: string | undefined
  readonly composeFiles: readonly string[]
  /** Undefined unless the Compose files can be read. */
  readonly compose: ComposeService | undefined
}

export interface PodDefinition {
  readonly kind: 'pod'
  readonly member: ContainerDefinition['member']
  readonly statefulSet: string
  /** The restart only deletes the pod, and the next one would have the same images. */
  readonly keepsImages: boolean
  /** Kubernetes replaces the pods when their template changes. */
  readonly isAutomatic: boolean
}

export type Definition = ContainerDefinition | PodDefinition

const DELETES_POD = /^[^;&|]*\bdelete (?:po|pods?)[ /][^;&|]*$/

export const isPod = (definition: Definition): definition is PodDefinition => definition.kind === 'pod'

/** Omits the members that are not known to be containers. Throws `interrupted`. */
export async function definitionsOf(
  members: readonly RollMember[],
  env: RollEnv,
  { withPods = true } = {},
): Promise<readonly Definition[]> {
  const definitions = members.map((member) => {
    const { exec, values, commands } = env.actions.executor(actionMember(member), 'restart')
    const executor = { ...values, exec }
    if (containerOf(executor)?.platform !== 'kubernetes') return containerDefinition(member, executor, env)
    const onlyDeletes = commands.every(({ command }) => DELETES_POD.test(command))
    return withPods ? podDefinition(member, executor, onlyDeletes, env) : undefined
  })
  return (await Promise.all(definitions)).filter((definition) => definition !== undefined)
}

async function containerDefinition(
  member: RollMember,
  executor: Executor,
  { actions, signal }: RollEnv,
): Promise<ContainerDefinition | undefined> {
  const inspection = await inspect(executor, signal)
  if (inspection?.inspected.Id === undefined) return undefined
  const { inspected } = inspection
  const { commands } = actions.executor(actionMember(member), 'restart')
  const compose = await readComposeService(inspection)
  const owner = ownerOf(inspected)

  function restartOf(): ContainerDefinition['restart'] {
    if (commands.length === 0) return owner === undefined ? 'keeps' : 'none'
    if (commands.every(({ command }) => keepsContainer(command))) return 'keeps'
    return memberCommand(commands[0]!, null, executor).text === compose?.recreate ? 'recreates' : 'unknown'
  }

  const composeFiles = composeFilesOf(inspected)
  return { kind: 'container', member, host: executor.host, restart: restartOf(), owner, composeFiles, compose }
}

const imagesOf = (pod: Pod | undefined): readonly string[] =>
  [...(pod?.spec?.initContainers ?? []), ...(pod?.spec?.containers ?? [])].map(({ name, image }) => `${name} ${image}`)

async function podDefinition(
  member: RollMember,
  executor: Executor,
  onlyDeletes: boolean,
  { signal }: RollEnv,
): Promise<PodDefinition | undefined> {
  const container = containerOf(executor)!
  const set = await findPodSet(container, signal).catch(nullUnlessFatal)
  if (set == null) return undefined
  const { template, updateStrategy } = set.object.spec!
  const running = imagesOf(set.pods.find(({ name }) => name === container.name)?.object)
  // A pod may have injected containers that its template lacks.
  const keepsImages = onlyDeletes && imagesOf(template).every((image) => running.includes(image))
  return { kind: 'pod', member, statefulSet: set.name, keepsImages, isAutomatic: updateStrategy?.type !== 'OnDelete' }
}

/** Whether a new container with the same volumes would have the member's data. False if that is not known. */
export async function hasDataOnVolumes(member: RollMember, env: RollEnv): Promise<boolean> {
  const { exec, values } = env.actions.executor(actionMember(member), 'restart')
  const [inspection, paths] = await Promise.all([inspect({ ...values, exec }, env.signal), dataPathsOf(member, env)])
  if (inspection === undefined || paths.length === 0) return false
  return volumeRefusal(inspection, paths) === undefined
}

/** Empty if the member's directories are not known. */
export async function dataPathsOf(member: RollMember, env: RollEnv): Promise<readonly string[]> {
  const survey = await surveyOf(member, env)
  if (survey?.dataDir === undefined) return []
  return [survey.dataDir.path, survey.dataLogDir?.path ?? survey.dataDir.path]
}
