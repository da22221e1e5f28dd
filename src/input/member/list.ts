/* Lists a member's data directories, and selects the files that its copy needs. */

import { basename, dirname, join } from 'node:path'
import type { InventoryServer } from '../../config/inventory/inventory.ts'
import type { locateDirectories } from '../../hosts/survey/locate-directories.ts'
import { NEEDS_ROOT } from '../../support/advice.ts'
import { ZkopsError } from '../../support/errors.ts'
import { inZxidOrder, zxidOf } from './listed-files.ts'
import type { MemberOptions } from './open.ts'
import { type ListedFile, listFiles, type RemoteListing, unreadable } from './remote-files.ts'
import { type LogStart, logsInWindow } from './window.ts'

export type LocatedServer = Awaited<ReturnType<typeof locateDirectories>> & { readonly server: InventoryServer }

interface ListedLog extends LogStart {
  readonly file: ListedFile
}

export interface ListedMember extends LocatedServer {
  readonly listing: RemoteListing
  /** Whether a file is too large to be fetched with the data files that it is next to. */
  readonly isUnrelated: (file: ListedFile) => boolean
  /** All logs, in zxid order. */
  readonly logs: readonly ListedLog[]
  /** The logs in the requested range. */
  readonly selectedLogs: readonly ListedLog[]
  /** The logs outside that range. */
  readonly skippedFiles: ReadonlySet<ListedFile>
  /** The files that the mirror shows. */
  readonly files: readonly ListedFile[]
  /** The files that need temporary space. */
  readonly neededFiles: readonly ListedFile[]
}

/** A larger file beside version-2 is a heap dump, an archive or the like. */
const MAX_SIDE_FILE_BYTES = 1 << 20

const withoutTrailingSlash = (path: string): string => join(path, '.')

export async function listMember(located: LocatedServer, options: MemberOptions): Promise<ListedMember> {
  const { signal, window = {} } = options
  const { server, survey, dataDir, dataLogDir } = located
  const logRoot = withoutTrailingSlash(dataLogDir ?? dataDir)
  const roots = [...new Set([withoutTrailingSlash(dataDir), logRoot])]
  const deniedDirectory = survey.directories.find(
    ({ path, status }) => status === 'denied' && roots.includes(withoutTrailingSlash(path)),
  )
  if (deniedDirectory !== undefined) throw unreadable(server, deniedDirectory.path, 'permission denied', NEEDS_ROOT)

  // The doctor also looks for data that was restored one level too high or too low.
  const paths = roots.flatMap((root) => [root, join(root, 'version-2'), join(root, 'version-2/version-2')])
  const listing = await listFiles(server, [...new Set(paths)], signal)
  const missingRoot = roots.find((root) => !listing.directories.includes(root))
  if (missingRoot !== undefined && !options.mayBeMissing) {
    throw new ZkopsError('input.missing', `${missingRoot} does not exist on server ${server.id}`, {
      file: missingRoot,
      hint: 'Check that its volume is mounted, and that the paths of the server are right.',
    })
  }

  const inLogDir = listing.files.filter(({ path }) => dirname(path) === join(logRoot, 'version-2'))
  const logs = inZxidOrder(inLogDir, 'log').map((file) => ({ zxid: zxidOf(file, 'log')!, head: file.head, file }))
  const selectedLogs = logsInWindow(logs, window)
  const skippedFiles = new Set(logs.filter((log) => !selectedLogs.includes(log)).map(({ file }) => file))
  const files = listing.files.filter((file) => !skippedFiles.has(file))
  const isUnrelated = ({ path, bytes }: ListedFile): boolean =>
    roots.includes(dirname(path)) && bytes > MAX_SIDE_FILE_BYTES && !/^(log|snapshot)\./.test(basename(path))
  const neededFiles = options.mayEvict
    ? selectedLogs.map(({ file }) => file)
    : files.filter((file) => !isUnrelated(file))
  return { ...located, listing, isUnrelated, logs, selectedLogs, skippedFiles, files, neededFiles }
}
