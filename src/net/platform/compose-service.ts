/* Compares a container with its service in the Compose files that it was created from. */

import { objectIn } from './ask.ts'
import { replacedMounts } from './compose-mounts.ts'
import { readComposeProject, type Service, serviceOf } from './compose-project.ts'
import type { InspectedContainer } from './container-state.ts'
import type { Inspection } from './stopped.ts'

type InspectedImage = Pick<InspectedContainer, 'Id' | 'Config'>

export interface ComposeService {
  /** The shell command that replaces the container, from any directory. */
  readonly recreate: string
  /** The files name another image, or a tag that has moved. Undefined if that is unknown, as with `build`. */
  readonly hasNewImage: boolean | undefined
  /** The names of the environment variables that a new container would have with another value, or not at all. */
  readonly changedVariables: readonly string[]
  /** The paths at which a new container would have another volume, or none. */
  readonly replacedMounts?: readonly string[]
  /** The service has a variable with a default, so a difference may come from the shell that has started it. */
  readonly mayDependOnShell?: boolean
}

/** A reference such as ${TAG:-3.9}. Compose does not report it if the variable is not set. */
const VARIABLE_WITH_DEFAULT = /\$\{\w+:?[-+]/

/** Undefined unless Compose can read the files. Throws `interrupted`. */
export async function readComposeService(inspection: Inspection): Promise<ComposeService | undefined> {
  const { container, inspected, run } = inspection
  const name = serviceOf(inspected)
  const project = name === undefined ? undefined : await readComposeProject(inspection, name)
  const service = project?.services[name!]
  if (project === undefined || service === undefined) return undefined
  const recreate = project.command('up', '--detach', '--no-deps', '--force-recreate', name!)

  const inspectImage = async (image: string | undefined): Promise<InspectedImage | undefined> =>
    image === undefined ? undefined : objectIn(await run(container.engineCommand('image', 'inspect', image)))
  const [written, ownImage, nextImage] = await Promise.all([
    project.asWritten(name!),
    inspectImage(inspected.Image),
    inspectImage(service.image),
  ])
  return {
    recreate,
    ...compareService(service, inspected, ownImage, nextImage),
    replacedMounts: replacedMounts(service, project.volumes, inspected),
    mayDependOnShell:
      written === undefined || VARIABLE_WITH_DEFAULT.test(JSON.stringify([written.image, written.environment])),
  }
}

export function variablesOf(inspected: InspectedImage | undefined): ReadonlyMap<string, string | undefined> {
  const pairs = (inspected?.Config?.Env ?? []).map((entry) => entry.split(/=(.*)/s))
  return new Map(pairs.map(([name, value]) => [name!, value]))
}

/** Podman adds these to the environment of a container. */
const ENGINE_VARIABLE = /^(?:HOME|HOSTNAME|PATH|TERM|container)$/
/** Clients add these from their own configuration. */
const PROXY_VARIABLE = /_proxy$/i

/** `nextImage` is undefined if the engine lacks the image of the service. Pure. */
export function compareService(
  { image, environment = {} }: Service,
  inspected: InspectedContainer,
  ownImage: InspectedImage | undefined,
  nextImage: InspectedImage | undefined,
): Omit<ComposeService, 'recreate'> {
  const running = variablesOf(inspected)
  const defaults = variablesOf(ownImage)
  // A variable without a value comes from the shell. The output of `config` doubles each dollar sign.
  const edited = Object.entries(environment).flatMap(([name, value]) =>
    value === null || value === running.get(name) || value.replaceAll('$$', '$') === running.get(name) ? [] : name,
  )
  const isRemoved = (name: string): boolean =>
    !Object.hasOwn(environment, name) && running.get(name) !== defaults.get(name)
  const isAdded = (name: string): boolean => ENGINE_VARIABLE.test(name) || PROXY_VARIABLE.test(name)
  const removed = ownImage === undefined ? [] : [...running.keys()].filter((name) => isRemoved(name) && !isAdded(name))

  const isOtherImage = nextImage === undefined ? image !== inspected.Config?.Image : nextImage.Id !== inspected.Image
  // The containerd image store drops the old id at every build of a tag, also if nothing has changed.
  const mayBeRebuilt = isOtherImage && ownImage === undefined && image === inspected.Config?.Image
  const hasNewImage = image === undefined || mayBeRebuilt ? undefined : isOtherImage
  return { hasNewImage, changedVariables: [...edited, ...removed] }
}
