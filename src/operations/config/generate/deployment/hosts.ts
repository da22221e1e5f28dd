/* The steps for members that run as systemd services on dedicated hosts. */

import { join } from 'node:path'
import { DEBIAN_HOME } from '../../../../config/jvm-env.ts'
import { call } from '../../../../support/shell-words.ts'
import { commandOn, copyAndRun, type Destination, installCommand, scriptCommand } from '../../install-command.ts'
import type { GeneratedMember } from '../extras/extra.ts'
import { confFileNames, unitName } from '../files.ts'
import { movedIds, renumbering } from '../membership/identity.ts'
import { hostOf, type ServerList, serverLists } from '../membership/lists.ts'
import { serverFlags } from '../membership/server-flags.ts'
import { isChanged } from '../output.ts'
import { UNIT_DIRECTORY } from '../service.ts'
import { addressOfEnsemble } from './address.ts'
import {
  type Deployment,
  type DeploymentInputs,
  isUpgrade,
  type ListChange,
  type PendingJobs,
  retireStep,
  rollStep,
  serverNames,
  stepIf,
  survivesRestart,
} from './deployment.ts'
import { hostJobSteps } from './pending-jobs.ts'

const INVENTORY = "this ensemble's zkops.yaml, if it has one"

/**
 * Each method returns instructions for the operator, and runs nothing. `from` is the server list of the replaced files,
 * if any, and `to` is the new one. `target` has the flags of the run that select the ensemble, and is empty after --server.
 */
export class HostDeployment implements Deployment {
  readonly from: ServerList | undefined
  readonly to: ServerList
  readonly target: readonly string[]
  readonly #inputs: DeploymentInputs
  readonly #zookeeperHome: string

  constructor(inputs: DeploymentInputs, zookeeperHome: string) {
    const { from, to } = serverLists(inputs.output, inputs.generated)
    this.from = from
    this.to = to
    this.target = inputs.target
    this.#inputs = inputs
    this.#zookeeperHome = zookeeperHome
  }

  /** Directories are not compared, because the preflight of each roll checks them. */
  obstacle(): string | undefined {
    if (this.from === undefined) return undefined
    return renumberingObstacle(this.from, this.to, this.target)
  }

