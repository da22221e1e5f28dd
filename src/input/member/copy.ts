/* Creates the temporary copy of a member whose files have been listed. */

import { basename, join, resolve } from 'node:path'
import type { InventoryServer } from '../../config/inventory/inventory.ts'
import { given, inferred, unknown } from '../../datadir/resolve/fact.ts'
import type { Layout } from '../../datadir/resolve/layout.ts'
import { withServerLimit } from '../../datadir/resolve/record-limit.ts'
import { storeAt } from '../../datadir/resolve/stores.ts'
import { bytesOf } from '../../hosts/survey/next-start.ts'
import { temporaryDirectory } from '../../io/temporary-directory.ts'
import { registerTemporaryName } from '../../support/extracted-archives.ts'
import type { Finding } from '../../support/finding.ts'
import { usableBytes } from '../../support/free-space.ts'
import { surveyedJvm } from './jvm.ts'
import type { ListedMember } from './list.ts'
import { Mirror } from './mirror.ts'
import type { MemberLocation, MemberOptions, RemoteCopy } from './open.ts'
import type { ListedFile } from './remote-files.ts'

/** A second write within this time may leave the modification time as it is. */
const CLOCK_RESOLUTION_MS = 1000

/** `bytes` is the space that the copies of all members need in `parent`. */
export async function mirrorMember(
  member: ListedMember,
  parent: string,
  bytes: number,
  options: MemberOptions,
): Promise<MemberLocation> {
  const { server, survey, listing, isUnrelated } = member
  const { directory: root, remove } = await temporaryDirectory('zkops-member-', parent)
  // The JVM flags of a stopped server come from an earlier copy that saw its process, or else from its launcher.
  const running = survey.process === undefined ? options.reuse?.running : survey
  const layout = { ...layoutOf(root, member), jvm: surveyedJvm(running ?? survey, member.config ?? '/', root) }
  // Files are fetched before a reader asks for them only if there is space for all of them.
  const readsAhead = usableBytes(root) > bytes
  const mirror = new Mirror(root, server, { ...withServerLimit(options, { layout }), readsAhead })

  registerMemberPaths(root, server, options)
  populate(mirror, member, options.reuse)
  // Without `mayEvict`, a reader may open a file by its path alone, which does not start a transfer.
  if (!options.mayEvict) await fetchNamesakes(mirror, member.neededFiles)
  const addedLog = await addLogAfterGap(mirror, member)

  return {
    directory: layout.dataDir.value,
    // As on the member, a directory without version-2 is listed itself.
    snapshots: storeAt(layout.dataDir.value).path,
    logs: storeAt(layout.dataLogDir.value).path,
    layout,
    remote: { survey, running, root, server, listing, mirror, remove, fetchAll: () => mirror.makePlain(isUnrelated) },
    findings: skippedLogFindings(member, addedLog),
  }
}

/** Makes later output show the member's own paths in place of those under the temporary `root`. */
function registerMemberPaths(root: string, { id, host }: InventoryServer, { showsHost }: MemberOptions): void {
  const prefix = showsHost ? `${host}:` : ''
  const explanation = showsHost ? 'HOST:PATH is a path on that member' : `The paths are on server ${id} (${host})`
  registerTemporaryName(root, prefix, `${explanation}. Run the commands that name such a path on that host.`)
}

/** Adds the directories, a placeholder for each data file, and the configuration files that the survey has read. */
function populate(mirror: Mirror, member: ListedMember, earlierCopy: RemoteCopy | undefined): void {
  const { listing, files, logs, survey } = member
  const newestLog = logs.at(-1)?.file
  for (const path of listing.directories) mirror.addDirectory(path)
  for (const file of files) mirror.addDeferred(file, { mayGrow: file === newestLog })
  if (earlierCopy !== undefined) adoptUnchanged(mirror, files, earlierCopy)

  const { config, dynamic, next } = survey.files
  for (const file of [config, dynamic, next, ...survey.launchers]) {
    if (file?.status === 'read') mirror.addFile(file.path, bytesOf(file)!)
  }
}

