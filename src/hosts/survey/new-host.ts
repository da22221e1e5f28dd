/* Examines a host on which a server is to be installed, in one round trip (templates/exec/new-host.sh). */

import { installationLibrary } from '../../datadir/installation/script.ts'
import { membershipOf } from '../../net/observe/membership.ts'
import type { Executor } from '../../net/remote/command.ts'
import { type Section, utf8 } from '../../net/remote/frame.ts'
import { probeInput } from '../../net/remote/input-probe.ts'
import { packagedScript, runScript } from '../../net/remote/script.ts'
import { distinctBy } from '../../support/group.ts'
import { javaMajor } from '../../support/java-version.ts'
import { versionsOfJars } from '../installation/parse.ts'
import { readSockets } from './socket-scripts.ts'

/** What the installation will use. */
export interface HostRequest {
  readonly confDir: string
  /** The path of the configuration in that directory. */
  readonly config: string
  /** The members keep their configuration in the same directory, so it may have other programs' files. */
  readonly hasPeersConfDir: boolean
  readonly dataDir: string
  readonly logDir: string
  readonly user: string
  /** Null if systemd does not start the server. */
  readonly unit: string | null
  /** A unit that the host already has is not replaced. */
  readonly keepsUnit: boolean
  /** The start script. Undefined if it is unknown. */
  readonly launcher: string | undefined
  /** A path, or "java" for the one in the PATH of a service. Undefined if only the launcher can tell. */
  readonly java: string | undefined
  /** The groups of the server. */
  readonly groups: readonly string[]
  /** The files that the server reads and that are not installed, such as its key stores. */
  readonly ownFiles: readonly string[]
  /** The files that systemd reads and that are not installed. */
  readonly serviceFiles: readonly string[]
  /** The files that will be written. */
  readonly destinations: readonly string[]
  /** The destinations that are written only in place of a package's default. */
  readonly variableFiles: readonly string[]
  /** The directories that the server shares with other programs, if they exist. */
  readonly directories: readonly { readonly access: 'r' | 'w'; readonly path: string }[]
}

export type NewHost = Readonly<ReturnType<typeof parseNewHost>>

/** Returns the reason if `exec` fails, or cannot carry the files. Throws `usage` and `interrupted`. */
export async function surveyNewHost(
  executor: Executor,
  request: HostRequest,
  signal: AbortSignal,
): Promise<NewHost | string> {
  const { config, dataDir, logDir, user, unit, launcher = '', java = 'java' } = request
  const switches = [request.keepsUnit, request.hasPeersConfDir].map((isSet) => (isSet ? 'yes' : ''))
  const { groups, ownFiles, serviceFiles, destinations, variableFiles } = request
  const directories = request.directories.map(({ access, path }) => `${access} ${path}`)
  const lists = [groups, ownFiles, serviceFiles, destinations, variableFiles, directories].map((list) =>
    list.join('\n'),
  )
  // The script takes positional arguments. A switch is "yes" or empty, and a list has one entry per line.
  const args = [config, dataDir, logDir, user, unit ?? '', ...switches, launcher, java, ...lists]
  // An ejected install script may have no mode that only reads, so the packaged functions are used.
  const script = [
    installationLibrary(),
    ...['owner', 'unmounted', '../config/install-functions', 'existing', 'new-host'].map(packagedScript),
  ].join('\n')
  const { sections, failure } = await runScript(executor, script, { args, signal })
  if (failure !== undefined) return failure.message

  const inputFault = await probeInput(executor, signal)
  return inputFault?.why ?? parseNewHost(sections)
}

