import { isShared } from '../../src/cli/flag-help.ts'
import type { CommandDoc, FlagDoc } from './manifest.ts'
import { flagTable } from './reference.ts'

/** A help group's shared flags in Markdown, followed by the commands that have only a part of the group. */
export function sharedFlagsText(group: string, commands: readonly CommandDoc[]): string {
  const isMember = (flag: FlagDoc): boolean => flag.helpGroup === group.toUpperCase() && isShared(flag)
  const having = commands.filter(({ flags }) => flags.some(isMember))
  const lists = having.map(({ flags }) => flags.filter(isMember))
  const all = lists.reduce((longest, list) => (list.length > longest.length ? list : longest))
  const lacking = new Map<string, string[]>()
  for (const { name } of all) {
    const without = having.filter(({ flags }) => !flags.some((flag) => flag.name === name))
    const names = without.map((command) => `\`${command.name}\``).join(', ')
    if (names !== '') lacking.set(names, [...(lacking.get(names) ?? []), `\`--${name}\``])
  }
  const notes = [...lacking].map(([names, flags]) => `- ${flags.join(', ')}: not accepted by ${names}.`)
  return [flagTable(all), notes.join('\n')].join('\n\n').trimEnd()
}
