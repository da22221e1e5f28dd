/* The steps that give a joiner a Compose service like that of a member. Pure. */

import { posix } from 'node:path'
import { canonicalServer, type ServerLine } from '../../../config/ensemble.ts'
import { type ComposeProject, type Service, UP } from '../../../net/platform/compose-project.ts'
import { bracketed } from '../../../support/host-port.ts'
import { type MemberService, variableLine } from '../../roll/containers/services.ts'

/** The directories of the official image that two servers must never share. */
const OWN_DIRECTORIES = {
  ZOO_DATA_DIR: '/data',
  ZOO_DATA_LOG_DIR: '/datalog',
  ZOO_LOG_DIR: '/logs',
  ZOO_CONF_DIR: '/conf',
}

const serverList = (lines: Iterable<ServerLine>): string =>
  [...lines].map((line) => `server.${line.id}=${canonicalServer(line)}`).join(' ')

/** Whether the service gets its server list as the official image does. Bitnami's variable has another syntax. */
export const listsServers = ({ environment }: MemberService): boolean =>
  environment.get('ZOO_SERVERS')?.includes('server.') === true

/** `members` are the present entries. Each joiner lists only those and itself, so that joiners cannot form a quorum. */
export function newServiceSteps(
  services: readonly MemberService[],
  members: readonly ServerLine[],
  joiners: readonly ServerLine[],
): readonly string[] {
  const model = services.findLast(listsServers)
  return joiners.flatMap((joiner, index) => {
    const { host } = joiner.addresses[0]!
    const list = serverList([...members, joiner])
    if (model === undefined) {
      return [
        `Start a container ${host} like those of the members, with the id ${joiner.id}, new volumes and this server list:\n${list}`,
      ]
    }
    const variables = [variableLine(model, 'ZOO_MY_ID', `${joiner.id}`), variableLine(model, 'ZOO_SERVERS', list)]
    if (!sharesProject(model, services)) {
      return [
        [
          `Copy ${model.files} from ${model.host} to ${host}, and set these variables of ${model.name}:`,
          ...variables,
        ].join('\n'),
        `On ${host}, start the service with empty volumes: docker compose ${UP.join(' ')} ${model.name}`,
      ]
    }
    return stepsInProject(model, host, variables, index)
  })
}

/** Otherwise each member has a host of its own, with its own project. */
function sharesProject({ project, name }: MemberService, services: readonly MemberService[]): boolean {
  const isOnProjectNetwork = project?.services[name] !== undefined && project.services[name].network_mode !== 'host'
  return isOnProjectNetwork && services.every((other) => other.project?.command() === project.command())
}

function stepsInProject(
  model: MemberService,
  host: string,
  variables: readonly string[],
  index: number,
): readonly string[] {
  const project = model.project!
  const service = project.services[model.name]!
  const ownPaths = Object.entries(OWN_DIRECTORIES).map(([variable, path]) => model.environment.get(variable) ?? path)
  const mounts = (service.volumes ?? []).map(({ source, target, read_only: isReadOnly }) => {
    const isOwn = !isReadOnly && ownPaths.some((path) => `${path}/`.startsWith(`${target}/`))
    const volume = isOwn ? `${host}-${posix.basename(target)}` : undefined
    return { volume, text: [volume ?? source, target, isReadOnly && 'ro'].filter(Boolean).join(':') }
  })
  const volumes = mounts.flatMap(({ volume }) => volume ?? [])
  const ports = nextPorts(service, project, index)
  const fields = [
    `hostname: ${host}`,
    ...(service.container_name === undefined ? [] : [`container_name: ${host}`]),
    ...(ports.length === 0 ? [] : [`ports: ${JSON.stringify(ports)}`]),
    ...(mounts.length === 0 ? [] : [`volumes: ${JSON.stringify(mounts.map(({ text }) => text))}`]),
  ]
  const hasOwnAddress = Object.values(service.networks ?? {}).some((network) => Object.keys(network ?? {}).length > 0)
  const copy = `In ${model.files}, copy the service ${model.name} as ${host}${hasOwnAddress ? ', with its own aliases and addresses' : ''}`
  return [
    [
      `${copy}, and replace these of its keys and variables:`,
      ...fields,
      'environment:',
      ...variables.map((line) => `  ${line}`),
    ].join('\n'),
    ...(volumes.length === 0
      ? []
      : [['Add to the volumes at the top level:', ...volumes.map((name) => `${name}:`)].join('\n')]),
    `Start only that service: ${project.command(...UP, host)}`,
  ]
}

/** For each published port, one above the highest that the project publishes for the same port of a container. */
function nextPorts({ ports = [] }: Service, { services }: ComposeProject, index: number): readonly string[] {
  const all = Object.values(services).flatMap((service) => service.ports ?? [])
  return ports.map(({ host_ip: address, published, target }) => {
    if (published === undefined) return `${target}`
    const taken = all.filter((port) => port.target === target).map((port) => Number(port.published) || 0)
    return [address && bracketed(address), Math.max(...taken) + 1 + index, target].filter(Boolean).join(':')
  })
}
