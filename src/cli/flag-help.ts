/*
 * Groups and describes the flags on a help page. A shared flag means the same in many commands, so a page only names
 * it. Every other flag gets a row with its usage and its help text.
 */

import type { Command } from '@oclif/core/command'
import { ZkopsCommand } from './base-command.ts'
import { MEMBER } from './flags/input.ts'
import { LIVE } from './flags/live.ts'

export type Flag = Command.Flag.Cached

export type Row = readonly [label: string, text: string]

type FlagDescription = Pick<Flag, 'name' | 'summary' | 'helpGroup'>

const SHARED_FLAGS = [MEMBER, LIVE, ZkopsCommand.baseFlags].flatMap(Object.entries<Partial<FlagDescription>>)
export const SHARED_GROUPS = ['Member', 'Connection', 'AdminServer', 'Global'] as const
/** Smaller flag groups get no heading of their own. */
const MIN_GROUP_SIZE = 5
/** Listed last. */
const RARE_FLAGS = ['time-zone', 'jute-maxbuffer', 'sudo-password-file']

/** Whether `zkops help flags` describes the flag. A flag with a different help text is listed on its command's page. */
export function isShared({ name, summary, helpGroup }: FlagDescription): boolean {
  return (
    name === 'json' ||
    SHARED_FLAGS.some(([key, flag]) => key === name && flag.summary === summary && flag.helpGroup === helpGroup)
  )
}

/** The shared flags of one group that a command takes. */
export function sharedFlagNames(commandFlags: Readonly<Record<string, Flag>>, group: string): string[] {
  const allNames = new Set(['json', ...SHARED_FLAGS.map(([name]) => name)])
  return [...allNames]
    .flatMap((name) => commandFlags[name] ?? [])
    .filter((flag) => flag.helpGroup === group.toUpperCase() && isShared(flag))
    .sort((a, b) => flagRank(a) - flagRank(b))
    .map(({ name }) => name)
}

export function flagRowsByHeader(flags: readonly Flag[]): Record<string, Row[]> {
  const sections: Record<string, Row[]> = { FLAGS: [] }
  for (const flag of flags.toSorted((a, b) => flagRank(a) - flagRank(b))) {
    const isLarge = flags.filter(({ helpGroup }) => helpGroup === flag.helpGroup).length >= MIN_GROUP_SIZE
    const header = flag.helpGroup !== undefined && isLarge ? `${flag.helpGroup} FLAGS` : 'FLAGS'
    const label = (flag.char ? `-${flag.char}, ` : '') + flagUsage(flag)
    sections[header] = [...(sections[header] ?? []), [label, withDefaultAndChoices(flag.summary, flag)]]
  }
  return sections
}

/** The flags of the command itself come first, then those of every change, then the rare ones. */
function flagRank({ name, helpGroup }: Flag): number {
  if (RARE_FLAGS.includes(name)) return 2
  return helpGroup === 'CHANGE' ? 1 : 0
}

export function flagUsage(flag: Flag): string {
  if (flag.type === 'boolean') return `--${flag.allowNo ? '[no-]' : ''}${flag.name}`
  return `--${flag.name} ${flag.helpValue ?? '<value>'}${flag.multiple ? '...' : ''}`
}

/** Adds the default of a flag or argument to its help, and the allowed values unless the text names them all. */
export function withDefaultAndChoices(text: string = '', input: object): string {
  const { options, default: defaultValue = '' } = input as { options?: readonly string[]; default?: unknown }
  const words = text.split(/[^\w-]+/)
  const choices = options?.some((option) => !words.includes(option)) ? ` Values: ${options.join(', ')}.` : ''
  if (defaultValue === '') return text + choices
  // The default goes before the final period, if there is one.
  return text.replace(/\.?$/, (period) => ` (default: ${defaultValue})${period}`) + choices
}
