/*
 * Finds the files of `log history --audit`. Each member records only its own clients, so a path is read on the host of
 * every member, and also on this machine, which may have copies.
 */

import { constants } from 'node:fs'
import { isAbsolute, join } from 'node:path'
import type { TargetServer } from '../config/inventory/target.ts'
import { isLocalHost } from '../hosts/member-host.ts'
import { queryHost } from '../hosts/run-script.ts'
import { temporaryDirectory } from '../io/temporary-directory.ts'
import type { Executor } from '../net/remote/command.ts'
import { NEEDS_HOSTS, NEEDS_ROOT } from '../support/advice.ts'
import { rethrowIfFatal, ZkopsError } from '../support/errors.ts'
import { registerTemporaryName } from '../support/extracted-archives.ts'
import { isAccessible } from '../support/file-status.ts'
import { noProgress, type TaskContext } from '../support/progress.ts'
import { onShutdown } from '../support/shutdown.ts'
import { asUnreachable, unreadable } from './member/remote-files.ts'
import { type FileRequest, transfer } from './member/transfer.ts'

export interface AuditInput {
  /** The files of this machine, and the copies of the members' files. */
  readonly logs: readonly string[]
  /** The warnings about members whose logs were not read. They explain a change without an entry. */
  readonly gaps: readonly string[]
}

/** Prints one word for each file. A file counts as missing only if its nearest existing ancestor can be searched. */
const STATUS_SCRIPT = `for file do
above=$file
until [ -e "$above" ] || [ -z "$above" ]; do above=\${above%/*}; done
if [ -f "$file" ] && [ -r "$file" ]; then section readable
elif [ "$above" != "$file" ] && [ -x "$above/" ]; then section missing
else section denied; fi
done`

/** Without `servers`, the paths are those of this machine. Throws `input.*` and `server.*` if a path is readable nowhere. */
export async function findAuditLogs(
  paths: readonly string[],
  servers: readonly TargetServer[],
  context: TaskContext,
): Promise<AuditInput> {
  const memberPaths = paths.filter(isAbsolute)
  const members = memberPaths.length === 0 ? [] : servers
  const results = await Promise.all(members.map((server) => readMember(server, memberPaths, context)))
  const copies = results.flatMap((result) => (result instanceof ZkopsError ? [] : result))
  const gaps = results.filter((result) => result instanceof ZkopsError)

  const isCopied = (path: string): boolean => copies.some((file) => file.path === path)
  const isHere = (path: string): boolean => isAccessible(path, constants.R_OK)
  const failure = gaps.find(({ code }) => code !== 'usage')
  if (failure !== undefined && memberPaths.some((path) => !isCopied(path) && !isHere(path))) throw failure
  // The reader reports a path that is found nowhere.
  const localPaths = paths.filter((path) => isHere(path) || !isCopied(path))
  return { logs: [...localPaths, ...copies.map(({ copy }) => copy)], gaps: gapTexts(gaps) }
}

function gapTexts(failures: readonly ZkopsError[]): readonly string[] {
  return [...Map.groupBy(failures, ({ hint = '' }) => hint)].map(([hint, errors]) =>
    `some audit logs were not read: ${errors.map(({ message }) => message).join('; ')}. ${hint}`.trim(),
  )
}

async function readMember(
  server: TargetServer,
  paths: readonly string[],
  context: TaskContext,
): Promise<readonly FileRequest[] | ZkopsError> {
  if (server.exec === null && !isLocalHost(server.host)) {
    return new ZkopsError('usage', `server ${server.id} is on another host`, { hint: NEEDS_HOSTS })
  }
  try {
    return await copyFiles({ ...server, reachesStopped: true }, paths, context)
  } catch (error) {
    rethrowIfFatal(error)
    return asUnreachable(error) as ZkopsError
  }
}

/** A member may lack some of the files, such as the rotated ones. Throws `input.*` and the failures of `exec`. */
async function copyFiles(
  server: Executor,
  paths: readonly string[],
  context: TaskContext,
): Promise<readonly FileRequest[]> {
  const { sections } = await queryHost(server, STATUS_SCRIPT, { signal: context.signal, args: paths })
  const pathsWith = (status: string): readonly string[] => paths.filter((_, i) => sections[i]?.kind === status)
  const [deniedPath] = pathsWith('denied')
  if (deniedPath !== undefined) throw unreadable(server, deniedPath, 'permission denied', NEEDS_ROOT)
  const readablePaths = pathsWith('readable')
  if (readablePaths.length === 0)
    throw new ZkopsError('input.missing', `server ${server.id} has no ${paths.join(' or ')}`)

  const { directory, remove } = await temporaryDirectory('zkops-audit-')
  onShutdown(remove)
  const files = readablePaths.map((path, i) => ({ path, copy: join(directory, `${i}-audit`) }))
  await transfer(server, files, 0, { signal: context.signal, progress: noProgress })
  for (const { path, copy } of files) registerTemporaryName(copy, `${path} of server ${server.id}`)
  return files
}
