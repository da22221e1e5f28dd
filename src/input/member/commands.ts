/* Operations print commands with the paths that they read. For a member's copy, these become --member. Pure. */
import type { Layout } from '../../datadir/resolve/layout.ts'
import { quoted, shellWords } from '../../support/shell-words.ts'

export interface CopiedMember {
  readonly id: number
  readonly layout: Layout
}

/** A shell word, without the punctuation of the sentence around it. */
const WORD = String.raw`(?:'[^'\n]*'|\\'|[\w@%+=/-]|[.,:]+(?=[\w/]))+`
/** A flag up to the start of its value. It captures the name. --list and --sudo take no value. */
const FLAG_BEFORE_VALUE = '(?!--(?:list|sudo) )(--[a-z-]+)(?:=| (?!-))'
/** The start of a switch, a path, or the id of an undo bundle. Any other word belongs to the sentence. */
const BARE_ARGUMENT_START = String.raw`(?=[-/'\d])`
const ARGUMENT = new RegExp(` (?:${FLAG_BEFORE_VALUE}|${BARE_ARGUMENT_START})(${WORD})`, 'g')
/** The commands that accept --member. */
const COMMAND_NAMES =
  'data [a-z-]+|epoch [a-z]+|log (?:verify|dump|stat|diff)|snapshot (?:verify|show|du)|config lint|znode export'
const COMMAND = new RegExp(`zkops (${COMMAND_NAMES})((?:${ARGUMENT.source})+)`, 'g')

/** The flags that `--member` and the flags of its ensemble replace. */
const REPLACED_FLAG = /^ --(ensemble|inventory|connect|sudo|check-files)\b/

interface Argument {
  /** As printed, with its leading space. */
  readonly text: string
  readonly flag: string | undefined
  readonly value: string
}

/** What a path in a member's copy means to a command. `other` cannot be expressed with --member. */
type PathRole = 'input' | 'log-dir' | 'snapshot' | 'other'

/** `target` is the flags that select the ensemble. A command for any other path of a member is left as it is. */
export function withMemberCommands(text: string, members: readonly CopiedMember[], target: string): string {
  return text.replace(COMMAND, (command, name: string, line: string) => {
    return memberCommand(name, parseArguments(line), members, target) ?? command
  })
}

/** Undefined if the command reads no member's copy, or a path that --member cannot select. */
function memberCommand(
  name: string,
  args: readonly Argument[],
  members: readonly CopiedMember[],
  target: string,
): string | undefined {
  const ids = new Set<number>()
  for (const argument of args) {
    const member = ownerOf(argument, members)
    if (member === undefined) continue

    const role = roleOf(argument, member.layout, name)
    const isRepeated = argument.flag === undefined && ids.has(member.id)
    // --member cannot select a single file.
    if (role === 'snapshot') return `zkops data ls${target} --member ${member.id} --verify`
    if (role === 'other' || isRepeated) return undefined
    if (role === 'input') ids.add(member.id)
  }
  if (ids.size === 0) return undefined

  const flags = args
    .filter((argument) => isFlag(argument) && ownerOf(argument, members) === undefined)
    .map((argument) => argument.text)
    .filter((flag) => !REPLACED_FLAG.test(flag))
  return `zkops ${name}${keptOperands(name, args, members)}${target} --member ${[...ids].join(',')}${flags.join('')}`
}

function parseArguments(line: string): readonly Argument[] {
  return [...line.matchAll(ARGUMENT)].map(([text, flag, word]) => ({ text, flag, value: shellWords(word!).words[0]! }))
}

const isFlag = ({ text }: Argument): boolean => text.startsWith(' -')

function ownerOf({ value }: Argument, members: readonly CopiedMember[]): CopiedMember | undefined {
  return members.find(({ layout }) => value.startsWith(`${layout.root}/`))
}

function roleOf({ flag, value: path }: Argument, layout: Layout, name: string): PathRole {
  if (flag === '--log-dir') return [layout.dataLogDir.value, layout.logs].includes(path) ? 'log-dir' : 'other'
  if (name === 'snapshot verify' && path.startsWith(`${layout.snapshots}/`)) return 'snapshot'
  const selectsInput = flag === undefined || flag === '--config' || flag === '--from'
  return selectsInput && inputsOf(layout, name).includes(path) ? 'input' : 'other'
}

/** The positional arguments outside the copies. The id of an undo bundle becomes its path in the member's dataDir. */
function keptOperands(name: string, args: readonly Argument[], members: readonly CopiedMember[]): string {
  const seenIds = new Set<number>()
  let operands = ''
  for (const argument of args) {
    const member = ownerOf(argument, members)
    if (member === undefined && !isFlag(argument)) operands += argument.text
    if (member === undefined || argument.flag === '--log-dir' || seenIds.has(member.id)) continue

    seenIds.add(member.id)
    if (name === 'data undo' && operands !== '') {
      operands = ` ${quoted(`${member.layout.dataDir.value}/zkops-undo/${operands.trim()}`)}`
    }
  }
  return operands
}

function inputsOf({ dataDir, dataLogDir, snapshots, logs, config }: Layout, name: string): readonly (string | null)[] {
  return [dataDir.value, snapshots, config.value, ...(name.startsWith('log ') ? [dataLogDir.value, logs] : [])]
}
