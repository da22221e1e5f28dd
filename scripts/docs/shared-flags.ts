import { isShared } from '../../src/cli/flag-help.ts'
import type { CommandDoc, FlagDoc } from './manifest.ts'
import { flagTable } from './reference.ts'

/** A help group's shared flags in Markdown, from the command that has the most of them. */
export function sharedFlagsText(group: string, commands: readonly CommandDoc[]): string {
  const isMember = (flag: FlagDoc): boolean => flag.helpGroup === group.toUpperCase() && isShared(flag)
  const lists = commands.map(({ flags }) => flags.filter(isMember))
  return flagTable(lists.reduce((longest, list) => (list.length > longest.length ? list : longest)))
}
