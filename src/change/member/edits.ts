/*
 * The effect of a change on a member's files. The local code applies the change to a copy, and the undo bundle that it
 * writes, finishes or undoes there says what the member has to do. All paths are the member's.
 */
import { existsSync, lstatSync, readFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import type { Survey } from '../../ensemble/survey/model.ts'
import { SUDO_EXEC } from '../../net/remote/command.ts'
import { type Refusal, refusal } from '../../support/change.ts'
import { ownerRefusal } from '../files/caller-access.ts'
import { type Bundle, listBundles, mapPaths, UNDO_DIRECTORY } from '../files/undo-bundle.ts'
import { dataLength } from './delta.ts'
import { type Attributes, type DataHost, type HostFiles, nearestEntry } from './host.ts'

/** The member's path P is `root + P` in the copy. */
export interface MemberCopy {
  readonly root: string
  readonly host: DataHost
  readonly files: HostFiles
  readonly survey: Survey
}

export interface Swap {
  readonly kind: 'create' | 'finish' | 'undo'
  readonly bundle: Bundle
}

export interface FileEdits extends MemberCopy {
  readonly swap: Swap | undefined
  /** The directories to create, or to give to the server's user. Parents come first. */
  readonly directories: readonly (Attributes & { readonly path: string })[]
  /** The new marker and myid files. No bundle records them, and they are written last. */
  readonly markers: readonly { readonly path: string; readonly content: string }[]
  /** The owner of dataDir after the change. */
  readonly owner: Attributes
  /** The ids of the undo bundles after the change. */
  readonly bundleIds: readonly string[]
}

/** The space for directories, the manifest and partly used blocks. */
const OVERHEAD_BYTES = 32 << 10

export const hasEdits = ({ swap, directories, markers }: FileEdits): boolean =>
  swap !== undefined || directories.length + markers.length > 0

/** `before` are the copy's bundles before the change, and `applied` is the directory of the one that it has applied. */
export async function editsOf(copy: MemberCopy, before: readonly Bundle[], applied: string | null): Promise<FileEdits> {
  const { root, host, files } = copy
  const after = await listBundles(root + host.dataDir)
  const undone = before.find(({ id }) => !after.some((remaining) => remaining.id === id))
  const local = undone ?? after.find(({ id }) => id === basename(applied ?? ''))
  const appliedKind = before.some(({ id }) => id === local?.id) ? 'finish' : 'create'
  const kind = undone === undefined ? appliedKind : 'undo'

  const toMember = (path: string): string => path.slice(root.length)
  const bundle = local && { ...mapPaths(local, toMember), directory: toMember(local.directory) }
  const isNew = (path: string): boolean =>
    existsSync(root + path) && !files.entries.has(path) && !bundle?.entries.some(({ target }) => target === path)
  const directories = [...new Set([host.dataDir, host.dataLogDir])]
    .filter((path) => isNew(join(path, 'version-2')))
    .flatMap((path) => newStore(path, copy))
  return {
    ...copy,
    swap: bundle && { kind, bundle },
    directories,
    markers: [join(host.dataLogDir, 'initialize'), join(host.dataDir, 'myid')]
      .filter(isNew)
      .map((path) => ({ path, content: readFileSync(root + path, 'utf8') })),
    owner: directories.find(({ path }) => path === host.dataDir) ?? nearestEntry(files, host.dataDir)!,
    bundleIds: after.map(({ id }) => id),
  }
}

/** A new version-2 is like its parent, except on a new file system: root owns that, so it is given to the server's user. */
export function newStore(
  directory: string,
  { files, survey: { user } }: Omit<MemberCopy, 'root'>,
): FileEdits['directories'] {
  const existing = files.entries.get(directory)
  const parent = nearestEntry(files, directory)!
  const isForeign = files.uid === 0 && parent.uid === 0 && user !== undefined && user.uid !== 0
  const uid = isForeign ? user.uid : files.uid || parent.uid
  const gid = isForeign ? (user.groups[0] ?? parent.gid) : parent.gid
  const store = join(directory, 'version-2')
  const paths = existing === undefined || isForeign ? [directory, store] : [store]
  return paths.map((path) => ({ path, uid, gid, mode: (existing?.mode ?? 0o755) & 0o2777 }))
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
  const unsupported = targets.find((path) => isOutside(path) || isFollowedLink(path))
  if (unsupported !== undefined) {
    const why = `${unsupported} is a symbolic link, or outside the data directories: run zkops on ${name} to change it`
    return refusal('other-place', why)
  }

  const changed = [...targets, ...[...edits.directories, ...edits.markers].map(({ path }) => path)]
  const written = [host.dataDir, join(host.dataDir, UNDO_DIRECTORY), ...changed.map((path) => dirname(path))]
  const denied = files.denied.find((path) => written.includes(path))
  const owners = targets.map((path) => ({ path, uid: nearestEntry(files, path)?.uid }))
  const isOtherUser = files.uid !== survey.user?.uid && ownerRefusal(owners, files.uid) !== null
  if (denied === undefined && !isOtherUser) return spaceRefusal(edits)
  return accessRefusal(edits, denied ?? host.dataDir)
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
  const isElsewhere = ({ target }: { readonly target: string }): boolean =>
    mountOf(target) !== mountOf(swap.bundle.directory)
  const sizeOf = (paths: readonly string[]): number => paths.reduce((sum, path) => sum + lengthOf(edits, path), 0)

  const { entries, directory } = swap.bundle
  const incoming = incomingFiles(swap)
  const staged = incoming
    .filter(({ sha256 }) => !entries.some(({ old }) => old?.sha256 === sha256))
    .map(({ target }) => target)
  const saved = entries.filter(isElsewhere).flatMap(({ old }) => (old === null ? [] : join(directory, old.name)))

  // The survey measures the disk of version-2, which may not be that of the bundle.
  const separate = files.separate.find(({ root }) => root === host.dataDir)
  const bundleDisk = separate === undefined ? survey.dataDir : { path: separate.root, disk: separate }
  const needs = [
    [bundleDisk, swap.kind === 'create' ? OVERHEAD_BYTES + sizeOf([...staged, ...saved]) : 0],
    [survey.dataLogDir, sizeOf(incoming.filter(isElsewhere).map(({ target }) => target))],
  ] as const
  for (const [where, neededBytes] of needs) {
    const freeBytes = where?.disk?.freeBytes ?? Number.POSITIVE_INFINITY
    if (neededBytes <= freeBytes) continue
    const why = `${where!.path} on server ${host.executor.id} has no space for the new files and the undo bundle`
    return refusal('output', `${why}. Enlarge the volume, or free space with zkops data purge`, {
      neededBytes,
      freeBytes,
    })
  }
  return null
}
