/*
 * Parses the record that templates/exec/installation.sh prints. Each line is "NAME KEY VALUE". Pure.
 *
 * For a unit or an init script, the keys are the properties of `systemctl show`, and:
 *   runs yes|maybe           whether it exists to run ZooKeeper and nothing else
 *   server PID               the server in its control group
 *   config, launcher PATH    what it starts
 *   user NAME, account IDS   the server's user, and its uid and groups
 *   command, logDirectory    the command line of the JVM, and the launcher's ZOO_LOG_DIR
 *   inexact yes              a part of its environment is unknown
 *   unread yes               a variable that systemd passes to it could not be read
 * For "host":
 *   systemd yes, problem TEXT    systemd is running, and why it could not be queried
 *   server PID CONFIG, config    each server process, and each configuration on the host
 * src/hosts/installation/parse.ts reads the keys that describe one server.
 */
import type { Account } from '../access/permissions.ts'

/** A systemd service, as `systemctl show` reports it, with its drop-ins merged. */
export interface Unit {
  /** The full name, such as zookeeper.service or zookeeper@2.service. */
  readonly name: string
  /** The unit file, and then its drop-ins. */
  readonly files: readonly string[]
  /** The words of its last ExecStart. systemd does not show which spaces were quoted. */
  readonly command: readonly string[]
  readonly environmentFiles: readonly string[]
  /** Undefined if the unit sets none, and so runs as root. */
  readonly user: string | undefined
  readonly activeState: string
  readonly subState: string
  readonly isEnabled: boolean
  /**
   * Whether a boot starts it. `on-demand`: another unit, a socket or a timer pulls it in. `static`: nothing does, and it
   * has no [Install] section.
   */
  readonly boot: 'enabled' | 'on-demand' | 'disabled' | 'static'
  /** MemoryMax, if the unit sets it. */
  readonly memoryBytes: number | undefined
  /** The server's process is in the unit's control group. */
  readonly hasServer: boolean
  readonly lastRun?: UnitRun
}

/** The latest start of a unit, and how it ended. */
export interface UnitRun {
  /** How often systemd has restarted the unit since it was last started by hand. */
  readonly restarts: number
  /** By the host's clock, in whole seconds. Undefined if the unit has not been started since it was loaded. */
  readonly startedAtMs: number | undefined
  /** The run time of the main process. Undefined if it still runs, or if systemd has not seen it. */
  readonly durationMs: number | undefined
  /** The unit began to stop while its main process was still running. */
  readonly wasStopped: boolean
}

/** A unit or an init script that runs ZooKeeper, or may do so. */
export interface Service {
  readonly name: string
  /** The unit file, or the init script. */
  readonly file: string
  /** It exists to run ZooKeeper, and runs no other program. */
  readonly isDedicated: boolean
  readonly config: string | undefined
  /** The launcher's ZOO_LOG_DIR. Undefined while the server runs. */
  readonly logDirectory?: string | undefined
  /** The name or uid of the server's user. Undefined if root runs a program that may change the user. */
  readonly user: string | undefined
  /** Undefined if the user is unknown, or has no account. */
  readonly account: Account | undefined
  /** systemd chooses the user, and gives it its directories. */
  readonly hasDynamicUser: boolean
}

export interface ServerListing {
  readonly pid: number
  /** The absolute path of its configuration. Undefined if that is relative to a directory that the caller may not see. */
  readonly config: string | undefined
}

export interface HostInstallations {
  readonly servers: readonly ServerListing[]
  readonly services: readonly Service[]
  /** The existing configurations of the servers, of the services, and in the usual places. */
  readonly configs: readonly string[]
  /** Why systemd could not be queried. The services are then unknown. */
  readonly problem: string | undefined
}

/** The NAME of the lines that describe the host itself, and not a service. */
export const HOST = 'host'

export class InstallationRecord {
  /** The values of each "NAME KEY" pair, in the order of their lines. */
  readonly #facts = new Map<string, string[]>()

  constructor(text: string) {
    for (const [, nameAndKey, value] of text.matchAll(/^(\S+ \w+) (.*)/gm)) {
      this.#facts.set(nameAndKey!, [...(this.#facts.get(nameAndKey!) ?? []), value!])
    }
  }

  all(name: string, key: string): readonly string[] {
    return this.#facts.get(`${name} ${key}`) ?? []
  }

  /** Returns the last value of a key, or undefined if that value is missing or empty. */
  get(name: string, key: string): string | undefined {
    return this.all(name, key).at(-1) || undefined
  }

