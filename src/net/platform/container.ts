/*
 * Finds the pod or container that an `exec` enters, and builds other commands for it. They keep the wrapper (ssh, sudo,
 * env) and every option that selects the cluster, namespace or engine, so they reach what `exec` reaches.
 */

import { quoted, shellWords } from '../../support/shell-words.ts'
import { type Executor, type MemberCommand, throughExec } from '../remote/command.ts'
import { findLiteralSecret } from '../remote/written-secret.ts'
import { kubectlArguments, SLOT } from './kubectl-arguments.ts'

export interface Container {
  readonly platform: 'kubernetes' | 'docker' | 'compose'
  /** The program that runs `exec`, such as `oc` or `podman`. */
  readonly tool: string
  /** The pod, container or Compose service. A workload keeps its kind, as in `deploy/zk1`. */
  readonly name: string
  /** The options of `exec`, by their long names. */
  readonly options: Readonly<Partial<Record<'container' | 'namespace' | 'context' | 'user', string>>>
  /** The options of the container engine itself, such as `-H URL`. */
  readonly engineOptions: readonly string[]
  /** Replaces the verb `exec` and its arguments. */
  command(...args: readonly string[]): MemberCommand
  /** The same, with standard error merged into the output before ssh can reorder the two. Not for Kubernetes. */
  mergedCommand?(...args: readonly string[]): MemberCommand
  /** Like `command`, but runs the container engine in place of Compose. */
  engineCommand(...args: readonly string[]): MemberCommand
  /** Runs a shell command with standard input: through `exec`, or through the engine with `args` in place of `exec NAME`. */
  enter(shell: string, args?: readonly string[]): Omit<MemberCommand, 'text'>
}

