/*
 * Finds the pod or container that an `exec` enters, and builds other commands for it. They keep the wrapper (ssh, sudo,
 * env) and every option that selects the cluster, namespace or engine, so they reach what `exec` reaches.
 */
import { quoted } from '../../support/shell-words.ts'
import { type Executor, type MemberCommand, throughExec } from '../remote/command.ts'
import { findLiteralSecret } from '../remote/written-secret.ts'

export interface Container {
  readonly platform: 'kubernetes' | 'docker' | 'compose'
  /** The program that runs `exec`, such as `oc` or `podman`. */
  readonly tool: string
  /** The pod, container or Compose service. A workload keeps its kind, as in `deploy/zk1`. */
  readonly name: string
  /** The options of `exec`, by their long names. */
  readonly options: Readonly<Partial<Record<'container' | 'namespace' | 'context' | 'user', string>>>
  /** Replaces the verb `exec` and its arguments. */
  command(...args: readonly string[]): MemberCommand
  /** The same, but runs the container engine in place of Compose. */
  engineCommand(...args: readonly string[]): MemberCommand
  /** Runs a shell command with standard input: through `exec`, or through the engine with `args` in place of `exec NAME`. */
  enter(shell: string, args?: readonly string[]): Omit<MemberCommand, 'text'>
}

/** Stands for the shell command while `exec` is parsed. */
const SLOT = '\0'
const TOOL = /(?:^|[/.])(kubectl|oc|(?:docker|podman|nerdctl)(?:-compose)?)$/
/** The words of a script, with their quotes. */
const RAW_WORD = /(?:'[^']*'|"[^"]*"|\\.|\S)+/g
const DOCKER_FLAG_WITH_VALUE = /^(?:-[itdT]*[uew]|--(?:user|env|env-file|workdir|detach-keys|index))$/
const ENGINE_OPTION = /^(?:-[Hc]|--(?:host|context|tls))/
const KUBECTL_EXEC_OPTIONS = ['container', 'pod-running-timeout', 'shell', 'timeout']
const KUBECTL_EXEC_SWITCH = /^(?:-[itqT]+|--(?:stdin|tty|no-tty|quiet)(?:=\w+)?)$/
const KUBECTL_SWITCH = /^--(?:insecure-skip-tls-verify|match-server-version|disable-compression|warnings-as-errors|)$/
const LONG_NAMES: Readonly<Record<string, string>> = { '-c': '--container', '-n': '--namespace' }

/** Undefined if `exec` is not kubectl, oc, docker, podman, nerdctl or Compose. Throws `usage` for an invalid `exec`. */
export function containerOf(executor: Executor): Container | undefined {
  if (executor.exec === null) return undefined
  const { program, args } = throughExec(SLOT, executor.exec, executor)
  const words = [program, ...args]
  const inScript = (script: string, at: number): Container | undefined =>
    parse(script.match(RAW_WORD) ?? [], (inner) => [...words.slice(0, at), inner.join(' ')], words.slice(at + 1))
  return parse(words, (same) => same) ?? words.map(inScript).find((one) => one !== undefined)
}

