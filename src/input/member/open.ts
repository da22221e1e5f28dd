/* The part of `openInput` that reads members through their `exec`. It is loaded only for --member. */

import { basename, dirname, join, resolve } from 'node:path'
import type { InventoryServer } from '../../config/inventory/inventory.ts'
import { selectorOf, targetFlags } from '../../config/inventory/target.ts'
import type { SelectionFlags } from '../../datadir/read/log-selection.ts'
import { given, inferred, unknown } from '../../datadir/resolve/fact.ts'
import type { DataLocation } from '../../datadir/resolve/input.ts'
import type { Layout } from '../../datadir/resolve/layout.ts'
import { withServerLimit } from '../../datadir/resolve/record-limit.ts'
import { storeAt } from '../../datadir/resolve/stores.ts'
import { bytesOf } from '../../ensemble/preflight/next-start.ts'
import { locateDirectories } from '../../ensemble/survey/locate.ts'
import type { Survey } from '../../ensemble/survey/model.ts'
import { temporaryDirectory } from '../../io/temporary-directory.ts'
import { ZkopsError } from '../../support/errors.ts'
import { registerRewrite, registerTemporaryName } from '../../support/extracted-archives.ts'
import type { Finding } from '../../support/finding.ts'
import { temporaryParent, usableBytes } from '../../support/free-space.ts'
import type { MemberSelection } from '../open.ts'
import { withMemberCommands } from './commands.ts'
import { surveyedJvm } from './jvm.ts'
import { inZxidOrder, Mirror, type MirrorOptions, spaceFor, zxidOf } from './mirror.ts'
import {
  ACCESS_HINT,
  asUnreachable,
  type ListedFile,
  listFiles,
  type RemoteListing,
  unreadable,
} from './remote-files.ts'
import { selectMembers } from './select.ts'
import { type LogStart, logsInWindow } from './window.ts'

/** The owners, modes and free space of the copy say nothing about the member. Those are in the survey. */
export interface RemoteCopy {
  readonly survey: Survey
  /** The copy of the member's path P is `root + P`. */
  readonly root: string
  readonly server: InventoryServer
  readonly listing: RemoteListing
  readonly mirror: Mirror
  /** The last survey that saw the process, whose JVM flags still apply after a stop. */
  readonly running: Survey | undefined
  /** Fetches the readable files in one `exec`, and makes them plain files. Throws `input.missing` if one was purged. */
  fetchAll(): Promise<void>
  remove(): Promise<void>
}

export interface MemberLocation extends DataLocation {
  readonly layout: Layout
  readonly remote: RemoteCopy
  readonly findings: readonly Finding[]
}

interface MemberOptions extends MirrorOptions {
  /** Logs outside this range are left out. */
  readonly window?: SelectionFlags | undefined
  /** The output names several inputs, so paths begin with the host. */
  readonly showsHost?: boolean
  /** The caller reports missing directories itself. */
  readonly mayBeMissing?: boolean
  /** The files decide a change, so an inventory that the host contradicts is refused. */
  readonly isChange?: boolean | undefined
  /** An earlier copy of the member, whose unchanged files are hard-linked. */
  readonly reuse?: RemoteCopy | undefined
}

type LocatedServer = Awaited<ReturnType<typeof locateDirectories>> & { readonly server: InventoryServer }

interface ListedLog extends LogStart {
  readonly file: ListedFile
}

interface ListedMember extends LocatedServer {
  readonly listing: RemoteListing
  readonly isUnrelated: (file: ListedFile) => boolean
  /** All logs, in zxid order. */
  readonly logs: readonly ListedLog[]
  /** The logs in the requested range. */
  readonly selected: readonly ListedLog[]
  /** The logs outside that range. */
  readonly skipped: Set<ListedFile>
  /** The files that the mirror shows. */
  readonly files: readonly ListedFile[]
  /** The files that need temporary space. */
  readonly needed: readonly ListedFile[]
}

/** A second write within this time may leave the modification time as it is. */
const CLOCK_RESOLUTION_MS = 1000
/** A larger file beside version-2 is a heap dump, an archive or the like. */
const MAX_SIDE_FILE_BYTES = 1 << 20

