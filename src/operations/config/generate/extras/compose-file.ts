/* Reads the services of a generated compose.yaml. */

import { readYaml } from '../../../../config/inventory/yaml.ts'
import type { ReadFile } from '../output.ts'

export const COMPOSE_FILE = 'compose/compose.yaml'

/** Overrides the published port of a member, so that two stacks can share a host. */
export const portVariable = (id: number | string): string => `ZK_PORT_${id}`
const PORT_REFERENCE = /\$\{ZK_PORT_\d+:-(\d+)\}/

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

interface ServiceYaml {
  readonly container_name?: unknown
  readonly hostname?: unknown
}

interface ComposeFile {
  readonly name?: unknown
  readonly services?: Readonly<Record<string, ServiceYaml>>
}

/** Matches in the JSON of a service, whether its environment is a list or a map. */
const MEMBER_ID = /"MEMBER_ID\W+(\d+)/
/** Matches the first mapping in the JSON of a service, "[ADDRESS:]PUBLISHED:TARGET". */
const PUBLISHED_PORT = /"ports":\["(?:[^"]*:)?(\d+):\d+"/

/**
 * Reads the members' services from compose.yaml, whose names may come from an ejected template or an earlier release.
 * Returns the services by member id. The map is empty if the file is missing or invalid.
 */
export function servicesIn(read: ReadFile): ReadonlyMap<number, Service> {
  const yaml = readYaml(read(COMPOSE_FILE) ?? '')
  const composeFile = ('value' in yaml ? yaml.value : null) as ComposeFile | null
  // Without a name, the project is named after its directory.
  const project = String(composeFile?.name ?? 'compose')
  const services = new Map<number, Service>()
  for (const [name, serviceYaml] of Object.entries(composeFile?.services ?? {})) {
    const id = MEMBER_ID.exec(JSON.stringify(serviceYaml))?.[1]
    if (id !== undefined) services.set(Number(id), parseService(project, name, id, serviceYaml))
  }
  return services
}

function parseService(project: string, name: string, id: string, yaml: ServiceYaml): Service {
  const trailingId = new RegExp(`${id}(?=\\D*$)`)
  const patternOf = (text: string): string => (text === yaml.hostname ? '{host}' : text.replace(trailingId, '{id}'))
  const defaultContainer = (serviceName: string): string => `${project}-${serviceName}-1`

  const hasContainerName = yaml.container_name !== undefined
  const container = hasContainerName ? String(yaml.container_name) : defaultContainer(name)
  const namePattern = patternOf(name)
  const containerPattern = hasContainerName ? patternOf(container) : defaultContainer(namePattern)

  const definition = JSON.stringify(yaml).replace(PORT_REFERENCE, '$1')
  const port = PUBLISHED_PORT.exec(definition)?.[1]
  const publishedPort = port === undefined ? undefined : Number(port)
  return { name, namePattern, container, containerPattern, project, definition, publishedPort }
}
