/* Completes a member's copy with its undo bundles and broken links, so that the local code finds what it would find there. */
import { existsSync, realpathSync, rmSync, symlinkSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { mapPaths, resolveBundlePath } from '../../change/files/bundle-paths.ts'
import { listBundles } from '../../change/files/read-bundles.ts'
import { BUNDLE_FILE, type Bundle } from '../../change/files/undo-bundle.ts'
import { changedName, findChangedSibling, listOtherFiles } from '../../change/files/undo-state.ts'
import type { MemberCopy } from '../../change/member/edits.ts'
import { type HostFiles, inspectHost, otherFiles } from '../../change/member/host-files.ts'
import type { MemberLocation, RemoteCopy } from './open.ts'
import { asUnreachable } from './remote-files.ts'

const NO_BYTES = Buffer.alloc(0)

/** Matches no state of the member's files, so the copy counts as outdated. */
const STALE_FINGERPRINT = ''
/** Matches no real file, so its directory counts as changed. */
const IMPOSSIBLE_STATUS = { bytes: -1, mtimeMs: 0 }

const VISIBLE_DATA_FILE = /\/version-2\/[^./][^/]*$/

/** Throws `refused.executor`, `server.*` and `input.*`. */
export async function completeCopy({ layout, remote }: MemberLocation, signal: AbortSignal): Promise<MemberCopy> {
  const { root, survey, server, mirror } = remote
  const dataDir = layout.dataDir.value.slice(root.length)
  const dataLogDir = layout.dataLogDir.value.slice(root.length)
  const host = { executor: server, dataDir, dataLogDir }
  const files = await inspectHost(host, signal).catch((error) => Promise.reject(asUnreachable(error)))
  const fingerprint = matchesListing(files, remote) ? files.fingerprint : STALE_FINGERPRINT
  const copy = { root, host, survey, files: { ...files, fingerprint } }

  for (const directory of files.manifests.keys()) mirror.addDirectory(directory)
  for (const [path, target] of files.links) addBrokenLink(mirror.pathOf(path), target)
  for (const [directory, manifestText] of files.manifests) {
    // A manifest that cannot be translated is copied unchanged, so that the code that reads it reports the damage.
    const manifest = await translateManifest(manifestText, copy, remote).catch(() => manifestText)
    mirror.addFile(join(directory, BUNDLE_FILE), Buffer.from(manifest))
  }

  // The state of a bundle is derived from the checksums of its target files, so their content is fetched now.
  for (const bundle of await listBundles(layout.dataDir.value)) {
    if ((await findChangedSibling(bundle)) !== undefined) continue
    const targets = new Set(bundle.entries.map(({ target }) => target))
    await mirror.fetchNow(remote.listing.files.filter(({ path }) => targets.has(mirror.pathOf(path))))
  }
  return copy
}

/** Fetches the old and new files of a bundle in the copy. Only finishing or undoing it needs them. */
export async function fetchBundle(
  { directory }: Bundle,
  { entries }: HostFiles,
  { mirror }: RemoteCopy,
): Promise<void> {
  const bundleEntries = [...entries].filter(
    ([path]) => dirname(mirror.pathOf(path)) === directory && !path.endsWith(BUNDLE_FILE),
  )
  for (const [path, { kind }] of bundleEntries) if (kind === 'directory') mirror.addDirectory(path)
  const files = bundleEntries
    .filter(([, { kind }]) => kind === 'file')
    .map(([path, entry]) => ({
      ...entry,
      path,
      allocatedBytes: 0,
      modifiedMs: entry.mtimeMs,
      isReadable: true,
      head: NO_BYTES,
      tail: NO_BYTES,
    }))
  for (const file of files) mirror.addDeferred(file, { mayGrow: false })
  await mirror.fetchNow(files)
}

/** Whether nothing was written between the listing that the copy was made from and the inspection. */
function matchesListing({ entries }: HostFiles, { listing }: RemoteCopy): boolean {
  const listedFiles = new Map(listing.files.map((file) => [file.path, file]))
  return [...entries].every(([path, { kind, bytes, mtimeMs }]) => {
    if (kind !== 'file' || !VISIBLE_DATA_FILE.test(path)) return true
    return listedFiles.get(path)?.bytes === bytes && Math.abs(listedFiles.get(path)!.modifiedMs - mtimeMs) < 1
  })
}

/** Recreates a broken link in the copy. If its target happens to exist on this machine, the link is removed again. */
function addBrokenLink(path: string, target: string): void {
  if (existsSync(path) || !existsSync(dirname(path))) return
  symlinkSync(target, path)
  if (existsSync(path)) rmSync(path)
}

/**
 * Rewrites a member's manifest with the paths of the copy. The copy lacks hidden files and exact times, so the member's
 * own listing decides whether a directory has changed.
 */
async function translateManifest(
  manifestText: string,
  { host, files }: MemberCopy,
  { mirror }: RemoteCopy,
): Promise<string> {
  const manifest: Bundle = JSON.parse(manifestText)
  const onMember = mapPaths(manifest, (path) => resolveBundlePath(host.dataDir, path))
  const inCopy = mapPaths(onMember, (path) => mirror.pathOf(path))
  const targetsOf = ({ entries }: Bundle): ReadonlySet<string> => new Set(entries.map(({ target }) => target))

  const folders = inCopy.folders.map(async (directory, i) => {
    const changedFile = changedName(
      directory.others,
      otherFiles(files, onMember.folders[i]!.folder, targetsOf(onMember)),
    )
    const others = existsSync(directory.folder) ? await listOtherFiles(directory.folder, targetsOf(inCopy)) : []
    return {
      ...directory,
      // Recording the copy's own files makes the directory look unchanged. An impossible entry carries a change over.
      others: changedFile === undefined ? others : [...others, { name: changedFile, ...IMPOSSIBLE_STATUS }],
    }
  })

  // A bundle that belongs to the member's dataDir must belong to the copy's. Any other root is kept.
  const root = manifest.root === files.realDataDir ? realpathSync(mirror.pathOf(host.dataDir)) : manifest.root
  return JSON.stringify({ ...inCopy, root, folders: await Promise.all(folders) })
}
