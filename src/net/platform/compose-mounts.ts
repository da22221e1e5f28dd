/* Compares the volumes of a Compose service with the mounts of its container. Pure. */

import type { InspectedContainer } from './container-state.ts'

/** An entry of a service's `volumes`, in the output of `compose config`. An anonymous volume has no source. */
export interface ServiceVolume {
  readonly type?: string
  readonly source?: string
  readonly target: string
  readonly read_only?: boolean
}

export interface ServiceVolumes {
  readonly volumes?: readonly ServiceVolume[]
  readonly volumes_from?: readonly string[]
}

/** The volumes of the project, with the names that the engine knows them by. */
export type ProjectVolumes = Readonly<Record<string, { readonly name?: string } | null>>

const ANONYMOUS_NAME = /^[\da-f]{64}$/

const withoutSlash = (path: string): string => path.replace(/(?<=.)\/+$/, '')

/** The paths at which a new container of the service would have other files than the present one. */
export function replacedMounts(
  { volumes = [], volumes_from: volumesFrom }: ServiceVolumes,
  projectVolumes: ProjectVolumes,
  { Mounts = [] }: InspectedContainer,
): readonly string[] {
  const isMounted = ({ type, source, target }: ServiceVolume): boolean => {
    const mount = Mounts.find(({ Destination }) => Destination === withoutSlash(target))
    // Compose hands an anonymous volume on to the new container.
    if (!source) return type === 'tmpfs' ? mount?.Name === undefined : ANONYMOUS_NAME.test(mount?.Name ?? '')
    if (type === 'volume') return mount?.Name === (projectVolumes[source]?.name ?? source)
    // Docker Desktop puts a prefix before the path on the host.
    return mount?.Source?.endsWith(withoutSlash(source)) === true
  }
  const changed = volumes.filter((volume) => !isMounted(volume)).map(({ target }) => withoutSlash(target))
  if (volumesFrom !== undefined) return changed

  const targets = volumes.map(({ target }) => withoutSlash(target))
  const dropped = Mounts.filter(
    ({ Destination, Name }) => !targets.includes(Destination) && !ANONYMOUS_NAME.test(Name ?? ''),
  )
  return [...changed, ...dropped.map(({ Destination }) => Destination)]
}
