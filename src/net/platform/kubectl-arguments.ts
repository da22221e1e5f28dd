/* Separates the options in a `kubectl exec` command line from the name of the pod. */

import type { Container } from './container.ts'

/** Stands for the shell command while `exec` is parsed. */
export const SLOT = '\0'

const KUBECTL_EXEC_OPTIONS = ['container', 'pod-running-timeout', 'shell', 'timeout']
const KUBECTL_EXEC_SWITCH = /^(?:-[itqT]+|--(?:stdin|tty|no-tty|quiet)(?:=\w+)?)$/
/** The options without a value. The empty alternative matches a bare `--`. */
const KUBECTL_SWITCH = /^--(?:insecure-skip-tls-verify|match-server-version|disable-compression|warnings-as-errors|)$/
const LONG_NAMES: Readonly<Record<string, string>> = { '-c': '--container', '-n': '--namespace' }

type KubectlArguments = Pick<Container, 'options'> & { readonly kept: string[]; readonly operand: string | undefined }

/** Keeps the options that every verb accepts. After the verb, they end where the container's command begins. */
export function kubectlArguments(
  words: readonly string[],
  { isAfterVerb }: { readonly isAfterVerb: boolean },
): KubectlArguments {
  const remaining = [...words]
  const options: KubectlOption[] = []
  let operand: string | undefined
  while (remaining.length > 0) {
    const next = remaining.shift()!
    if (KUBECTL_EXEC_SWITCH.test(next)) continue
    // Switches can be bundled with an option, as in `-itc NAME`.
    const word = next.replace(/^-[itq]+(?=[a-z])/, '-')
    const startsCommand = word === '--' || (operand !== undefined && !word.startsWith('-'))
    if (isAfterVerb && startsCommand) break

    const option = takeOption(word, remaining)
    if (option === undefined) operand = word.replace(SLOT, '')
    else options.push(option)
  }

  const selectors = options.filter(({ name }) => ['container', 'namespace', 'context'].includes(name))
  return {
    kept: options.filter(({ name }) => !KUBECTL_EXEC_OPTIONS.includes(name)).flatMap((option) => option.words),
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
  const [, flag, attached] = /^(--[^=]*|-.)=?(.+)?/.exec(word) ?? []
  if (flag === undefined) return undefined
  const name = (LONG_NAMES[flag] ?? flag).slice(2)
  if (attached !== undefined || KUBECTL_SWITCH.test(flag)) return { name, value: attached, words: [word] }
  const value = remaining.shift() ?? ''
  return { name, value, words: [word, value] }
}
