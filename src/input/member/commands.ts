/* Operations print commands with the paths that they read. For a member's copy, these become --member. Pure. */

import type { Layout } from '../../datadir/resolve/layout.ts'
import { quoted } from '../../support/shell-words.ts'
import { type Argument, isFlag, replaceCommands } from './printed-commands.ts'

export interface CopiedMember {
  readonly id: number
  readonly layout: Layout
}

/** The flags that `--member` and the flags of its ensemble replace. */
const REPLACED_FLAG = /^ --(ensemble|inventory|connect|sudo|check-files)\b/

/** What a path in a member's copy means to a command. `other` cannot be expressed with --member. */
type PathRole = 'input' | 'log-dir' | 'snapshot' | 'other'

/**
 * Rewrites each zkops command in `text` that reads a member's copy, so that it uses `ensembleFlags` and --member. A
 * command with a path that --member cannot select is left as it is.
 */
export function withMemberCommands(text: string, members: readonly CopiedMember[], ensembleFlags: string): string {
  return replaceCommands(text, (commandName, args) => rewriteCommand(commandName, args, members, ensembleFlags))
}

/** Undefined if the command reads no member's copy, or a path that --member cannot select. */
function rewriteCommand(
  commandName: string,
  args: readonly Argument[],
  members: readonly CopiedMember[],
  ensembleFlags: string,
): string | undefined {
  const ids = new Set<number>()
  for (const argument of args) {
    const member = findOwningMember(argument, members)
    if (member === undefined) continue

    const role = classifyPath(argument, member.layout, commandName)
    const isRepeated = argument.flag === undefined && ids.has(member.id)
    // --member cannot select a single snapshot, so the command that verifies all of the member's files is suggested.
    if (role === 'snapshot') return `zkops data ls${ensembleFlags} --member ${member.id} --verify`
    if (role === 'other' || isRepeated) return undefined
    if (role === 'input') ids.add(member.id)
  }
  if (ids.size === 0) return undefined

  const operands = keptOperands(commandName, args, members)
  const memberFlags = `${ensembleFlags} --member ${[...ids].join(',')}`
  return `zkops ${commandName}${operands}${memberFlags}${keptFlags(args, members)}`
}

function keptFlags(args: readonly Argument[], members: readonly CopiedMember[]): string {
  return args
    .filter((argument) => isFlag(argument) && findOwningMember(argument, members) === undefined)
    .map((argument) => argument.text)
    .filter((flag) => !REPLACED_FLAG.test(flag))
    .join('')
}

function findOwningMember({ value }: Argument, members: readonly CopiedMember[]): CopiedMember | undefined {
  return members.find(({ layout }) => value.startsWith(`${layout.root}/`))
}

function classifyPath({ flag, value: path }: Argument, layout: Layout, commandName: string): PathRole {
  if (flag === '--log-dir') return [layout.dataLogDir.value, layout.logs].includes(path) ? 'log-dir' : 'other'
  if (commandName === 'snapshot verify' && path.startsWith(`${layout.snapshots}/`)) return 'snapshot'
  const selectsInput = flag === undefined || flag === '--config' || flag === '--from'
  return selectsInput && inputPathsOf(layout, commandName).includes(path) ? 'input' : 'other'
}

/** The positional arguments outside the copies. The id of an undo bundle becomes its path in the member's dataDir. */
function keptOperands(commandName: string, args: readonly Argument[], members: readonly CopiedMember[]): string {
  const seenIds = new Set<number>()
  let operands = ''
  for (const argument of args) {
    const member = findOwningMember(argument, members)
    if (member === undefined) {
      if (!isFlag(argument)) operands += argument.text
      continue
    }
    if (argument.flag === '--log-dir' || seenIds.has(member.id)) continue

    seenIds.add(member.id)
    // In `data undo`, the operand that precedes the member's directory is the id of the bundle.
    if (commandName === 'data undo' && operands !== '') {
      operands = ` ${quoted(`${member.layout.dataDir.value}/zkops-undo/${operands.trim()}`)}`
    }
  }
  return operands
}

/** The paths that select the member as a whole. Its log directories do so only for the log commands. */
function inputPathsOf(
  { dataDir, dataLogDir, snapshots, logs, config }: Layout,
  commandName: string,
): readonly (string | null)[] {
  const paths = [dataDir.value, snapshots, config.value]
  return commandName.startsWith('log ') ? [...paths, dataLogDir.value, logs] : paths
}
