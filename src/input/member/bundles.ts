/* Completes a member's copy with its undo bundles and broken links, so that the local code finds what it would find there. */

import { existsSync, rmSync, symlinkSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { listBundles } from '../../change/files/read-bundles.ts'
import { BUNDLE_FILE, type Bundle } from '../../change/files/undo-bundle.ts'
import { findChangedSibling } from '../../change/files/undo-state.ts'
import type { MemberCopy } from '../../change/member/edits.ts'
import { type HostFiles, inspectHost } from '../../change/member/host-files.ts'
import { targetsOf, translateManifest } from './copied-manifest.ts'
import type { MemberLocation, RemoteCopy } from './open.ts'
import { asUnreachable } from './remote-files.ts'

const NO_BYTES = Buffer.alloc(0)

/** Matches no state of the member's files, so the copy counts as outdated. */
const STALE_FINGERPRINT = ''

const VISIBLE_DATA_FILE = /\/version-2\/[^./][^/]*$/

/** Throws `refused.executor`, `server.*` and `input.*`. */
export async function completeCopy({ layout, remote }: MemberLocation, signal: AbortSignal): Promise<MemberCopy> {
  const { root, survey, server, mirror } = remote
  const dataDir = layout.dataDir.value.slice(root.length)
  const dataLogDir = layout.dataLogDir.value.slice(root.length)
  const host = { executor: server, dataDir, dataLogDir, user: survey.user }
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

  await fetchTargets(layout.dataDir.value, remote)
  return copy
}

/** The state of a bundle is derived from the checksums of its target files, so their content is needed. */
async function fetchTargets(dataDir: string, { mirror, listing }: RemoteCopy): Promise<void> {
  for (const bundle of await listBundles(dataDir)) {
    if ((await findChangedSibling(bundle)) !== undefined) continue
    const targets = targetsOf(bundle)
    await mirror.fetchNow(listing.files.filter(({ path }) => targets.has(mirror.pathOf(path))))
  }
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