function adoptUnchanged(mirror: Mirror, files: readonly ListedFile[], earlierCopy: RemoteCopy): void {
  const originals = new Map(earlierCopy.listing.files.map((file) => [file.path, file]))
  for (const file of files) {
    const original = originals.get(file.path)
    if (original?.bytes !== file.bytes || original.modifiedMs !== file.modifiedMs) continue
    const wasSettledWhenListed = file.modifiedMs < earlierCopy.listing.listedMs - CLOCK_RESOLUTION_MS
    if (wasSettledWhenListed) {
      mirror.adopt(file, earlierCopy.mirror, original)
    }
  }
}

const nameOf = ({ path }: ListedFile): string => basename(path)

/** Files of the same name in two directories are compared by a reader that cannot wait for a transfer. */
async function fetchNamesakes(mirror: Mirror, files: readonly ListedFile[]): Promise<void> {
  const filesByName = Map.groupBy(files, nameOf)
  const hasNamesake = (file: ListedFile): boolean => filesByName.get(nameOf(file))!.length > 1
  await mirror.fetchNow(files.filter(hasNamesake))
}

/** Readers report a gap at the end of the range only if they see the log after it. Returns that log if it was added. */
async function addLogAfterGap(mirror: Mirror, { logs, selectedLogs }: ListedMember): Promise<ListedFile | undefined> {
  const lastSelectedLog = selectedLogs.at(-1)
  if (lastSelectedLog === undefined) return undefined
  const nextLog = logs[logs.indexOf(lastSelectedLog) + 1]
  if (nextLog === undefined || (await mirror.leadsTo(lastSelectedLog.file, nextLog.zxid))) return undefined

  mirror.addDeferred(nextLog.file, { mayGrow: nextLog === logs.at(-1) })
  return nextLog.file
}

function skippedLogFindings(
  { server, logs, skippedFiles }: ListedMember,
  addedLog: ListedFile | undefined,
): readonly Finding[] {
  const count = [...skippedFiles].filter((file) => file !== addedLog).length
  if (count === 0) return []
  const message = `${count} of the ${logs.length} logs of server ${server.id} are outside the range and were not read`
  return [{ code: 'data.logs-skipped', severity: 'info', message }]
}

function layoutOf(root: string, member: ListedMember): Layout {
  const { survey, config, dataDir, dataLogDir } = member
  const copyOf = (path: string): string => join(root, resolve('/', path))
  const dataCopy = copyOf(dataDir)
  // As in ZooKeeper, dataLogDir defaults to dataDir.
  const logCopy = copyOf(dataLogDir ?? dataDir)
  const configCopy = survey.files.config?.status === 'read' ? copyOf(config!) : null

  const hasLogs = member.logs.length > 0
  const fileId = survey.dataDir?.owner?.fileId
  // If no zoo.cfg was read, the paths are attributed to the inventory.
  const source = configCopy ?? 'zkops.yaml'
  const why = `${dataDir} contains no transaction logs, and the configuration was not read`
  const hint = 'Set dataLogDir or config for the server in zkops.yaml.'
  const isLogDirKnown = dataLogDir !== null || hasLogs
  const assumedLogDir = hasLogs ? inferred(logCopy, 'dataDir contains transaction logs') : unknown(logCopy, why)
  return {
    dataDir: given(dataCopy, source),
    dataLogDir: dataLogDir === null ? assumedLogDir : given(logCopy, source),
    config: configCopy === null ? unknown(null, 'no configuration was found') : given(configCopy, 'the member'),
    relocatedFrom: dataDir,
    snapshots: join(dataCopy, 'version-2'),
    logs: join(logCopy, 'version-2'),
    readOnly: false,
    unknowns: isLogDirKnown ? [] : [{ fact: 'dataLogDir', why, flag: '--inventory', hint }],
    candidates: [],
    unusedLogs: undefined,
    root,
    isOneDirectory: fileId !== undefined && fileId === survey.dataLogDir?.owner?.fileId,
  }
}
