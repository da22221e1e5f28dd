/*
 * Parses the sections that templates/exec/survey.sh prints. See also permissions.ts.
 *
 *   clock NANOSECONDS, host NAME, zone OFFSET    the host's identity and the zone's possible names follow
 *   source inventory|matched|guessed             how the configuration was found
 *   process PID|absent|unknown                   the arguments follow, one on each line
 *   cwd PATH, stat FIELDS, descriptors COUNT     process details; also status, java, environment, mounts, open
 *   installation                                 the record of installation.sh, in two parts
 *   inherited, image                             from container.sh: JVM flags, and the data directories of the image
 *   logs DIRECTORY                               where the process has a transaction log open
 *   namespace shared                             the process has the mounts of the script
 *   KIND read|missing|denied MODIFIED PATH       a file: launcher, logging or one of SURVEYED_FILES
 *   paths                                        the directories of the configuration, the snapshots and the logs
 *   absent                                       the files of a start that certainly do not exist
 *   listing DIRECTORY                            the output of ls
 */
import type { DataFile } from '../../datadir/access/obstacles.ts'
import { READ, SEARCH, UNKNOWN, WRITE } from '../../datadir/access/permissions.ts'
import { accountFromId } from '../../datadir/access/server-user.ts'
import { reservedBytesFor } from '../../datadir/access/space.ts'
import { InstallationRecord } from '../../datadir/installation/record.ts'
import { type Section, utf8 } from '../../net/remote/frame.ts'
import type { ScriptResult } from '../../net/remote/script.ts'
import { LIMITS } from '../../support/limits.ts'
import { installationOf } from '../installation/parse.ts'
import { flagsIn, variablesOf, withEnvironment } from './flags.ts'
import {
  type ClockReading,
  type Directory,
  type DiskUsage,
  type ProcessState,
  type RemoteFile,
  type ServerProcess,
  SURVEYED_FILES,
  type Survey,
} from './model.ts'
import { inodeOf, type Permissions, permissionsOf } from './permissions.ts'

/**
 * The directories in a survey. Each is a series of sections:
 *
 *   directory present|missing|denied PATH    its real path follows, and that of version-2 if that exists
 *   disk INODES FREE STATFS...               a line of df -Pk follows
 *   id                                       the content of myid follows
 *   files                                    "SIZE MODIFIED UID:GID:MODE:USER:NAME" for each file of version-2
 */
function directoriesOf(sections: readonly Section[], permissions: Permissions): readonly Directory[] {
  const starts = sections.flatMap(({ kind }, i) => (kind === 'directory' ? [i] : []))
  return starts.map((start, i): Directory => {
    const own = sections.slice(start, starts[i + 1])
    const part = (kind: string): Section | undefined => own.find((section) => section.kind === kind)
    const [, status, path = ''] = /^(\w+) (.*)/.exec(own[0]!.detail) ?? []
    const [realPath, realStore] = utf8(own[0]!.body).split('\n').filter(Boolean)
    const writable = realPath === undefined ? UNKNOWN : permissions.check(path, WRITE | SEARCH, { realPath })
    const versioned = `${path}/version-2`
    const mount = realPath === undefined ? undefined : permissions.mountOf(realStore ?? realPath)
    const dataFiles = dataFilesOf(part('files'), versioned, mount?.isView ? realStore : undefined, permissions)
    const myid = /^\s*\+?(\d+)(\s|$)/.exec(part('id')?.body ?? '')?.[1]
    return {
      path,
      status: status === 'present' || status === 'missing' ? status : 'denied',
      owner: permissions.inodes.get(path),
      writable,
      store:
        realStore === undefined
          ? // Without a listing, version-2 may exist and be hidden from the user of exec.
            { path: versioned, ...(dataFiles === undefined ? { writable: UNKNOWN } : { isMissing: true, writable }) }
          : {
              path: versioned,
              writable: permissions.check(versioned, WRITE | SEARCH, { realPath: realStore }),
              listable: permissions.check(versioned, READ),
            },
      disk: diskOf(part('disk'), permissions.user?.uid),
      realPath: realStore ?? realPath,
      mountRoot: mount?.root,
      isReadOnlyView: mount?.isView,
      myid: myid === undefined ? undefined : Number(myid),
      dataFiles,
    }
  })
}

