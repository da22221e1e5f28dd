/*
 * How a server is installed and run, according to its host. A fact that could not be observed is undefined.
 *
 * One set of shell functions answers this for the survey, the new-host check and this machine alike: processes.sh
 * lists the servers, services.awk judges the output of `systemctl show`, and installation.sh prints the record.
 * datadir/installation/ parses it for a whole host, and this directory for one server. A container gets container.sh
 * instead, which has no units.
 *
 * A unit belongs to the server if its main process is the server, or if its command leads to a launcher with this
 * zoo.cfg. That includes disabled and generated units, but not one that also runs another program. For a stopped
 * server, launcher.sh evaluates the launcher. If it cannot, the unit's command and then the usual paths are used.
 */
import type { Unit } from '../../datadir/installation/record.ts'

export type { Unit }

/** The script that starts the server's JVM. */
export interface Launcher {
  /** Apache's zkServer.sh, or the zookeeper-server-start of Kafka and Confluent. */
  readonly kind: 'zookeeper' | 'kafka'
  readonly path: string
  /** With `configuration`, it was only found beside the configuration, and the server may be started in another way. */
  readonly origin?: 'process' | 'unit' | 'configuration'
}

/** The JVM that runs, or that the next start would run. */
export interface Jvm {
  /** `launcher` is the answer of `zkServer.sh print-cmd`, and `unit` an ExecStart that runs Java itself. */
  readonly origin: 'process' | 'launcher' | 'unit'
  /** The program, as the command line names it. */
  readonly java: string | undefined
  /** The options before the main class, without the class path. They may contain secrets. */
  readonly flags: readonly string[]
  /** The command line has no further flags. */
  readonly isExact: boolean
  /** The directory of the server's own logs, as the launcher passes it. */
  readonly logDirectory: string | undefined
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
  /** Why systemd could not be queried. An empty `units` then means unknown. */
  readonly unitsProblem?: string | undefined
  /**
   * The units that exist to run this server, whether it runs or not. A unit that only contains the process, such as that
   * of sshd, cron or an agent, is not among them.
   */
  readonly units: readonly Unit[]
  /**
   * The units that may run this server: their configuration could not be determined, they also run another program, or they
   * are transient and vanish when they stop.
   */
  readonly undecidedUnits: readonly Unit[]
  /** The script in /etc/init.d that starts this server. With systemd, it is among the units instead. */
  readonly initScript: string | undefined
  /** That of the running server, or else the unit's, or else the one that belongs to the configuration. */
  readonly launcher: Launcher | undefined
  /** The versions of the ZooKeeper jars beside the launcher of a stopped server. */
  readonly versions?: readonly string[]
  /** The names of those jars. */
  readonly jars?: readonly string[]
  readonly pidFile: PidFile | undefined
  /** The parent of the running server. */
  readonly parent: { readonly pid: number; readonly program: string } | undefined
  /** The unit whose journal receives the output of the running server. It may be an agent's. */
  readonly journalUnit?: string | undefined
  readonly jvm?: Jvm | undefined
}
