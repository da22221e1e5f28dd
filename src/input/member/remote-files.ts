/*
 * Lists a member's data files with templates/exec/files.sh. A listing has these sections:
 *
 *   clock SECONDS, directory PATH, denied PATH
 *   file SIZE BLOCKS BLOCK_SIZE SECONDS DATE| PATH    the first bytes follow; `unreadable` has the same fields
 *   tail                                              the last bytes of a snapshot follow
 *
 * The output of a transfer is described in transfer.ts.
 */

import type { Executor } from '../../net/remote/command.ts'
import type { Section } from '../../net/remote/frame.ts'
import { packagedScript, runScript, type ScriptOptions, type ScriptResult } from '../../net/remote/script.ts'
import { NEEDS_ROOT } from '../../support/advice.ts'
import { isCode, ZkopsError } from '../../support/errors.ts'

export interface ListedFile {
  readonly path: string
  readonly bytes: number
  readonly allocatedBytes: number
  readonly modifiedMs: number
  readonly isReadable: boolean
  readonly head: Buffer
  readonly tail: Buffer
}

export interface RemoteListing {
  /** When the listing began by the member's clock, rounded down to a second. */
  readonly listedMs: number
  readonly directories: readonly string[]
  readonly files: readonly ListedFile[]
}

/** SIZE BLOCKS BLOCK_SIZE SECONDS DATE| PATH. Only the fraction of a second is taken from DATE. */
const FILE_FACTS = /^(\d+) (\d+) (\d+) (-?\d+) [^.|]*(\.\d+)?[^|]*\| (.*)/
const LIST_TIMEOUT_MS = 300_000

/** Missing directories are left out. Throws `input.unreadable`, `refused.executor` and `server.*`. */
export async function listFiles(
  server: Executor,
  paths: readonly string[],
  signal: AbortSignal,
): Promise<RemoteListing> {
  const { sections } = await runFilesScript(server, { args: ['list', ...paths], timeoutMs: LIST_TIMEOUT_MS, signal })
  const deniedPath = sections.find(({ kind }) => kind === 'denied')?.detail
  if (deniedPath !== undefined) throw unreadable(server, deniedPath, 'permission denied', NEEDS_ROOT)

  const files = sections
    .map((section, i) => parseFile(server, section, sections[i + 1]))
    .filter((file) => file !== undefined)
  const detailsOf = (kind: string): string[] =>
    sections.filter((section) => section.kind === kind).map(({ detail }) => detail)
  const [clockSeconds] = detailsOf('clock')
  return { listedMs: 1000 * Number(clockSeconds), directories: detailsOf('directory'), files }
}

/** Undefined if the section describes no file, or one that was purged during the listing. */
function parseFile(server: Executor, section: Section, nextSection: Section | undefined): ListedFile | undefined {
  const [, bytes, blocks, blockBytes, seconds, fraction = 0, path] = FILE_FACTS.exec(section.detail) ?? []
  const tail = nextSection?.kind === 'tail' ? nextSection : undefined
  const problem = section.error ?? tail?.error
  if (path === undefined || problem?.includes('No such file')) return undefined
  if (problem !== undefined) throw unreadable(server, path, problem)
  return {
    path,
    bytes: Number(bytes),
    allocatedBytes: Number(blocks) * Number(blockBytes),
    modifiedMs: 1000 * Number(seconds) + 1000 * Number(fraction),
    isReadable: section.kind === 'file',
    head: Buffer.from(section.body, 'latin1'),
    tail: Buffer.from(tail?.body ?? '', 'latin1'),
  }
}

export async function runFilesScript(server: Executor, options: ScriptOptions): Promise<ScriptResult> {
  const result = await runScript(server, packagedScript('files'), options)
  if (result.failure !== undefined) throw asUnreachable(result.failure)
  if (!result.terminal) return result
  const message = `the exec command of server ${server.id} allocates a terminal, which corrupts files`
  throw new ZkopsError('refused.executor', message, { hint: 'Remove -t or --tty from exec in zkops.yaml.' })
}

/** A command that only reads has nothing to resume, so a failed `exec` means that the member is unreachable. */
export function asUnreachable(error: unknown): unknown {
  if (!isCode(error, 'stopped.command')) return error
  return new ZkopsError('server.refused', error.message, {
    cause: error,
    hint: error.hint ?? 'Check that the host of the member is up, or pass another --member.',
  })
}

export function unreadable({ id }: Executor, path: string, cause: string, hint?: string): ZkopsError {
  return new ZkopsError('input.unreadable', `cannot read ${path} of server ${id}: ${cause}`, { file: path, hint })
}
