/* Checks the paths, the permissions and the free space that a change to a member's files needs. */

import { dirname, join } from 'node:path'
import { SUDO_EXEC } from '../../net/remote/command.ts'
import { type Refusal, refusal } from '../../support/change.ts'
import { ownerRefusal } from '../files/caller-access.ts'
import { UNDO_DIRECTORY } from '../files/undo-bundle.ts'
import { type FileEdits, incomingFiles, lengthOf, type MemberCopy } from './edits.ts'
import { nearestEntry } from './host.ts'

/** The space for directories, the manifest and partly used blocks. */
const OVERHEAD_BYTES = 32 << 10

/** Refuses edits that the member could not apply, before its server is stopped for them. */
export function editRefusal(edits: FileEdits): Refusal | null {
  const { host, files, survey, swap } = edits
  const serverName = `server ${host.executor.id}`
  if (files.problem !== undefined) return refusal('executor', `${files.problem} on ${serverName}`)
  const targets = swap?.bundle.entries.map(({ target }) => target) ?? []

  // A target must be directly in a data directory, in its version-2, or in a version-2 nested in that one.
  const isOutside = (path: string): boolean =>
    ![host.dataDir, host.dataLogDir].includes(dirname(path).replace(/(\/version-2){1,2}$/, ''))
  // If the local copy has followed a symbolic link, the bundle records a file where the member has a link. This is
  // called only for `targets`, so `swap` is defined.
  const isFollowedLink = (path: string): boolean =>
    files.links.has(path) && swap!.bundle.entries.some(({ target, old }) => target === path && old?.kind !== 'link')
  const unsupportedPath = targets.find((path) => isOutside(path) || isFollowedLink(path))
  if (unsupportedPath !== undefined) {
    const why = `${unsupportedPath} is a symbolic link, or outside the data directories: run zkops on ${serverName} to change it`
    return refusal('other-place', why)
  }

  const changedPaths = [...targets, ...[...edits.directories, ...edits.markers].map(({ path }) => path)]
  const writtenDirectories = [
    host.dataDir,
    join(host.dataDir, UNDO_DIRECTORY),
    ...changedPaths.map((path) => dirname(path)),
  ]
  const deniedDirectory = files.denied.find((path) => writtenDirectories.includes(path))
  const owners = targets.map((path) => ({ path, uid: nearestEntry(files, path)?.uid }))
  // The user of `exec` must be the server's user, root, or the owner of all targets.
  const isOtherUser = files.uid !== survey.user?.uid && ownerRefusal(owners, files.uid) !== null
  if (deniedDirectory === undefined && !isOtherUser) return spaceRefusal(edits)
  return accessRefusal(edits, deniedDirectory ?? host.dataDir)
}

export function accessRefusal({ host, files }: Omit<MemberCopy, 'root'>, path: string): Refusal {
  const advice = `Run exec as the server's user or as root, as in "${SUDO_EXEC}", on a writable mount`
  return refusal('other-user', `uid ${files.uid} cannot change ${path} on server ${host.executor.id}. ${advice}`)
}

/**
 * Refuses edits for which a disk of the member has too little space. Within one mount, files are hard-linked and need
 * no space, so only new content and the copies between mounts are counted.
 */
function spaceRefusal(edits: FileEdits): Refusal | null {
  const { host, files, survey, swap } = edits
  if (swap === undefined) return null
  const surveyedDirectoryOf = (path: string) =>
    path.startsWith(`${host.dataLogDir}/`) ? survey.dataLogDir : survey.dataDir
  const mountOf = (path: string): string =>
    `${nearestEntry(files, path)?.device} ${surveyedDirectoryOf(path)?.mountRoot}`
  const isOnOtherMount = ({ target }: { readonly target: string }): boolean =>
    mountOf(target) !== mountOf(swap.bundle.directory)
  const totalBytes = (paths: readonly string[]): number => paths.reduce((sum, path) => sum + lengthOf(edits, path), 0)

  const { entries, directory } = swap.bundle
  const incoming = incomingFiles(swap)
  const stagedPaths = incoming
    .filter(({ sha256 }) => !entries.some(({ old }) => old?.sha256 === sha256))
    .map(({ target }) => target)
  const savedPaths = entries
    .filter(isOnOtherMount)
    .flatMap(({ old }) => (old === null ? [] : join(directory, old.name)))

  // The survey measures the disk of version-2. If the bundle is on another mount, that mount's free space is used.
  const separateStore = files.separate.find(({ root }) => root === host.dataDir)
  const bundleDisk = separateStore === undefined ? survey.dataDir : { path: separateStore.root, disk: separateStore }
  const bundleBytes = swap.kind === 'create' ? OVERHEAD_BYTES + totalBytes([...stagedPaths, ...savedPaths]) : 0
  const copiedBytes = totalBytes(incoming.filter(isOnOtherMount).map(({ target }) => target))
  const needs = [
    { volume: bundleDisk, neededBytes: bundleBytes },
    { volume: survey.dataLogDir, neededBytes: copiedBytes },
  ]
  for (const { volume, neededBytes } of needs) {
    // Unknown free space never causes a refusal, so `volume` is defined in the message below.
    const freeBytes = volume?.disk?.freeBytes ?? Number.POSITIVE_INFINITY
    if (neededBytes <= freeBytes) continue
    const why = `${volume!.path} on server ${host.executor.id} has no space for the new files and the undo bundle`
    return refusal('output', `${why}. Enlarge the volume, or free space with zkops data purge`, {
      neededBytes,
      freeBytes,
    })
  }
  return null
}
