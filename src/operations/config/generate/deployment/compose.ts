/* The deployment steps for Compose. */

import { dirname, join } from 'node:path'
import { INVENTORY_NAME } from '../../../../ensemble/inventory/find.ts'
import { call } from '../../../../support/shell-words.ts'
import { repositoryOf } from '../extras/backup-jobs.ts'
import { COMPOSE_FILE, portVariable, type Service, servicesIn } from '../extras/compose-file.ts'
import { jobSteps } from '../extras/job-steps.ts'
import { confFileNames } from '../files.ts'
import { isEnsembleJob } from '../installed/placement.ts'
import { canJoin } from '../membership/judge-change.ts'
import { type ServerList, serverLists } from '../membership/lists.ts'
import { isChanged } from '../output.ts'
import {
  acceptVoters,
  containerObstacle,
  type Deployment,
  type DeploymentInputs,
  isUpgrade,
  type ListChange,
  losingVote,
  type PendingJobs,
  retireStep,
  rollStep,
  stepIf,
  volumeSteps,
} from './deployment.ts'

/** A plain "up" recreates all changed services at once, so each step for a running ensemble names one service. */
export class ComposeDeployment implements Deployment {
  readonly from: ServerList | undefined
  readonly to: ServerList
  readonly target: readonly string[]
  readonly #inputs: DeploymentInputs
  readonly #oldServices: ReadonlyMap<number, Service>
  readonly #newServices: ReadonlyMap<number, Service>
  readonly #compose: string

