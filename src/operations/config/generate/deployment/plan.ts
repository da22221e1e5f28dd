/* Compares the new files with the ones that they replace, and returns the steps for each requested deployment. */

import { canonicalServer } from '../../../../config/ensemble.ts'
import { addressFlags } from '../../../../config/inventory/target.ts'
import { finding } from '../../../../config/profiles/findings.ts'
import type { RolloutStep } from '../../../../quorum/rolling-change.ts'
import { type Refusal, refusal } from '../../../../support/change.ts'
import type { Finding } from '../../../../support/finding.ts'
import { bracketed } from '../../../../support/host-port.ts'
import { persistentInitializeFindings } from '../extras/compose.ts'
import { jobSteps, repositoryStep } from '../extras/jobs.ts'
import { firstStartFindings } from '../extras/kubernetes.ts'
import { nagiosSteps } from '../extras/monitoring.ts'
import type { NewFile } from '../files.ts'
import type { GenerateOptions } from '../generate.ts'
import { checkMembership, OVERRIDE, REINSTALL, type Rollout } from '../membership/check.ts'
import type { ServerList } from '../membership/lists.ts'
import { isChanged } from '../output.ts'
import type { Superuser } from '../superuser.ts'
import { ComposeDeployment } from './compose.ts'
import { type Deployment, type DeploymentInputs, type ListChange, shell, stepIf } from './deployment.ts'
import { HostDeployment } from './hosts.ts'
import { type ContainerTarget, containerInventory } from './inventory.ts'
import { KubernetesDeployment } from './kubernetes.ts'

const ALERTS = 'prometheus/alerts.yml'
const ALERTS_STEP = `Load ${ALERTS} only once the members run with these files and the job reaches their client ports. For other ensembles, see "Prometheus" in zkops help monitoring.`

export interface PlanInputs extends Omit<DeploymentInputs, 'target'> {
  /** The files generated for --with. */
  readonly extras: readonly NewFile[]
  readonly zookeeperHome: string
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
  const onHosts = inventory.containers.length === 0
  const deployments = deploymentsOf(inventory.containers, inputs, options)

  const statefulSet = options.extras.includes('kubernetes') ? options.name : null
  const acceptUnsafe = options.acceptUnsafe === true
  const membership = checkMembership({
    output,
    members: generated.map(({ member }) => member),
    statefulSet,
    acceptUnsafe,
  })
  const obstacle = deployments
    .map((deployment) => deployment.obstacle(membership?.rollout))
    .find((reason) => reason !== undefined)
  // An obstacle takes precedence, because it would also block the alternative steps from the membership check.
  const refused =
    obstacle === undefined || acceptUnsafe ? membership?.refusal : refusal('unsafe', `${obstacle}. ${OVERRIDE}`)
  const rollout = obstacle === undefined ? membership?.rollout : REINSTALL

  const isNew = ({ from }: Deployment): boolean => from === undefined
  const findings = [
    ...(membership?.findings ?? []),
    ...inventory.findings,
    ...movedDataFindings(inputs),
    ...persistentInitializeFindings(output.after),
    ...(statefulSet === null ? [] : firstStartFindings(output.directory, !refused && isNew(deployments[0]!))),
  ]
  const { files } = inventory
  if (refused !== undefined) {
    const detour = obstacle === undefined ? membership?.detour : undefined
    return { files, findings, refusal: refused, next: detour ?? [], isUpdate: false }
  }

  const isUpdate = !deployments.every(isNew)
  const next = [
    ...(options.adopted === undefined ? [] : profileSteps(inputs, options)),
    ...deployments.flatMap((deployment) => deploymentSteps(deployment, rollout, options.superuser)),
    ...pendingJobSteps(inputs, options, onHosts, (name) => !isUpdate || isChanged(output, name)),
  ]
  return { files, findings, refusal: undefined, next, isUpdate }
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
  // --install and a rolled profile need none of the steps on the hosts.
  if (options.units !== undefined || options.adopted !== undefined) return []
  return [new HostDeployment({ ...inputs, target: inventoryFlags(options) }, inputs.zookeeperHome)]
}

/** The files do not record the flags of their run, so a later run without them returns to the default directories. */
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
  const downtime =
    generated.filter(({ member }) => member.line.role === 'participant').length < 3 ? ['--accept', 'downtime'] : []
  return [
    `Deploy zoo.cfg and the heap size: ${shell('zkops', 'roll', 'config', directory, ...inventoryFlags(options), ...downtime)}`,
  ]
}

