/*
 * Finds the call of sudo in a command, and rebuilds the command with other words in its place. Pure.
 *
 * sudo is found if it is the program, or that of the single command that ssh or `sh -c` runs, at any depth. A command
 * with other shell syntax, or with an option of sudo that is not listed here, runs only as written.
 */
import { basename } from 'node:path'
import { call } from '../../../support/shell-words.ts'
import { type Invocation, splitWords } from '../command.ts'
import { parseSsh } from '../ssh-command.ts'

type Words = readonly string[]

interface Place {
  /** For messages. */
  readonly host: string
  /** The words that lead to sudo. */
  readonly way: Words
  /** sudo and its arguments. */
  readonly words: Words
  build(replacement: Words): Words
}

export interface SudoCall {
  readonly host: string
  readonly isRemote: boolean
  /** Equal for the calls that need the same password: one login on one host, and one target user. */
  readonly login: string
  /** The program, and the options that select the target user. */
  readonly sudo: Words
  /** The command with these options of sudo, in place of -n. */
  withOptions(...options: Words): Invocation
  /** Runs other words in the place of sudo and its command. */
  replacedBy(...words: Words): Invocation
}

const SHELL = /^(ba|da)?sh$/
/** Quoted text in which the shell substitutes nothing, and escaped characters. */
const LITERAL = /'[^']*'|"[^"$`\\]*"|\\[^\n]/g
/** Words that do not begin with an assignment. */
const PLAIN_WORDS = /^(?! *\w+=)[\w@%+=:,./ -]*$/
const MERGES_OUTPUT = ' 2>&1'

const NON_INTERACTIVE = /^(-n|--non-interactive)$/
const SWITCH = /^(-[EHil]|--(preserve-env(=.*)?|set-home|login|list))$/
const TARGET = /^(-[ug]|--(user|group))$/
const TARGET_WITH_VALUE = /^(-[ug].|--(user|group)=)/
/** A switch that shares its word with further options, as in -nu. */
const COMBINED = /^(-[EHiln])(.+)$/

export function findSudo({ program, args }: Invocation): SudoCall | undefined {
  const place = placeIn([program, ...args])
  const parts = place && splitOptions(place.words.slice(1))
  if (place === undefined || parts === undefined) return undefined

  const sudo = [place.words[0]!, ...parts.target]
  const replacedBy = (...words: Words): Invocation => {
    const [newProgram, ...newArgs] = place.build(words)
    return { program: newProgram!, args: newArgs }
  }
  return {
    host: place.host,
    isRemote: place.way.length > 0,
    login: call(...place.way, ...sudo),
    sudo,
    withOptions: (...options) => replacedBy(...sudo, ...options, ...parts.switches, ...parts.command),
    replacedBy,
  }
}

function placeIn(words: Words): Place | undefined {
  const program = basename(words[0] ?? '')
  if (program === 'sudo') return { host: 'this host', way: [], words, build: (replacement) => replacement }
  const isShellCommand = SHELL.test(program) && words[1] === '-c' && words.length === 3
  if (isShellCommand) return placeInLine(words.slice(0, 2), words[2]!)
  return placeBehindSsh(words)
}

/** Any words may precede ssh, as in `tsh ssh` or `sshpass -e ssh`. */
function placeBehindSsh(words: Words): Place | undefined {
  const sshAt = words.findIndex((word) => basename(word) === 'ssh')
  const ssh = sshAt === -1 ? undefined : parseSsh({ program: words[sshAt]!, args: words.slice(sshAt + 1) })
  if (ssh === undefined) return undefined
  const login = words.slice(0, -ssh.remote.length)
  const place = placeInLine(login, ssh.remote.join(' '))
  if (place === undefined) return undefined
  const isLastHop = place.way.length === login.length
  return isLastHop ? { ...place, host: ssh.destination } : place
}

/** `head` are the words that pass `line` to a shell. A plain shell is the same login, so it is no part of the way. */
function placeInLine(head: Words, line: string): Place | undefined {
  const redirection = line.endsWith(MERGES_OUTPUT) ? MERGES_OUTPUT : ''
  const command = line.slice(0, line.length - redirection.length)
  const isSingleCommand = command.includes('sudo') && PLAIN_WORDS.test(command.replace(LITERAL, ''))
  const place = isSingleCommand ? placeIn(splitWords(command)) : undefined
  if (place === undefined) return undefined
  return {
    ...place,
    way: SHELL.test(basename(head[0]!)) ? place.way : [...head, ...place.way],
    build: (replacement) => [...head, call(...place.build(replacement)) + redirection],
  }
}

/** Undefined if an option is unknown. */
function splitOptions(args: Words): Record<'target' | 'switches' | 'command', Words> | undefined {
  const command = [...args]
  const target: string[] = []
  const switches: string[] = []
  while (command[0]?.startsWith('-') && command[0] !== '--') {
    const option = command.shift()!
    const combined = COMBINED.exec(option)
    if (combined !== null) command.unshift(combined[1]!, `-${combined[2]}`)
    else if (TARGET.test(option)) target.push(option, ...command.splice(0, 1))
    else if (TARGET_WITH_VALUE.test(option)) target.push(option)
    else if (SWITCH.test(option)) switches.push(option)
    else if (!NON_INTERACTIVE.test(option)) return undefined
  }
  return { target, switches, command }
}