/** Converts the script's output to facts about the host. The script prints a section for each fact that applies. */
export function parseNewHost(sections: readonly Pick<Section, 'kind' | 'detail' | 'body'>[]) {
  const detailsOf = (kind: string): readonly string[] =>
    sections.flatMap((section) => (section.kind === kind ? section.detail : []))
  const sectionBody = (kind: string): string => sections.find((section) => section.kind === kind)?.body ?? ''
  const hasSection = (kind: string): boolean => detailsOf(kind).length > 0
  const [_configDevice, snapshotDevice, logDevice, rootDevice] = detailsOf('device')
  const [memoryKib] = detailsOf('memory')
  return {
    isRoot: detailsOf('uid')[0] === '0',
    /** Equal for two executors that reach the same file system. */
    identity: detailsOf('identity')[0] ?? '',
    myid: detailsOf('myid')[0] ? Number(detailsOf('myid')[0]) : undefined,
    /** The server list in the existing configuration. */
    list: membershipOf(sectionBody('entries').split('\n'), 'file'),
    missing: detailsOf('missing'),
    unreadable: detailsOf('unreadable').join(', '),
    /** The SHA-256 of each destination that exists, by path. */
    existing: new Map(detailsOf('existing').map((text) => [text.slice(text.indexOf(' ') + 1), text.split(' ', 1)[0]!])),
    /** The environment files that stay as they are. */
    keptFiles: detailsOf('kept-file'),
    /** The existing directories in which the server lacks the access that it needs. */
    closedDirectories: detailsOf('closed'),
    /** The directory of the configuration exists, and every user can enter it. */
    hasPublicConfDir: hasSection('public'),
    /** Why a directory cannot be given to the server's user. */
    shared: detailsOf('shared')[0],
    /** A mount point above one of the directories that is configured, but not mounted. */
    unmounted: detailsOf('unmounted')[0],
    readOnly: detailsOf('read-only')[0],
    /** The free space for the configuration, the snapshots and the logs, each printed as "BLOCKS BLOCK-SIZE". */
    freeBytes: detailsOf('free').map((text) =>
      text.split(' ').reduce((product, factor) => product * Number(factor), 1),
    ),
    separatesLogs: !shareDisk(snapshotDevice, logDevice),
    hasLogsOnRootDisk: shareDisk(logDevice, rootDevice),
    memoryBytes: 1024 * Number(memoryKib) || undefined,
    /** One of the two data directories, if it is not empty. */
    data: detailsOf('data')[0],
    hasLogs: hasSection('logs'),
    /** Another dataDir with data, which the existing configuration names. */
    otherData: detailsOf('other')[0],
    /** The servers with another configuration that run or have data. A running one is listed first. */
    neighbours: distinctBy(
      sections.filter(({ kind }) => kind === 'neighbour').map(parseNeighbour),
      ({ config }) => config,
    ),
    /** The directories and the unit that a neighbour uses too. */
    collisions: detailsOf('collision').map((text) => ({
      isRunning: text.startsWith('running '),
      text: text.replace(/^\w+ /, ''),
    })),
    /** Why the services could not be listed. */
    servicesProblem: detailsOf('problem')[0] || undefined,
    /** A standalone server that no client has used runs in the unit, or has left its empty snapshot. */
    hasSample: hasSection('sample') || hasSection('running-sample'),
    runsSample: hasSection('running-sample'),
    /** A server runs with this configuration or unit. */
    isRunning: hasSection('running') || hasSection('active'),
    listeners: readSockets(sections).map(({ local }) => local),
    lacksSystemd: hasSection('no-systemd'),
    hasUnit: hasSection('kept-unit'),
    launcher: detailsOf('launcher')[0] ?? '',
    lacksLauncher: hasSection('no-launcher'),
    launchers: shortestPaths(detailsOf('found')),
    releases: versionsOfJars(detailsOf('jar')),
    java: javaMajor(sectionBody('java')),
    /** Another Java installation, if the requested one does not run. */
    javaHome: detailsOf('java-home')[0],
  }
}

/** Each text is the device number of a file system, and the names of the disks below it. */
function shareDisk(first = '', second = ''): boolean {
  const names = first.split(' ').filter(Boolean)
  return second.split(' ').some((name) => names.includes(name))
}

export interface Neighbour {
  readonly config: string
  readonly isRunning: boolean
  readonly myid: string
  /** The lines of its configuration that name ports. */
  readonly portLines: string
}

function parseNeighbour({ detail, body }: Pick<Section, 'detail' | 'body'>): Neighbour {
  const [, state, myid = '', config = ''] = /^(\w+) (\d*) (.*)/s.exec(utf8(detail)) ?? []
  return { config, isRunning: state === 'running', myid, portLines: body }
}

/**
 * Keeps the shortest path to each start script, from lines of "PATH REAL-PATH". That is usually a link such as
 * /opt/kafka, which outlasts an upgrade.
 */
function shortestPaths(lines: readonly string[]): readonly string[] {
  const pairs = lines.map((line) => line.split(' ')).sort(([a], [b]) => b!.length - a!.length)
  // The map keeps the last path for each real path, which is the shortest.
  return [...new Map(pairs.map(([path, real]) => [real, path!])).values()]
}
