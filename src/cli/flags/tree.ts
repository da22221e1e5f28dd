import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import { ZkopsError } from '../../support/errors.ts'
import { type Finding, hasError } from '../../support/finding.ts'
import { hexHint, parseId } from '../../support/id64.ts'
import type { PointInTime } from '../../support/point-in-time.ts'
import { timeOf, unixTimeMs } from '../../support/time.ts'
import type { TimeZone } from '../../support/time-zone.ts'
import { parseZnodePath } from '../../support/znode-path.ts'
import { ExitCode } from '../exit-codes.ts'
import { juteMaxbuffer } from './common.ts'
import { DATA_DIR_FLAGS, MEMBER } from './input.ts'
import { startTimeMs, TIME_ZONE, timeZoneFromArgv } from './time.ts'

const INPUT_DESCRIPTION =
  'snapshot file (read without logs), - for standard input, or a data directory or zoo.cfg (newest usable snapshot plus logs)'

/** The input of commands that read a tree. Optional, because --config can specify it instead. */
export const TREE_INPUT_ARG = Args.string({ description: INPUT_DESCRIPTION })

export const MAX_NESTING_DEPTH = 100

export const TREE_PATH = Args.string({ description: 'znode path (default: /)' })

const POINT_IN_TIME_FORMS =
  "latest, a zxid (0x…), a time (ISO 8601, UTC unless a zone is given), an age such as 2h, 'before 0x…' or 'before delete /path'"

/** A point in time in the tree's history. */
export const pointInTimeFlag = Flags.custom<PointInTime>({
  helpValue: '<moment>',
  parse: async (input, { argv }) => parseTreePointInTime(input, startTimeMs(), timeZoneFromArgv(argv)),
})

export function parseTreePointInTime(input: string, nowMs: number, zone?: TimeZone): PointInTime {
  const text = input.trim()
  if (text === 'latest') return {}
  const path = /^\s*before\s+delete\s+(\/.*)$/s.exec(input)?.[1]
  if (path !== undefined) return { beforeDelete: parseZnodePath(path) }
  const [, before, digits] = /^(before\s+)?(0x[0-9a-f]+|\d+)$/i.exec(text) ?? []
  if (digits !== undefined) {
    const { value, hexReading } = parseId(digits, 'zxid')
    return before ? { beforeZxid: value, hexReading } : { zxid: value, hexReading, unixMs: unixTimeMs(digits) }
  }
  const time = timeOf(text, nowMs, zone)
  // An age in days is also valid hexadecimal. If it gives a time before 1970, as 10000001d does, it must be a zxid.
  const hexReading = /^\d{1,15}d$/i.test(text) ? BigInt(`0x${text}`) : undefined
  if (time !== undefined && (hexReading === undefined || time.timeMs >= 0)) {
    return { timeMs: time.timeMs, localMs: time.localMs, hexReading }
  }
  throw new ZkopsError('usage', `invalid point in time "${input}": expected ${POINT_IN_TIME_FORMS}`, {
    hint: hexHint(text.replace(/^before\s+/i, '')),
  })
}

/** Flags that select the tree, shared by all commands that read one. */
export const TREE_FILES = {
  at: pointInTimeFlag({
    summary: `Point in time: ${POINT_IN_TIME_FORMS}.`,
    defaultHelp: async () => 'latest',
    helpGroup: 'TREE',
  }),
  ...TIME_ZONE,
  config: { ...DATA_DIR_FLAGS.config, helpGroup: 'TREE' },
  'log-dir': { ...DATA_DIR_FLAGS['log-dir'], helpGroup: 'TREE' },
  'jute-maxbuffer': juteMaxbuffer,
}

/** For commands that only read. */
export const TREE = { ...TREE_FILES, ...MEMBER }

/** An error finding means that the tree is unreliable, and gives exit code 1. */
export function treeExitCode(findings: readonly Finding[]): number {
  return hasError(findings) ? ExitCode.Findings : ExitCode.Ok
}
