/* Separates the options in a `kubectl exec` command line from the name of the pod. */

import type { Container } from './container.ts'

/** Stands for the shell command while `exec` is parsed. */
export const SLOT = '\0'

const EXEC_ONLY_OPTIONS = ['container', 'pod-running-timeout', 'shell', 'timeout']
const EXEC_ONLY_SWITCH = /^(?:-[itqT]+|--(?:stdin|tty|no-tty|quiet)(?:=\w+)?)$/
/** The options without a value. The empty alternative matches a bare `--`. */
const GLOBAL_SWITCH = /^--(?:insecure-skip-tls-verify|match-server-version|disable-compression|warnings-as-errors|)$/
const LONG_NAMES: Readonly<Record<string, string>> = { '-c': '--container', '-n': '--namespace' }

type KubectlArguments = Pick<Container, 'options'> & { readonly kept: string[]; readonly operand: string | undefined }

/**
 * Parses the words before or after the verb. `kept` has the options that every verb accepts, `options` the container,
 * namespace and context, and `operand` the word that is not an option. After the verb, the operand is the pod, and
 * parsing stops where the container's command begins.
 */
export function kubectlArguments(
  words: readonly string[],
  { isAfterVerb }: { readonly isAfterVerb: boolean },
): KubectlArguments {
  const remaining = [...words]
  const options: KubectlOption[] = []
  let operand: string | undefined
  while (remaining.length > 0) {
    const rawWord = remaining.shift()!
    if (EXEC_ONLY_SWITCH.test(rawWord)) continue
    // Switches can be bundled with an option, so `-itc` is reduced to `-c`.
    const word = rawWord.replace(/^-[itq]+(?=[a-z])/, '-')
    const startsCommand = word === '--' || (operand !== undefined && !word.startsWith('-'))
    if (isAfterVerb && startsCommand) break

    const option = takeOption(word, remaining)
    if (option === undefined) operand = word.replace(SLOT, '')
    else options.push(option)
  }

  const selectors = options.filter(({ name }) => ['container', 'namespace', 'context'].includes(name))
  return {
    kept: options.filter(({ name }) => !EXEC_ONLY_OPTIONS.includes(name)).flatMap((option) => option.words),
    options: Object.fromEntries(selectors.map(({ name, value }) => [name, value])),
    operand,
  }
}

interface KubectlOption {
  /** The long name, without its dashes. */
  readonly name: string
  readonly value: string | undefined
  readonly words: readonly string[]
}

/** Undefined if `word` is not an option. A value in a separate word is removed from `remaining`. */
function takeOption(word: string, remaining: string[]): KubectlOption | undefined {
  // Matches `--name`, `--name=value`, `-n`, `-nvalue` and `-n=value`.
  const [, flag, attachedValue] = /^(--[^=]*|-.)=?(.+)?/.exec(word) ?? []
  if (flag === undefined) return undefined
  const name = (LONG_NAMES[flag] ?? flag).slice(2)
  if (attachedValue !== undefined || GLOBAL_SWITCH.test(flag)) return { name, value: attachedValue, words: [word] }
  const value = remaining.shift() ?? ''
  return { name, value, words: [word, value] }
}