/** Throws `usage`, `input.*`, `refused.*`, `server.*` and `stopped.output`. */
export async function openMembers(selection: MemberSelection, options: MemberOptions): Promise<MemberLocation[]> {
  const { servers } = await selectMembers(selection)
  const locate = async (server: InventoryServer): Promise<LocatedServer> => ({
    server,
    ...(await locateDirectories(server, options.signal, options.isChange).catch((error) =>
      Promise.reject(asUnreachable(error)),
    )),
  })
  const members = await openLocated(await Promise.all(servers.map(locate)), options)
  const copies = members.map(({ layout, remote }) => ({ id: remote.server.id, layout }))
  const target = targetFlags(selectorOf(selection))
  const repair = `zkops data repair${target} --member ${copies.length === 1 ? copies[0]!.id : 'ID'}`
  registerRewrite((text, note) => {
    if (!members.some(({ remote }) => text.includes(remote.root))) return text
    if (/zkops log (salvage|patch|chop)/.test(text)) note(`To repair the logs from this machine, run: ${repair}`)
    return withMemberCommands(text, copies, target)
  })
  return members
}

/** Lists and mirrors members that have been surveyed. Throws like `openMembers`. */
export async function openLocated(
  servers: readonly LocatedServer[],
  options: MemberOptions,
): Promise<MemberLocation[]> {
  const members = await Promise.all(servers.map((server) => listMember(server, options)))
  const bytes = members.flatMap(({ needed }) => needed).reduce((sum, file) => sum + spaceFor(file), 0)
  const parent = options.reuse === undefined ? temporaryParent(bytes) : dirname(options.reuse.root)
  const shared = { ...options, showsHost: options.showsHost || servers.length > 1 }
  return Promise.all(members.map((member) => mirrorMember(member, parent, bytes, shared)))
}

async function listMember(located: LocatedServer, options: MemberOptions): Promise<ListedMember> {
  const { signal, window = {} } = options
  const { server, survey, dataDir, dataLogDir } = located
  const roots = [...new Set([dataDir, dataLogDir ?? dataDir].map((path) => join(path, '.')))]
  const denied = survey.directories.find(({ path, status }) => status === 'denied' && roots.includes(join(path, '.')))
  if (denied !== undefined) throw unreadable(server, denied.path, 'permission denied', ACCESS_HINT)

  // The doctor also looks for data that was restored one level too high or too low.
  const paths = roots.flatMap((root) => [root, join(root, 'version-2'), join(root, 'version-2/version-2')])
  const listing = await listFiles(server, [...new Set(paths)], signal)
  const missing = roots.find((root) => !listing.directories.includes(root))
  if (missing !== undefined && !options.mayBeMissing) {
    throw new ZkopsError('input.missing', `${missing} does not exist on server ${server.id}`, {
      file: missing,
      hint: 'Check that exec reaches the host or container of the server, and the paths in zkops.yaml.',
    })
  }

  const inLogDir = listing.files.filter(({ path }) => dirname(path) === join(roots.at(-1)!, 'version-2'))
  const logs = inZxidOrder(inLogDir, 'log').map((file) => ({ zxid: zxidOf(file, 'log')!, head: file.head, file }))
  const selected = logsInWindow(logs, window)
  const skipped = new Set(logs.filter((log) => !selected.includes(log)).map(({ file }) => file))
  const files = listing.files.filter((file) => !skipped.has(file))
  const isUnrelated = ({ path, bytes }: ListedFile): boolean =>
    roots.includes(dirname(path)) && bytes > MAX_SIDE_FILE_BYTES && !/^(log|snapshot)\./.test(basename(path))
  const needed = options.mayEvict ? selected.map(({ file }) => file) : files.filter((file) => !isUnrelated(file))
  return { ...located, listing, isUnrelated, logs, selected, skipped, files, needed }
}

