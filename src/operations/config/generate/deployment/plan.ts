/* Compares the new files with the ones that they replace, and returns the steps for each requested deployment. */

import type { TargetBase } from '../../../../config/inventory/build-target.ts'
import { addressFlags } from '../../../../config/inventory/target.ts'
import { finding } from '../../../../config/profiles/findings.ts'
import { type Refusal, refusal } from '../../../../support/change.ts'
import type { Finding } from '../../../../support/finding.ts'
import { call } from '../../../../support/shell-words.ts'
import { persistentInitializeFindings } from '../extras/compose.ts'
import { firstStartFindings } from '../extras/first-start.ts'
import type { NewFile } from '../files.ts'
import type { GenerateOptions } from '../generate.ts'
import { checkMembership, type MembershipChange, OVERRIDE } from '../membership/check.ts'
import { REINSTALL, type Rollout } from '../membership/judge-change.ts'
import { ComposeDeployment } from './compose.ts'
import { type Deployment, type DeploymentInputs, MIN_ROLLING_VOTERS } from './deployment.ts'
import { HostDeployment } from './hosts.ts'
import { type ContainerTarget, containerInventory } from './inventory.ts'
import { KubernetesDeployment } from './kubernetes.ts'
import { pendingJobSteps } from './pending-jobs.ts'
import { deploymentSteps } from './steps.ts'

export interface PlanInputs extends Omit<DeploymentInputs, 'target'> {
  /** The files generated for --with. */
  readonly extras: readonly NewFile[]
  readonly zookeeperHome: string
  /** The source of the jobs' credentials. */
  readonly inventory?: TargetBase | undefined
}

export interface DeploymentPlan {
  /** The zkops.yaml for a container deployment. */
  readonly files: readonly NewFile[]
  readonly findings: readonly Finding[]
  readonly refusal: Refusal | undefined
  readonly next: readonly string[]
  /** The steps assume that the replaced files are in use. */
  readonly isUpdate: boolean
}

export function planDeployment(inputs: PlanInputs, options: GenerateOptions): DeploymentPlan {
  const { output, generated } = inputs
  const inventory = containerInventory(options.extras, options.name, generated, output)
  const deployments = deploymentsOf(inventory.containers, inputs, options)
  const membership = membershipChange(inputs, options)
  const choice = chooseRollout(deployments, membership, options)

  const { files } = inventory
  const findings = [
    ...(membership?.findings ?? []),
    ...inventory.findings,
    ...movedDataFindings(inputs),
    ...persistentInitializeFindings(output.after),
    ...(hasStatefulSet(options) ? statefulSetFindings(deployments, choice, output.directory) : []),
  ]
  if (choice.refusal !== undefined) {
    return { files, findings, refusal: choice.refusal, next: choice.detour, isUpdate: false }
  }

  const isUpdate = !deployments.every(isNew)
  const next = [
    ...profileSteps(inputs, options),
    ...deployments.flatMap((deployment) => deploymentSteps(deployment, choice.rollout, options.superuser)),
    ...pendingJobSteps(inputs, options, deployments[0], isUpdate),
  ]
  return { files, findings, refusal: undefined, next, isUpdate }
}

function membershipChange({ output, generated }: PlanInputs, options: GenerateOptions): MembershipChange | undefined {
  return checkMembership({
    output,
    members: generated.map(({ member }) => member),
    statefulSet: hasStatefulSet(options) ? options.name : null,
    acceptUnsafe: options.acceptUnsafe === true,
  })
}

/** The StatefulSet is always the first deployment. */
function statefulSetFindings(
  [statefulSet]: readonly Deployment[],
  choice: RolloutChoice,
  directory: string,
): readonly Finding[] {
  const isFirstStart = choice.refusal === undefined && isNew(statefulSet!)
  return firstStartFindings(directory, isFirstStart)
}

const hasStatefulSet = ({ extras }: GenerateOptions): boolean => extras.includes('kubernetes')

const isNew = ({ from }: Deployment): boolean => from === undefined

interface RolloutChoice {
  readonly rollout: Rollout | undefined
  readonly refusal: Refusal | undefined
  /** The alternative steps after a refusal. */
  readonly detour: readonly string[]
}

/** An obstacle takes precedence, because it would also block the alternative steps from the membership check. */
function chooseRollout(
  deployments: readonly Deployment[],
  membership: MembershipChange | undefined,
  { acceptUnsafe }: GenerateOptions,
): RolloutChoice {
  const obstacle = deployments
    .map((deployment) => deployment.obstacle(membership?.rollout))
    .find((reason) => reason !== undefined)
  if (obstacle === undefined) {
    return { rollout: membership?.rollout, refusal: membership?.refusal, detour: membership?.detour ?? [] }
  }
  if (acceptUnsafe) return { rollout: REINSTALL, refusal: membership?.refusal, detour: [] }
  return { rollout: REINSTALL, refusal: refusal('unsafe', `${obstacle}. ${OVERRIDE}`), detour: [] }
}

function deploymentsOf(
  containers: readonly ContainerTarget[],
  inputs: PlanInputs,
  options: GenerateOptions,
): readonly Deployment[] {
  if (containers.length > 0) {
    return containers.map(({ kind, target }) => {
      if (kind === 'compose') return new ComposeDeployment({ ...inputs, target })
      return new KubernetesDeployment({ ...inputs, target }, options.name)
    })
  }
  // With --install (`units`), zkops does the steps itself. Adopted members get `profileSteps` instead.
  if (options.units !== undefined || options.adopted !== undefined) return []
  return [new HostDeployment({ ...inputs, target: inventoryFlags(options) }, inputs.zookeeperHome)]
}

/** On hosts, only a flag or the inventory changes a directory. */
function movedDataFindings({ output, generated }: PlanInputs): Finding[] {
  const directories = (text?: string): string | undefined =>
    text
      ?.match(/^data(Log)?Dir=.*/gm)
      ?.sort()
      .join(', ')
  for (const { member } of generated) {
    const from = directories(output.before(`${member.id}/zoo.cfg`))
    const to = directories(output.after(`${member.id}/zoo.cfg`))
    if (from === undefined || to === undefined || from === to) continue
    const message = `member ${member.id} had ${from}, and gets ${to}`
    return [finding('generate.moved-data', 'warning', message, { evidence: { from, to } })]
  }
  return []
}

/** The members' launchers may have flags of their own, so the roll takes only the heap size from java.env. */
function profileSteps({ output: { directory }, generated }: PlanInputs, options: GenerateOptions): string[] {
  if (options.adopted === undefined) return []
  const voters = generated.filter(({ member }) => member.line.role === 'participant')
  const downtime = voters.length < MIN_ROLLING_VOTERS ? ['--accept', 'downtime'] : []
  const jvmFlags = (options.jvmFlags ?? []).map((flag) => `--jvm-flag=${flag}`)
  const command = call('zkops', 'roll', 'config', directory, ...jvmFlags, ...inventoryFlags(options), ...downtime)
  return [`Deploy zoo.cfg and the heap size: ${command}`]
}

function inventoryFlags({ inventory, ensemble, found }: GenerateOptions): string[] {
  if (found?.source.kind === 'host') return addressFlags(found.source)
  if (inventory === undefined) return []
  return ['--inventory', inventory, ...(ensemble === undefined ? [] : ['--ensemble', ensemble])]
}
