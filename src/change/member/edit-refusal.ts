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
  const name = `server ${host.executor.id}`
  if (files.problem !== undefined) return refusal('executor', `${files.problem} on ${name}`)
  const targets = swap?.bundle.entries.map(({ target }) => target) ?? []
  const isOutside = (path: string): boolean =>
    ![host.dataDir, host.dataLogDir].includes(dirname(path).replace(/(\/version-2){1,2}$/, ''))
  // The copy has the content behind a link, so the bundle would not describe the member.
  const isFollowedLink = (path: string): boolean =>
    files.links.has(path) && swap!.bundle.entries.some(({ target, old }) => target === path && old?.kind !== 'link')
  const unsupportedPath = targets.find((path) => isOutside(path) || isFollowedLink(path))
  if (unsupportedPath !== undefined) {
    const why = `${unsupportedPath} is a symbolic link, or outside the data directories: run zkops on ${name} to change it`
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
  const isOtherUser = files.uid !== survey.user?.uid && ownerRefusal(owners, files.uid) !== null
  if (deniedDirectory === undefined && !isOtherUser) return spaceRefusal(edits)
  return accessRefusal(edits, deniedDirectory ?? host.dataDir)
}

export function accessRefusal({ host, files }: Omit<MemberCopy, 'root'>, path: string): Refusal {
  const advice = `Run exec as the server's user or as root, as in "${SUDO_EXEC}", on a writable mount`
  return refusal('other-user', `uid ${files.uid} cannot change ${path} on server ${host.executor.id}. ${advice}`)
}

/** Within one mount, old files are hard-linked into the bundle and need no space. */
function spaceRefusal(edits: FileEdits): Refusal | null {
  const { host, files, survey, swap } = edits
  if (swap === undefined) return null
  const directoryOf = (path: string) => (path.startsWith(`${host.dataLogDir}/`) ? survey.dataLogDir : survey.dataDir)
  const mountOf = (path: string): string => `${nearestEntry(files, path)?.device} ${directoryOf(path)?.mountRoot}`
  const isOnOtherMount = ({ target }: { readonly target: string }): boolean =>
    mountOf(target) !== mountOf(swap.bundle.directory)
  const sizeOf = (paths: readonly string[]): number => paths.reduce((sum, path) => sum + lengthOf(edits, path), 0)

  const { entries, directory } = swap.bundle
  const incoming = incomingFiles(swap)
  const stagedPaths = incoming
    .filter(({ sha256 }) => !entries.some(({ old }) => old?.sha256 === sha256))
    .map(({ target }) => target)
  const savedPaths = entries
    .filter(isOnOtherMount)
    .flatMap(({ old }) => (old === null ? [] : join(directory, old.name)))

  // The survey measures the disk of version-2, which may not be that of the bundle.
  const separateStore = files.separate.find(({ root }) => root === host.dataDir)
  const bundleDisk = separateStore === undefined ? survey.dataDir : { path: separateStore.root, disk: separateStore }
  const bundleBytes = swap.kind === 'create' ? OVERHEAD_BYTES + sizeOf([...stagedPaths, ...savedPaths]) : 0
  const copiedBytes = sizeOf(incoming.filter(isOnOtherMount).map(({ target }) => target))
  const needs = [
    { volume: bundleDisk, neededBytes: bundleBytes },
    { volume: survey.dataLogDir, neededBytes: copiedBytes },
  ]
  for (const { volume, neededBytes } of needs) {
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
