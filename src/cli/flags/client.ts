import * as Flags from '@oclif/core/flags'
import { LIVE } from './live.ts'

/** Flags shared by `ensemble sessions`, `connections` and `watches`. */
export const CLIENTS = {
  ...LIVE,
  top: Flags.integer({ summary: 'Maximum rows per list.', min: 1, max: 100_000, default: 20 }),
}

export const heavyFlag = (description: string) =>
  Flags.boolean({ summary: `${description} This can stall a large server: do not run it on a schedule.` })