/** `bytes` is the space that the copies of all members need in `parent`. */
async function mirrorMember(
  member: ListedMember,
  parent: string,
  bytes: number,
  options: MemberOptions,
): Promise<MemberLocation> {
  const { server, survey, listing, isUnrelated, logs, selected, skipped, files, needed } = member
  const { showsHost, reuse } = options
  const { directory: root, remove } = await temporaryDirectory('zkops-member-', parent)
  const running = survey.process === undefined ? reuse?.running : survey
  const layout = { ...layoutOf(root, member), jvm: surveyedJvm(running ?? survey, member.config ?? '/', root) }
  const readsAhead = usableBytes(root) > bytes
  const mirror = new Mirror(root, server, { ...withServerLimit(options, { layout }), readsAhead })
  const where = showsHost
    ? 'HOST:PATH is a path on that member'
    : `The paths are on server ${server.id} (${server.host})`
  registerTemporaryName(root, showsHost ? `${server.host}:` : '', `${where}: run any command without --member there.`)

  for (const path of listing.directories) mirror.addDirectory(path)
  for (const file of files) mirror.addDeferred(file, file === logs.at(-1)?.file)
  if (reuse !== undefined) adoptUnchanged(mirror, files, reuse)
  const { config, dynamic, next } = survey.files
  for (const file of [config, dynamic, next, ...survey.launchers]) {
    if (file?.status === 'read') mirror.addFile(file.path, bytesOf(file)!)
  }
  if (!options.mayEvict) await fetchNamesakes(mirror, needed)

  // Readers report a gap at the end of the range only if they see the log after it.
  const after = logs[logs.indexOf(selected.at(-1)!) + 1]
  if (after !== undefined && !(await mirror.leadsTo(selected.at(-1)!.file, after.zxid))) {
    mirror.addDeferred(after.file, after === logs.at(-1))
    skipped.delete(after.file)
  }

  const message = `${skipped.size} of the ${logs.length} logs of server ${server.id} are outside the range and were not read`
  return {
    directory: layout.dataDir.value,
    // As on the member, a directory without version-2 is listed itself.
    snapshots: storeAt(layout.dataDir.value).path,
    logs: storeAt(layout.dataLogDir.value).path,
    layout,
    remote: { survey, running, root, server, listing, mirror, remove, fetchAll: () => mirror.makePlain(isUnrelated) },
    findings: skipped.size === 0 ? [] : [{ code: 'data.logs-skipped', severity: 'info', message }],
  }
}

/** Files of the same name in two directories are compared by a reader that cannot wait for a transfer. */
async function fetchNamesakes(mirror: Mirror, files: readonly ListedFile[]): Promise<void> {
  const byName = new Map(files.map((file) => [basename(file.path), file]))
  const repeated = new Set(files.filter((file) => byName.get(basename(file.path)) !== file).map(nameOf))
  await mirror.fetchNow(files.filter((file) => repeated.has(nameOf(file))))
}

function adoptUnchanged(mirror: Mirror, files: readonly ListedFile[], earlier: RemoteCopy): void {
  const originals = new Map(earlier.listing.files.map((file) => [file.path, file]))
  for (const file of files) {
    const original = originals.get(file.path)
    if (original?.bytes !== file.bytes || original.modifiedMs !== file.modifiedMs) continue
    if (file.modifiedMs < earlier.listing.listedMs - CLOCK_RESOLUTION_MS) mirror.adopt(file, earlier.mirror, original)
  }
}

const nameOf = ({ path }: ListedFile): string => basename(path)

function layoutOf(root: string, { survey, config, dataDir, dataLogDir, logs: listed }: ListedMember): Layout {
  const pathOf = (path: string): string => join(root, resolve('/', path))
  const data = pathOf(dataDir)
  const logs = pathOf(dataLogDir ?? dataDir)
  const file = survey.files.config?.status === 'read' ? pathOf(config!) : null
  const hasLogs = listed.length > 0
  const fileId = survey.dataDir?.owner?.fileId
  const source = file ?? 'zkops.yaml'
  const why = `${dataDir} contains no transaction logs, and the configuration was not read`
  const hint = 'Set dataLogDir or config for the server in zkops.yaml.'
  const isLogDirKnown = dataLogDir !== null || hasLogs
  const assumed = hasLogs ? inferred(logs, 'dataDir contains transaction logs') : unknown(logs, why)
  return {
    dataDir: given(data, source),
    dataLogDir: dataLogDir === null ? assumed : given(logs, source),
    config: file === null ? unknown(null, 'no configuration was found') : given(file, 'the member'),
    relocatedFrom: dataDir,
    snapshots: join(data, 'version-2'),
    logs: join(logs, 'version-2'),
    readOnly: false,
    unknowns: isLogDirKnown ? [] : [{ fact: 'dataLogDir', why, flag: '--inventory', hint }],
    candidates: [],
    unusedLogs: undefined,
    root,
    isOneDirectory: fileId !== undefined && fileId === survey.dataLogDir?.owner?.fileId,
  }
}
