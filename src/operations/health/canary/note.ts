/*
 * The data of a canary znode. It identifies the writing process, so that a later run can verify that it has exited.
 *
 *   {"by":"zkops health canary","process":{"boot":"<boot id>","namespace":"pid:[…]","pid":4711,"startedAt":"123456"}}
 *
 * A process can be looked up only on the same machine, within the same boot and PID namespace. The znodes of other
 * processes are removed when their sessions expire.
 */
import { attempt } from '../../../support/errors.ts'
import {
  isOwnScope,
  isRunning,
  type ProcessIdentity,
  type ProcessScope,
  processIdentity,
  processScope,
} from '../../../support/process-identity.ts'

/** The data of a parent znode that a canary created. */
export const PARENT_MARK: Buffer = Buffer.from('zkops health canary')

type ScopedProcess = ProcessIdentity & ProcessScope

/** `round` makes successive values distinct. */
export function canaryPayload(round: string): Buffer {
  return Buffer.from(JSON.stringify({ by: String(PARENT_MARK), process: ownProcess(), round }))
}

/** Whether the process that wrote the data has exited. False if that cannot be verified. */
export function isFromDeadCanary(data: Buffer | null): boolean {
  const writer = processOf(data)
  return writer !== undefined && isOwnScope(writer) && !isRunning(writer)
}

function ownProcess(): ScopedProcess | null {
  const scope = processScope()
  const own = processIdentity(process.pid)
  return scope === undefined || own === undefined ? null : { ...scope, ...own }
}

function processOf(data: Buffer | null): ScopedProcess | undefined {
  const { by, process } = attempt(() => JSON.parse(String(data))) ?? {}
  const isValid = typeof process?.startedAt === 'string' && Number.isSafeInteger(process.pid) && process.pid > 0
  return by === String(PARENT_MARK) && isValid ? process : undefined
}
