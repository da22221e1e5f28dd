/* Can a new server be installed and started on this host? Pure. */

import type { ServerLine } from '../../config/ensemble.ts'
import { listeningPorts, portsConflict } from '../../config/listening-ports.ts'
import { effectiveOf, type Member, settingOf } from '../../config/member.ts'
import { mib } from '../../config/profiles/sizing.ts'
import { DEFAULT_RELEASE_LINE, minimumJava, type Release } from '../../config/release.ts'
import { SUDO_EXEC } from '../../net/remote/command.ts'
import { type Refusal, refusal } from '../../support/change.ts'
import type { CodeName } from '../../support/errors.ts'
import type { HostPort } from '../../support/host-port.ts'
import { quoted } from '../../support/shell-words.ts'
import type { HostRequest, NewHost } from '../survey/new-host.ts'

export interface HostNeeds extends HostRequest {
  readonly id: number
  /** The server and its host, for messages. */
  readonly name: string
  /** The acceptable releases or release lines. If there is none, any is. */
  readonly releases: readonly string[]
  readonly ports: readonly HostPort[]
  readonly snapshotBytes: number
  /** Another member is on the same host, so other ZooKeeper processes are expected. */
  readonly sharesHost: boolean
  /** The text of the unit to install, or an empty string. */
  readonly unitText: string
}

/** What the job expects on the host: nothing, its own earlier attempt, or a member that has already run there. */
export type Occupancy = 'empty' | 'leftover' | 'member'

const MIB = 2 ** 20
/** The default size by which a server extends its log. */
const LOG_BYTES = 64 * MIB

/** A member also serves without its AdminServer, so that port counts only if it was chosen. */
export function requiredPorts(config: Member, entry: ServerLine, release: Release): readonly HostPort[] {
  const ports = listeningPorts((key) => effectiveOf(config, key, release), entry, release)
  return ports.filter(({ kind }) => kind !== 'AdminServer' || settingOf(config, 'admin.serverPort') !== undefined)
}

export function newHostRefusal(needs: HostNeeds, host: NewHost | string, expected: Occupancy): Refusal | null {
  const [code, problem] =
    typeof host === 'string'
      ? ['executor' as const, `cannot be reached: ${host}`]
      : (faultOf(needs, host, expected) ?? [])
  return code === undefined ? null : refusal(code, `${needs.name} ${problem}`)
}

type Fault = readonly [code: CodeName<'refused'>, problem: string] | undefined

function faultOf(needs: HostNeeds, host: NewHost, expected: Occupancy): Fault {
  if (!host.isRoot) return ['other-user', `needs root for the installation. In zkops.yaml, set "${SUDO_EXEC}"`]
  if (expected === 'member') return missingResource({ ...needs, ports: [] }, host)
  return occupant(needs, host, expected === 'leftover') ?? missingSoftware(needs, host) ?? missingResource(needs, host)
}

function occupant({ id, confDir, dataDir, sharesHost }: HostNeeds, host: NewHost, isOwn: boolean): Fault {
  const data = host.otherData ?? (isOwn ? undefined : host.data)
  if (isOwn && data === undefined) return undefined
  const running = (sharesHost ? undefined : host.otherServers[0]) ?? (host.isRunning ? confDir : undefined)
  if (running !== undefined)
    return [
      'running-server',
      `already runs a ZooKeeper server (${running}). Check the host name, or choose another host`,
    ]
  const others = 'Check the host name, or set other directories (config, dataDir, dataLogDir) for it in zkops.yaml'
  if (data !== undefined) return ['not-empty', `has the data of another server in ${data}. ${others}`]
  if ((host.myid ?? id) !== id) return ['not-empty', `has the id ${host.myid} in ${dataDir}/myid. ${others}`]
  return host.shared === undefined ? undefined : ['shared-directory', `shares a directory: ${host.shared}. ${others}`]
}

function missingSoftware({ java, releases, user, unitText }: HostNeeds, host: NewHost): Fault {
  const wanted = `ZooKeeper ${releases.join(' or ')}`.trim()
  const required = minimumJava(host.releases[0] ?? releases[0] ?? DEFAULT_RELEASE_LINE)
  if (host.java === undefined) return ['host', `has no Java: ${java} does not run. Install Java ${required} or later`]
  if (host.java < required) return ['java-version', `has Java ${host.java}, but needs Java ${required} or later`]
  if (host.lacksLauncher || (host.releases.length === 0 && host.launcher.endsWith('/zkServer.sh'))) {
    return ['host', `has no ZooKeeper at ${host.launcher}. Install ${wanted} there`]
  }
  const other = host.releases.find((found) => !releases.some((one) => `${found}.`.startsWith(`${one}.`)))
  if (other !== undefined && releases.length > 0)
    return ['releases-differ', `has ZooKeeper ${other}. Install ${wanted}`]
  if (host.lacksSystemd) return ['host', 'does not run systemd. Set stop and start in zkops.yaml']
  // The files were tried with the user's own groups, and a unit can give the server others.
  const accounts = new Set([...unitText.matchAll(/^(?:User|Group|SupplementaryGroups)=(.*)/gm)].map(([, name]) => name))
  const isConclusive = !host.hasUnit && accounts.size === 1 && unitText.includes(`\nUser=${user}\n`)
  if (host.unreadable && isConclusive) return ['host', `needs a user ${user} who can read ${host.unreadable}`]
  if (host.missing.length === 0) return undefined
  return [
    'host',
    `lacks ${host.missing.join(', ')}, which its configuration names. Give it its own, readable by the user ${user}: zkops copies no keys or credentials files`,
  ]
}

function missingResource({ confDir, dataDir, logDir, ports, snapshotBytes }: HostNeeds, host: NewHost): Fault {
  // A name may resolve to any address of the host.
  const isTaken = (wanted: HostPort): boolean => host.listeners.some((other) => portsConflict(other, wanted) !== false)
  const taken = host.isRunning ? undefined : ports.find(isTaken)
  if (taken !== undefined)
    return ['host', `has another process on port ${taken.port}. Free the port, or choose another`]
  if (host.unmounted !== undefined) {
    return [
      'disk',
      `has not mounted ${host.unmounted}, which would hide the files. Run there: mount ${quoted(host.unmounted)}`,
    ]
  }
  if (host.readOnly !== undefined) return ['not-writable', `cannot write ${host.readOnly}. Check its mount`]
  // A server writes a second snapshot when it has synced.
  const needed = [MIB, MIB + 2 * snapshotBytes + (logDir === dataDir ? LOG_BYTES : 0), LOG_BYTES]
  const short = needed.findIndex((bytes, i) => host.freeBytes[i]! < bytes)
  if (short < 0) return undefined
  return [
    'disk',
    `has too little space in ${[confDir, dataDir, logDir][short]}: ${mib(host.freeBytes[short]!)} is free, and ${mib(needed[short]!)} is needed`,
  ]
}
