/*
 * The scripts that build an undo bundle on a member under a hidden name: the saved old files, the new files and the
 * manifest. Only the bytes that the member lacks are sent. The member's path P is `root + P` in the local copy.
 * Commands such as `duplicate`, `own` and `flush` are shell functions from templates/exec/.
 */

import { randomBytes } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { sha256 } from '../../support/sha256.ts'
import { call, printfFormat } from '../../support/shell-words.ts'
import { BUNDLE_FILE, type Bundle, bundleText, type Content } from '../files/undo-bundle.ts'
import { type Delta, deltaOf } from './delta.ts'
import { type FileEdits, incomingFiles, lengthOf, type Swap } from './edits.ts'
import { type HostScript, ownerAndMode } from './host.ts'
import { nearestEntry, otherFiles } from './host-files.ts'

/** More bytes than these are sent on standard input, which takes an `exec` of its own. */
const INLINE_BYTES = 256
/** The scripts of a killed run may still be writing, so each run has its own names. */
const RUN_ID = randomBytes(4).toString('hex')

export const temporaryOf = (path: string): string => join(dirname(path), `.zkops-${RUN_ID}-${basename(path)}`)
export const partialOf = ({ directory, id }: Bundle): string => join(dirname(directory), `.${id}.partial-${RUN_ID}`)

export async function bundleScripts(swap: Swap, edits: FileEdits): Promise<readonly HostScript[]> {
  const { bundle } = swap
  const partialBundle = partialOf(bundle)
  const saveLines = bundle.entries.flatMap(({ target, old }) =>
    old === null || old.kind === 'directory'
      ? []
      : duplicateLine(target, join(partialBundle, old.name), old, lengthOf(edits, join(bundle.directory, old.name))),
  )
  const manifest = manifestOf(bundle, edits)
  const manifestPath = join(partialBundle, BUNDLE_FILE)
  const lines = [
    ...saveLines,
    `${call('printf', '%s', manifest)} | ${call('save', manifestPath)}`,
    call('verify', manifestPath, sha256(manifest)),
    call('flush', manifestPath, partialBundle),
  ]
  const newFileScripts = await Promise.all(incomingFiles(swap).map((file) => newFileScript(file, bundle, edits)))
  return [...newFileScripts, { lines }]
}

/** Builds a new file from the old file that it has most in common with. */
async function newFileScript(
  file: ReturnType<typeof incomingFiles>[number],
  bundle: Bundle,
  edits: FileEdits,
): Promise<HostScript> {
  const { root, files } = edits
  const { target } = file
  const stagedPath = join(partialOf(bundle), file.name)
  // `duplicate` makes a hard link if it can. currentEpoch and acceptedEpoch are often equal, but stay separate files.
  const identicalEntry = bundle.entries.find(({ old }) => old?.sha256 === file.sha256 && !target.endsWith('Epoch'))
  if (identicalEntry !== undefined) {
    return { lines: [duplicateLine(identicalEntry.target, stagedPath, file, lengthOf(edits, target))] }
  }

  // The new file is the first `head` bytes of the old file, `sent` bytes from here, and `tail` more old bytes.
  const { from, head, sent, tail, tailFrom } = smallestDelta(target, bundle, root)
  const readSentBytes = () => createReadStream(root + target, { start: head, end: head + sent - 1 })
  const isInline = sent <= INLINE_BYTES
  const inline = isInline && sent > 0 ? printfFormat(await buffer(readSentBytes())) : ''
  const pieces: string[] = []
  if (head !== 0) pieces.push(call('as_server', 'head', '-c', head, from))
  pieces.push(isInline ? `printf '${inline}'` : call('head', '-c', sent))
  // `tail -c +N` counts from 1.
  if (tail !== 0) pieces.push(`${call('as_server', 'tail', '-c', `+${tailFrom + 1}`, from)} | head -c ${tail}`)

  const attributes = files.entries.get(target) ?? { ...nearestEntry(files, target)!, mode: 0o644 }
  const lines = [
    `{ ${pieces.join('; ')}; } | ${call('save', stagedPath)}`,
    call('complete_file', stagedPath, file.bytes, file.sha256),
    call('own', stagedPath, ...ownerAndMode(attributes)),
    call('flush', stagedPath),
  ]
  return { lines, input: isInline ? undefined : readSentBytes }
}

/** `from` is the old file that leaves the fewest bytes to send. One with the same path is preferred. */
function smallestDelta(target: string, bundle: Bundle, root: string): Delta & { readonly from: string } {
  const originals = bundle.entries.filter(({ old }) => old?.kind === 'file')
  const samePathEntries = originals.filter((original) => original.target === target)
  const candidates = samePathEntries.length > 0 ? samePathEntries : originals
  return candidates
    .map(({ target: from, old }) => ({ from, ...deltaOf(root + target, root + join(bundle.directory, old!.name)) }))
    .reduce((best, delta) => (delta.sent < best.sent ? delta : best), { from: '', ...deltaOf(root + target) })
}

/** The copy's manifest, with the owners, modes and times of the member. */
function manifestOf({ kind, time, entries, folders, createdDirectory }: Bundle, { host, files }: FileEdits): string {
  const targets = new Set(entries.map(({ target }) => target))
  const memberEntries = entries.map((entry) => {
    if (entry.old === null) return entry
    const { mode, uid, gid, mtimeMs } = files.entries.get(entry.target)!
    return { ...entry, old: { ...entry.old, mode, uid, gid, mtimeMs } }
  })
  const directories = folders.map(({ folder }) => ({
    folder,
    mtimeMs: files.entries.get(folder)!.mtimeMs,
    others: otherFiles(files, folder, targets),
  }))
  return bundleText(
    { root: files.realDataDir, kind, time, entries: memberEntries, folders: directories, createdDirectory },
    host.dataDir,
  )
}

export function duplicateLine(source: string, path: string, content: Content, length: number): string {
  return call('duplicate', source, path, length, content.bytes, content.sha256)
}
