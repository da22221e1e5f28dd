/* Decides which files of a pod's container outlast the deletion of the pod. Pure. */

import type { Executor } from '../remote/command.ts'
import type { Pod, PodContainer } from './kubernetes-objects.ts'

const EPHEMERAL_VOLUME_KINDS = ['emptyDir', 'ephemeral', 'configMap', 'secret', 'projected', 'downwardAPI']

export type DataPaths = Pick<Executor, 'dataDir' | 'dataLogDir'>

export const containerIn = (pod: Pod | undefined, name: string | undefined): PodContainer | undefined =>
  pod?.spec?.containers?.find((container) => container.name === name)

const isEphemeral = (volume: object): boolean => EPHEMERAL_VOLUME_KINDS.some((kind) => kind in volume)

/** `pod` may be the template of a StatefulSet, which does not list the claims among its volumes. */
export function mountsClaim({ spec }: Pod, { volumeMounts = [] }: PodContainer): boolean {
  const ephemeralVolumes = (spec?.volumes ?? []).filter(isEphemeral).map(({ name }) => name)
  return volumeMounts.some(({ name }) => !ephemeralVolumes.includes(name))
}

/** Whether the data outlasts the pod. If its directories are unknown, any persistent volume of the container counts. */
export function keepsData(pod: Pod, name: string | undefined, paths: DataPaths): boolean {
  const persistentVolumes = (pod.spec?.volumes ?? []).filter((volume) => !isEphemeral(volume))
  const { volumeMounts: mounts = [], env = [] } = containerIn(pod, name) ?? {}
  const variable = (key: string): string | null => env.find((entry) => entry.name === key)?.value || null
  const isPersistent = (mount?: { readonly name?: string }): boolean =>
    persistentVolumes.some((volume) => volume.name === mount?.name)
  // The innermost mount has the files, and it may hide a claim.
  const mountOf = (path: string) =>
    mounts
      .filter(({ mountPath }) => `${path}/version-2/`.startsWith(mountPath.replace(/\/*$/, '/')))
      .sort((a, b) => b.mountPath.length - a.mountPath.length)[0]

  const directories = [paths.dataDir ?? variable('ZOO_DATA_DIR'), paths.dataLogDir ?? variable('ZOO_DATA_LOG_DIR')]
  return directories.every((path) => (path === null ? mounts.some(isPersistent) : isPersistent(mountOf(path))))
}

/** The writable mounts that outlast a crash of the container, but not the deletion of the pod. */
export function scratchMounts(pod: Pod | undefined, name: string | undefined): readonly string[] {
  const scratchVolumes = (pod?.spec?.volumes ?? []).filter((volume) => 'emptyDir' in volume || 'ephemeral' in volume)
  const mounts = containerIn(pod, name)?.volumeMounts ?? []
  return mounts
    .filter((mount) => scratchVolumes.some((volume) => volume.name === mount.name))
    .map(({ mountPath }) => mountPath)
}
