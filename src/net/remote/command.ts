/*
 * Builds the commands that run on members from their templates in the inventory (docs/inventory.md):
 *
 *   command  a shell command with placeholders, run locally (`here`) or through `exec`
 *   exec     words that are split by shell rules but run without a shell, with the command as the last argument
 *            A word with {command} gets the command there instead, quoted if a second shell will split it, as with ssh.
 *
 * Each value becomes exactly one word: it is never split in `exec`, and it is quoted in a shell command. A value is
 * refused if it starts with a dash, which would make it an option, or if it could end the quotes that enclose it.
 */
import type { InventoryServer, ServerCommand } from '../../config/inventory/inventory.ts'
import { ZkopsError } from '../../support/errors.ts'
import { PLAIN_WORD, quoted } from '../../support/shell-words.ts'

/** The values of the placeholders. Null if the member has no such value. */
export interface CommandValues
  extends Pick<
    InventoryServer,
    'id' | 'host' | 'zone' | 'dataDir' | 'dataLogDir' | 'config' | 'pod' | 'ordinal' | 'execProblem'
  > {
  /** The target release of an upgrade. */
  readonly to?: string | null
}

/** Where a script runs: through `exec`, or on this machine if that is null. */
export type Executor = CommandValues & {
  readonly exec: string | null
  /** Scripts also reach the volumes of a Docker container that is stopped or restarting. */
  readonly reachesStopped?: boolean
}

export interface Invocation {
  readonly program: string
  readonly args: readonly string[]
}

export interface MemberCommand extends Invocation {
  /** Standard error goes to standard output. */
  readonly mergesOutput?: boolean
  /** The command as a user would type it. */
  readonly text: string
}

/** Throws `usage` if a placeholder has no value, or if its value is unsafe in that position. */
export function memberCommand(
  { command, where }: ServerCommand,
  exec: string | null,
  values: CommandValues,
): MemberCommand {
  return throughExec(expandCommand(command, values), where === 'here' ? null : exec, values)
}

/** Passes a finished shell command to `exec`, or to the local shell if that is null. */
export function throughExec(shellCommand: string, exec: string | null, values: CommandValues): MemberCommand {
  if (exec === null) return { program: 'sh', args: ['-c', shellCommand], text: shellCommand }
  if (values.execProblem !== undefined) {
    // The `exec` is unusable, so the command only prints the problem and fails. The message is encoded as octal
    // escapes, so that the shell interprets nothing in it.
    const octalEscapes = [...Buffer.from(values.execProblem)].map((byte) => `\\${byte.toString(8)}`).join('')
    return { program: 'sh', args: ['-c', `printf '${octalEscapes}' >&2; exit 1`], text: exec }
  }

  const template = withShell(splitWords(exec))
  const isPassedUnchanged = DIRECT_EXEC.test(template.join(' ')) && template.at(-1) === '{command}'
  const argument = isPassedUnchanged ? shellCommand : quoted(shellCommand)
  const words = template.map((word) =>
    word
      .split(COMMAND_PLACEHOLDER)
      .map((part) => part.replace(PLACEHOLDER, (_, name: keyof CommandValues) => placeholderValue(name, values)))
      .join(argument),
  )
  if (!COMMAND_PLACEHOLDER.test(exec)) words.push(shellCommand)
  return { program: words[0]!, args: words.slice(1), text: words.map(quoted).join(' ') }
}

/** A container's `exec` that ends with the container names no program, so the command needs a shell. */
function withShell(words: readonly string[]): readonly string[] {
  const [, tool, dashes] = WITHOUT_PROGRAM.exec(words.join(' ')) ?? []
  if (tool === undefined) return words
  const needsDashes = /kubectl|oc$/.test(tool) && dashes === undefined
  return needsDashes ? [...words, '--', 'sh', '-c'] : [...words, 'sh', '-c']
}

/** `TOOL … exec [OPTIONS] NAME [-n NAMESPACE] [--]` without ssh. Captures the tool and the final dashes. */
const WITHOUT_PROGRAM =
  /^(?!.*\bssh ).*?\b(kubectl|oc|docker|podman|nerdctl)\b.* exec(?: -[itT]+| -[ncu] \S+| --\S+=\S+)* [^\s-]\S*(?: -n \S+)?( --)?$/
/** Matches `{command}`, except after a dollar sign, where it is a shell variable. */
const COMMAND_PLACEHOLDER = /(?<!\$)\{command\}/
/**
 * Matches an `exec` that passes its last word to `sh -c` unchanged, so that the command must not be quoted. An `exec`
 * that runs ssh, or has `sh -c` inside another shell's script, does not match.
 */
const DIRECT_EXEC =
  /^(?!.*\bssh )(\S*\/)?((sudo|doas|env|docker|podman|nerdctl|kubectl|oc|nsenter|lxc|incus) .*)?\b(ba|da)?sh -c \S+$/
/** Matches a placeholder such as `{host}`. After a dollar sign, `{pod}` and `{ordinal}` are left as shell variables. */
const PLACEHOLDER = /\{(id|host|zone|dataDir|dataLogDir|config|to|(?<!\$\{)(?:pod|ordinal))\}/g

function expandCommand(command: string, values: CommandValues): string {
  return command.replace(PLACEHOLDER, (match, name: keyof CommandValues, at: number) => {
    const value = placeholderValue(name, values)
    if (PLAIN_WORD.test(value)) return value
    if (!hasOpenQuote(command.slice(0, at))) return quoted(value)
    throw new ZkopsError('usage', `cannot substitute ${value} for ${match} inside quotes in ${command}`, {
      hint: `Remove the quotes around ${match}. The value is quoted automatically.`,
    })
  })
}

function placeholderValue(name: keyof CommandValues, values: CommandValues): string {
  const value = values[name]
  if (value === null || value === undefined) {
    throw new ZkopsError('usage', `a command uses {${name}}, which is not set for server ${values.id}`, {
      hint: name === 'to' ? 'Use {to} only with zkops roll upgrade.' : `Set ${name} in the inventory.`,
    })
  }
  const text = String(value)
  if (!text.startsWith('-')) return text
  throw new ZkopsError(
    'usage',
    `invalid ${name} "${text}" of server ${values.id}: a leading dash would be read as an option`,
  )
}

/** An escaped character, or text in single or double quotes. */
const QUOTED = /\\(.)|'([^']*)'|"((?:\\.|[^"\\])*)"/gs

const hasOpenQuote = (text: string): boolean => /['"]/.test(text.replace(QUOTED, ''))

/** Splits a simple shell command into words. Only quotes and backslashes are interpreted. Throws `usage`. */
export function splitWords(text: string): readonly string[] {
  if (hasOpenQuote(text)) throw new ZkopsError('usage', 'exec has an unterminated quote')
  const words = text.match(new RegExp(`(?:${QUOTED.source}|\\S)+`, 'gs'))
  if (words === null) throw new ZkopsError('usage', 'exec does not specify a program')
  return words.map((word) =>
    word.replace(
      QUOTED,
      (_, escaped, singleQuoted, doubleQuoted) => escaped ?? singleQuoted ?? doubleQuoted.replace(/\\(.)/gs, '$1'),
    ),
  )
}
