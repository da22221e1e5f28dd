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
import { containerOf } from '../../net/platform/container.ts'
import { REPAIR_A_POD } from '../../net/platform/model.ts'
import { ascending } from '../../support/bigint.ts'
import { ZkopsError } from '../../support/errors.ts'
import { registerTemporaryName } from '../../support/extracted-archives.ts'
import type { Finding } from '../../support/finding.ts'
import type { MemberSelection } from '../open.ts'
import { Mirror, type MirrorOptions } from './mirror.ts'
import { ACCESS_HINT, asUnreachable, type ListedFile, listFiles, unreadable } from './remote-files.ts'
import { selectMembers } from './select.ts'
import { logsInWindow } from './window.ts'

/** The owners, modes and free space of the copy say nothing about the member. Those are in the survey. */
export interface RemoteCopy {
  readonly survey: Survey
  /** The copy of the member's path P is `root + P`. */
  readonly root: string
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
}

/** Throws `usage`, `input.*`, `refused.executor`, `server.*` and `stopped.output`. */
export async function openMembers(selection: MemberSelection, options: MemberOptions): Promise<MemberLocation[]> {
  const { servers } = await selectMembers(selection)
  const showsHost = options.showsHost || servers.length > 1
  return Promise.all(servers.map((server) => openMember(server, { ...options, showsHost })))
}

async function openMember(server: InventoryServer, options: MemberOptions): Promise<MemberLocation> {
  const { signal, window = {}, showsHost } = options
  const located = await locateDirectories(server, signal).catch((error) => Promise.reject(asUnreachable(error)))
  const { survey, dataDir, dataLogDir } = located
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
  const mirror = await Mirror.create(server, options.mayEvict ? selected.map(({ file }) => file) : files, options)
  registerTemporaryName(mirror.root, showsHost ? `${server.host}:` : '', pathNote(server, showsHost))
  for (const path of listing.directories) mirror.addDirectory(path)
  for (const file of files) mirror.addDeferred(file, file === logs.at(-1)?.file)
  const { config, dynamic, next } = survey.files
  for (const file of [config, dynamic, next, ...survey.launchers]) {
    if (file?.status === 'read') mirror.addFile(file.path, bytesOf(file)!)
  }
  if (!options.mayEvict) await fetchNamesakes(mirror, files)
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
    remote: { survey, root: mirror.root },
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
  for (const file of files) {
    if (repeated.has(nameOf(file))) await mirror.fetchNow(file)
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