/** `scriptArgs` is given if `words` are those of a script, and has the arguments after that script. */
function parse(
  words: readonly string[],
  build: (words: readonly string[]) => readonly string[],
  scriptArgs?: readonly string[],
): Container | undefined {
  // A container from which exec goes on to another container or host is a wrapper, and says nothing about the member.
  const verb = words.findLastIndex((word) => word === 'exec' || word === 'rsh')
  if (words.slice(verb + 1).some((word) => /(?:^|[\s/])ssh(?:\s|$)/.test(word))) return undefined
  // A host or user can be named like a program, but only the program has nothing but options before the verb.
  const at = words.findIndex((word, i) => i < verb && isTool(word) && areOptions(words.slice(i + 1, verb)))
  const tool = TOOL.exec(words[at] ?? '')?.[1]
  if (tool === undefined) return undefined
  const wrapper = words.slice(0, at + 1)
  const before = words.slice(at + 1, verb)
  const after = words.slice(verb + 1)
  const isSplitAgain = scriptArgs !== undefined || after.includes(quoted(SLOT))
  const protect = (args: readonly string[]): readonly string[] => (isSplitAgain ? args.map(quoted) : args)
  const hasInput = words[verb] === 'rsh' || after.some((word) => /^(?:-[tq]*i|--stdin|--interactive)/.test(word))
  const withInput = hasInput ? words : words.toSpliced(verb + 1, 0, '-i')
  const fill = (inner: readonly string[], shell: string): Omit<MemberCommand, 'text'> => {
    const [program, ...args] = [...build(inner), ...(scriptArgs ?? [])].map((word) =>
      word === SLOT ? shell : word.split(quoted(SLOT)).join(quoted(shell)),
    )
    return { program: program!, args }
  }
  const commandOf =
    (head: readonly string[], tail: readonly string[] = []): Container['command'] =>
    (...args) => {
      const all = build([...head, ...protect(args), ...tail])
      const text = all.map(quoted).join(' ')
      const shown = findLiteralSecret(text) === undefined ? text : [tool, ...args].map(quoted).join(' ')
      return { program: all[0]!, args: all.slice(1), text: shown }
    }
  if (tool === 'kubectl' || tool === 'oc') {
    const global = kubectlArguments(before, false)
    const own = kubectlArguments(after, true)
    const command = commandOf([...wrapper, ...global.kept], own.kept)
    const name = own.operand?.replace(/^(?:po|pods?)\//, '')
    const options = { ...global.options, ...own.options }
    const enter: Container['enter'] = (shell) => fill(withInput, shell)
    return name ? { platform: 'kubernetes', tool, name, options, command, engineCommand: command, enter } : undefined
  }
  const nameAt = after.findIndex((word, i) => !word.startsWith('-') && !DOCKER_FLAG_WITH_VALUE.test(after[i - 1] ?? ''))
  const name = after[nameAt]
  if (!name || name === SLOT) return undefined
  const group = before.at(-1) === 'container' ? -1 : before.length
  const command = commandOf([...wrapper, ...before.slice(0, group)])
  const isStandalone = tool.endsWith('-compose')
  const engine = isStandalone
    ? [...wrapper.slice(0, -1), tool.replace('-compose', ''), ...before.filter(selectsEngine)]
    : [...wrapper, ...before.slice(0, before.includes('compose') ? before.indexOf('compose') : group)]
  const platform = isStandalone || before.includes('compose') ? 'compose' : 'docker'
  const user = /(?:^| )(?:-[itdT]*u|--user)[ =]?['"]?([^\s'"]+)/.exec(after.slice(0, nameAt).join(' '))?.[1]
  // Compose forwards standard input by default, and its first version has no -i.
  const own = platform === 'compose' ? words : withInput
  const enter: Container['enter'] = (shell, args) =>
    fill(args === undefined ? own : [...engine, ...protect(args), ...after.slice(nameAt + 1)], shell)
  return { platform, tool, name, options: user ? { user } : {}, command, engineCommand: commandOf(engine), enter }
}

const isTool = (word: string): boolean => TOOL.test(word) && !/\s/.test(word)

const selectsEngine = (word: string, i: number, words: readonly string[]): boolean =>
  ENGINE_OPTION.test(word.startsWith('-') ? word : (words[i - 1] ?? ''))

const areOptions = (words: readonly string[]): boolean =>
  words.every((word, i) => /^(?:-|compose$|container$)/.test(word) || /^--?\w/.test(words[i - 1] ?? ''))

type KubectlArguments = Pick<Container, 'options'> & { readonly kept: string[]; readonly operand: string | undefined }

/** Keeps the options that every verb accepts. After the verb, they end where the container's command begins. */
function kubectlArguments(words: readonly string[], isAfterVerb: boolean): KubectlArguments {
  const kept: string[] = []
  const options: Record<string, string> = {}
  let operand: string | undefined
  for (let i = 0; i < words.length; i++) {
    if (KUBECTL_EXEC_SWITCH.test(words[i]!)) continue
    const word = words[i]!.replace(/^-[itq]+(?=[a-z])/, '-')
    if (isAfterVerb && (word === '--' || (operand !== undefined && !word.startsWith('-')))) break
    const [, flag, attached] = /^(--[^=]*|-.)=?(.+)?/.exec(word) ?? []
    if (flag === undefined) {
      operand = word.replace(SLOT, '')
      continue
    }
    const separate = attached === undefined && !KUBECTL_SWITCH.test(flag) ? [words[++i] ?? ''] : []
    const name = (LONG_NAMES[flag] ?? flag).slice(2)
    if (name === 'container' || name === 'namespace' || name === 'context') options[name] = attached ?? separate[0]!
    if (!KUBECTL_EXEC_OPTIONS.includes(name)) kept.push(word, ...separate)
  }
  return { kept, options, operand }
}

export interface ContainerLog {
  /** The command, in the form that is reported as the source of the log. */
  readonly source: string
  readonly name: string
  readonly command: MemberCommand
}

const MAX_LINES = 200_000

/** The command that prints the output of a pod or container, even while it does not run. */
export function logsCommand({ platform, name, options, command }: Container, ...flags: string[]): MemberCommand {
  if (platform !== 'kubernetes') return command('logs', ...flags, name)
  return command('logs', name, ...(options.container === undefined ? [] : ['-c', options.container]), ...flags)
}

/** Without `sinceSeconds`, the commands print the latest output of any age. */
export function containerLogs(container: Container, sinceSeconds: number | undefined): readonly ContainerLog[] {
  const { platform, tool } = container
  // Compose 1 has no --since, and exits with 0 after a usage error. The log is trimmed to the period later anyway.
  const since = sinceSeconds && tool !== 'docker-compose' ? [`--since=${sinceSeconds}s`] : []
  const flags = ['--timestamps', `--tail=${MAX_LINES}`, ...since]
  if (platform === 'kubernetes') {
    return [['--previous'], []].map((more) => ({
      source: ['kubectl logs', ...more].join(' '),
      name: more.length > 0 ? 'container.previous.log' : 'container.log',
      command: { ...logsCommand(container, ...flags, ...more), text: 'kubectl logs' },
    }))
  }
  const source = `${tool} logs`
  // Docker forwards the container's standard error to its own.
  const command = { ...logsCommand(container, ...flags), text: source, mergesOutput: true }
  return [{ source, name: 'container.log', command }]
}