function diskOf(section: Section | undefined, uid: number | undefined): DiskUsage | undefined {
  const [, total, used, free] = /.*\s(\d{1,13})\s+(\d{1,13})\s+(\d{1,13})\s+\d+%\s/.exec(section?.body ?? '') ?? []
  if (section === undefined || !(Number(total) > 0)) return undefined
  const [inodes = 0, freeInodes, type = 0, bsize = 0, blocks = 0, bfree = 0, bavail = 0] = section.detail
    .split(' ')
    .map(Number)
  return {
    totalBytes: 1024 * Number(total),
    usedBytes: 1024 * Number(used),
    freeBytes: 1024 * Number(free),
    reservedBytes: reservedBytesFor(uid, { type, bsize, blocks, bfree, bavail }),
    freeInodes: inodes > 0 ? freeInodes : undefined,
  }
}

/** If stat fails, as it does for a file that was just purged, every name is repeated without size and time. */
function dataFilesOf(
  section: Section | undefined,
  directory: string,
  realPath: string | undefined,
  permissions: Permissions,
): DataFile[] | undefined {
  if (section === undefined || section.error !== undefined) return undefined
  // ACLs on files are inherited from the directory, or set at the same time as the directory's.
  const hasAcl = permissions.inodes.get(directory)?.hasAcl ?? true
  const files = new Map<string, DataFile>()
  const lines = utf8(section.body).matchAll(/^(\d+) (\d+) (\d*):(\d*):([0-7]*):([^:\n]*):(.+)$/gm)
  for (const [, bytes, seconds, uid = '', gid = '', mode = '', user = '', name = ''] of lines) {
    if (files.has(name)) continue
    const inode = inodeOf([uid, gid, mode, user], hasAcl)
    const may = (rights: number) =>
      mode ? permissions.check(`${directory}/${name}`, rights, { inode, realPath }) : UNKNOWN
    const modifiedMs = 1000 * Number(seconds)
    const owner = uid === '' ? undefined : Number(uid)
    files.set(name, { name, bytes: Number(bytes), modifiedMs, uid: owner, readable: may(READ), writable: may(WRITE) })
  }
  // Unparsable output does not mean that the directory is empty.
  return files.size === 0 && section.body.trim() !== '' ? undefined : [...files.values()]
}

/** The kernel counts a process's start in hundredths of a second since the boot. */
const TICK_MS = 10
/** The position of the start time in /proc/PID/stat, counted from the state. */
const START_FIELD = 19

interface ParseOptions {
  readonly assumesUser?: boolean | undefined
  readonly withInstallation?: boolean | undefined
}

