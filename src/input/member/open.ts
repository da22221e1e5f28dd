/* The part of `openInput` that reads members through their `exec`. It is loaded only for --member. */

import { basename, dirname, join } from 'node:path'
import type { InventoryServer } from '../../config/inventory/inventory.ts'
import { zxidFromName } from '../../datadir/names.ts'
import type { SelectionFlags } from '../../datadir/read/log-selection.ts'
import { given, inferred, unknown } from '../../datadir/resolve/fact.ts'
import type { DataLocation } from '../../datadir/resolve/input.ts'
import type { Layout } from '../../datadir/resolve/layout.ts'
import { storeAt } from '../../datadir/resolve/stores.ts'
import { bytesOf } from '../../ensemble/preflight/next-start.ts'
import { locateDirectories } from '../../ensemble/survey/locate.ts'
import type { Survey } from '../../ensemble/survey/model.ts'
import { temporaryDirectory, temporaryParent } from '../../io/temporary-directory.ts'
import { containerOf } from '../../net/platform/container.ts'
import { REPAIR_A_POD } from '../../net/platform/model.ts'
import { ascending } from '../../support/bigint.ts'
import { ZkopsError } from '../../support/errors.ts'
import { registerTemporaryName } from '../../support/extracted-archives.ts'
import type { Finding } from '../../support/finding.ts'
import type { MemberSelection } from '../open.ts'
import { Mirror, type MirrorOptions, spaceFor } from './mirror.ts'
import {
  ACCESS_HINT,
  asUnreachable,
  type ListedFile,
  listFiles,
  type RemoteListing,
  unreadable,
} from './remote-files.ts'
import { selectMembers } from './select.ts'
import { logsInWindow } from './window.ts'

/** The owners, modes and free space of the copy say nothing about the member. Those are in the survey. */
export interface RemoteCopy {
  readonly survey: Survey
  /** The copy of the member's path P is `root + P`. */
  readonly root: string
  readonly server: InventoryServer
  readonly listing: RemoteListing
  readonly mirror: Mirror
  /** Fetches all readable files in one `exec`, and makes them plain files. Throws `input.missing` if one was purged. */
  fetchAll(): Promise<void>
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
  /** Further directories to mirror, without the content of their subdirectories. They may be missing. */
  readonly also?: readonly string[] | undefined
  /** An earlier copy of the member, whose unchanged files are hard-linked. */
  readonly reuse?: RemoteCopy | undefined
}

type ListedMember = Awaited<ReturnType<typeof listMember>>

/** A second write within this time may leave the modification time as it is. */
const CLOCK_RESOLUTION_MS = 1000

/** Throws `usage`, `input.*`, `refused.executor`, `server.*` and `stopped.output`. */
export async function openMembers(selection: MemberSelection, options: MemberOptions): Promise<MemberLocation[]> {
  const { servers } = await selectMembers(selection)
  const showsHost = options.showsHost || servers.length > 1
  const members = await Promise.all(servers.map((server) => listMember(server, options)))
  const bytes = members.reduce((sum, member) => sum + member.bytes, 0)
  const parent = options.reuse === undefined ? temporaryParent(bytes) : dirname(options.reuse.root)
  return Promise.all(members.map((member) => mirrorMember(member, parent, { ...options, showsHost })))
}

