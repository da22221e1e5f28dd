/* What distinguishes one way to deploy ZooKeeper from another. */

export type Settings = Readonly<Record<string, string | number | boolean>>

/** The programs of an image: Debian's packages that provide the same ones. With busybox, it provides all others. */
export interface Tools {
  readonly sh: 'dash' | 'bash' | 'busybox'
  readonly packages: readonly string[]
}

export interface Logging {
  /** A logback.xml or log4j.properties. */
  readonly file: string
  readonly level: 'INFO' | 'ERROR'
  readonly pattern: string
  /** The file that receives the records in addition to the console. */
  readonly output?: string
}

export interface Container {
  readonly platform: 'kubectl' | 'docker'
  readonly tools: Tools
  readonly env: Readonly<Record<string, string>>
  /** The image's own start scripts, which the stand-in has as empty files. */
  readonly scripts?: readonly string[]
  /** The image's entry point changes the user, so `exec` runs as root, without the right to trace the server. */
  readonly entersAsRoot?: boolean
  /** Process 1 is not the JVM. */
  readonly hasInit?: boolean
}

export interface Deployment {
  /** The upstream files that the row was taken from. */
  readonly source: string
  readonly release: string
  /** A null name has no entry in /etc/passwd. */
  readonly user: { readonly name: string | null; readonly uid: number; readonly gid: number }
  /** The installation directory, with bin/ and lib/. */
  readonly home: string
  readonly workingDirectory: string
  readonly config: string
  /** Every start writes `config` again, from the platform's own settings. */
  readonly isRewritten: boolean
  readonly settings: Settings
  /** The host of server N in the server list. */
  readonly host: (id: number) => string
  /** What follows the host in a `server.N` entry. */
  readonly ports: string
  /** The host in a member's own entry, if it differs. */
  readonly ownHost?: string
  /** The port that zkops is given. */
  readonly clientPort: number
  /** True if that port needs a client certificate and a SASL login. */
  readonly isSecured?: boolean
  /** Absent if the deployment brings its own file. */
  readonly logging?: Logging
  /** The shell command that runs the server, in which `$JARS` is the class path. */
  readonly start: string
  /** `start` leaves the server in the background, so no unit runs it. */
  readonly daemonizes?: boolean
  /** Absent if the server runs on a host. */
  readonly container?: Container
  /** The inventory's `exec` and `restart`. */
  readonly exec: string
  readonly restart: string
}

/** An installation on a host with systemd. Its scripts run as root, and stop at the first error. */
export interface Layout {
  readonly source: string
  /** A release line, or `debian`. */
  readonly release: string
  readonly user: string
  readonly group: string
  readonly config: string
  readonly settings: Settings
  /** Installs the software, and configures nothing. `$LIBRARIES` is the release's directory of jars. */
  readonly install: string
  /** A member's files besides `config` and myid. */
  readonly files: Readonly<Record<string, string>>
  /** Runs once a member's files and data directories exist. */
  readonly configure: string
  /** The unit that exists to run the server, if there is one. */
  readonly unit?: string
  /** The units that stop with it. */
  readonly dependents: readonly string[]
  /** How the administrator starts the server with its dependents, and stops it. */
  readonly start: string
  readonly stop: string
}
