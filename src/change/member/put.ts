/*
 * Repeats on a member what ../files/ has done to its copy:
 *
 * 1. The undo bundle and the new files are staged under hidden names, each on the file system of its target, and their
 *    checksums are verified there. A failure removes them.
 * 2. One script checks that nothing has changed, publishes the bundle and renames the files. Only a new marker needs space. If it is
 *    interrupted, each file is old or new, and the bundle shows what is left.
 *
 * Commands such as `place`, `duplicate` and `flush` are shell functions, which are defined in templates/exec/.
 */

import { dirname, join } from 'node:path'
import { probeInput } from '../../net/remote/input-probe.ts'
import { type Refusal, refusal } from '../../support/change.ts'
import { call } from '../../support/shell-words.ts'
import { type Bundle, removableDirectory } from '../files/undo-bundle.ts'
import { bundleScripts, duplicateLine, partialOf, temporaryOf } from './bundle-scripts.ts'
import { type FileEdits, incomingFiles, lengthOf, type Swap } from './edits.ts'
import { runOnHost } from './host.ts'

export const TRANSFER_TIMEOUT_MS = 6 * 3_600_000
/** Changes no visible file. The host of `edits` must hold the lease. Throws as `runOnHost`. */
export async function stageEdits(edits: FileEdits, signal: AbortSignal): Promise<void> {
  const { host, swap } = edits
  const parts = swap?.kind === 'create' ? await bundleScripts(swap, edits) : []
  // A part that reads standard input needs an exec of its own. The others are joined into one script.
  const partsWithInput = parts.filter(({ input }) => input !== undefined)
  const partsWithoutInput = parts.filter(({ input }) => input === undefined)
  const lines = [...partsWithoutInput.flatMap((part) => part.lines), ...stagingLines(edits)]

  const preamble = ['staging']
  if (parts.length > 0) preamble.push(call('as_server', 'mkdir', '-p', partialOf(swap!.bundle)))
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
    ...markers.map(
      ({ path, content }) => `${call('printf', '%s', content)} | ${call('write_file', path)} "$(server_owner)" 644`,
    ),
  ]
  await runOnHost(host, { lines }, signal)
}

/** A file that has left an existing bundle is already in position. */
function pendingFiles({ swap, files }: FileEdits): ReturnType<typeof incomingFiles> {
  if (swap === undefined) return []
  return incomingFiles(swap).filter(({ source }) => swap.kind === 'create' || files.entries.has(source))
}

/** A swap applies a new bundle (`create`), completes an interrupted one (`finish`), or restores the old files (`undo`). */
function swapLines(swap: Swap, edits: FileEdits): readonly string[] {
  const { kind, bundle } = swap
  const renames = renameLines(swap, edits)
  if (kind === 'undo') return [...renames, ...retireLines(bundle)]

  const cleanUp = pendingFiles(edits).map(({ source }) => call('as_server', 'rm', '-f', source))
  if (kind === 'finish') return [...renames, ...cleanUp]
  return [...publishLines(bundle), ...renames, ...cleanUp]
}

/** Gives a staged bundle its final name. */
function publishLines(bundle: Bundle): string[] {
  return [call('as_server', 'mv', partialOf(bundle), bundle.directory), call('flush', dirname(bundle.directory))]
}

/** Restores the times of the directories, hides the undone bundle, and removes an empty directory of its change. */
function retireLines(bundle: Bundle): string[] {
  const { id, directory, folders } = bundle
  const createdDirectory = removableDirectory(bundle)
  const undoDirectory = dirname(directory)
  return [
    ...folders.map(({ folder, mtimeMs }) => call('set_time', folder, (mtimeMs / 1000).toFixed(6))),
    call('as_server', 'mv', directory, join(undoDirectory, `.${id}.removed`)),
    call('flush', undoDirectory),
    ...(createdDirectory === undefined ? [] : [call('remove_if_empty', createdDirectory)]),
  ]
}

/** Puts the staged files in position, and removes the files that have no successor. */
function renameLines({ kind, bundle }: Swap, edits: FileEdits): string[] {
  const { directory, entries, folders } = bundle
  const incoming = pendingFiles(edits)
  const outgoing = entries.filter(({ target, old, fresh }) => {
    const wantedVersion = kind === 'undo' ? old : fresh
    return wantedVersion === null && edits.files.entries.has(target)
  })
  return [
    ...incoming.map((file) =>
      call('place', file.kind === 'directory' ? file.source : temporaryOf(file.target), file.target),
    ),
    ...outgoing.map(({ target, old }) =>
      old?.kind === 'directory'
        ? call('as_server', 'mv', target, join(directory, old.name))
        : call('as_server', 'rm', '-f', target),
    ),
    ...outgoing.map(({ target }) => call('gone', target)),
    call('flush', directory, ...folders.map(({ folder }) => folder)),
  ]
}