  jobSteps(jobs: PendingJobs): string[] {
    return hostJobSteps(this.#inputs, jobs)
  }

  install(): string[] {
    return [
      `${this.#softwareStep()} With --inventory and --install, zkops installs and starts the members.`,
      ...this.#inputs.generated.map((server) => this.#installStep(server)),
    ]
  }

  /** The members that have data start first, so that the new ones cannot elect a leader among themselves. */
  redeploy(change: ListChange): string[] {
    const { from, to } = change
    const staying = this.#members(change.staying)
    const movedMembers = this.#members(movedIds(from, to))
    return [
      ...stopSteps(from, [...from.servers.keys()]),
      ...(isUpgrade(this.#inputs, change) ? [this.#softwareStep()] : []),
      ...movedMembers.map((server) => `Install member ${server.member.id}: ${this.#takeOverCommand(server)}`),
      ...staying.flatMap((server) => this.#copySteps(server, this.#fileNames(server))),
      ...staying.map(
        (server) =>
          `Start member ${server.member.id}: ${commandOn(this.#destination(server).host, enableCommand(server))}`,
      ),
      ...this.#joinSteps(change),
      ...this.#inventorySteps([...addSteps(change), ...hostSteps(change), ...retireStep(change, INVENTORY)]),
    ]
  }

  update(change: ListChange): string[] {
    return movedIds(change.from, change.to).length > 0 ? this.replaceList(change) : this.#settingSteps(change)
  }

  replaceList(change: ListChange): string[] {
    return [
      ...this.#moveSteps(change),
      ...this.#joinSteps(change),
      ...this.#members(change.staying).flatMap((server) => this.#copySteps(server, this.#changedFiles(server))),
      ...this.#inventorySteps([...addSteps(change), ...hostSteps(change)]),
      // The restart needs downtime if either list loses its quorum without one member.
      this.#restartStep(survivesRestart(change.from) ? change.to : change.from),
      ...stopSteps(change.from, change.leaving),
      ...this.#inventorySteps(retireStep(change, INVENTORY)),
      ...this.#upgradeSteps(change),
    ]
  }

  reconfigure(change: ListChange, commands: readonly string[]): string[] {
    return [
      ...this.#moveSteps(change),
      ...(change.from.reconfig ? [] : [this.#enableReconfigStep()]),
      ...this.#joinSteps(change),
      ...commands,
      ...this.#inventorySteps(hostSteps(change)),
      ...stopSteps(change.from, change.leaving),
      ...this.#inventorySteps(retireStep(change, INVENTORY)),
      // The new list is in effect by now, so only the settings remain.
      ...this.#settingSteps({ ...change, from: change.to }),
    ]
  }

  /**
   * "roll config" deploys zoo.cfg and restarts the member. The other files are copied by hand, and need a restart of
   * their own unless that roll or an upgrade provides it.
   */
  #settingSteps(change: ListChange): string[] {
    // With reconfig, the servers own the dynamic file.
    const isCopiedByHand = (name: string): boolean =>
      name !== 'zoo.cfg' && !(name === 'zoo.cfg.dynamic' && change.from.reconfig)
    const members = this.#members(change.staying).map((server) => ({ server, names: this.#changedFiles(server) }))
    const membersWithNewConfig = members.filter(({ names }) => names.includes('zoo.cfg'))
    const needsRestart = members.some(({ names }) => names.some(isCopiedByHand) && !names.includes('zoo.cfg'))
    const upgradeSteps = this.#upgradeSteps(change)
    const { directory } = this.#inputs.output
    return [
      ...members.flatMap(({ server, names }) => this.#copySteps(server, names.filter(isCopiedByHand))),
      ...(upgradeSteps.length === 0 && needsRestart ? [this.#restartStep(change.to)] : upgradeSteps),
      ...stepIf(
        membersWithNewConfig,
        rollStep('Deploy zoo.cfg', change.to, ['config', directory, ...this.#selector()]),
      ),
    ]
  }

  /** Another machine can take over an id only while all other members stay as they are, and form a quorum. */
  #moveSteps({ from, to, joining, leaving }: ListChange): string[] {
    const movedMembers = this.#members(movedIds(from, to))
    const [server] = movedMembers
    if (server === undefined) return []

    const renames = movedIds(from, to).map((id) => `${hostOf(to, id)} is another name for ${hostOf(from, id)}`)
    const renameCheckSteps = (advice: string): string[] => [
      `Check that ${renames.join(', ')}. For another machine, undo this change and ${advice}.`,
    ]
    const needsNewId = from.reconfig || to.reconfig || !survivesRestart(from)
    if (needsNewId) return renameCheckSteps('give the machine a new id')
    const changedMemberCount = movedMembers.length + joining.length + leaving.length
    if (changedMemberCount > 1) {
      return renameCheckSteps('replace one host per run, without changing other members')
    }

    const id = Number(server.member.id)
    return [
      `Unless ${renames[0]}, stop the old member ${id} if its host is up: ${stopCommand(from, id)}`,
      `Unless ${renames[0]}, install and start the new member ${id}: ${this.#takeOverCommand(server, enableCommand(server))}`,
    ]
  }

  #softwareStep(): string {
    if (this.#zookeeperHome === DEBIAN_HOME) return "On each host, install Debian's package zookeeper."
    return `On each host, install Java and unpack ZooKeeper ${this.#inputs.release.line} into ${this.#zookeeperHome}.`
  }

  #joinSteps({ joining }: ListChange): string[] {
    return this.#members(joining).map((server) => this.#installStep(server))
  }

  #installStep(server: GeneratedMember): string {
    const command = installCommand({ ...this.#destination(server), unit: unitName(server.member) })
    return `Install and start member ${server.member.id}: ${command}`
  }

  /** Neither install.sh nor "roll config" replaces these files of a member that has data. */
  #copySteps(server: GeneratedMember, names: readonly string[]): string[] {
    const command = copyAndRun(this.#destination(server), (directory) => installFilesCommand(server, names, directory))
    return stepIf(names, `Copy ${names.join(', ')} to member ${server.member.id}: ${command}`)
  }

  #upgradeSteps(change: ListChange): string[] {
    if (!isUpgrade(this.#inputs, change)) return []
    const { release } = this.#inputs
    return [
      `On each host, switch ${this.#zookeeperHome} to ZooKeeper ${release.name} without restarting the server.`,
      rollStep('Upgrade the ensemble', change.to, ['upgrade', '--to', release.name, ...this.#selector()]),
    ]
  }

  #enableReconfigStep(): string {
    return `Enable reconfig on the present members: ${call('zkops', 'reconfig', 'enable', ...this.#selector())}`
  }

  /** A command without a target would work on the default ensemble, which may be another one. */
  #selector(): readonly string[] {
    return this.target.length > 0 ? this.target : addressOfEnsemble(this.from!, this.to)
  }

  #restartStep(list: ServerList): string {
    return rollStep('Restart the ensemble', list, ['restart', ...this.#selector()])
  }

  /** An inventory that was passed to this command already has the new members. */
  #inventorySteps(steps: string[]): string[] {
    return this.target.length > 0 ? [] : steps
  }

  /** A new host for an existing id is treated like a member that lost its data: it must not vote before it has synced. */
  #takeOverCommand(server: GeneratedMember, ...after: readonly string[]): string {
    const revokeFirstStart = call('sudo', 'rm', '-f', `${server.paths.logDir ?? server.paths.dataDir}/initialize`)
    const followUp = [revokeFirstStart, ...after].join(' && ')
    return scriptCommand({ ...this.#destination(server), script: 'install.sh', followUp })
  }

  #members(ids: readonly number[]): GeneratedMember[] {
    return this.#inputs.generated.filter(({ member }) => ids.includes(Number(member.id)))
  }

  #destination({ member }: GeneratedMember): Destination {
    return { directory: join(this.#inputs.output.directory, String(member.id)), host: member.line.addresses[0]!.host }
  }

  #fileNames({ member }: GeneratedMember): string[] {
    return [...confFileNames(this.#inputs.release, this.#zookeeperHome), unitName(member)]
  }

  #changedFiles(server: GeneratedMember): string[] {
    return this.#fileNames(server).filter((name) => isChanged(this.#inputs.output, `${server.member.id}/${name}`))
  }
}

function installFilesCommand({ member, paths }: GeneratedMember, names: readonly string[], directory: string): string {
  const unit = unitName(member)
  const files = names.filter((name) => name !== unit).map((name) => `${directory}/${name}`)
  const commands: string[] = []
  if (files.length > 0) {
    commands.push(call('install', '-o', 'zookeeper', '-g', 'zookeeper', '-m', '640', ...files, paths.confDir))
  }
  if (names.includes(unit)) {
    commands.push(call('install', '-m', '644', `${directory}/${unit}`, UNIT_DIRECTORY), 'systemctl daemon-reload')
  }
  return commands.map((command) => `sudo ${command}`).join(' && ')
}

function addSteps({ joining }: ListChange): string[] {
  return stepIf(joining, `Add ${serverNames(joining)} to ${INVENTORY}.`)
}

function hostSteps({ from, to }: ListChange): string[] {
  return movedIds(from, to).map((id) => `Change the host of server.${id} in ${INVENTORY}.`)
}

function stopSteps(from: ServerList, ids: readonly number[]): string[] {
  return ids.map((id) => `Stop member ${id}: ${stopCommand(from, id)}`)
}

function renumberingObstacle(from: ServerList, to: ServerList, target: readonly string[]): string | undefined {
  const renumberedHost = renumbering(from, to)
  if (renumberedHost === undefined) return undefined
  const { host, oldId, newId, lines } = renumberedHost
  const servers = new Map([...lines].map(([id, { role }]) => [id, role]))
  const flags = serverFlags({ servers, groups: new Map(), weights: new Map() }, lines)
  const advice = target.length > 0 ? 'Keep the ids in the inventory' : `Keep the ids with ${flags}`
  return `${host} would become member ${newId}, but has the myid and data of member ${oldId}. ${advice}`
}

function enableCommand({ member }: GeneratedMember): string {
  return `sudo systemctl enable --now ${unitName(member)}`
}

function stopCommand(list: ServerList, id: number): string {
  const sharesHost = [...list.lines.keys()].some((other) => other !== id && hostOf(list, other) === hostOf(list, id))
  // The name depends only on whether the host is shared, not on the member's position on it.
  const unit = unitName({ id: BigInt(id), onHost: sharesHost ? 0 : null })
  return commandOn(hostOf(list, id), `sudo systemctl disable --now ${unit}`)
}
