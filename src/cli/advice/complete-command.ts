/*
 * The one place that gives a printed command its target, member, repository and sudo. Operations write a command with
 * only its own arguments. One that is about something else than the run's target names that itself, and keeps it. Pure.
 */

import { isHostAddress } from '../../support/host-address.ts'
import { quoted } from '../../support/shell-words.ts'
import { type Argument, commandText, flagArgument, type PrintedCommand, readArguments } from './find-commands.ts'
import { type Invocation, typedValue } from './invocation.ts'
import { withoutCopies } from './member-paths.ts'
import { isPodAddress } from './repeat.ts'
import { operandPlaceholder, withRequired } from './required.ts'
import { type CommandSyntax, syntaxOf } from './syntax.ts'

/** These commands read nothing of a deployment. */
const REFERENCE_COMMANDS = ['help', 'explain', 'schema', 'completion']
const SELECTING_FLAGS: readonly (string | undefined)[] = ['inventory', 'ensemble', 'connect', 'config', 'local']
const REPOSITORY_FLAGS = ['repo', 's3-endpoint', 'identity']
const FILE_FLAG = /^(admin-)?(password-file|client-config|jaas|tls-(ca|cert|key))$/
const LOOPBACK = /^(localhost|127\.[\d.]+|\[::1\])([:,/]|$)/
/** These commands work on the files of a member, and cannot do anything with a client port. */
const FILE_COMMAND = /^(data|epoch|log|snapshot):/
/** Without --member, these commands can be about several members. */
const SPANS_MEMBERS = /:(compare|diff|undo)$/
/** In these commands, an operand is what to apply or to read on the target, and never the target. */
const LIVE_COMMAND = /^(znode|roll|reconfig|ensemble):|^recover:verify$/
const OPERANDS_WITHIN_INPUT = ['znode', 'session']
const UNDO_BUNDLE_ID = /^\d[^/]*$/

/** A client port leads to no files, and a zoo.cfg only to those of its own host. */
const reachesFiles = ({ selection }: Invocation): boolean =>
  selection !== undefined && selection.source !== 'connect' && selection.source !== 'config'

/** A command on files whose target does not lead to them was given paths, or has failed before it chose any. */
export const readsPaths = (invocation: Invocation): boolean =>
  FILE_COMMAND.test(invocation.command) && !reachesFiles(invocation)

export const namesRepository = ({ argv }: Invocation): boolean => typedValue(argv, '--repo') !== undefined

/** `member` is the server that the advice is about. Undefined if the command cannot be made to work from here. */
export function completeCommand(printed: PrintedCommand, invocation: Invocation, member?: number): string | undefined {
  if (REFERENCE_COMMANDS.includes(printed.syntax.id) || hasFlag(printed.args, 'help')) return commandText(printed)
  const command = withoutCopies(printed, invocation.copies)
  if (command === undefined) return undefined
  if (command.isForOtherHost && !hasFlag(command.args, 'member')) return forOtherHost(command, invocation)

  const targeted = namesOwnTarget(command) ? command.args : withTarget(command, invocation, member)
  const kept = [
    ...repositoryArguments(command, invocation),
    ...holdArguments(command, invocation),
    ...sudoPasswordArguments(command, invocation),
  ]
  const args = withRequired({ ...command, args: inserted({ ...command, args: targeted }, kept) })
  return commandText({ name: command.name, args }, command.hasSudo ? 'zkops' : programFor(args, invocation))
}

/** Every host has root, but it need not have another user of this one, or zkops in the same directory. */
function forOtherHost(command: PrintedCommand, invocation: Invocation): string {
  const needsRoot = /^sudo (?!-u )/.test(invocation.program) && !command.hasSudo
  const args = withRequired({ ...command, args: withoutLocalArguments(command, invocation) })
  return commandText({ name: command.name, args }, needsRoot ? 'sudo zkops' : 'zkops')
}

