/* The steps for a StatefulSet, whose rolling update replaces one pod at a time. */
import { join } from 'node:path'
import { INVENTORY_NAME } from '../../../../ensemble/inventory/read.ts'
import { votersOf } from '../../../../quorum/quorum.ts'
import { firstStartPath, MANIFESTS } from '../extras/kubernetes.ts'
import { kubectlFor, statefulSetIn } from '../extras/statefulset.ts'
import { CONFIG_MAP, podLists } from '../membership/server-lists.ts'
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
  shell,
  stepIf,
  volumeSteps,
} from './deployment.ts'

export function kubernetesDeployment(inputs: DeploymentInputs, ensemble: string): Deployment {
  const { output, generated, release, target } = inputs
  const [old, statefulSet] = [statefulSetIn(output.before, ensemble), statefulSetIn(output.after, ensemble)]
  const { name } = statefulSet
  const lists = podLists(output, generated)
  const [from, to] = [old.name === name ? lists.from : undefined, lists.to]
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
