/* Decides whether a log belongs to a member or to another server of its host. Pure. */

export type Ownership = 'yes' | 'no' | 'unknown'

/** A server of the host, running or stopped. A log file is identified by its device and inode. */
export interface HostServer {
  /** Its configuration file and its data directory, under all their known paths. */
  readonly paths: readonly string[]
  readonly uid: number | undefined
  /** The logs that its process has open. */
  readonly open: readonly string[]
  /** The logs in the places that its launcher and its logging configuration name, or beside its configuration. */
  readonly declared: readonly string[]
}

/** A journal, or a log file with its rotations. */
export interface HostLog {
  readonly ids: readonly string[]
  /** The owner of its newest file. */
  readonly uid: number
  /** The configuration files and data directories that its records name. */
  readonly mentions: readonly string[]
}

const ROOT_UID = 0

/** A log that two servers claim is unknown, because it may have the records of both. */
export function ownershipOf(log: HostLog, member: HostServer, neighbours: readonly HostServer[]): Ownership {
  if (neighbours.length === 0) return 'yes'
  const servers = [member, ...neighbours]
  const writers = servers.filter(({ open, paths }) => overlap(open, log.ids) || overlap(paths, log.mentions))
  const claimants = writers.length > 0 ? writers : likelyWriters(log, servers)
  if (claimants.length === 0) return 'unknown'
  if (!claimants.includes(member)) return 'no'
  return claimants.length === 1 ? 'yes' : 'unknown'
}

/** Settings and file owners show only who could have written a log. Root may write it for any server. */
function likelyWriters(log: HostLog, servers: readonly HostServer[]): readonly HostServer[] {
  const isDeclared = ({ declared }: HostServer): boolean => overlap(declared, log.ids)
  const mayOwn = ({ uid = log.uid }: HostServer): boolean => log.uid !== ROOT_UID && uid === log.uid
  const withBoth = servers.filter((server) => isDeclared(server) && mayOwn(server))
  return withBoth.length > 0 ? withBoth : servers.filter((server) => isDeclared(server) || mayOwn(server))
}

export function overlap(some: readonly string[], others: readonly string[]): boolean {
  return some.some((item) => others.includes(item))
}