const TOOL = /(?:^|[/.])(kubectl|oc|(?:docker|podman|nerdctl)(?:-compose)?)$/
/** The words of a script, with their quotes. */
const RAW_WORD = /(?:'[^']*'|"[^"]*"|\\.|\S)+/g
const DOCKER_FLAG_WITH_VALUE = /^(?:-[itdT]*[uew]|--(?:user|env|env-file|workdir|detach-keys|index))$/
const USER_OPTION = /(?:^| )(?:-[itdT]*u|--user)[ =]?['"]?([^\s'"]+)/
const STDIN_OPTION = /^(?:-[tq]*i|--stdin|--interactive)/
const SSH_WORD = /(?:^|[\s/])ssh(?:\s|$)/
const ENGINE_OPTION = /^(?:-[Hc]|--(?:host|context|tls))/

/** The words in which a container tool is sought: those of `exec`, or those of a script among its arguments. */
interface CommandLine {
  readonly words: readonly string[]
  /** Returns the program and its arguments, with `replacement` in place of `words`. */
  build(replacement: readonly string[]): readonly string[]
  /** The arguments after the script. Undefined unless the words are those of a script. */
  readonly scriptArgs?: readonly string[]
}

/**
 * A command line that is split at its tool and at the verb `exec`. SLOT stands for the shell command to run.
 *
 *   sudo kubectl   -n prod   exec   zk-0 -- sh -c SLOT
 *   wrapper        before    verb   after
 */
interface ExecLine extends CommandLine {
  readonly tool: string
  /** The words up to and including the tool. */
  readonly wrapper: readonly string[]
  /** The words between the tool and the verb. */
  readonly before: readonly string[]
  readonly verb: string
  readonly after: readonly string[]
}

/** Undefined if `exec` is not kubectl, oc, docker, podman, nerdctl or Compose. Throws `usage` for an invalid `exec`. */
export function containerOf(executor: Executor): Container | undefined {
  if (executor.exec === null) return undefined
  const { program, args } = throughExec(SLOT, executor.exec, executor)
  const words = [program, ...args]
  // The tool may also be inside one argument, as in: ssh zk1 'docker exec zk …'
  const inScript = (script: string, index: number): Container | undefined =>
    containerIn({
      words: script.match(RAW_WORD) ?? [],
      build: (replacement) => [...words.slice(0, index), replacement.join(' ')],
      scriptArgs: words.slice(index + 1),
    })
  const directContainer = containerIn({ words, build: (replacement) => replacement })
  return directContainer ?? words.map(inScript).find((container) => container !== undefined)
}

/** Whether `exec` enters a container of Docker, Podman or Compose. Throws `usage` for an invalid `exec`. */
export function isOnEngine(executor: Executor): boolean {
  const platform = containerOf(executor)?.platform
  return platform === 'docker' || platform === 'compose'
}

function containerIn(commandLine: CommandLine): Container | undefined {
  const line = splitAtVerb(commandLine)
  if (line === undefined) return undefined
  return line.tool === 'kubectl' || line.tool === 'oc' ? kubernetesContainer(line) : engineContainer(line)
}

function splitAtVerb(line: CommandLine): ExecLine | undefined {
  const { words } = line
  const verbAt = words.findLastIndex((word) => word === 'exec' || word === 'rsh')
  const after = words.slice(verbAt + 1)
  // A container from which exec goes on to another container or host is a wrapper, and says nothing about the member.
  if (after.some((word) => SSH_WORD.test(word))) return undefined

  // A host or user can be named like a program, but only the program has nothing but options before the verb.
  const toolAt = words.findIndex((word, i) => i < verbAt && isTool(word) && areOptions(words.slice(i + 1, verbAt)))
  const tool = TOOL.exec(words[toolAt] ?? '')?.[1]
  if (tool === undefined) return undefined
  return {
    ...line,
    tool,
    wrapper: words.slice(0, toolAt + 1),
    before: words.slice(toolAt + 1, verbAt),
    verb: words[verbAt]!,
    after,
  }
}

function kubernetesContainer(line: ExecLine): Container | undefined {
  const { tool, wrapper, before, after } = line
  const globalArgs = kubectlArguments(before, { isAfterVerb: false })
  const execArgs = kubectlArguments(after, { isAfterVerb: true })
  const name = execArgs.operand?.replace(/^(?:po|pods?)\//, '')
  if (!name) return undefined

  const command = commandOf(line, [...wrapper, ...globalArgs.kept], execArgs.kept)
  const options = { ...globalArgs.options, ...execArgs.options }
  const enter: Container['enter'] = (shell) => withShellCommand(line, wordsWithInput(line), shell)
  return { platform: 'kubernetes', tool, name, options, engineOptions: [], command, engineCommand: command, enter }
}

function engineContainer(line: ExecLine): Container | undefined {
  const { words, tool, before, after } = line
  // The name is the first word that is neither an option nor its value: zk in "-u root zk sh -c".
  const nameAt = after.findIndex((word, i) => !word.startsWith('-') && !DOCKER_FLAG_WITH_VALUE.test(after[i - 1] ?? ''))
  const name = after[nameAt]
  if (!name || name === SLOT) return undefined

  const platform = tool.endsWith('-compose') || before.includes('compose') ? 'compose' : 'docker'
  const user = USER_OPTION.exec(after.slice(0, nameAt).join(' '))?.[1]
  const engine = engineWords(line)
  const engineOptions = engine.slice(line.wrapper.length)
  const enter: Container['enter'] = (shell, args) => {
    if (args !== undefined) {
      return withShellCommand(line, [...engine, ...quotedIfSplit(line, args), ...after.slice(nameAt + 1)], shell)
    }
    // Compose forwards standard input by default, and its first version has no -i.
    return withShellCommand(line, platform === 'compose' ? words : wordsWithInput(line), shell)
  }
  return {
    platform,
    tool,
    name,
    options: user ? { user } : {},
    engineOptions: line.scriptArgs === undefined ? engineOptions : shellWords(engineOptions.join(' ')).words,
    command: commandOf(line, toolWords(line)),
    mergedCommand: commandOf(line, toolWords(line), isSplitAgain(line) ? ['2>&1'] : []),
    engineCommand: commandOf(line, engine),
    enter,
  }
}

/** The words before the verb, without the `container` of `docker container exec`. */
function toolWords({ wrapper, before }: ExecLine): readonly string[] {
  const options = before.at(-1) === 'container' ? before.slice(0, -1) : before
  return [...wrapper, ...options]
}

/** The words that run the container engine itself, also if the line runs Compose. */
function engineWords(line: ExecLine): readonly string[] {
  const { tool, wrapper, before } = line
  if (tool.endsWith('-compose')) {
    return [...wrapper.slice(0, -1), tool.replace('-compose', ''), ...before.filter(selectsEngine)]
  }
  if (before.includes('compose')) return [...wrapper, ...before.slice(0, before.indexOf('compose'))]
  return toolWords(line)
}

function wordsWithInput({ words, wrapper, before, verb, after }: ExecLine): readonly string[] {
  const hasInput = verb === 'rsh' || after.some((word) => STDIN_OPTION.test(word))
  return hasInput ? words : [...wrapper, ...before, verb, '-i', ...after]
}

/** Whether a second shell splits the line, as with ssh. */
const isSplitAgain = ({ scriptArgs, after }: ExecLine): boolean =>
  scriptArgs !== undefined || after.includes(quoted(SLOT))

function quotedIfSplit(line: ExecLine, args: readonly string[]): readonly string[] {
  return isSplitAgain(line) ? args.map(quoted) : args
}

/** Builds the invocation of `words`, with `shell` in place of the slot. */
function withShellCommand(
  { build, scriptArgs = [] }: ExecLine,
  words: readonly string[],
  shell: string,
): Omit<MemberCommand, 'text'> {
  const [program, ...args] = [...build(words), ...scriptArgs].map((word) =>
    word === SLOT ? shell : word.split(quoted(SLOT)).join(quoted(shell)),
  )
  return { program: program!, args }
}

/** Returns a function that puts its arguments between `head` and `tail`. */
function commandOf(line: ExecLine, head: readonly string[], tail: readonly string[] = []): Container['command'] {
  return (...args) => {
    const words = line.build([...head, ...quotedIfSplit(line, args), ...tail])
    const text = words.map(quoted).join(' ')
    // The text is shown to the user, so the wrapper and the options are omitted if the line contains a secret.
    const safeText = findLiteralSecret(text) === undefined ? text : [line.tool, ...args].map(quoted).join(' ')
    return { program: words[0]!, args: words.slice(1), text: safeText }
  }
}

const isTool = (word: string): boolean => TOOL.test(word) && !/\s/.test(word)

/** Whether a word is an option that selects the engine, or the value of one. */
const selectsEngine = (word: string, i: number, words: readonly string[]): boolean =>
  ENGINE_OPTION.test(word.startsWith('-') ? word : (words[i - 1] ?? ''))

/** Whether each word is an option, the value of one, or the subcommand `compose` or `container`. */
const areOptions = (words: readonly string[]): boolean =>
  words.every((word, i) => /^(?:-|compose$|container$)/.test(word) || /^--?\w/.test(words[i - 1] ?? ''))
