/* Flag types and flags that several topics use. */

import * as Flags from '@oclif/core/flags'
import type { InferredFlags } from '@oclif/core/interfaces'
import { parseDurationMs } from '../../support/duration.ts'
import { ZkopsError } from '../../support/errors.ts'
import { type ParsedId, parseId } from '../../support/id64.ts'
import { MAX_WAIT_DAYS, MAX_WAIT_MS } from '../../support/limits.ts'
import { parseSizeBytes } from '../../support/size.ts'
import { parsePathGlob, parseZnodePath } from '../../support/znode-path.ts'

export type FlagValues<Set> = Readonly<Omit<InferredFlags<Set>, 'json'>>

/** A zxid. Check a decimal one against the data with `checkZxids`. */
export const zxid = Flags.custom<ParsedId>({
  helpValue: '<0x…>',
  parse: async (input) => parseId(input, 'zxid'),
})

/** A session id. Check a decimal one against the data with `checkSessionId`. */
export const sessionId = Flags.custom<ParsedId>({
  helpValue: '<0x…>',
  parse: async (input) => parseId(input, 'session id'),
})

/** Flags with these names set a timer in every command. Other durations, such as a retention period, may be longer. */
const TIMER_FLAG = /(^|-)(timeout|wait|settle|splay|interval)$/

/** A duration such as `500ms`, `5s` or `1h30m`. Result in milliseconds. */
export const duration = Flags.custom<number>({
  helpValue: '<5s>',
  parse: async (input, _context, { name }) => (TIMER_FLAG.test(name) ? parseWaitMs(input) : parseDurationMs(input)),
})

const MIN_INTERVAL_MS = 100

/** A polling interval of at least 100 ms. Result in milliseconds. */
export const interval = Flags.custom<number>({
  helpValue: '<2s>',
  parse: async (input) => {
    const ms = parseWaitMs(input)
    if (ms < MIN_INTERVAL_MS) throw new ZkopsError('usage', `invalid interval "${input}": expected at least 100ms`)
    return ms
  },
})

export const defaultDuration = (text: string) => ({ default: parseDurationMs(text), defaultHelp: async () => text })

/** A size such as `1048575`, `512KiB` or `8G`. Result in bytes. */
export const size = Flags.custom<number>({
  helpValue: '<size>',
  parse: async (input) => parseSizeBytes(input),
})

export const textFlag = (summary: string, helpValue: string) => Flags.string({ summary, helpValue })

// Shell completion derives the kind of path from these placeholders.
export const directoryFlag = Flags.custom<string>({ helpValue: '<dir>' })
export const fileFlag = Flags.custom<string>({ helpValue: '<file>' })
export const configFlag = Flags.custom<string>({ helpValue: '<zoo.cfg>' })

export const znodePath = Flags.custom<string>({
  helpValue: '<path>',
  parse: async (input) => parseZnodePath(input),
})

export const pathPattern = Flags.custom<string>({
  helpValue: '<glob>',
  parse: async (input) => parsePathGlob(input),
})

function parseWaitMs(input: string): number {
  const ms = parseDurationMs(input)
  if (ms <= MAX_WAIT_MS) return ms
  throw new ZkopsError('usage', `invalid duration "${input}": the limit for a timeout or wait is ${MAX_WAIT_DAYS} days`)
}

/** Each occurrence of the flag takes one value, so that an argument can follow it. */
export const REPEATABLE = { multiple: true, multipleNonGreedy: true } as const
export const COMMA_SEPARATED = { ...REPEATABLE, delimiter: ',' } as const

export const accept = <const Name extends string>(...options: Name[]) => ({
  accept: Flags.option({
    summary: 'Risk to accept, overriding the refusal of the same name.',
    options,
    ...COMMA_SEPARATED,
    helpGroup: 'CHANGE',
  })(),
})

/** The help group of flags that filter the output. */
export const SELECTION = { helpGroup: 'SELECTION' } as const

/** The --format flag. Text is the default, and `others` are the further choices. */
export const formatFlag = <const Format extends string>(others: readonly Format[], summary = 'Output format.') =>
  Flags.custom<'text' | Format>({ options: ['text', ...others] })({ summary, default: 'text' })

export const textOrJsonl = (summary?: string) => formatFlag(['jsonl'], summary)

export const juteMaxbuffer = size({
  summary: 'Value of jute.maxbuffer on the servers, which limits the size of records and znodes that they read.',
  default: 1_048_575,
  defaultHelp: async () => '1048575',
})

export const html = fileFlag({ summary: 'File for an additional, self-contained HTML report with charts.' })

/**
 * Returns the comma-separated lists passed with `flag`. A value with commas is one list. Several values without commas
 * after one flag also form one list. This reads the raw arguments because oclif merges the values of all occurrences.
 */
export function listsOf(words: readonly string[], flag: string): readonly string[] {
  const end = words.indexOf('--')
  const optionWords = end === -1 ? words : words.slice(0, end)
  const lists: string[] = []
  for (const [i, word] of optionWords.entries()) {
    if (word.startsWith(`${flag}=`)) lists.push(word.slice(flag.length + 1))
    if (word !== flag) continue
    const nextFlagAt = optionWords.findIndex((other, j) => j > i && other.startsWith('-'))
    const values = optionWords.slice(i + 1, nextFlagAt === -1 ? undefined : nextFlagAt)
    if (values.some((value) => value.includes(','))) lists.push(...values)
    else lists.push(values.join(','))
  }
  return lists
}

/** A release (`3.8.6`) or a release line (`3.8`). */
export const zookeeperRelease = Flags.custom<string>({ helpValue: '<3.8>' })

/** Flags that read the members from an inventory, for commands that also accept them in another form. */
export const INVENTORY_MEMBERS = {
  inventory: Flags.string({
    summary: 'Inventory file that lists the members. Its directories override --data-dir and --log-dir.',
    helpValue: '<zkops.yaml>',
  }),
  ensemble: Flags.string({
    summary: 'Ensemble in zkops.yaml (default: the default or only one).',
    helpValue: '<name>',
  }),
}

export const SERVER_USER = Flags.string({
  summary: "Name or uid of the server's user (default: that of its process, systemd unit or dataDir).",
  helpValue: '<user>',
})

/** Lists flags under one heading of the help. */
export function inGroup<Set extends Record<string, object>>(helpGroup: string, flags: Set): Set {
  return Object.fromEntries(Object.entries(flags).map(([name, flag]) => [name, { ...flag, helpGroup }])) as never
}