export function parseSurvey(
  { sections, startedMs }: Pick<ScriptResult, 'sections' | 'startedMs'>,
  { assumesUser = false, withInstallation = false }: ParseOptions = {},
): Survey {
  const all = (kind: string): readonly Section[] => sections.filter((section) => section.kind === kind)
  const detail = (kind: string): string => all(kind)[0]?.detail ?? ''
  const text = (kind: string): string => utf8(all(kind)[0]?.body ?? '')
  const lines = (kind: string): readonly string[] => text(kind).split('\n').filter(Boolean)
  const files: Survey['files'] = Object.fromEntries(
    SURVEYED_FILES.flatMap((kind) => all(kind).map((section) => [kind, fileOf(section)])),
  )
  const launchers = all('launcher').map(fileOf)
  const launcherText = launchers.map(({ content }) => utf8(content).replace(/^[ \t]*[#;].*/gm, '')).join('\n')
  const variables = variablesOf(launcherText, lines('environment'))
  const process = processOf(detail, text)
  const record = new InstallationRecord(
    all('installation')
      .map(({ body }) => utf8(body))
      .join('\n'),
  )
  const installation = installationOf(record, process && { pid: process.pid, words: lines('process') })
  const { jvm } = installation
  const launcherFlags =
    process === undefined
      ? (jvm?.flags ?? flagsIn(text('inherited') + launcherText, variables))
      : flagsIn(launcherText, variables)
  const paths = text('paths').split('\n')
  const permissions = permissionsOf(sections, record, paths.slice(1).filter(Boolean), assumesUser)
  const directories = directoriesOf(sections, permissions)
  const [configDir, dataDir, dataLogDir] = paths.map((wanted) => directories.find(({ path }) => path === wanted))
  const isEnvironmentRead = all('environment').some(({ error }) => error === undefined)
  return {
    hostname: detail('host'),
    identity: [detail('host'), ...lines('host'), files.config?.path].join(' '),
    clock: clockOf(all('clock'), startedMs),
    state: stateOf(detail('process'), detail('stat')),
    process,
    seesNoServer: all('no-server').length > 0,
    installation: withInstallation && all('installation').length > 0 ? installation : undefined,
    user: permissions.user,
    callerUid: accountFromId(detail('grants'))?.uid,
    flags: withEnvironment(jvm?.flags ?? launcherFlags, variablesOf('', lines('environment'))),
    flagsComplete: jvm?.origin === 'process' && jvm.isExact && isEnvironmentRead,
    launcherFlags,
    variables,
    launchers,
    configSource: files.config && (['inventory', 'matched', 'guessed'] as const).find((s) => s === detail('source')),
    files,
    configDir,
    dataDir,
    dataLogDir,
    directories,
    imageDirectories: lines('image'),
    paths: new Map(
      [...permissions.inodes].map(([path, { changedMs }]) => [
        path,
        { changedMs, readable: permissions.check(path, READ) },
      ]),
    ),
    absent: lines('absent'),
    logging: {
      utcOffset: detail('zone'),
      zoneNames: lines('zone'),
      openFiles: lines('open').map((line) => ({
        descriptor: Number.parseInt(line, 10),
        path: line.replace(/^\d+ /, ''),
      })),
      configs: all('logging').map(fileOf),
      listing: all('listing')
        .map(({ detail, body }) => `${detail}:\n${utf8(body)}`)
        .join('\n'),
    },
  }
}

function fileOf({ detail, body, error: failure }: Section): RemoteFile {
  const error = body.length > LIMITS.configuration.bytes ? 'the file exceeds 16 MiB' : failure
  const [, status, seconds, path = ''] = /^(\w+) (\d*) (.*)/.exec(detail) ?? []
  return {
    path,
    status: error !== undefined ? 'failed' : status === 'read' || status === 'missing' ? status : 'denied',
    content: body,
    modifiedMs: seconds ? 1000 * Number(seconds) : undefined,
    error,
  }
}

function stateOf(process: string, stat: string): ProcessState {
  if (process === 'absent') return 'absent'
  return /^[Tt] /.test(stat) ? 'suspended' : /^[A-Z] /.test(stat) ? 'running' : 'unknown'
}

function processOf(detail: (kind: string) => string, text: (kind: string) => string): ServerProcess | undefined {
  if (!/^\d+$/.test(detail('process'))) return undefined
  const field = (name: string): number | undefined => {
    const digits = new RegExp(`^${name}\\s+(\\d+)`, 'm').exec(text('status'))?.[1]
    return digits === undefined ? undefined : Number(digits)
  }
  const bootSeconds = field('btime')
  const swappedKib = field('VmSwap:')
  const ticks = detail('stat').split(' ')[START_FIELD]
  return {
    pid: Number(detail('process')),
    uid: field('Uid:\\s+\\d+'),
    startedAtMs: bootSeconds && ticks ? 1000 * bootSeconds + TICK_MS * Number(ticks) : undefined,
    swappedBytes: swappedKib && 1024 * swappedKib,
    // Only the owner of a process may list its descriptors.
    openFiles: Number(detail('descriptors')) || undefined,
    maxOpenFiles: field('Max open files'),
    cwd: detail('cwd') || undefined,
    config: /^org\.apache\.zookeeper\.server\..*Main\n(.+)/m.exec(text('process'))?.[1],
    logDirectory: detail('logs') || undefined,
    openLogs: [...text('open').matchAll(/^\d+ (\/.*\/log\.[0-9a-f]+)( \(deleted\))?$/gm)].map(([, path, deleted]) => ({
      path: path!,
      isDeleted: deleted !== undefined,
    })),
    sharesMounts: detail('namespace') === 'shared',
    javaVersion: /^JAVA_VERSION="(.*)"/m.exec(text('java'))?.[1],
  }
}

/** The clock was read after the command started and before its reading arrived. */
function clockOf(readings: readonly Section[], startedMs: number): ClockReading | undefined {
  const bounds = readings.flatMap(({ detail, arrivedMs }) => {
    const [, seconds, millis] = /^(\d{9,10})(?:(\d{3})\d{6})?$/.exec(detail) ?? []
    if (seconds === undefined) return []
    const timeMs = 1000 * Number(seconds) + Number(millis ?? 0)
    return [{ minMs: timeMs - arrivedMs, maxMs: timeMs + (millis === undefined ? 1000 : 1) - startedMs }]
  })
  if (bounds.length === 0) return undefined
  return { minMs: Math.max(...bounds.map(({ minMs }) => minMs)), maxMs: Math.min(...bounds.map(({ maxMs }) => maxMs)) }
}