function inventoryFlags({ inventory, ensemble, found }: GenerateOptions): string[] {
  if (found?.source.kind === 'host') return addressFlags(found.source)
  if (inventory === undefined) return []
  return ['--inventory', inventory, ...(ensemble === undefined ? [] : ['--ensemble', ensemble])]
}

function pendingJobSteps(
  { output, generated, extras }: PlanInputs,
  { backup, name: ensemble }: GenerateOptions,
  onHosts: boolean,
  isPending: (name: string) => boolean,
): string[] {
  const pending = extras.filter(({ name }) => isPending(name))
  const hasNewRepository = pending.some(({ name }) => name.includes('/zkops-backup-expire'))
  const hostMembers = onHosts ? generated.map(({ member }) => member) : []

  const steps: string[] = []
  if (onHosts && backup !== undefined && hasNewRepository) steps.push(repositoryStep(generated[0]!, backup))
  steps.push(...jobSteps(extras, hostMembers, output.directory, isPending))
  if (pending.some(({ name }) => name === ALERTS)) steps.push(ALERTS_STEP)
  return [...steps, ...nagiosSteps(pending, output.directory, ensemble)]
}

/**
 * Chooses the deployment steps based on the differences between the old and the new files.
 * `rollout` is undefined if the voters and observers stay the same.
 */
function deploymentSteps(
  deployment: Deployment,
  rollout: Rollout | undefined,
  superuser: Superuser | undefined,
): string[] {
  const { from, to } = deployment
  if (from === undefined) return deployment.install()
  const change = listChange(from, to, rollout?.by === 'restarts' ? rollout.order : [])
  if (rollout?.by === 'reinstall') return deployment.redeploy(change)
  if (rollout?.by === 'restarts') return deployment.replaceList(change)
  const commands = to.reconfig && (from.reconfig || rollout) ? reconfigSteps(change, deployment.target, superuser) : []
  return commands.length === 0 ? deployment.update(change) : deployment.reconfigure(change, commands)
}

function listChange(from: ServerList, to: ServerList, order: readonly RolloutStep[]): ListChange {
  const position = (id: number): number => order.findIndex((step) => step.id === id)
  const ids = [...to.servers.keys()]
  return {
    from,
    to,
    joining: ids.filter((id) => !from.servers.has(id)),
    staying: ids.filter((id) => from.servers.has(id)).sort((a, b) => position(a) - position(b)),
    leaving: [...from.servers.keys()].filter((id) => !to.servers.has(id)),
  }
}

function reconfigSteps(
  { from, to, joining, staying, leaving }: ListChange,
  target: readonly string[],
  superuser: Superuser | undefined,
): string[] {
  const { addresses, client, secureClient } = from.lines.get(staying[0] ?? leaving[0]!)!
  const connect = ['--connect', `${bracketed(addresses[0]!.host)}:${(client ?? secureClient)?.port ?? 'TLS_PORT'}`]
  if (client === null) connect.push('--client-config', 'FILE')
  const password = superuser?.file === undefined ? [] : ['--password-file', superuser.file]
  const flags = [...(target.length > 0 ? target : connect), '--auth-user', superuser?.user ?? 'super', ...password]
  const reconfig = (...words: readonly (string | number)[]): string => shell('zkops', 'reconfig', ...words, ...flags)

  const value = (id: number): string => to.lines.get(id)!.setting.value
  // With an inventory, the id is enough, because the inventory has the entries of the new members.
  const entries = joining.map((id) => (target.length > 0 ? `server.${id}` : `server.${id}=${value(id)}`))
  const address = (list: ServerList, id: number): string =>
    canonicalServer({ ...list.lines.get(id)!, role: 'participant' })
  return [
    ...stepIf(joining, `Add the members: ${reconfig('add', ...entries)}`),
    ...staying
      .filter((id) => from.servers.get(id) !== to.servers.get(id))
      .map((id) => `Change the role of server.${id}: ${reconfig('role', id, to.servers.get(id)!)}`),
    ...staying
      .filter((id) => address(from, id) !== address(to, id))
      .map((id) => `Change the address of server.${id}: ${reconfig('address', id, '--spec', value(id))}`),
    ...stepIf(leaving, `Remove the members, unless you already have: ${reconfig('remove', ...leaving)}`),
  ]
}
