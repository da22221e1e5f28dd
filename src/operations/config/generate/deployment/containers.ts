/* The deployment steps for Compose and Kubernetes. */

import { join } from 'node:path'
import { INVENTORY_NAME } from '../../../../ensemble/inventory/find.ts'
import { votersOf } from '../../../../quorum/quorum.ts'
import { COMPOSE_FILE, servicesIn } from '../extras/compose.ts'
import { firstStartPath, MANIFESTS } from '../extras/kubernetes.ts'
import { kubectlFor, statefulSetIn } from '../extras/statefulset.ts'
import { confFileNames } from '../files.ts'
import { CONFIG_MAP, canJoin, podLists, serverLists } from '../membership/check.ts'
import { isChanged } from '../output.ts'
import {
  acceptVoters,
  containerObstacle,
  type Deployment,
  type DeploymentInputs,
  isUpgrade,
  type ListChange,
  losingVote,
  retireStep,
  rollStep,
  shell,
  stepIf,
  volumeSteps,
} from './deployment.ts'

/** The steps for Compose. A plain "up" recreates all changed services at once, so each later step names one service. */
export function composeDeployment(inputs: DeploymentInputs): Deployment {
  const { output, generated, release, target } = inputs
  const old = servicesIn(output.before)
  const current = servicesIn(output.after)
  const lists = serverLists(output, generated)
  const isDeployed = [...old.values()].some(({ project }) => project === [...current.values()][0]?.project)
  const from = isDeployed ? lists.from : undefined
  const to = lists.to
  const compose = shell('docker', 'compose', '-f', join(output.directory, COMPOSE_FILE))
  const names = (ids: readonly number[]): string[] => ids.flatMap((id) => (current.get(id) ?? old.get(id))?.name ?? [])
  const containers = (ids: readonly number[]): string[] => ids.flatMap((id) => old.get(id)?.container ?? [])
  const recreate = (service: string, wait = ' --wait'): string =>
    `${compose} up --detach${wait} --no-deps --force-recreate ${service}`
  // The command "true" replaces the server, so start.sh only prepares the volumes.
  const prepare = (ids: readonly number[], variable: string): string =>
    `for s in ${shell(...names(ids))}; do ${compose} run --rm --no-deps -e ${shell(variable)} "$s" true; done`
  const allowFirstStart = (ids: readonly number[]): string => prepare(ids, 'INITIALIZE=yes')
  const check = `Check it: ${shell('zkops', 'health', 'check', ...target)}`
  const retire = (change: ListChange): string[] => retireStep(change, join(output.directory, INVENTORY_NAME))
  const start = (ids: readonly number[], wait = ' --wait'): string[] =>
    names(ids).map((name) => `Start ${name}: ${compose} up --detach${wait} --no-deps ${name}`)
  const recreateEach = (ids: readonly number[]): string[] =>
    names(ids).map((name) => `While all other members are healthy, recreate ${name}: ${recreate(name)}`)
  const remove = (ids: readonly number[]): string[] =>
    containers(ids).map((name) => `Remove ${name}, whose volumes stay: docker stop ${name} && docker rm ${name}`)
  /** After a rename, zkops.yaml has the new names, so "zkops roll" cannot run commands in the old containers. */
  const isRenamed = ({ staying }: ListChange): boolean =>
    staying.some((id) => old.get(id)?.container !== current.get(id)?.container)

  const update = (change: ListChange): string[] => {
    if (isRenamed(change)) return recreateEach(change.staying)
    const files = confFileNames(release).filter((name) => name !== 'zoo.cfg.dynamic' || !change.from.reconfig)
    const changed = change.staying.filter(
      (id) =>
        old.get(id)?.definition !== current.get(id)?.definition ||
        [...files.map((name) => `${id}/${name}`), `compose/start-${id}.sh`, `compose/probe-${id}.sh`].some((name) =>
          isChanged(output, name),
        ),
    )
    const kind = isUpgrade(inputs, change) ? ['upgrade', '--to', release.name] : ['restart']
    const exec = recreate([...current.values()][0]?.namePattern ?? '', '')
    return stepIf(changed, rollStep('Recreate the containers', to, [...kind, ...target, '--exec', exec]))
  }

  return {
    from,
    to,
    target,
    update,
    obstacle: () => containerObstacle(from, to),
    install: () => [
      `Allow the first start, for a new ensemble only: ${allowFirstStart([...current.keys()])}`,
      `Start the ensemble: ${compose} up --detach --wait --no-recreate`,
      check,
    ],
    redeploy: (change) => [
      `Remove all containers, whose volumes stay: ${compose} down --remove-orphans`,
      ...volumeSteps(change),
      `Install the new server list: ${prepare([...current.keys()], acceptVoters(to))}`,
      `Start the ensemble: ${compose} up --detach --wait`,
      ...retire(change),
      check,
    ],
    replaceList(change) {
      const { joining, staying, leaving } = change
      const handover = containers(losingVote(change))
      // If the old voters are not a quorum of the new list, a new member has to vote before it has data.
      const joinSteps = canJoin(change.from, to)
        ? start(joining)
        : [...stepIf(joining, `Allow the new members to vote: ${allowFirstStart(joining)}`), ...start(joining, '')]
      return [
        ...joinSteps,
        ...stepIf(
          handover,
          `If the leader is among ${handover.join(', ')}, restart it, and wait until it is healthy: docker restart CONTAINER`,
        ),
        `Recreate ${names(staying).join(', ')} one at a time, the leader last: ${recreate('SERVICE')}`,
        ...remove(leaving),
        ...retire(change),
      ]
    },
    reconfigure(change, commands) {
      const steps = [...start(change.joining), ...commands, ...remove(change.leaving), ...retire(change)]
      const isReady = change.from.reconfig && !isRenamed(change)
      return isReady ? [...steps, ...update(change)] : [...recreateEach(change.staying), ...steps]
    },
  }
}

