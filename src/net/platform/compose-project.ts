/* Reads the Compose project that a container was created from, through `docker compose config`. */

import { attempt } from '../../support/errors.ts'
import { distinctBy } from '../../support/group.ts'
import { call } from '../../support/shell-words.ts'
import { findLiteralSecret } from '../remote/written-secret.ts'
import { objectIn, type Run } from './ask.ts'
import type { ProjectVolumes, ServiceVolumes } from './compose-mounts.ts'
import type { Container } from './container.ts'
import type { InspectedContainer } from './container-state.ts'
import { readDockerContext } from './engine-scope.ts'
import type { Inspection } from './stopped.ts'

/** A service in the output of `compose config`. */
export interface Service extends ServiceVolumes {
  readonly image?: string
  readonly hostname?: string
  readonly container_name?: string
  readonly network_mode?: string
  readonly networks?: Readonly<Record<string, { readonly aliases?: readonly string[] } | null>>
  readonly ports?: readonly { readonly host_ip?: string; readonly published?: string; readonly target: number }[]
  readonly environment?: Readonly<Record<string, string | null>>
}

interface Config {
  readonly services?: Readonly<Record<string, Service>>
  readonly volumes?: ProjectVolumes
}

export interface ComposeProject extends Required<Config> {
  /** A shell command of Compose for this project, which works in any directory. */
  command(...args: readonly string[]): string
  /** The service before variables are substituted. Its environment may be a list. Throws `interrupted`. */
  asWritten(service: string): Promise<Pick<Service, 'image' | 'environment'> | undefined>
}

type Tool = Container['command']

export const composeLabel = ({ Config }: InspectedContainer, key: string): string | undefined =>
  Config?.Labels?.[`com.docker.compose.${key}`] || undefined

export const serviceOf = (inspected: InspectedContainer): string | undefined => composeLabel(inspected, 'service')

export const composeFilesOf = (inspected: InspectedContainer): readonly string[] =>
  composeLabel(inspected, 'project.config_files')?.split(',') ?? []

/** The arguments that select the container's project. Undefined unless its labels have them all. */
function projectArguments(inspected: InspectedContainer): readonly string[] | undefined {
  const project = composeLabel(inspected, 'project')
  const directory = composeLabel(inspected, 'project.working_dir')
  const files = composeFilesOf(inspected)
  // The first version of Compose records relative paths, and a file from standard input is recorded as a dash.
  const hasPaths = files.length > 0 && files.every((file) => file.startsWith('/'))
  if (project === undefined || directory === undefined || !hasPaths) return undefined
  const envFiles = composeLabel(inspected, 'project.environment_file')?.split(',') ?? []
  const isDefaultDirectory = files[0]!.replace(/\/[^/]*$/, '') === directory
  return [
    ...['compose', '-p', project],
    ...(isDefaultDirectory ? [] : ['--project-directory', directory]),
    ...files.flatMap((file) => ['-f', file]),
    ...envFiles.flatMap((file) => ['--env-file', file]),
  ]
}

/**
 * Reads the named services, or else all. Undefined unless Compose can read the files. They are on the machine where it
 * ran, which for an ssh:// engine may be this one or the engine's. If both have files at those paths, they must agree.
 * Throws `interrupted`.
 */
export async function readComposeProject(
  inspection: Inspection,
  ...names: readonly string[]
): Promise<ComposeProject | undefined> {
  const { container, inspected, run } = inspection
  const project = projectArguments(inspected)
  if (project === undefined) return undefined

  async function read(tool: Tool): Promise<(Required<Config> & { readonly tool: Tool })[]> {
    const output = await run({ ...tool(...project!, 'config', '--format', 'json', ...names), mergesOutput: true })
    // The files take a variable from the shell that started them, and would give it an empty value here.
    if (output.text.includes('variable is not set')) return []
    const { services, volumes = {} }: Config = objectIn(output) ?? {}
    return services === undefined ? [] : [{ tool, services, volumes }]
  }

  const tools = [container.engineCommand, ...(await dockerOnEngineHost(inspection))]
  const [found, other] = (await Promise.all(tools.map(read))).flat()
  const isAmbiguous = other !== undefined && JSON.stringify(other.services) !== JSON.stringify(found?.services)
  if (found === undefined || isAmbiguous) return undefined

  const { tool, services, volumes } = found
  const command = (...words: readonly string[]): string => {
    const { program, args } = tool(...project, ...words)
    return call(program, ...args)
  }
  const asWritten: ComposeProject['asWritten'] = async (name) => {
    const config: Config | undefined = objectIn(
      await run(tool(...project, 'config', '--no-interpolate', '--format', 'json', name)),
    )
    return config?.services?.[name]
  }
  return findLiteralSecret(command()) === undefined ? { services, volumes, command, asWritten } : undefined
}

/** Empty unless the engine is reached through ssh. */
async function dockerOnEngineHost({ container, run }: Inspection): Promise<readonly Tool[]> {
  if (container.tool !== 'docker' || container.engineCommand().program !== 'docker') return []
  const host = (await readDockerContext(container, run))?.Endpoints?.docker?.Host ?? ''
  const url = attempt(() => new URL(host))
  if (url?.protocol !== 'ssh:' || url.pathname !== '') return []
  const onHost: Tool = (...words) => {
    const args = [host, call('docker', ...words)]
    return { program: 'ssh', args, text: call('ssh', ...args) }
  }
  return [onHost]
}

/** The arguments that create and start one service, and leave the others as they are. */
export const UP = ['up', '--detach', '--no-deps'] as const

/**
 * The command that creates a container again, if exactly one service in the projects of `peers` fits. Two projects can
 * use the same host name, so `isHost` needs peers of the member's own project. Throws `interrupted`.
 */
export async function findUpCommand(
  wanted: { readonly name: string; readonly isHost?: boolean },
  peers: readonly InspectedContainer[],
  container: Container,
  run: Run,
): Promise<string | undefined> {
  const onePerProject = distinctBy(peers, (peer) => composeLabel(peer, 'project'))
  const found = onePerProject.map(async (inspected) => {
    const project = await readComposeProject({ container, inspected, run })
    const prefix = composeLabel(inspected, 'project')
    const fits = ([service, fields]: [string, Service]): boolean =>
      wanted.name === (fields.container_name ?? `${prefix}-${service}-1`) ||
      (wanted.isHost === true && hostNamesOf(service, fields).includes(wanted.name))
    return Object.entries(project?.services ?? {})
      .filter(fits)
      .map(([service]) => project!.command(...UP, service))
  })
  const commands = (await Promise.all(found)).flat()
  return commands.length === 1 ? commands[0] : undefined
}

export function hostNamesOf(service: string, { hostname, networks = {} }: Service): readonly (string | undefined)[] {
  return [service, hostname, ...Object.values(networks).flatMap((network) => network?.aliases ?? [])]
}
