/* Reads the members' services from compose.yaml, whose names may come from an ejected template or an earlier release. */
import { readYaml } from '../../../../config/inventory/yaml.ts'
import type { ReadFile } from '../output.ts'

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

/** Returns the services by member id. The map is empty if the file is missing or invalid. */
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
    const containerOf = (formatName: (text: string) => string): string =>
      service.container_name === undefined
        ? `${project}-${formatName(name)}-1`
        : formatName(String(service.container_name))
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
