/* The archives that this process has extracted, so that output can name them instead of temporary directories. */

import type { ArchiveFormat } from './archive-format.ts'

export interface ExtractedArchive {
  readonly file: string
  readonly format: ArchiveFormat
  /** The temporary directory, which is removed when the process exits. */
  readonly directory: string
}

const archives: ExtractedArchive[] = []
/** The display name of each temporary directory. */
const displayNames = new Map<string, string>()
/** What a reader must know about a display name, by temporary directory. */
const notesByDirectory = new Map<string, string>()
/** The notes about names that text output has used so far. */
const notesToPrint = new Set<string>()

export function registerArchive(archive: ExtractedArchive): void {
  archives.push(archive)
  registerTemporaryName(archive.directory, archive.file)
}

export function registerTemporaryName(directory: string, name: string, note?: string): void {
  displayNames.set(directory, name)
  if (note !== undefined) notesByDirectory.set(directory, note)
}

/** The notes about the names that have appeared in text output since the last call. */
export function temporaryNameNotes(): readonly string[] {
  const notes = [...notesToPrint]
  notesToPrint.clear()
  return notes
}

export function hasTemporaryPath(chunk: string | Uint8Array): boolean {
  if (displayNames.size === 0) return false
  const content = typeof chunk === 'string' ? chunk : Buffer.from(chunk.buffer, chunk.byteOffset, chunk.length)
  return [...displayNames.keys()].some((directory) => content.includes(plainSuffix(directory)))
}

/** The end of a path that reads the same in every output format. JSON may escape the rest. */
function plainSuffix(path: string): string {
  return /[\w-]*$/.exec(path)![0]
}

export function extractedArchiveOf(path: string): ExtractedArchive | undefined {
  return archives.find(({ directory }) => `${path}/`.startsWith(`${directory}/`))
}

const escapeJson = (text: string): string => JSON.stringify(text).slice(1, -1)
const escapeHtml = (text: string): string => text.replace(/[&<>"'\\]/g, (char) => `&#${char.charCodeAt(0)};`)

/**
 * Rewrites temporary paths as ARCHIVE/PATH, a form that read-only commands accept, or as a member's own paths. For text
 * output, it also collects the notes for `temporaryNameNotes`.
 */
export function withArchivePaths(output: string, syntax: 'text' | 'json' | 'html' = 'text'): string {
  if (syntax === 'json') return withDisplayNames(output, escapeJson)
  if (syntax === 'html') return withDisplayNames(output, escapeHtml)

  for (const [directory, note] of notesByDirectory) {
    if (output.includes(directory)) notesToPrint.add(note)
  }
  return withDisplayNames(output, (path) => path)
}

function withDisplayNames(output: string, encode: (path: string) => string): string {
  let text = output
  // The replacement is a function, so that a `$` in a name is not expanded.
  for (const [directory, name] of displayNames) text = text.replaceAll(encode(directory), () => encode(name))
  return text
}
