/*
 * Repeats on a member what ../files/ has done to its copy:
 *
 * 1. The undo bundle and the new files are staged under hidden names, each on the file system of its target, and their
 *    checksums are verified there. A failure removes them.
 * 2. One script checks that nothing has changed, publishes the bundle and renames the files. It needs no space. If it is
 *    interrupted, each file is old or new, and the bundle shows what is left.
 *
 * Commands such as `place`, `duplicate` and `flush` are shell functions, which are defined in templates/exec/.
 */

import { randomBytes } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { probeInput } from '../../net/remote/input-probe.ts'
import { type Refusal, refusal } from '../../support/change.ts'
import { sha256 } from '../../support/sha256.ts'
import { call, printfFormat } from '../../support/shell-words.ts'
import { BUNDLE_FILE, type Bundle, bundleText, type Content } from '../files/undo-bundle.ts'
import { type Delta, deltaOf } from './delta.ts'
import { type FileEdits, incomingFiles, lengthOf, type Swap } from './edits.ts'
import { type Attributes, type HostScript, nearestEntry, otherFiles, ownerAndMode, runOnHost } from './host.ts'

/** More bytes than these are sent on standard input, which takes an `exec` of its own. */
const INLINE_BYTES = 256
export const TRANSFER_TIMEOUT_MS = 6 * 3_600_000
/** The scripts of a killed run may still be writing, so each run has its own names. */
const RUN_ID = randomBytes(4).toString('hex')

const temporaryOf = (path: string): string => join(dirname(path), `.zkops-${RUN_ID}-${basename(path)}`)
const partialOf = ({ directory, id }: Bundle): string => join(dirname(directory), `.${id}.partial-${RUN_ID}`)

/** Changes no visible file. The host of `edits` must hold the lease. Throws as `runOnHost`. */
export async function stageEdits(edits: FileEdits, signal: AbortSignal): Promise<void> {
  const { host, swap, markers, owner } = edits
  const parts = swap?.kind === 'create' ? await bundleScripts(swap, edits) : []
  // A part that reads standard input needs an exec of its own. The others are joined into one script.
  const partsWithInput = parts.filter(({ input }) => input !== undefined)
  const partsWithoutInput = parts.filter(({ input }) => input === undefined)
  const lines = [
    ...partsWithoutInput.flatMap((part) => part.lines),
    ...stagingLines(edits),
    ...markers.flatMap(({ path, content }) => writeTextLines(temporaryOf(path), content, { ...owner, mode: 0o644 })),
  ]

  const preamble = ['staging']
  if (parts.length > 0) preamble.push(call('mkdir', '-p', partialOf(swap!.bundle)))
  for (const script of [...partsWithInput, { lines }]) {
    await runOnHost(host, { ...script, lines: [...preamble, ...script.lines], timeoutMs: TRANSFER_TIMEOUT_MS }, signal)
  }
}

/** The commands that put each incoming file beside its target, under a temporary name. */
function stagingLines(edits: FileEdits): string[] {
  const { swap } = edits
  if (swap === undefined) return []
  return pendingFiles(edits)
    .filter((file) => file.kind !== 'directory')
    .map((file) => {
      const source = swap.kind === 'create' ? join(partialOf(swap.bundle), file.name) : file.source
      return duplicateLine(source, temporaryOf(file.target), file, lengthOf(edits, file.target))
    })
}

/** Refuses edits whose new files could not reach the member. Small ones are part of a script, and need no input. */
export async function inputRefusal(edits: FileEdits, signal: AbortSignal): Promise<Refusal | null> {
  const { host, swap } = edits
  if (swap?.kind !== 'create') return null
  const fault = await probeInput(host.executor, signal)
  if (fault === undefined) return null
  const scripts = await bundleScripts(swap, edits)
  if (scripts.every(({ input }) => input === undefined)) return null
  return refusal('executor', `cannot send the new files to server ${host.executor.id}: ${fault.why}`)
}