  /** Lists the units and init scripts, which are the names that have a `runs` line. */
  serviceNames(): readonly string[] {
    return [...this.#facts.keys()].flatMap((nameAndKey) => /^(\S+) runs$/.exec(nameAndKey)?.[1] ?? [])
  }
}

const splitWords = (text: string | undefined): readonly string[] => text?.split(' ').filter(Boolean) ?? []

/** The record names an init script by its absolute path, and a unit by its name. */
export const isInitScript = (name: string): boolean => name.startsWith('/')

export function unitOf(record: InstallationRecord, name: string, serverPid: number | undefined): Unit {
  const fact = (key: string): string | undefined => record.get(name, key)
  return {
    name,
    files: [...record.all(name, 'FragmentPath'), ...splitWords(fact('DropInPaths'))],
    command: splitWords(fact('ExecStart')),
    environmentFiles: record.all(name, 'EnvironmentFiles'),
    user: fact('User'),
    activeState: fact('ActiveState') ?? 'unknown',
    subState: fact('SubState') ?? 'unknown',
    isEnabled: /^(enabled|generated)/.test(fact('UnitFileState') ?? ''),
    boot: bootOf(fact),
    memoryBytes: Number(fact('MemoryMax')) || undefined,
    hasServer: serverPid !== undefined && fact('server') === String(serverPid),
    lastRun: lastRunOf(fact),
  }
}

const DEPENDENT_PROPERTIES = ['WantedBy', 'RequiredBy', 'BoundBy', 'UpheldBy', 'TriggeredBy']
const BOOT_TARGET = /^(multi-user|default|graphical|basic)\.target$/

/** The unit of an init script is always `generated`, so only its dependents show whether it is enabled. */
function bootOf(fact: (key: string) => string | undefined): Unit['boot'] {
  const state = fact('UnitFileState')
  if (state === 'enabled') return 'enabled'
  const dependents = DEPENDENT_PROPERTIES.flatMap((property) => splitWords(fact(property)))
  const isInBootTarget = dependents.some((name) => BOOT_TARGET.test(name))
  if (isInBootTarget && (state === 'generated' || state === 'static')) return 'enabled'
  // The links of `enable --runtime` are in /run, which a boot empties.
  const lastingDependents = dependents.filter((name) => state !== 'enabled-runtime' || !BOOT_TARGET.test(name))
  if (lastingDependents.length > 0) return 'on-demand'
  return state === 'static' ? 'static' : 'disabled'
}

/** The monotonic times are in microseconds, and 0 for an event that has not happened. */
function lastRunOf(fact: (key: string) => string | undefined): UnitRun {
  const timeOf = (event: string): number => Number(fact(`${event}TimestampMonotonic`) ?? 0) / 1000
  const [mainStart, mainExit, activeExit] = [timeOf('ExecMainStart'), timeOf('ExecMainExit'), timeOf('ActiveExit')]
  const [, day, time] = /([\d-]{10}) ([\d:]{8}) UTC$/.exec(fact('InactiveExitTimestamp') ?? '') ?? []
  return {
    restarts: Number(fact('NRestarts')) || 0,
    startedAtMs: Date.parse(`${day}T${time}Z`) || undefined,
    durationMs: mainStart > 0 && mainExit > mainStart ? mainExit - mainStart : undefined,
    wasStopped: mainStart < activeExit && activeExit < mainExit,
  }
}

export function serviceOf(record: InstallationRecord, name: string): Service {
  const fact = (key: string): string | undefined => record.get(name, key)
  const [uid, ...groups] = splitWords(fact('account')).map(Number)
  return {
    name,
    // A generated unit has its origin in SourcePath. A plain init script has neither property, and its name is its
    // path.
    file: fact('SourcePath') ?? fact('FragmentPath') ?? name,
    isDedicated: fact('runs') === 'yes',
    config: fact('config'),
    logDirectory: fact('logDirectory'),
    user: fact('user'),
    account: uid === undefined ? undefined : { uid, groups },
    hasDynamicUser: fact('DynamicUser') === 'yes',
  }
}

/** Parses the output of `list_installations`. */
export function parseHostInstallations(text: string): HostInstallations {
  const record = new InstallationRecord(text)
  return {
    servers: record.all(HOST, 'server').map((line) => ({
      pid: Number.parseInt(line, 10),
      config: line.replace(/^\d+ ?/, '') || undefined,
    })),
    services: record.serviceNames().map((name) => serviceOf(record, name)),
    configs: record.all(HOST, 'config'),
    problem: record.get(HOST, 'problem'),
  }
}
