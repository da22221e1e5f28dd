/*
 * Refuses edits for which a disk of the member has too little space. A swap moves files between the data directories
 * and an undo bundle. Within one mount they are hard-linked and need no space, so only new content and the copies
 * between mounts are counted.
 */

import { join } from 'node:path'
import { type Refusal, refusal } from '../../support/change.ts'
import { type FileEdits, incomingFiles, lengthOf, type Swap } from './edits.ts'
import { nearestEntry } from './host-files.ts'

/** The space for directories, the manifest and partly used blocks. */
const OVERHEAD_BYTES = 32 << 10

export function spaceRefusal(edits: FileEdits): Refusal | null {
  const { host, files, survey, swap } = edits
  if (swap === undefined) return null

  // The survey measures the disk of version-2. If the bundle is on another mount, that mount's free space is used.
  const separateStore = files.separate.find(({ root }) => root === host.dataDir)
  const bundleDisk = separateStore === undefined ? survey.dataDir : { path: separateStore.root, disk: separateStore }
  const needs = [
    { volume: bundleDisk, neededBytes: bytesForBundle(edits, swap) },
    { volume: survey.dataLogDir, neededBytes: bytesCopiedFromBundle(edits, swap) },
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

/** A new bundle stores the content that no old file has, and copies of the old files from other mounts. */
function bytesForBundle(edits: FileEdits, swap: Swap): number {
  if (swap.kind !== 'create') return 0
  const { entries, directory } = swap.bundle
  const oldHashes = new Set(entries.map(({ old }) => old?.sha256))

  let bytes = OVERHEAD_BYTES
  for (const { target, sha256 } of incomingFiles(swap)) {
    if (!oldHashes.has(sha256)) bytes += lengthOf(edits, target)
  }
  for (const { target, old } of entries) {
    if (old !== null && !isSameMount(edits, target, directory)) bytes += lengthOf(edits, join(directory, old.name))
  }
  return bytes
}

function bytesCopiedFromBundle(edits: FileEdits, swap: Swap): number {
  return incomingFiles(swap)
    .filter(({ target }) => !isSameMount(edits, target, swap.bundle.directory))
    .reduce((sum, { target }) => sum + lengthOf(edits, target), 0)
}

function isSameMount({ host, files, survey }: FileEdits, first: string, second: string): boolean {
  const mountOf = (path: string): string => {
    const directory = path.startsWith(`${host.dataLogDir}/`) ? survey.dataLogDir : survey.dataDir
    return `${nearestEntry(files, path)?.device} ${directory?.mountRoot}`
  }
  return mountOf(first) === mountOf(second)
}