/** A `refused.*` error means that nothing has changed. */
export async function commitEdits(edits: FileEdits, signal: AbortSignal): Promise<void> {
  const { host, files, swap, markers } = edits
  const lines = [
    'renew',
    call('unchanged', files.fingerprint),
    ...(swap === undefined ? [] : swapLines(swap, edits)),
    ...markers.flatMap(({ path }) => [call('place', temporaryOf(path), path), call('flush', dirname(path))]),
  ]
  await runOnHost(host, { lines }, signal)
}

/** A file that has left an existing bundle is already in position. */
function pendingFiles({ swap, files }: FileEdits): ReturnType<typeof incomingFiles> {
  if (swap === undefined) return []
  return incomingFiles(swap).filter(({ source }) => swap.kind === 'create' || files.entries.has(source))
}

/**
 * The commands that put the staged files in position. A swap applies a new bundle (`create`), completes an interrupted
 * one (`finish`), or restores the old files and retires their bundle (`undo`).
 */
function swapLines({ kind, bundle }: Swap, edits: FileEdits): readonly string[] {
  const { id, directory, entries, folders } = bundle
  const incoming = pendingFiles(edits)
  const outgoing = entries.filter(({ target, old, fresh }) => {
    const wantedVersion = kind === 'undo' ? old : fresh
    return wantedVersion === null && edits.files.entries.has(target)
  })
  const renames = [
    ...incoming.map((file) =>
      call('place', file.kind === 'directory' ? file.source : temporaryOf(file.target), file.target),
    ),
    ...outgoing.map(({ target, old }) =>
      old?.kind === 'directory' ? call('mv', target, join(directory, old.name)) : call('rm', target),
    ),
    ...outgoing.map(({ target }) => call('gone', target)),
    call('flush', directory, ...folders.map(({ folder }) => folder)),
  ]
  const flush = call('flush', dirname(directory))
  if (kind === 'undo') {
    const times = folders.map(({ folder, mtimeMs }) => call('set_time', folder, (mtimeMs / 1000).toFixed(6)))
    return [...renames, ...times, call('mv', directory, join(dirname(directory), `.${id}.removed`)), flush]
  }
  const publish = kind === 'create' ? [call('mv', partialOf(bundle), directory), flush] : []
  return [...publish, ...renames, ...incoming.map(({ source }) => call('rm', source))]
}

async function bundleScripts(swap: Swap, edits: FileEdits): Promise<readonly HostScript[]> {
  const { bundle } = swap
  const partialBundle = partialOf(bundle)
  const saveLines = bundle.entries.flatMap(({ target, old }) =>
    old === null || old.kind === 'directory'
      ? []
      : duplicateLine(target, join(partialBundle, old.name), old, lengthOf(edits, join(bundle.directory, old.name))),
  )
  const lines = [
    ...saveLines,
    ...writeTextLines(join(partialBundle, BUNDLE_FILE), manifestOf(bundle, edits), { ...edits.owner, mode: 0o600 }),
    call('own', partialBundle, ...ownerAndMode({ ...edits.owner, mode: 0o700 })),
    call('flush', partialBundle),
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
  if (head !== 0) pieces.push(call('head', '-c', head, from))
  pieces.push(isInline ? `printf '${inline}'` : call('head', '-c', sent))
  // `tail -c +N` counts from 1.
  if (tail !== 0) pieces.push(`${call('tail', '-c', `+${tailFrom + 1}`, from)} | head -c ${tail}`)

  const attributes = files.entries.get(target) ?? { ...nearestEntry(files, target)!, mode: 0o644 }
  const lines = [
    `{ ${pieces.join('; ')}; } >${call(stagedPath)}`,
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
function manifestOf({ kind, time, entries, folders }: Bundle, { host, files }: FileEdits): string {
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
  return bundleText({ root: files.realDataDir, kind, time, entries: memberEntries, folders: directories }, host.dataDir)
}

function duplicateLine(source: string, path: string, content: Content, length: number): string {
  return call('duplicate', source, path, length, content.bytes, content.sha256)
}

function writeTextLines(path: string, text: string, attributes: Attributes): readonly string[] {
  return [
    `${call('printf', '%s', text)} >${call(path)}`,
    call('verify', path, sha256(text)),
    call('own', path, ...ownerAndMode(attributes)),
    call('flush', path),
  ]
}
