/* The deployment steps for Kubernetes. */

import { join } from 'node:path'
import { INVENTORY_NAME } from '../../../../ensemble/inventory/find.ts'
import { call } from '../../../../support/shell-words.ts'
import {
  ARCHIVER_PATCH,
  archiverSource,
  type BackupTarget,
  POD_BACKUP_DIRECTORY,
  repositoryOf,
} from '../extras/backup-jobs.ts'
import { firstStartPath } from '../extras/first-start.ts'
import { jobSteps } from '../extras/job-steps.ts'
import { MANIFESTS } from '../extras/kubernetes.ts'
import { kubectlFor, statefulSetIn } from '../extras/statefulset.ts'
import type { Rollout } from '../membership/judge-change.ts'
import { CONFIG_MAP, podLists, type ServerList } from '../membership/lists.ts'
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
  stepIf,
  survivesRestart,
  volumeSteps,
} from './deployment.ts'

/** The rolling update of a StatefulSet replaces one pod at a time. */
export class KubernetesDeployment implements Deployment {
  readonly from: ServerList | undefined
  readonly to: ServerList
  readonly target: readonly string[]
  readonly #inputs: DeploymentInputs
  readonly #name: string
  readonly #needsMoreMemory: boolean
  readonly #changedManifests: readonly string[]
  readonly #kubectl: string
  readonly #awaitRollout: string

  constructor(inputs: DeploymentInputs, ensemble: string) {
    const { output, generated, target } = inputs
    const oldSet = statefulSetIn(output.before, ensemble)
    const newSet = statefulSetIn(output.after, ensemble)
    const lists = podLists(output, generated)
    this.from = oldSet.name === newSet.name ? lists.from : undefined
    this.to = lists.to
    this.target = target

    this.#inputs = inputs
    this.#name = newSet.name
    this.#needsMoreMemory = newSet.memoryBytes > oldSet.memoryBytes
    this.#changedManifests = MANIFESTS.filter((manifest) => isChanged(output, `kubernetes/${manifest}.yaml`))
    this.#kubectl = kubectlFor(newSet)
    this.#awaitRollout = `${this.#kubectl} rollout status statefulset ${newSet.name}`
  }

