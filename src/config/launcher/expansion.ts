/* Shell word expansion that records where each part of a value was written and whether it is known. */
import type { ParameterExpansionPart, ParsedScript, Word, WordPart } from 'unbash'

export interface SourceLine {
  readonly file: string
  readonly line: number
}

export interface Fragment extends SourceLine {
  /** For an opaque fragment, this is the expression that could not be evaluated. */
  readonly text: string
  /** `literal` text is certain, `conditional` text is known but may be absent, and `opaque` text is unknown. */
  readonly kind: 'literal' | 'conditional' | 'opaque'
}

export type ShellValue = readonly Fragment[]

export interface Scope {
  /** The line that is being evaluated. */
  readonly at: SourceLine
  /** Returns null for an unset variable, and undefined for one that may come from the environment. */
  get(name: string): ShellValue | null | undefined
  set(name: string, value: ShellValue): void
  /** Undefined if the content is unknown. */
  readFile(path: string): string | undefined
}

/** Returns the text of a value, or undefined if any part of it is uncertain. */
export function literalText(value: ShellValue): string | undefined {
  return value.every(({ kind }) => kind === 'literal') ? value.map(({ text }) => text).join('') : undefined
}

/** Marks a literal fragment as one that may be absent. */
export function conditional(fragment: Fragment): Fragment {
  return fragment.kind === 'literal' ? { ...fragment, kind: 'conditional' } : fragment
}

export function expand(word: Word, scope: Scope): ShellValue {
  // A word without `parts` is plain text.
  const value: ShellValue = word.parts?.flatMap((part) => expandPart(part, scope)) ?? [
    { ...scope.at, kind: 'literal', text: word.value },
  ]
  return value.filter(({ text }) => text !== '')
}

function expandPart(part: WordPart, scope: Scope): ShellValue {
  const opaqueValue: ShellValue = [{ ...scope.at, kind: 'opaque', text: part.text }]
  if ('value' in part) return [{ ...scope.at, kind: 'literal', text: part.value }]
  if (part.type === 'DoubleQuoted') return part.parts.flatMap((child) => expandPart(child, scope))
  if (part.type === 'ParameterExpansion') return expandParameter(part, scope) ?? opaqueValue
  if (part.type === 'CommandExpansion') return expandFileContent(part.script, scope) ?? opaqueValue
  if (part.type !== 'SimpleExpansion') return opaqueValue
  const value = scope.get(part.text.slice('$'.length))
  // An unset variable (null) expands to nothing. One that may come from the environment (undefined) is opaque.
  if (isUnset(value)) return []
  return value ?? opaqueValue
}

/** Evaluates `$(cat FILE)`, with which scripts read a password. Undefined for any other command. */
function expandFileContent(script: ParsedScript | undefined, scope: Scope): ShellValue | undefined {
  const [statement, ...otherStatements] = script?.commands ?? []
  const command = statement?.command
  if (command?.type !== 'Command' || command.name?.value !== 'cat' || otherStatements.length > 0) return undefined
  const [argument, ...otherArguments] = command.args
  if (argument?.type !== 'Word' || otherArguments.length > 0) return undefined
  const path = literalText(expand(argument, scope))
  const text = path?.startsWith('/') ? scope.readFile(path) : undefined
  return text === undefined ? undefined : [{ ...scope.at, kind: 'literal', text: text.replace(/\n+$/, '') }]
}

const isUnset = (value: ShellValue | null | undefined): value is null => value === null

/** Returns undefined if the expansion cannot be evaluated. */
function expandParameter(part: ParameterExpansionPart, scope: Scope): ShellValue | undefined {
  const { parameter, operation } = part
  if (part.prefix !== undefined || part.index !== undefined) return undefined
  const value = scope.get(parameter)
  if (operation === undefined) return isUnset(value) ? [] : value
  if (operation.type !== 'Default') return undefined
  // The operators depend on whether the variable has a value, which is undecidable if all its fragments are uncertain.
  const mayBeEmpty = value != null && value.length > 0 && value.every(({ kind }) => kind !== 'literal')
  if (mayBeEmpty) return undefined
  return applyDefault(parameter, value, operation, scope)
}

/** Evaluates `${name-word}` and the operators `=`, `+` and `?`. With a leading colon, an empty value counts as unset. */
function applyDefault(
  parameter: string,
  value: ShellValue | null | undefined,
  { operator, operand }: { readonly operator: string; readonly operand: Word },
  scope: Scope,
): ShellValue | undefined {
  // A variable that may come from the environment (undefined) is treated as unset, like null.
  const isSet = value != null && (value.length > 0 || !operator.startsWith(':'))
  if (operator.endsWith('+')) return isSet ? expand(operand, scope) : []
  if (isSet) return value
  if (operator.endsWith('?')) return undefined
  const fallback = expand(operand, scope)
  if (operator.endsWith('=')) scope.set(parameter, fallback)
  return fallback
}

/** One word of a command line, after field splitting. */
export interface Field extends SourceLine {
  readonly text: string
  /** The start of the text, up to the first opaque fragment. */
  readonly prefix: string
  /** Whether all fragments of the field are literal. */
  readonly certain: boolean
}

/** Splits a value as the shell splits an unquoted variable. A carriage return is not a separator. */
export function splitFields(value: ShellValue): readonly Field[] {
  const fields: Fragment[][] = [[]]
  for (const fragment of value) {
    const pieces = fragment.kind === 'opaque' ? [fragment.text] : fragment.text.split(/[ \t\n]+/)
    for (const [i, text] of pieces.entries()) {
      if (i > 0) fields.push([])
      if (text !== '') fields.at(-1)!.push({ ...fragment, text })
    }
  }
  return fields.filter((parts) => parts.length > 0).map(joinIntoField)
}

function joinIntoField(parts: ShellValue): Field {
  const texts = parts.map(({ text }) => text)
  const firstOpaqueIndex = parts.findIndex(({ kind }) => kind === 'opaque')
  const { file, line } = parts[0]!
  const prefix = (firstOpaqueIndex === -1 ? texts : texts.slice(0, firstOpaqueIndex)).join('')
  return { file, line, text: texts.join(''), prefix, certain: parts.every(({ kind }) => kind === 'literal') }
}