async function listMember(server: InventoryServer, options: MemberOptions) {
  const { signal, window = {}, also = [] } = options
  const located = await locateDirectories(server, signal).catch((error) => Promise.reject(asUnreachable(error)))
  const { survey, dataDir, dataLogDir } = located
  const roots = [...new Set([dataDir, dataLogDir ?? dataDir].map((path) => join(path, '.')))]
  const denied = survey.directories.find(({ path, status }) => status === 'denied' && roots.includes(join(path, '.')))
  if (denied !== undefined) throw unreadable(server, denied.path, 'permission denied', ACCESS_HINT)
  // The doctor also looks for data that was restored one level too high or too low.
  const paths = roots.flatMap((root) => [root, join(root, 'version-2'), join(root, 'version-2/version-2')])
  const listing = await listFiles(server, [...new Set([...paths, ...also.map((path) => join(path, '.'))])], signal)
  const missing = roots.find((root) => !listing.directories.includes(root))
  if (missing !== undefined && !options.mayBeMissing) {
    throw new ZkopsError('input.missing', `${missing} does not exist on server ${server.id}`, {
      file: missing,
      hint: 'Check that exec reaches the host or container of the server, and the paths in zkops.yaml.',
    })
  }
  const logs = listing.files
    .filter(({ path }) => dirname(path) === join(roots.at(-1)!, 'version-2'))
    .flatMap((file) => {
      const zxid = zxidFromName(basename(file.path), 'log')
      return zxid === undefined ? [] : [{ zxid, head: file.head, file }]
    })
    .sort((a, b) => ascending(a.zxid, b.zxid))
  const selected = logsInWindow(logs, window)
  const skipped = new Set(logs.filter((log) => !selected.includes(log)).map(({ file }) => file))
  const files = listing.files.filter((file) => !skipped.has(file))
  const bytes = options.mayEvict
    ? selected.reduce((most, { file }) => Math.max(most, spaceFor(file)), 0)
    : files.reduce((sum, file) => sum + spaceFor(file), 0)
  return { server, located, listing, paths, logs, selected, skipped, files, bytes }
}

async function mirrorMember(member: ListedMember, parent: string, options: MemberOptions): Promise<MemberLocation> {
  const { server, located, listing, paths, logs, selected, skipped, files } = member
  const { survey } = located
  const { showsHost, reuse } = options
  const mirror = new Mirror((await temporaryDirectory('zkops-member-', parent)).directory, server, options)
  registerTemporaryName(mirror.root, showsHost ? `${server.host}:` : '', pathNote(server, showsHost))
  for (const path of listing.directories) mirror.addDirectory(path)
  for (const file of files) mirror.addDeferred(file, file === logs.at(-1)?.file)
  if (reuse !== undefined) adoptUnchanged(mirror, files, reuse)
  const { config, dynamic, next } = survey.files
  for (const file of [config, dynamic, next, ...survey.launchers]) {
    if (file?.status === 'read') mirror.addFile(file.path, bytesOf(file)!)
  }
  if (!options.mayEvict)
    await fetchNamesakes(
      mirror,
      files.filter(({ path }) => paths.includes(dirname(path))),
    )
  // Readers report a gap at the end of the range only if they see the log after it.
  const [last, after] = [selected.at(-1), logs[logs.indexOf(selected.at(-1)!) + 1]]
  if (after !== undefined && !(await mirror.leadsTo(last!.file, after.zxid))) {
    mirror.addDeferred(after.file, after === logs.at(-1))
    skipped.delete(after.file)
  }
  const layout = layoutOf(mirror, located, logs.length > 0)
  const message = `${skipped.size} of the ${logs.length} logs of server ${server.id} are outside the range and were not read`
  return {
    directory: layout.dataDir.value,
    // As on the member, a directory without version-2 is listed itself.
    snapshots: storeAt(layout.dataDir.value).path,
    logs: storeAt(layout.dataLogDir.value).path,
    layout,
    remote: { survey, root: mirror.root, server, listing, mirror, fetchAll: () => mirror.fetchAll() },
    findings: skipped.size === 0 ? [] : [{ code: 'data.logs-skipped', severity: 'info', message }],
  }
}

function pathNote(server: InventoryServer, showsHost = false): string {
  const note = showsHost
    ? 'HOST:PATH is a path on that member: run the printed commands there, without "HOST:".'
    : `The paths are on server ${server.id} (${server.host}): run the printed commands there.`
  return containerOf(server)?.platform === 'kubernetes' ? `${note} See: ${REPAIR_A_POD}` : note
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

function layoutOf(
  mirror: Mirror,
  { survey, config, dataDir, dataLogDir }: Awaited<ReturnType<typeof locateDirectories>>,
  hasLogs: boolean,
): Layout {
  const [data, logs] = [mirror.pathOf(join(dataDir, '.')), mirror.pathOf(join(dataLogDir ?? dataDir, '.'))]
  const file = survey.files.config?.status === 'read' ? mirror.pathOf(config!) : null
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
    root: mirror.root,
  }
}
