/*
 * A supervisor starts a server as soon as its last obstacle is gone. If a directory has no data, that start is empty,
 * and the volume may only be missing. All advice that removes an obstacle therefore asks this file first. Pure.
 */

import { quoted } from '../../support/shell-words.ts'
import { type DataDirectory, filesOf } from './start-evidence.ts'

/** A dataDir or dataLogDir without snapshots and logs. */
export type EmptyDirectory = Pick<DataDirectory, 'path' | 'unmounted'>

/** False if the directory cannot be listed. */
export function lacksData(directory: DataDirectory): boolean {
  if (directory.dataFiles === undefined) return false
  return filesOf(directory, 'snapshot').length === 0 && filesOf(directory, 'log').length === 0
}

/** A directory whose mount is known to be missing comes first. */
export function emptyDirectoryOf(directories: readonly (DataDirectory | undefined)[]): EmptyDirectory | undefined {
  const emptyDirectories = directories.filter((directory) => directory !== undefined).filter(lacksData)
  return emptyDirectories.find(({ unmounted }) => unmounted !== undefined) ?? emptyDirectories[0]
}

/** The first step for such a directory: the mount if it is known to be missing, and otherwise a list of the mounts. */
export function mountStep({ path, unmounted }: EmptyDirectory): { readonly command: string; readonly why: string } {
  if (unmounted === undefined)
    return { command: 'df -h', why: `${path} has no data, so check that its volume is mounted` }
  return { command: `mount ${quoted(unmounted)}`, why: `${path} has no data, because its volume is not mounted` }
}

export const emptyStartWarning = ({ path }: EmptyDirectory): string =>
  `the server then starts empty, without any data that belongs in ${path}`

/** `script` removes an obstacle. It is withheld while a mount is known to be missing. */
export function afterMountCheck(directory: EmptyDirectory, script: string): string {
  const { command, why } = mountStep(directory)
  if (directory.unmounted !== undefined) return `${why}. Run as root: ${command}`
  return `${why} ("${command}"). Only if it is meant to be empty, run "${script}" as root; ${emptyStartWarning(directory)}`
}
