/* A remedy is a command for the user and, where possible, a `RepairOperation` that data repair applies. */
import type { ByteFix } from '../../../../formats/txnlog/wrong-byte.ts'
import type { PositiveInt } from '../../../../support/json-types.ts'
import { quoted } from '../../../../support/shell-words.ts'

/** The file changes that data repair applies. */
export type RepairOperation =
  | { readonly kind: 'quarantine'; readonly files: readonly string[] }
  /** `toQuarantine` lists files to quarantine, because they would be useless at the destination too. */
  | { readonly kind: 'rename'; readonly moves: readonly Move[]; readonly toQuarantine: readonly string[] }
  /** Rewrites the logs from their own valid records. */
  | { readonly kind: 'fix-framing'; readonly logs: readonly string[] }
  /** Removes everything before the record at `offset`. */
  | { readonly kind: 'trim'; readonly file: string; readonly offset: number; readonly firstZxid: bigint }
  /** `fixes` is keyed by log file. */
  | { readonly kind: 'fix-bytes'; readonly fixes: ReadonlyMap<string, readonly ByteFix[]> }
  | { readonly kind: 'patch'; readonly logs: readonly string[]; readonly peers: readonly string[] }
  | { readonly kind: 'truncate' }
  | { readonly kind: 'rebuild' }
  | { readonly kind: 'resync' }
  | { readonly kind: 'snapshot-only' }
  | { readonly kind: 'seed'; readonly zookeeper: string }
  /** `directories` includes the other members. `logDirs` lists every member's log directory if any is separate. */
  | {
      readonly kind: 'epochs'
      readonly directories: readonly string[]
      readonly logDirs?: readonly string[] | undefined
    }

/** The destination must not exist. */
export interface Move {
  readonly from: string
  readonly to: string
}

export interface Remedy {
  readonly rank: PositiveInt
  /** @description The name for data repair --remedy; null if another program is needed. */
  readonly code: string | null
  readonly command: string
  readonly loses: string
  readonly why: string
  /** @description True for a step that is needed in any case, before one of the other remedies is chosen. */
  readonly prerequisite: boolean
}

/** What the command of a remedy is. */
export type CommandKind =
  /** These three are zkops commands that only read. */
  | 'doctor'
  | 'comparison'
  | 'inspection'
  /** A zkops command that writes. */
  | 'change'
  | 'shell'
  /** A shell command that only root can run. */
  | 'root'
  /** A shell command that writes through a redirection. */
  | 'redirection'
  /** A shell command that saves the files, and repairs nothing. */
  | 'copy'

/** A remedy before it is ranked. */
export interface Proposal extends Omit<Remedy, 'rank' | 'prerequisite'> {
  readonly prerequisite?: boolean
  readonly kind: CommandKind
  readonly operation: RepairOperation | null
  /** The remedy removes no data. `loses` is what the next start then skips in other files. */
  readonly losesAtStart?: boolean
}

export const NOTHING = 'nothing'
/** The prefix that runs zkops as root. sudo resets PATH, in which zkops and Node may be found. */
export const SUDO_ZKOPS = 'sudo env "PATH=$PATH"'

/** The arguments that identified the directory, so that a printed command inspects it in the same way. */
export interface DoctorArguments {
  readonly dir: string
  readonly config?: string | undefined
  readonly logDir?: string | undefined
  readonly server?: string | undefined
  readonly role?: string | undefined
  readonly user?: string | undefined
  readonly jvmFlags: readonly string[]
  /** The files are those of this host's server. A change then names no path, so that it can stop and start that server. */
  readonly isHostServer?: boolean | undefined
}

/** Builds the `data repair` command for a remedy, with the doctor's arguments. */
export function repairCommand(doctorArguments: DoctorArguments, code: string, peers: readonly string[] = []): string {
  const peerFlags = peers.map((peer) => `--peer ${quoted(peer)}`)
  return changeCommand('zkops data repair', doctorArguments, ['--remedy', code], peerFlags)
}

function changeCommand(
  name: string,
  given: DoctorArguments,
  before: readonly string[],
  after: readonly string[],
): string {
  const operands = given.isHostServer ? [] : [quoted(given.dir)]
  const flags = flagsOf(given.isHostServer ? { ...given, config: undefined, logDir: undefined } : given)
  return [name, ...operands, ...before, ...flags, ...after].join(' ')
}

/** Builds the `data doctor` command, optionally with an additional JVM flag. */
export function doctorCommand(doctorArguments: DoctorArguments, jvmFlag?: string): string {
  const jvmFlags = [...doctorArguments.jvmFlags, ...(jvmFlag === undefined ? [] : [jvmFlag])]
  return ['zkops data doctor', quoted(doctorArguments.dir), ...flagsOf({ ...doctorArguments, jvmFlags })].join(' ')
}

/** Builds the command that creates a first snapshot from the logs, for a server of `releaseLine`. */
export function seedCommand({ dir, config, logDir, isHostServer }: DoctorArguments, releaseLine: string): string {
  const input = { dir, config, logDir, isHostServer, jvmFlags: [] }
  return changeCommand('zkops data seed', input, [], ['--zookeeper', releaseLine])
}

function flagsOf({ dir, config, logDir, server, role, user, jvmFlags }: DoctorArguments): readonly string[] {
  const flagValues = { config: config === dir ? undefined : config, 'log-dir': logDir, zookeeper: server, role, user }
  return [
    ...Object.entries(flagValues).flatMap(([flag, value]) =>
      value === undefined ? [] : [`--${flag} ${quoted(value)}`],
    ),
    ...jvmFlags.map((flag) => `--jvm-flag=${quoted(flag)}`),
  ]
}
