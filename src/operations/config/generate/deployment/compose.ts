/* The steps for Compose. A plain "up" recreates all changed services at once, so each later step names one service. */
import { join } from 'node:path'
import { INVENTORY_NAME } from '../../../../ensemble/inventory/read.ts'
import { COMPOSE_FILE, servicesIn } from '../extras/compose.ts'
import { confFileNames } from '../files.ts'
import { canJoin } from '../membership/check.ts'
import { serverLists } from '../membership/server-lists.ts'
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

export function composeDeployment(inputs: DeploymentInputs): Deployment {
  const { output, generated, release, target } = inputs
  const [old, current] = [servicesIn(output.before), servicesIn(output.after)]
  const lists = serverLists(output, generated)
  const isDeployed = [...old.values()].some(({ project }) => project === [...current.values()][0]?.project)
  const [from, to] = [isDeployed ? lists.from : undefined, lists.to]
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