/** Another host lacks the inventory, the files and the ssh keys of this one, so capitals replace what was taken from the run. */
function withoutLocalArguments({ args }: PrintedCommand, { selection }: Invocation): readonly Argument[] {
  const runArguments = readSelection(selection?.flags ?? '').map(({ text }) => text)
  const localArguments = args.filter((argument) => runArguments.includes(argument.text) && isLocal(argument))
  const firstSelecting = localArguments.find(({ flag }) => SELECTING_FLAGS.includes(flag))
  return args.flatMap((argument) => {
    if (!localArguments.includes(argument)) return [argument]
    if (argument === firstSelecting) return [flagArgument('connect', 'LEADER:PORT')]
    return FILE_FLAG.test(argument.flag!) ? [flagArgument(argument.flag!, 'FILE')] : []
  })
}

function isLocal({ flag, value }: Argument): boolean {
  if (flag === 'connect') return isHostAddress(value) || LOOPBACK.test(value)
  return flag === 'sudo' || SELECTING_FLAGS.includes(flag) || FILE_FLAG.test(flag!)
}

/** Root has other ssh keys than the user, so sudo is not carried over to an address that the run has not used. */
function programFor(args: readonly Argument[], { program, selection }: Invocation): string {
  const address = args.find(({ value }) => value.startsWith('ssh://'))?.value
  const isNewAddress = address !== undefined && !selection?.flags.includes(quoted(address))
  return isNewAddress ? 'zkops' : program
}

function namesOwnTarget({ syntax, args }: PrintedCommand): boolean {
  const { id } = syntax
  if (id === 'config:inventory:init' || args.some(({ flag }) => SELECTING_FLAGS.includes(flag))) return true
  // The --server of a joiner is the new member, and says nothing about the ensemble.
  if (id.startsWith('config:') && id !== 'config:joiner' && hasFlag(args, 'server')) return true
  if (id === 'znode:export' && hasFlag(args, 'from')) return true
  if (LIVE_COMMAND.test(id) || hasFlag(args, 'member')) return false

  const slots = Object.keys(syntax.args)
  const isPath = ({ value }: Argument, position: number): boolean =>
    !OPERANDS_WITHIN_INPUT.includes(slots[position] ?? '') && !(id === 'data:undo' && UNDO_BUNDLE_ID.test(value))
  return slots.length > 0 && args.filter(({ flag }) => flag === undefined).some(isPath)
}

function withTarget(command: PrintedCommand, invocation: Invocation, aboutMember?: number): readonly Argument[] {
  const { selection } = invocation
  const worksOnFiles = FILE_COMMAND.test(command.syntax.id)
  if (worksOnFiles && readsPaths(invocation)) return withPlaceholder(command)
  if (selection === undefined) return command.args
  if (!worksOnFiles) return inserted(command, targetArguments(selection.flags, command))
  // The command is one for the member's own host.
  if (!reachesFiles(invocation)) return command.args

  const member = memberOf(command, invocation, aboutMember)
  const flags = flagsThatReach(member, invocation)
  const isChoice = selection.servers.length > 1 && takesOneMember(command.syntax)
  const addsMember = (member !== undefined || isChoice) && !selectsMembers(command.args)
  const memberArguments = addsMember ? [flagArgument('member', `${member ?? 'ID'}`)] : []
  return inserted(command, [...targetArguments(flags, command), ...memberArguments])
}

/** Without --repo, a command on backups would work on the repository of the inventory instead of that of the run. */
function repositoryArguments({ syntax, args }: PrintedCommand, invocation: Invocation): readonly Argument[] {
  const namesOwnRepository = ['repo', 'ensemble', 'inventory'].some((name) => hasFlag(args, name))
  if (!syntax.id.startsWith('backup:') || namesOwnRepository || !namesRepository(invocation)) return []
  return REPOSITORY_FLAGS.flatMap((name) => {
    const value = typedValue(invocation.argv, `--${name}`)
    const isNeeded = value !== undefined && name in syntax.flags && !hasFlag(args, name)
    return isNeeded ? [flagArgument(name, value)] : []
  })
}

/** A pod that needed a hold for the run needs one for the next change to its files too. */
function holdArguments({ syntax, args }: PrintedCommand, { argv }: Invocation): readonly Argument[] {
  const takesHold = FILE_COMMAND.test(syntax.id) && 'hold' in syntax.flags
  return takesHold && argv.includes('--hold') && !hasFlag(args, 'hold') ? [flagArgument('hold')] : []
}

