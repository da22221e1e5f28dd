/* The environment variables that configure sessions. */
import { ZkopsError } from '../../support/errors.ts'
import { sizeBytes } from '../../support/size.ts'
import type { ClientName } from './types.ts'

export const DEFAULT_SESSION_TIMEOUT_MS = 10_000

const MIN_REPLY_LIMIT = 1024
const DEFAULT_REPLY_LIMIT = 256 << 20
/** The length of a frame is a signed int. */
const MAX_FRAME_BYTES = 2 ** 31 - 1

export interface ClientSettings {
  /** ZKOPS_CLIENT. */
  readonly forced: ClientName | undefined
  /** ZKOPS_REPLY_LIMIT, in bytes. */
  readonly replyLimit: number
}

/** Throws `usage`. */
export function clientSettings(): ClientSettings {
  const forced = process.env.ZKOPS_CLIENT?.trim().toLowerCase() || undefined
  if (forced !== undefined && forced !== 'builtin' && forced !== 'native') {
    throw new ZkopsError('usage', `invalid ZKOPS_CLIENT "${process.env.ZKOPS_CLIENT}": expected builtin or native`)
  }
  const limit = process.env.ZKOPS_REPLY_LIMIT || undefined
  const bytes = limit === undefined ? DEFAULT_REPLY_LIMIT : sizeBytes(limit)
  if (bytes === undefined || bytes < MIN_REPLY_LIMIT) {
    throw new ZkopsError('usage', `invalid ZKOPS_REPLY_LIMIT "${limit}": expected a size of 1KiB or more, such as 1GiB`)
  }
  return { forced, replyLimit: Math.min(bytes, MAX_FRAME_BYTES) }
}
