/*
 * Translates the manifest of an undo bundle from a member to its copy. A manifest names the files that the bundle
 * changes, its `targets`. For each directory it also records the `others`, so that a later change there is detected.
 */

import { existsSync, realpathSync } from 'node:fs'
import { mapPaths, resolveBundlePath } from '../../change/files/bundle-paths.ts'
import type { Bundle } from '../../change/files/undo-bundle.ts'
import { changedName, listOtherFiles } from '../../change/files/undo-state.ts'
import type { MemberCopy } from '../../change/member/edits.ts'
import { otherFiles } from '../../change/member/host-files.ts'
import type { RemoteCopy } from './open.ts'

/** Matches no real file, so its directory counts as changed. */
const IMPOSSIBLE_STATUS = { bytes: -1, mtimeMs: 0 }

export const targetsOf = ({ entries }: Bundle): ReadonlySet<string> => new Set(entries.map(({ target }) => target))

/**
 * Rewrites a member's manifest with the paths of the copy. The copy lacks hidden files and exact times, so the member's
 * own listing decides whether a directory has changed.
 */
export async function translateManifest(
  manifestText: string,
  { host, files }: MemberCopy,
  { mirror }: RemoteCopy,
): Promise<string> {
  const manifest: Bundle = JSON.parse(manifestText)
  const onMember = mapPaths(manifest, (path) => resolveBundlePath(host.dataDir, path))
  const inCopy = mapPaths(onMember, (path) => mirror.pathOf(path))

  const directories = inCopy.folders.map(async (directory, i) => {
    const memberFiles = otherFiles(files, onMember.folders[i]!.folder, targetsOf(onMember))
    const changedFile = changedName(directory.others, memberFiles)
    return { ...directory, others: await othersToRecord(directory.folder, inCopy, changedFile) }
  })

  // A bundle that belongs to the member's dataDir must belong to the copy's. Any other root is kept.
  const root = manifest.root === files.realDataDir ? realpathSync(mirror.pathOf(host.dataDir)) : manifest.root
  return JSON.stringify({ ...inCopy, root, folders: await Promise.all(directories) })
}

/** Recording the copy's own files makes the directory look unchanged. An impossible entry carries a change over. */
async function othersToRecord(directory: string, bundle: Bundle, changedFile: string | undefined) {
  const others = existsSync(directory) ? await listOtherFiles(directory, targetsOf(bundle)) : []
  return changedFile === undefined ? others : [...others, { name: changedFile, ...IMPOSSIBLE_STATUS }]
}
