/* How a server is installed and run, according to its host. A fact that could not be observed is undefined. */

/** A systemd service, as `systemctl show` reports it, with its drop-ins merged. */
export interface Unit {
  /** The full name, such as zookeeper.service or zookeeper@2.service. */
  readonly name: string
  /** The unit file, and then its drop-ins. */
  readonly files: readonly string[]
  /** The words of its last ExecStart. */
  readonly command: readonly string[]
  readonly environmentFiles: readonly string[]
  /** Undefined if the unit sets none, and so runs as root. */
  readonly user: string | undefined
  readonly activeState: string
  readonly subState: string
  readonly isEnabled: boolean
  /** The server's process is in the unit's control group. */
  readonly hasServer: boolean
}

/** The script that starts the server's JVM. */
export interface Launcher {
  /** Apache's zkServer.sh, or the zookeeper-server-start of Kafka and Confluent. */
  readonly kind: 'zookeeper' | 'kafka'
  readonly path: string
}

/** The file in which `zkServer.sh start` records the process. */
export interface PidFile {
  readonly path: string
  readonly uid: number
  readonly pid: number | undefined
  /** `other` is a live process that is not this server. */
  readonly names: 'server' | 'other' | 'nothing'
}

export interface Installation {
  readonly hasSystemd: boolean
  /**
   * The units that exist to run this server, whether it runs or not. A unit that only contains the process, such as that
   * of sshd, cron or an agent, is not among them.
   */
  readonly units: readonly Unit[]
  /** The units that run ZooKeeper with a configuration that could not be determined. */
  readonly undecidedUnits: readonly Unit[]
  /** The script in /etc/init.d that starts this server. With systemd, it is among the units instead. */
  readonly initScript: string | undefined
  /** That of the running server, or else the unit's, or else the one that belongs to the configuration. */
  readonly launcher: Launcher | undefined
  readonly pidFile: PidFile | undefined
  /** The parent of the running server. */
  readonly parent: { readonly pid: number; readonly program: string } | undefined
}