/** The steps for a StatefulSet, whose rolling update replaces one pod at a time. */
export function kubernetesDeployment(inputs: DeploymentInputs, ensemble: string): Deployment {
  const { output, generated, release, target } = inputs
  const old = statefulSetIn(output.before, ensemble)
  const statefulSet = statefulSetIn(output.after, ensemble)
  const { name } = statefulSet
  const lists = podLists(output, generated)
  const from = old.name === name ? lists.from : undefined
  const to = lists.to
  const kubectl = kubectlFor(statefulSet)
  const path = (file: string): string => shell(join(output.directory, file))
  const status = `${kubectl} rollout status statefulset ${name}`
  const apply = `Apply all manifests: ${kubectl} apply -f ${path('kubernetes')} && ${status}`
  const checkUpgrade = (change: ListChange): string[] =>
    isUpgrade(inputs, change)
      ? [`Check the upgrade: ${shell('zkops', 'roll', 'upgrade', '--to', release.name, ...target, '--dry-run')}`]
      : []
  const check = `Check the ensemble: ${shell('zkops', 'health', 'check', ...target)}`
  const retire = (change: ListChange): string[] => retireStep(change, join(output.directory, INVENTORY_NAME))
  const changed = MANIFESTS.filter((manifest) => isChanged(output, `kubernetes/${manifest}.yaml`))

  /**
   * A rolling update restarts pods by ordinal. If the leader restarts first, too few members may have the new list to
   * rejoin, and the update stalls. The pods therefore load the list from the ConfigMap before the StatefulSet changes.
   */
  const replaceList = (change: ListChange): string[] => {
    const { from, joining, staying, leaving } = change
    // An ejected start.sh may be unable to start a pod whose id is not in the StatefulSet yet.
    const podsReadList = output.after(CONFIG_MAP)!.includes('ACCEPT_VOTERS')
    // With fewer than three voters, a restarted pod cannot become ready while the old ensemble is complete.
    if (!podsReadList || [from, to].some((list) => votersOf(list).length < 3)) {
      return [apply, 'If the rollout stalls at an unready pod, delete the lower pods one at a time.']
    }
    const pods = (ids: readonly number[]): string =>
      ids.map((id) => `${name}-${[...from.servers.keys()].indexOf(id)}`).join(', ')
    const restart = `${kubectl} delete pod POD && ${status}`
    const scale = `${kubectl} scale statefulset ${name} --replicas=${to.servers.size} && ${status}`
    return [
      `Apply only the ConfigMap: ${kubectl} apply -f ${path(CONFIG_MAP)}`,
      ...stepIf(joining, `Start the new pods: ${scale}`),
      ...stepIf(losingVote(change), `If the leader is among ${pods(losingVote(change))}, restart it: ${restart}`),
      `Restart ${pods(staying)} one at a time, the leader last: ${restart}`,
      ...stepIf(leaving, `Stop ${pods(leaving)}: ${scale}`),
      apply,
    ]
  }

  /** Deleting the StatefulSet also allows other claim templates. The last apply removes the variable again. */
  const redeploy = (change: ListChange): string[] => {
    const oldIds = [...change.from.servers.keys()]
    const moved = [...to.servers.keys()].flatMap((id, i) => ((oldIds[i] ?? id) === id ? [] : `${name}-${i}`))
    const others = MANIFESTS.flatMap((one) => (one === 'statefulset' ? [] : `-f ${path(`kubernetes/${one}.yaml`)}`))
    const accepting = `${kubectl} set env --local -o yaml -f ${path('kubernetes/statefulset.yaml')} ${shell(acceptVoters(to))}`
    return [
      `Stop all pods, whose claims stay: ${kubectl} delete statefulset ${name} --cascade=foreground --ignore-not-found`,
      ...stepIf(
        moved,
        `The ids of ${moved.join(', ')} change, so move each member's data to the claims of its new pod.`,
      ),
      ...volumeSteps(change),
      `Start the pods with the new server list: ${kubectl} apply ${others.join(' ')} && ${accepting} | ${kubectl} apply -f - && ${status}`,
      apply,
      ...retire(change),
      check,
    ]
  }

  return {
    from,
    to,
    target,
    obstacle: (rollout) =>
      containerObstacle(from, to) ??
      (rollout?.by === 'restarts' && statefulSet.memoryBytes > old.memoryBytes
        ? 'the pods would restart with the larger heap before they get the larger memory limit. Change the members and the size in separate runs'
        : undefined),
    install: () => [
      `Start a new ensemble: ${kubectl} apply -f ${path(firstStartPath())} -f ${path('kubernetes')} && ${status}`,
      `End the first-start permission: ${kubectl} delete -f ${path(firstStartPath())}`,
      check,
    ],
    redeploy,
    update: (change) => [...checkUpgrade(change), ...stepIf(changed, apply)],
    replaceList: (change) => [...checkUpgrade(change), ...replaceList(change), ...retire(change)],
    reconfigure: (change, commands) => [
      ...checkUpgrade(change),
      ...(change.joining.length === 0 && change.from.reconfig ? [...commands, apply] : [apply, ...commands]),
      ...retire(change),
    ],
  }
}