  obstacle(rollout: Rollout | undefined): string | undefined {
    const obstacle = containerObstacle(this.from, this.to)
    if (obstacle !== undefined) return obstacle
    if (rollout?.by !== 'restarts' || !this.#needsMoreMemory) return undefined
    return 'the pods would restart with the larger heap before they get the larger memory limit. Change the members and the size in separate runs'
  }

  jobSteps({ options: { name, backup }, files, pending }: PendingJobs): string[] {
    const backupSteps = backup === undefined ? [] : this.#backupSteps(name, backup, pending)
    return [...backupSteps, ...jobSteps(files, [], this.#inputs.output.directory, pending)]
  }

  install(): string[] {
    const firstStartManifest = this.#path(firstStartPath())
    return [
      `Start a new ensemble: ${this.#kubectl} apply -f ${firstStartManifest} -f ${this.#path('kubernetes')} && ${this.#awaitRollout}`,
      `End the first-start permission: ${this.#kubectl} delete -f ${firstStartManifest}`,
      this.#checkStep(),
    ]
  }

  /**
   * The StatefulSet is deleted, which also allows its claim templates to change. The pods first start with
   * ACCEPT_VOTERS set, and applying the plain manifests afterwards removes that variable.
   */
  redeploy(change: ListChange): string[] {
    const renumberedPods = this.#renumberedPods(change)
    return [
      `Stop all pods, whose claims stay: ${this.#kubectl} delete statefulset ${this.#name} --cascade=foreground --ignore-not-found`,
      ...stepIf(
        renumberedPods,
        `The ids of ${renumberedPods.join(', ')} change, so move each member's data to the claims of its new pod.`,
      ),
      ...volumeSteps(change),
      `Start the pods with the new server list: ${this.#acceptListCommand()} && ${this.#awaitRollout}`,
      this.#applyStep(),
      ...this.#retireSteps(change),
      this.#checkStep(),
    ]
  }

  update(change: ListChange): string[] {
    return [...this.#upgradeSteps(change), ...stepIf(this.#changedManifests, this.#applyStep())]
  }

  replaceList(change: ListChange): string[] {
    return [...this.#upgradeSteps(change), ...this.#restartSteps(change), ...this.#retireSteps(change)]
  }

  reconfigure(change: ListChange, commands: readonly string[]): string[] {
    // The manifests come first if they create the joiners' pods or enable reconfig. Otherwise they come last, so that
    // members leave before their pods stop.
    const canReconfigureFirst = change.joining.length === 0 && change.from.reconfig
    const steps = canReconfigureFirst ? [...commands, this.#applyStep()] : [this.#applyStep(), ...commands]
    return [...this.#upgradeSteps(change), ...steps, ...this.#retireSteps(change)]
  }

  /**
   * A rolling update restarts pods by ordinal. If the leader restarts first, too few members may have the new list to
   * rejoin, and the update stalls. The pods therefore load the list from the ConfigMap before the StatefulSet changes.
   */
  #restartSteps(change: ListChange): string[] {
    const { from, joining, staying, leaving } = change
    // A customized (ejected) start.sh may be unable to start a pod whose id is not in the StatefulSet yet. Only a
    // script that knows ACCEPT_VOTERS is assumed to be able to.
    const podsReadList = this.#inputs.output.after(CONFIG_MAP)!.includes('ACCEPT_VOTERS')
    // With fewer than three voters, a restarted pod cannot become ready while the old ensemble is complete. In both
    // cases, the restarts are left to the rolling update.
    if (!podsReadList || !survivesRestart(from) || !survivesRestart(this.to)) {
      return [this.#applyStep(), 'If the rollout stalls at an unready pod, delete the lower pods one at a time.']
    }

    const oldIds = [...from.servers.keys()]
    const podNames = (ids: readonly number[]): string =>
      ids.map((id) => `${this.#name}-${oldIds.indexOf(id)}`).join(', ')
    const restartCommand = `${this.#kubectl} delete pod POD && ${this.#awaitRollout}`
    const scaleCommand = `${this.#kubectl} scale statefulset ${this.#name} --replicas=${this.to.servers.size} && ${this.#awaitRollout}`
    return [
      `Apply only the ConfigMap: ${this.#kubectl} apply -f ${this.#path(CONFIG_MAP)}`,
      ...stepIf(joining, `Start the new pods, each of which needs a node of its own: ${scaleCommand}`),
      ...stepIf(
        losingVote(change),
        `If the leader is among ${podNames(losingVote(change))}, restart it: ${restartCommand}`,
      ),
      `Restart ${podNames(staying)} one at a time, the leader last: ${restartCommand}`,
      ...stepIf(leaving, `Stop ${podNames(leaving)}: ${scaleCommand}`),
      this.#applyStep(),
    ]
  }

  /** The existing pods that get another member id. Pods take the ids in the order of the list. */
  #renumberedPods({ from }: ListChange): string[] {
    const oldIds = [...from.servers.keys()]
    const pods: string[] = []
    for (const [ordinal, id] of [...this.to.servers.keys()].entries()) {
      if (ordinal < oldIds.length && oldIds[ordinal] !== id) pods.push(`${this.#name}-${ordinal}`)
    }
    return pods
  }

  /** Applies all manifests, with the variable that makes the pods accept the new list. */
  #acceptListCommand(): string {
    const fileFlag = (manifest: string): string => `-f ${this.#path(`kubernetes/${manifest}.yaml`)}`
    const otherFileFlags = MANIFESTS.filter((manifest) => manifest !== 'statefulset').map(fileFlag)
    const setVariable = `${this.#kubectl} set env --local -o yaml ${fileFlag('statefulset')} ${call(acceptVoters(this.to))}`
    return `${this.#kubectl} apply ${otherFileFlags.join(' ')} && ${setVariable} | ${this.#kubectl} apply -f -`
  }

  #upgradeSteps(change: ListChange): string[] {
    if (!isUpgrade(this.#inputs, change)) return []
    const { release } = this.#inputs
    // The StatefulSet gets its new image only in the next step.
    const onlyCheck = ['--accept', 'same-container', '--dry-run']
    return [
      `Check the upgrade: ${call('zkops', 'roll', 'upgrade', '--to', release.name, ...this.target, ...onlyCheck)}`,
    ]
  }

  #applyStep(): string {
    return `Apply all manifests: ${this.#kubectl} apply -f ${this.#path('kubernetes')} && ${this.#awaitRollout}`
  }

  #retireSteps(change: ListChange): string[] {
    return retireStep(change, join(this.#inputs.output.directory, INVENTORY_NAME))
  }

  #checkStep(): string {
    return `Check the ensemble: ${call('zkops', 'health', 'check', ...this.target)}`
  }

  /** Starts the archivers and the CronJobs. */
  #backupSteps(ensemble: string, backup: BackupTarget, pending: readonly string[]): string[] {
    if (!pending.some((name) => name.startsWith(POD_BACKUP_DIRECTORY))) return []
    const schedule = `Schedule the checks of the backups: ${this.#kubectl} apply -f ${this.#path(POD_BACKUP_DIRECTORY)}`
    if (!pending.includes(ARCHIVER_PATCH)) return [schedule]

    const storage =
      repositoryOf(backup).directory === null
        ? `Put any AWS_* variables into the Secret ${ensemble}-backup`
        : `Create the claim ${ensemble}-backup, which all pods must be able to mount`
    const patch = `${this.#kubectl} patch statefulset ${this.#name} --patch-file ${this.#path(ARCHIVER_PATCH)}`
    const create = `zkops backup create ${archiverSource(this.#inputs.generated[0]!.paths, backup).join(' ')}`
    return [
      `${storage}, and provide the image zkops:local (see "zkops help kubernetes").`,
      `Add the archivers: ${patch} && ${this.#awaitRollout}`,
      `Create the repository (add --recipient to encrypt it): ${this.#kubectl} exec ${this.#name}-0 -c backup -- ${create}`,
      schedule,
    ]
  }

  #path(file: string): string {
    return call(join(this.#inputs.output.directory, file))
  }
}
