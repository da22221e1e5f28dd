/* Size limits of inputs that are read into memory. A test keeps docs/limits.md in sync with this table. */
import { type ErrorCode, ZkopsError } from './errors.ts'
import { exactSizeText } from './size.ts'

export interface SizeLimit {
  /** A noun phrase that completes "the limit for …". */
  readonly subject: string
  readonly bytes: number
  /** The error code, if it is not `input.too-long`. */
  readonly code?: ErrorCode
}

const KIB = 2 ** 10
const MIB = 2 ** 20

export const LIMITS = {
  configuration: { subject: 'a configuration file', bytes: 16 * MIB },
  launcherEnvironment: { subject: 'a launcher environment file', bytes: MIB },
  inventory: { subject: 'an inventory', bytes: 256 * KIB, code: 'input.unreadable' },
  profile: { subject: 'a profile', bytes: MIB },
  template: { subject: 'a template', bytes: MIB },
  membership: { subject: 'a membership list', bytes: MIB },
  simulation: { subject: 'a quorum simulation plan', bytes: MIB, code: 'input.plan' },
  savedPlan: { subject: 'a saved plan', bytes: 16 * MIB },
  journal: { subject: 'a journal', bytes: 64 * MIB },
  undoManifest: { subject: 'an undo manifest', bytes: 64 * MIB },
  znodeValue: { subject: 'a znode value', bytes: 64 * MIB },
  znodeLine: { subject: 'a line of a znode export', bytes: 128 * MIB },
  state: { subject: 'a state file', bytes: 16 * MIB },
  password: { subject: 'a password file', bytes: 64 * KIB, code: 'input.unreadable' },
  certificate: { subject: 'a PEM file or key store', bytes: 4 * MIB },
  clientSettings: { subject: 'a JAAS or client properties file', bytes: MIB },
  myid: { subject: 'a myid file', bytes: 64 * KIB },
} as const satisfies Record<string, SizeLimit>

/** Node's timers overflow after 24.8 days. */
export const MAX_WAIT_DAYS = 24
export const MAX_WAIT_MS = MAX_WAIT_DAYS * 86_400_000

/** The error for a file, or `-` for standard input, that exceeds its limit. */
export function tooLarge(file: string, { subject, bytes, code = 'input.too-long' }: SizeLimit): ZkopsError {
  const name = file === '-' ? 'standard input' : file
  return new ZkopsError(code, `${name} is too large: the limit for ${subject} is ${exactSizeText(bytes)}`, {
    file,
    hint: 'Check that this is the intended file. Run "zkops help limits" for all limits.',
  })
}
