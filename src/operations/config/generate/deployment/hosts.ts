/* The steps for members that run as systemd services on dedicated hosts. */
import { join } from 'node:path'
import { DEBIAN_HOME } from '../../../../config/jvm-env.ts'
import { votersOf } from '../../../../quorum/quorum.ts'
import { commandOn, copyAndRun, installCommand, scriptCommand } from '../../install-command.ts'
import type { GeneratedMember } from '../extras/extra.ts'
import { confFileNames, unitName } from '../files.ts'
import { hostOf, movedIds, renumbering, type ServerList, serverFlags, serverLists } from '../membership/check.ts'
import { isChanged } from '../output.ts'
import {
  type Deployment,
  type DeploymentInputs,
  isUpgrade,
  type ListChange,
  retireStep,
  rollStep,
  serverNames,
  shell,
  stepIf,
} from './deployment.ts'

const INVENTORY = 'your zkops.yaml'

export function hostDeployment(inputs: DeploymentInputs, zookeeperHome: string): Deployment {
  const { output, generated, release, target } = inputs
  const membersWith = (ids: readonly number[]): GeneratedMember[] =>
    generated.filter(({ member }) => ids.includes(Number(member.id)))
  const destination = ({ member }: GeneratedMember) => ({
    directory: join(output.directory, String(member.id)),
    host: member.line.addresses[0]!.host,
  })
  const start = (one: GeneratedMember): string =>
    `Install and start member ${one.member.id}: ${installCommand({ ...destination(one), unit: unitName(one.member) })}`
  const software =
    zookeeperHome === DEBIAN_HOME
      ? "Debian's package zookeeper"
      : `Java and unpack ZooKeeper ${release.line} into ${zookeeperHome}`

  const fileNames = ({ member }: GeneratedMember): string[] => [
    ...confFileNames(release, zookeeperHome),
    unitName(member),
  ]
  const changedFiles = (one: GeneratedMember): string[] =>
    fileNames(one).filter((name) => isChanged(output, `${one.member.id}/${name}`))
  /** Neither install.sh nor "roll config" replaces these files of a member that has data. */
  const copyStep = (one: GeneratedMember, names: readonly string[]): string[] => {
    const unit = unitName(one.member)
    const install = (directory: string): string => {
      const files = names.flatMap((name) => (name === unit ? [] : `${directory}/${name}`))
      const owned = ['install', '-o', 'zookeeper', '-g', 'zookeeper', '-m', 640, ...files, one.paths.confDir]
      const service = shell('install', '-m', 644, `${directory}/${unit}`, '/etc/systemd/system')
      return [...stepIf(files, shell(...owned)), ...(names.includes(unit) ? [service, 'systemctl daemon-reload'] : [])]
        .map((command) => `sudo ${command}`)
        .join(' && ')
    }
    return stepIf(
      names,
      `Copy ${names.join(', ')} to member ${one.member.id}: ${copyAndRun(destination(one), install)}`,
    )
  }
  const upgradeSteps = (change: ListChange): string[] =>
    isUpgrade(inputs, change)
      ? [
          `On each host, switch ${zookeeperHome} to ZooKeeper ${release.name} without restarting the server.`,
          rollStep('Upgrade the ensemble', change.to, ['upgrade', '--to', release.name, ...target]),
        ]
      : []
  const restartStep = (list: ServerList): string => rollStep('Restart the ensemble', list, ['restart', ...target])

  const update = (change: ListChange): string[] => {
    // With reconfig, the servers own the dynamic file.
    const isCopied = (name: string): boolean =>
      name !== 'zoo.cfg' && !(name === 'zoo.cfg.dynamic' && change.from.reconfig)
    const members = membersWith(change.staying).map((one) => ({ one, names: changedFiles(one) }))
    const configured = members.filter(({ names }) => names.includes('zoo.cfg'))
    const needsRestart = members.some(({ names }) => names.some(isCopied) && !names.includes('zoo.cfg'))
    const upgrade = upgradeSteps(change)
    return [
      ...members.flatMap(({ one, names }) => copyStep(one, names.filter(isCopied))),
      ...(upgrade.length === 0 && needsRestart ? [restartStep(change.to)] : upgrade),
      ...stepIf(configured, rollStep('Deploy zoo.cfg', change.to, ['config', output.directory, ...target])),
    ]
  }

  /** A new host for an existing id is treated like a member that lost its data: it must not vote before it has synced. */
  const takeOver = (one: GeneratedMember, ...after: readonly string[]): string => {
    const revoke = shell('sudo', 'rm', '-f', `${one.paths.logDir ?? one.paths.dataDir}/initialize`)
    return scriptCommand({ ...destination(one), script: 'install.sh', followUp: [revoke, ...after].join(' && ') })
  }
  /** Another machine can take over an id only while all other members stay as they are, and form a quorum. */
  const moveSteps = ({ from, to, joining, leaving }: ListChange): string[] => {
    const moved = membersWith(movedIds(from, to))
    const [one] = moved
    if (one === undefined) return []
    const renames = movedIds(from, to).map((id) => `${hostOf(to, id)} is another name for ${hostOf(from, id)}`)
    const onlyRename = (advice: string): string[] => [
      `Check that ${renames.join(', ')}. For another machine, undo this change and ${advice}.`,
    ]
    if (from.reconfig || to.reconfig || votersOf(from).length < 3) return onlyRename('give the machine a new id')
    if (moved.length + joining.length + leaving.length > 1) {
      return onlyRename('replace one host per run, without changing other members')
    }
    const id = Number(one.member.id)
    return [
      `Unless ${renames[0]}, stop the old member ${id} if its host is up: ${stopCommand(from, id)}`,
      `Unless ${renames[0]}, install and start the new member ${id}: ${takeOver(one, enable(one))}`,
    ]
  }
  // An inventory that was passed to this command already has the new members.
  const inventorySteps = (steps: string[]): string[] => (target.length > 0 ? [] : steps)
  const addSteps = ({ joining }: ListChange): string[] =>
    inventorySteps(stepIf(joining, `Add ${serverNames(joining)} to ${INVENTORY}.`))
  const hostSteps = ({ from, to }: ListChange): string[] =>
    inventorySteps(movedIds(from, to).map((id) => `Change the host of server.${id} in ${INVENTORY}.`))
  const stopSteps = (from: ServerList, ids: readonly number[]): string[] =>
    ids.map((id) => `Stop member ${id}: ${stopCommand(from, id)}`)
  const retire = (change: ListChange): string[] => inventorySteps(retireStep(change, INVENTORY))

  const replaceList = (change: ListChange): string[] => [
    ...moveSteps(change),
    ...membersWith(change.joining).map(start),
    ...membersWith(change.staying).flatMap((one) => copyStep(one, changedFiles(one))),
    ...addSteps(change),
    ...hostSteps(change),
    restartStep(votersOf(change.from).length < 3 ? change.from : change.to),
    ...stopSteps(change.from, change.leaving),
    ...retire(change),
    ...upgradeSteps(change),
  ]

  /** The members that have data start first, so that the new ones cannot elect a leader among themselves. */
  const redeploy = (change: ListChange): string[] => {
    const { from, to } = change
    const staying = membersWith(change.staying)
    return [
      ...stopSteps(from, [...from.servers.keys()]),
      ...(isUpgrade(inputs, change) ? [`On each host, install ${software}.`] : []),
      ...membersWith(movedIds(from, to)).map((one) => `Install member ${one.member.id}: ${takeOver(one)}`),
      ...staying.flatMap((one) => copyStep(one, fileNames(one))),
      ...staying.map((one) => `Start member ${one.member.id}: ${commandOn(destination(one).host, enable(one))}`),
      ...membersWith(change.joining).map(start),
      ...addSteps(change),
      ...hostSteps(change),
      ...retire(change),
    ]
  }

  const lists = serverLists(output, generated)
  return {
    ...lists,
    target,
    // The preflight of each roll checks the directories.
    obstacle: () => lists.from && idChange(lists.from, lists.to, target),
    install: () => [
      `On each host, install ${software}. With --inventory and --install, zkops installs and starts the members.`,
      ...generated.map(start),
    ],
    redeploy,
    update: (change) => (movedIds(change.from, change.to).length > 0 ? replaceList(change) : update(change)),
    replaceList,
    reconfigure: (change, commands) => [
      ...moveSteps(change),
      ...(change.from.reconfig ? [] : ['Enable reconfig on the present members with "zkops reconfig enable".']),
      ...membersWith(change.joining).map(start),
      ...commands,
      ...hostSteps(change),
      ...stopSteps(change.from, change.leaving),
      ...retire(change),
      ...update({ ...change, from: change.to }),
    ],
  }
}

function idChange(from: ServerList, to: ServerList, target: readonly string[]): string | undefined {
  const found = renumbering(from, to)
  if (found === undefined) return undefined
  const { host, oldId, newId, lines } = found
  const servers = new Map([...lines].map(([id, { role }]) => [id, role]))
  const flags = serverFlags({ servers, groups: new Map(), weights: new Map() }, lines)
  const advice = target.length > 0 ? 'Keep the ids in the inventory' : `Keep the ids with ${flags}`
  return `${host} would become member ${newId}, but has the myid and data of member ${oldId}. ${advice}`
}

function enable({ member }: GeneratedMember): string {
  return `sudo systemctl enable --now ${unitName(member)}`
}

function stopCommand(list: ServerList, id: number): string {
  const sharesHost = [...list.lines.keys()].some((other) => other !== id && hostOf(list, other) === hostOf(list, id))
  const unit = unitName({ id: BigInt(id), onHost: sharesHost ? 0 : null })
  return commandOn(hostOf(list, id), `sudo systemctl disable --now ${unit}`)
}
