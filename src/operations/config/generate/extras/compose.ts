/* Docker Compose: one container per member, configured from that member's directory. */

import { isIP } from 'node:net'
import { readYaml } from '../../../../config/inventory/yaml.ts'
import { finding } from '../../../../config/profiles/findings.ts'
import { openFiles } from '../../../../config/profiles/sizing.ts'
import type { Finding } from '../../../../support/finding.ts'
import type { ReadFile } from '../output.ts'
import { rendered, templateFile } from '../templates.ts'
import {
  block,
  type ExtraInputs,
  file,
  type GeneratedMember,
  imageOf,
  type MakeExtra,
  memoryMib,
  probeScript,
  rejectExtra,
  startScript,
  startSeconds,
  volumesIn,
} from './extra.ts'

/** Member 1 is published on 2181. */
const PORT_BASE = 2180
const PORT_COUNT = 60_000n

export const compose: MakeExtra = (inputs) => {
  const { name, generated } = inputs
  if (generated.some(({ member }) => member.onHost !== null || isIP(hostOf(member)) !== 0)) {
    rejectExtra(
      'compose',
      'each container needs its own host name',
      'Specify a separate host name for each member: --server 1=zk1 2=zk2 3=zk3.',
    )
  }
  const ports = publishedPorts(inputs)
  const services = generated.map((server, i) => service(server, ports[i]!, inputs))
  const volumes = generated.flatMap(({ member, paths }) =>
    volumesIn(paths).map(({ volume }) => `  ${volume}-${member.id}:`),
  )
  return [
    file(COMPOSE_FILE, rendered('compose/compose.yaml', { name, services: block(services), volumes: block(volumes) })),
    ...generated.flatMap((server) => [
      file(`compose/start-${server.member.id}.sh`, startScript(server.paths, inputs)),
      file(`compose/probe-${server.member.id}.sh`, probeScript(server)),
    ]),
  ]
}

/** A member keeps the port that its clients already use. A new member's port is derived from its id. */
function publishedPorts({ generated, before }: ExtraInputs): readonly number[] {
  const old = servicesIn(before)
  const taken = new Set([...old.values()].map(({ publishedPort }) => publishedPort))
  return generated.map(({ member }) => {
    const kept = old.get(Number(member.id))?.publishedPort
    if (kept !== undefined) return kept
    let port = PORT_BASE + Number(member.id % PORT_COUNT)
    while (taken.has(port)) port++
    taken.add(port)
    return port
  })
}

/** An ejected template may still set INITIALIZE, which then persists in the container across restarts. */
export function persistentInitializeFindings(after: ReadFile): Finding[] {
  if (![...servicesIn(after).values()].some(({ definition }) => definition.includes('"INITIALIZE'))) return []
  const template = templateFile('compose/service.yaml')!
  const message = `${template} passes INITIALIZE to the containers, where it outlasts the first start`
  const remedy =
    'Remove INITIALIZE from that template, and allow a first start with "docker compose run": zkops help templates.'
  return [finding('generate.first-start', 'warning', message, { evidence: { manifest: template }, remedy })]
}

function service(server: GeneratedMember, publishedPort: number, inputs: ExtraInputs): string {
  const { confDir, dataDir, logDir } = server.paths
  const id = String(server.member.id)
  return rendered('compose/service.yaml', {
    name: inputs.name,
    id,
    image: imageOf(inputs),
    host: hostOf(server.member),
    confDir,
    dataDir,
    logDir: logDir ?? dataDir,
    mounts: block(volumesIn(server.paths).map(({ volume, path }) => `      - ${volume}-${id}:${path}`)),
    publishedPort,
    clientPort: server.member.line.client!.port,
    openFiles: openFiles(inputs.profile, inputs.facts),
    memoryMib: memoryMib(server, inputs),
    startSeconds: startSeconds(server),
  })
}

function hostOf({ line }: GeneratedMember['member']): string {
  return line.addresses[0]!.host
}

export const COMPOSE_FILE = 'compose/compose.yaml'

export interface Service {
  readonly project: string
  readonly name: string
  readonly container: string
  /** `name` and `container` with zkops.yaml placeholders, so that they apply to every member. */
  readonly namePattern: string
  readonly containerPattern: string
  readonly publishedPort: number | undefined
  /** Compose recreates the container if this changes. */
  readonly definition: string
}

interface ComposeFile {
  readonly name?: unknown
  readonly services?: Readonly<Record<string, { readonly container_name?: unknown; readonly hostname?: unknown }>>
}

/**
 * Reads the members' services from compose.yaml, whose names may come from an ejected template or an earlier release.
 * Returns the services by member id. The map is empty if the file is missing or invalid.
 */
export function servicesIn(read: ReadFile): ReadonlyMap<number, Service> {
  const yaml = readYaml(read(COMPOSE_FILE) ?? '')
  const file = ('value' in yaml ? yaml.value : null) as ComposeFile | null
  // Without a name, the project is named after its directory.
  const project = String(file?.name ?? 'compose')
  const services = Object.entries(file?.services ?? {}).flatMap(([name, service]): [number, Service][] => {
    const definition = JSON.stringify(service)
    const id = /"MEMBER_ID\W+(\d+)/.exec(definition)?.[1]
    if (id === undefined) return []

    const pattern = (text: string): string =>
      text === service.hostname ? '{host}' : text.replace(new RegExp(`${id}(?=\\D*$)`), '{id}')
    const containerOf = (formatName: (text: string) => string): string => {
      if (service.container_name === undefined) return `${project}-${formatName(name)}-1`
      return formatName(String(service.container_name))
    }
    const port = /"ports":\["(?:[^"]*:)?(\d+):\d+"/.exec(definition)?.[1]
    const names = {
      name,
      namePattern: pattern(name),
      container: containerOf(String),
      containerPattern: containerOf(pattern),
    }
    return [[Number(id), { ...names, project, definition, publishedPort: port === undefined ? port : Number(port) }]]
  })
  return new Map(services)
}
