/* Operations name the paths that they read. A member's copy is gone when the user runs a command, so it becomes --member. Pure. */

import type { MemberCopy } from '../../support/member-copies.ts'
import { quoted } from '../../support/shell-words.ts'
import { type Argument, flagArgument, type PrintedCommand } from './find-commands.ts'
import { syntaxOf } from './syntax.ts'

/** What a path in a member's copy means to a command. `other` cannot be expressed with --member. */
type PathRole = 'input' | 'log-dir' | 'snapshot' | 'other'

export function copyAt(path: string | undefined, copies: readonly MemberCopy[]): MemberCopy | undefined {
  return copies.find(({ root }) => path?.startsWith(`${root}/`))
}

/** Undefined if the command reads a path in a copy that --member cannot select. */
export function withoutCopies(command: PrintedCommand, copies: readonly MemberCopy[]): PrintedCommand | undefined {
  const paths = command.args.flatMap((argument) => {
    const copy = copyAt(argument.value, copies)
    return copy === undefined ? [] : [{ copy, argument, role: roleOf(argument, copy, command.name) }]
  })
  const [first] = paths
  if (first === undefined) return command
  // --member cannot select a single snapshot, so the command that verifies all of the member's files is suggested.
  if (first.role === 'snapshot') {
    const args = [flagArgument('member', `${first.copy.id}`), flagArgument('verify')]
    return { ...command, syntax: syntaxOf(['data', 'ls'])!, name: 'data ls', args }
  }

  const inputs = paths.filter(({ role }) => role === 'input')
  const ids = [...new Set(inputs.map(({ copy }) => copy.id))]
  const repeatsMember = inputs.filter(({ argument }) => argument.flag === undefined).length > ids.length
  const hasOtherPath = paths.some(({ role }) => role !== 'input' && role !== 'log-dir')
  if (ids.length === 0 || repeatsMember || hasOtherPath || !('member' in command.syntax.flags)) return undefined

  const keptArguments = command.args.filter((argument) => !paths.some((path) => path.argument === argument))
  const operands = keptArguments.filter(({ flag }) => flag === undefined)
  const args = [
    ...(command.name === 'data undo' ? operands.map((id) => bundlePath(id, first.copy)) : operands),
    flagArgument('member', ids.join(',')),
    ...keptArguments.filter(({ flag }) => flag !== undefined && flag !== 'check-files'),
  ]
  return { ...command, args }
}

function roleOf({ flag, value: path }: Argument, copy: MemberCopy, commandName: string): PathRole {
  if (flag === 'log-dir') return copy.logDirectories.includes(path) ? 'log-dir' : 'other'
  if (commandName === 'snapshot verify' && path.startsWith(`${copy.snapshots}/`)) return 'snapshot'
  const selectsInput = flag === undefined || flag === 'config' || flag === 'from'
  // The log directories select the member as a whole only for the log commands.
  const logDirectories = commandName.startsWith('log ') ? copy.logDirectories : []
  const isWholeMember = [copy.dataDir, copy.snapshots, copy.config, ...logDirectories].includes(path)
  return selectsInput && isWholeMember ? 'input' : 'other'
}

function bundlePath({ value: id }: Argument, { dataDir }: MemberCopy): Argument {
  const value = `${dataDir}/zkops-undo/${id}`
  return { text: ` ${quoted(value)}`, flag: undefined, value }
}
