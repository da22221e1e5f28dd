/*
 * The effect of a change on a member's files. The local code applies the change to a copy, and the undo bundle that it
 * writes, finishes or undoes there says what the member has to do. All paths are the member's.
 */

import { existsSync, lstatSync, readFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import type { Survey } from '../../hosts/survey/model.ts'
import { mapPaths } from '../files/bundle-paths.ts'
import { listBundles } from '../files/read-bundles.ts'
import type { Bundle } from '../files/undo-bundle.ts'
import { dataLength } from './delta.ts'
import type { Attributes, DataHost } from './host.ts'
import { type HostFiles, nearestEntry } from './host-files.ts'

/** The member's path P is `root + P` in the copy. */
export interface MemberCopy {
  readonly root: string
  readonly host: DataHost
  readonly files: HostFiles
  readonly survey: Survey
}

/** What the member has to do with a bundle: create and apply a new one, finish an existing one, or undo it. */
export interface Swap {
  readonly kind: 'create' | 'finish' | 'undo'
  readonly bundle: Bundle
}

export interface FileEdits extends MemberCopy {
  /** Undefined if the change uses no undo bundle. */
  readonly swap: Swap | undefined
  /** The directories to create, or to give to the server's user. Parents come first. */
  readonly directories: readonly (Attributes & { readonly path: string })[]
  /** The new marker and myid files. No bundle records them, and they are written last. */
  readonly markers: readonly { readonly path: string; readonly content: string }[]
  /** The ids of the undo bundles after the change. */
  readonly bundleIds: readonly string[]
}

export const hasEdits = ({ swap, directories, markers }: FileEdits): boolean =>
  swap !== undefined || directories.length + markers.length > 0

/**
 * Derives the member's edits from the copy, after the change has run on it. `appliedDirectory` is the directory of the
 * bundle that the change has applied, or null if there is none.
 */
export async function editsOf(
  copy: MemberCopy,
  bundlesBefore: readonly Bundle[],
  appliedDirectory: string | null,
): Promise<FileEdits> {
  const { root, host, files } = copy
  const bundlesAfter = await listBundles(root + host.dataDir)
  const swap = detectSwap(root, bundlesBefore, bundlesAfter, appliedDirectory)
  const isNewOutsideBundle = (path: string): boolean =>
    existsSync(root + path) && !files.entries.has(path) && !swap?.bundle.entries.some(({ target }) => target === path)
  const directories = [...new Set([host.dataDir, host.dataLogDir])]
    .filter((path) => isNewOutsideBundle(join(path, 'version-2')))
    .flatMap((path) => newStore(path, copy))
  return {
    ...copy,
    swap,
    directories,
    markers: [join(host.dataLogDir, 'initialize'), join(host.dataDir, 'myid')]
      .filter(isNewOutsideBundle)
      .map((path) => ({ path, content: readFileSync(root + path, 'utf8') })),
    bundleIds: bundlesAfter.map(({ id }) => id),
  }
}

/** Compares the bundles of the copy at `root` before and after the change. Undefined if the change has used none. */
function detectSwap(
  root: string,
  bundlesBefore: readonly Bundle[],
  bundlesAfter: readonly Bundle[],
  appliedDirectory: string | null,
): Swap | undefined {
  const memberPath = (path: string): string => path.slice(root.length)
  const onMember = (bundle: Bundle): Bundle => ({
    ...mapPaths(bundle, memberPath),
    directory: memberPath(bundle.directory),
  })

  // An undo removes its bundle, so a bundle that has disappeared was undone.
  const undoneBundle = bundlesBefore.find(({ id }) => !bundlesAfter.some((bundle) => bundle.id === id))
  if (undoneBundle !== undefined) return { kind: 'undo', bundle: onMember(undoneBundle) }
  if (appliedDirectory === null) return undefined

  const appliedBundle = bundlesAfter.find(({ id }) => id === basename(appliedDirectory))
  if (appliedBundle === undefined) return undefined
  const existedBefore = bundlesBefore.some(({ id }) => id === appliedBundle.id)
  return { kind: existedBefore ? 'finish' : 'create', bundle: onMember(appliedBundle) }
}

const PERMISSION_AND_SETGID_BITS = 0o2777

/**
 * A new version-2 gets the owner and mode of its parent. A parent that root owns, as on a new file system, is given to
 * the server's user, unless it has other contents: that user may have written zoo.cfg.
 */
export function newStore(
  directory: string,
  { files, survey: { user } }: Omit<MemberCopy, 'root'>,
): FileEdits['directories'] {
  const existingEntry = files.entries.get(directory)
  const parent = nearestEntry(files, directory)!
  const versionDirectory = join(directory, 'version-2')
  const mode = (existingEntry?.mode ?? 0o755) & PERMISSION_AND_SETGID_BITS
  const execRunsAsRoot = files.uid === 0

  const needsNewOwner = execRunsAsRoot && parent.uid === 0 && user !== undefined && user.uid !== 0
  if (needsNewOwner) {
    const gid = user.groups[0] ?? parent.gid
    const paths = hasForeignEntry(files, directory) ? [versionDirectory] : [directory, versionDirectory]
    return paths.map((path) => ({ path, uid: user.uid, gid, mode }))
  }

  // Only root can create a directory for another user, so any other user of `exec` becomes the owner.
  const uid = execRunsAsRoot ? parent.uid : files.uid
  const missingPaths = existingEntry === undefined ? [directory, versionDirectory] : [versionDirectory]
  return missingPaths.map((path) => ({ path, uid, gid: parent.gid, mode }))
}

const SERVER_ENTRY = /^(myid|initialize|version-2.*|\.?zkops-.*|zookeeper_server\.pid|lost\+found|\.snapshot|\.keep)$/

function hasForeignEntry({ entries }: HostFiles, directory: string): boolean {
  return [...entries.keys()].some((path) => dirname(path) === directory && !SERVER_ENTRY.test(basename(path)))
}

/** The files that a swap puts into the data directories, each with its name in the bundle. */
export function incomingFiles({ kind, bundle }: Swap) {
  return bundle.entries.flatMap(({ target, old, fresh }) => {
    const file = kind === 'undo' ? old : fresh
    return file === null ? [] : [{ ...file, target, source: join(bundle.directory, file.name) }]
  })
}

/** The length of the data in the copy of a path, which is 0 for a link or a directory. */
export const lengthOf = ({ root }: MemberCopy, path: string): number =>
  lstatSync(root + path).isFile() ? dataLength(root + path) : 0