/** The next command reaches the same hosts, whose sudo asks again. */
function sudoPasswordArguments({ syntax, args }: PrintedCommand, { argv }: Invocation): readonly Argument[] {
  const name = 'sudo-password-file'
  const file = typedValue(argv, `--${name}`)
  return file !== undefined && name in syntax.flags && !hasFlag(args, name) ? [flagArgument(name, file)] : []
}

/** Without a path, the command would work on this host's server instead of the files that the run has read. */
function withPlaceholder({ syntax, args }: PrintedCommand): readonly Argument[] {
  const [firstSlot = ''] = Object.keys(syntax.args)
  const takesDirectory = takesOneMember(syntax) && !OPERANDS_WITHIN_INPUT.includes(firstSlot)
  const hasOperand = args.some(({ flag }) => flag === undefined)
  const lacksDirectory = takesDirectory && !hasOperand && !selectsMembers(args)
  return lacksDirectory ? [operandPlaceholder('DIR'), ...args] : args
}

const selectsMembers = (args: readonly Argument[]): boolean => hasFlag(args, 'member') || hasFlag(args, 'all')

const takesOneMember = ({ id, flags }: CommandSyntax): boolean => 'member' in flags && !SPANS_MEMBERS.test(id)

function memberOf({ syntax, args }: PrintedCommand, invocation: Invocation, aboutMember?: number): number | undefined {
  const named = args.find(({ flag }) => flag === 'member')
  if (named !== undefined) return /^\d+$/.test(named.value) ? Number(named.value) : undefined
  if (!takesOneMember(syntax)) return undefined
  const isListed = invocation.selection?.servers.some(({ id }) => id === aboutMember)
  return isListed ? aboutMember : invocation.member
}

function flagsThatReach(member: number | undefined, invocation: Invocation): string {
  const { flags, servers } = invocation.selection!
  const isOutOfReach = servers.some(({ id, exec }) => id === member && exec === null)
  return isOutOfReach && invocation.widerAddress !== undefined ? withAddress(flags, invocation.widerAddress) : flags
}

/** The login flags of a selection, with another address. */
function withAddress(flags: string, address: string): string {
  const logins = readSelection(flags).filter(({ flag }) => !SELECTING_FLAGS.includes(flag) && flag !== 'sudo')
  const sudo = isPodAddress(address) ? [] : [flagArgument('sudo')]
  return [flagArgument('connect', address), ...logins, ...sudo].map(({ text }) => text).join('')
}

/** The shell takes every flag that selects a target or a login. */
const readSelection = (flags: string): Argument[] => readArguments(flags, syntaxOf(['shell'])!)

/** The flags of the selection that the command takes and does not have yet. */
function targetArguments(flags: string, { syntax, args }: PrintedCommand): readonly Argument[] {
  const excludes = (flag: string | undefined, other: string | undefined): boolean =>
    flag === other || syntax.flags[flag ?? '']?.exclusive?.includes(other ?? '') === true

  return readSelection(flags).flatMap((argument) => {
    const { flag, value } = argument
    const takesConfigAsOperand = ['diagnose', 'config:lint'].includes(syntax.id)
    if (flag === 'config' && takesConfigAsOperand) return [{ text: ` ${quoted(value)}`, flag: undefined, value }]
    // The backup commands take only the address of a host, and reject a client port.
    if (flag === 'connect' && syntax.id.startsWith('backup:') && !isHostAddress(value)) return []
    const conflicts = args.some((own) => excludes(own.flag, flag) || excludes(flag, own.flag))
    return flag! in syntax.flags && !conflicts ? [argument] : []
  })
}

/** The target follows the command's own arguments, but stays in front of the member that it qualifies. */
function inserted({ syntax, args }: PrintedCommand, added: readonly Argument[]): readonly Argument[] {
  const memberAt = args.findIndex(({ flag }) => flag === 'member')
  const firstFlagAt = args.findIndex(({ flag }) => flag !== undefined)
  const separatorAt = args.findIndex(({ text }) => text === ' --')
  const positions = [memberAt, FILE_COMMAND.test(syntax.id) ? firstFlagAt : -1, separatorAt]
  return args.toSpliced(positions.find((position) => position >= 0) ?? args.length, 0, ...added)
}

const hasFlag = (args: readonly Argument[], name: string): boolean => args.some(({ flag }) => flag === name)