  constructor(inputs: DeploymentInputs) {
    const { output, generated, target } = inputs
    this.#inputs = inputs
    this.#oldServices = servicesIn(output.before)
    this.#newServices = servicesIn(output.after)
    this.#compose = call('docker', 'compose', '-f', join(output.directory, COMPOSE_FILE))

    const lists = serverLists(output, generated)
    const [firstService] = this.#newServices.values()
    const isSameProject = [...this.#oldServices.values()].some(({ project }) => project === firstService?.project)
    this.from = isSameProject ? lists.from : undefined
    this.to = lists.to
    this.target = target
  }

  obstacle(): string | undefined {
    return containerObstacle(this.from, this.to)
  }

  /** The names of the services resolve only in their network, so the jobs of cron and systemd go through the engine. */
  jobSteps({ options: { extras, name, backup, mailTo }, files, pending, isUpdate }: PendingJobs): string[] {
    const { directory } = this.#inputs.output
    const schedulers = extras.filter((extra) => extra === 'cron' || extra === 'timer')
    const needsEngineJobs = schedulers.length > 0
    const ownFiles = needsEngineJobs ? files.filter((file) => !isEnsembleJob(file)) : files
    const otherSteps = jobSteps(ownFiles, [], directory, pending)
    if (!needsEngineJobs || isUpdate) return otherSteps

    const flags = [
      ...['--inventory', join(directory, INVENTORY_NAME), '--name', name, '--with', ...schedulers],
      ...(backup === undefined ? [] : repositoryOf(backup).args),
      ...(mailTo === undefined ? [] : ['--mail-to', mailTo]),
    ]
    const command = call('zkops', 'config', 'generate', ...flags, '--output', join(directory, 'jobs'))
    return [`Generate the jobs for the engine's host: ${command}`, ...otherSteps]
  }

  install(): string[] {
    return [
      `Allow the first start, for a new ensemble only: ${this.#firstStartCommand([...this.#newServices.keys()])}`,
      `Start the ensemble${this.#portNote([...this.#newServices.keys()])}: ${this.#compose} up --detach --wait --no-recreate`,
      this.#checkStep(),
    ]
  }

  redeploy(change: ListChange): string[] {
    return [
      `Remove all containers, whose volumes stay: ${this.#compose} down --remove-orphans`,
      ...volumeSteps(change),
      `Install the new server list: ${this.#prepareCommand([...this.#newServices.keys()], acceptVoters(this.to))}`,
      `Start the ensemble: ${this.#compose} up --detach --wait`,
      ...this.#retireSteps(change),
      this.#checkStep(),
    ]
  }

  update(change: ListChange): string[] {
    if (this.#isRenamed(change)) return this.#recreateSteps(change.staying)

    const changedIds = change.staying.filter((id) => this.#hasChanged(id, change))
    const rollArgs = isUpgrade(this.#inputs, change) ? ['upgrade', '--to', this.#inputs.release.name] : ['restart']
    const [firstService] = this.#newServices.values()
    const recreateTemplate = this.#recreateCommand(firstService?.namePattern ?? '', { wait: false })
    return stepIf(
      changedIds,
      rollStep('Recreate the containers', this.to, [...rollArgs, ...this.target, '--exec', recreateTemplate]),
    )
  }

  replaceList(change: ListChange): string[] {
    const demotedContainers = this.#containers(losingVote(change))
    const staying = this.#services(change.staying).join(', ')
    return [
      ...this.#joinSteps(change),
      ...stepIf(
        demotedContainers,
        `If the leader is among ${demotedContainers.join(', ')}, restart it, and wait until it is healthy: docker restart CONTAINER`,
      ),
      `Recreate ${staying} one at a time, the leader last: ${this.#recreateCommand('SERVICE')}`,
      ...this.#removeSteps(change.leaving),
      ...this.#retireSteps(change),
    ]
  }

  reconfigure(change: ListChange, commands: readonly string[]): string[] {
    const steps = [...this.#startSteps(change.joining), ...commands, ...this.#removeSteps(change.leaving)]
    // The reconfig commands need containers that already have reconfig enabled and the names in zkops.yaml.
    const canReconfigureFirst = change.from.reconfig && !this.#isRenamed(change)
    return canReconfigureFirst ? [...steps, ...this.update(change)] : [...this.#recreateSteps(change.staying), ...steps]
  }

  #hasChanged(id: number, { from }: ListChange): boolean {
    if (this.#oldServices.get(id)?.definition !== this.#newServices.get(id)?.definition) return true
    const { output, release } = this.#inputs
    // With reconfig, the servers maintain the dynamic file, so a change to the generated copy needs no restart.
    const confFiles = confFileNames(release).filter((name) => name !== 'zoo.cfg.dynamic' || !from.reconfig)
    const files = [...confFiles.map((name) => `${id}/${name}`), `compose/start-${id}.sh`, `compose/probe-${id}.sh`]
    return files.some((name) => isChanged(output, name))
  }

  /** After a rename, zkops.yaml has the new names, so "zkops roll" cannot run commands in the old containers. */
  #isRenamed({ staying }: ListChange): boolean {
    return staying.some((id) => this.#oldServices.get(id)?.container !== this.#newServices.get(id)?.container)
  }

  #joinSteps({ from, joining }: ListChange): string[] {
    if (canJoin(from, this.to)) return this.#startSteps(joining)
    // The old voters are not a quorum of the new list, so a new member has to vote before it has data.
    return [
      ...stepIf(joining, `Allow the new members to vote: ${this.#firstStartCommand(joining)}`),
      ...this.#startSteps(joining, { wait: false }),
    ]
  }

  #startSteps(ids: readonly number[], { wait = true } = {}): string[] {
    return ids.flatMap((id) =>
      this.#services([id]).map((name) => `Start ${name}${this.#portNote([id])}: ${this.#upCommand(wait)} ${name}`),
    )
  }

  #portNote(ids: readonly number[]): string {
    const ports = ids.flatMap((id) => this.#newServices.get(id)?.publishedPort ?? [])
    if (ports.length === 0) return ''
    const file = join(this.#inputs.output.directory, dirname(COMPOSE_FILE), '.env')
    return ` (if another stack publishes ${ports.join(', ')}, first set ${ids.map(portVariable).join(', ')} in ${file})`
  }

  #recreateSteps(ids: readonly number[]): string[] {
    return this.#services(ids).map(
      (name) => `While all other members are healthy, recreate ${name}: ${this.#recreateCommand(name)}`,
    )
  }

  #removeSteps(ids: readonly number[]): string[] {
    return this.#containers(ids).map(
      (name) => `Remove ${name}, whose volumes stay: docker stop ${name} && docker rm ${name}`,
    )
  }

  #retireSteps(change: ListChange): string[] {
    return retireStep(change, join(this.#inputs.output.directory, INVENTORY_NAME))
  }

  #checkStep(): string {
    return `Check it: ${call('zkops', 'health', 'check', ...this.target)}`
  }

  #upCommand(wait: boolean): string {
    return `${this.#compose} up --detach${wait ? ' --wait' : ''} --no-deps`
  }

  #recreateCommand(service: string, { wait = true } = {}): string {
    return `${this.#upCommand(wait)} --force-recreate ${service}`
  }

  #firstStartCommand(ids: readonly number[]): string {
    return this.#prepareCommand(ids, 'INITIALIZE=yes')
  }

  /** The command "true" replaces the server, so start.sh only prepares the volumes. */
  #prepareCommand(ids: readonly number[], envAssignment: string): string {
    const services = call(...this.#services(ids))
    return `for s in ${services}; do ${this.#compose} run --rm --no-deps -e ${call(envAssignment)} "$s" true; done`
  }

  #services(ids: readonly number[]): string[] {
    return ids.flatMap((id) => (this.#newServices.get(id) ?? this.#oldServices.get(id))?.name ?? [])
  }

  #containers(ids: readonly number[]): string[] {
    return ids.flatMap((id) => this.#oldServices.get(id)?.container ?? [])
  }
}
