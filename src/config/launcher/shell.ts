/* Evaluates the variable assignments of sourced shell files. No command is ever executed. */

import type * as Unbash from 'unbash'
import type { Assignment, Command, SyntaxNode, Word } from 'unbash'
import { LIMITS } from '../../support/limits.ts'
import { requireLibrary } from '../../support/require-library.ts'
import { conditional, expand, literalText, type Scope, type ShellValue, type SourceLine } from './expansion.ts'

export interface ShellFile {
  readonly file: string
  /** Null means that the file exists but cannot be read. */
  readonly text: string | null
}

export interface Diagnostic extends SourceLine {
  readonly message: string
  /** The cause is a CRLF line ending. */
  readonly isLineEnding?: boolean
}

/** Limits the total characters copied by expansions, because a variable can double in size on every line. */
const EXPANSION_BUDGET = 2 ** 20
/** Files may include each other in a loop. */
const MAX_INCLUDES = 20
const OPAQUE_COMMANDS = ['.', 'source', 'eval', 'read', 'mapfile', 'let']

/** Whether a statement always runs, or only under a condition. */
type Execution = 'always' | 'maybe'

export class Shell {
  /** Null means known to be unset. A variable without an entry may be inherited from the environment. */
  readonly variables = new Map<string, ShellValue | null>()
  readonly exported = new Set<string>()
  /** Statements that may change any variable. */
  readonly unknown: Diagnostic[] = []
  readonly syntaxErrors: Diagnostic[] = []
  /** Every assignment in order. A stray option or a misspelled assignment has no name. */
  readonly assignments: { readonly name: string | null; readonly value: ShellValue; readonly at: SourceLine }[] = []
  #budget = EXPANSION_BUDGET
  #file = ''
  #lines = new Uint32Array()
  /** Whether a `return` or `exit` has ended the current file. After a conditional one, nothing is certain to run. */
  #returned: 'no' | 'maybe' | 'yes' = 'no'
  #includes = 0
  readonly #readFile: Scope['readFile']

  /**
   * The variables in `unset` are assumed not to be inherited from the environment. `readFile` supplies the files that a
   * script includes or reads by their absolute paths.
   */
  constructor(unset: readonly string[], readFile: Scope['readFile'] = () => undefined) {
    this.#readFile = readFile
    for (const name of unset) this.variables.set(name, null)
  }

  source({ file, text }: ShellFile, execution: Execution = 'always'): void {
    if (text === null || text.length > LIMITS.launcherEnvironment.bytes) {
      this.unknown.push({ file, line: 1, message: 'the file is unreadable or exceeds 1 MiB' })
      return
    }
    this.#file = file
    this.#returned = 'no'
    this.#lines = lineNumbers(text)
    const { commands, errors } = requireLibrary<typeof Unbash>('unbash').parse(text)
    const error = errors?.[0]
    // The shell stops reading a sourced file at the first syntax error.
    for (const statement of commands) {
      if (error === undefined || statement.end < error.pos) this.#run(statement, execution)
    }
    if (error !== undefined) this.syntaxErrors.push({ ...this.#at(error), message: 'shell syntax error' })
  }

  #at({ pos }: { readonly pos: number }): SourceLine {
    return { file: this.#file, line: this.#lines[pos] ?? 1 }
  }

  #run(node: SyntaxNode | undefined, execution: Execution): void {
    if (node === undefined || this.#returned === 'yes') return
    switch (node.type) {
      case 'Command':
        this.#command(node, this.#returned === 'no' ? execution : 'maybe')
        break
      case 'Statement':
        if (!node.background) this.#run(node.command, execution)
        break
      case 'Redirected':
        this.#run(node.command, execution)
        break
      case 'BraceGroup':
        this.#run(node.body, execution)
        break
      case 'CompoundList':
        for (const child of node.commands) this.#run(child, execution)
        break
      case 'AndOr':
        // Only the first command of `a && b || c` is certain to run.
        this.#run(node.commands[0], execution)
        for (const child of node.commands.slice(1)) this.#run(child, 'maybe')
        break
      default:
        for (const child of branchesOf(node)) this.#run(child, 'maybe')
    }
  }

  #command(command: Command, execution: Execution): void {
    const at = this.#at(command)
    const name = command.name?.value
    const words = command.args.filter((argument): argument is Word => argument.type === 'Word')
    switch (name) {
      case undefined:
        for (const node of command.prefix) {
          if (node.type === 'Assignment') this.#assign(node, execution)
        }
        break
      case 'export':
      case 'declare':
      case 'typeset':
      case 'readonly':
      case 'local':
        this.#declaration(command, words, execution)
        break
      case 'unset':
        for (const { value } of words) this.#set(value, null, at, execution)
        break
      // The command does nothing, but its arguments can assign, as in `: ${NAME:=default}`.
      case ':':
        for (const word of words) expand(word, this.#scope(at, execution))
        break
      case '.':
      case 'source':
        if (!this.#include(words[0], at, execution)) this.#unevaluatedCommand(name, words, at)
        break
      case 'return':
      case 'exit':
        this.#returned = execution === 'always' ? 'yes' : 'maybe'
        break
      default:
        this.#unevaluatedCommand(name, words, at)
    }
  }

  /** Returns whether the file is known. */
  #include(word: Word | undefined, at: SourceLine, execution: Execution): boolean {
    const file = word && literalText(expand(word, this.#scope(at, execution)))
    const text = file?.startsWith('/') && this.#includes++ < MAX_INCLUDES ? this.#readFile(file) : undefined
    if (text === undefined) return false
    const [lines, returned] = [this.#lines, this.#returned]
    this.source({ file: file!, text }, execution)
    this.#file = at.file
    this.#lines = lines
    this.#returned = returned
    return true
  }

  #declaration({ name, args }: Command, words: readonly Word[], execution: Execution): void {
    const isExport = name?.value === 'export' || words.some(({ value }) => value === '-x')
    for (const argument of args) {
      const variableName =
        argument.type === 'Word' ? this.#declare(argument, execution) : this.#assign(argument, execution)
      if (isExport) this.exported.add(variableName)
    }
  }

  #unevaluatedCommand(name: string, words: readonly Word[], at: SourceLine): void {
    const maySetVariables = OPAQUE_COMMANDS.includes(name) || (name === 'printf' && words[0]?.value === '-v')
    // This matches a stray option, a byte order mark, the "set" of Windows, or a space before "=".
    const isFailedAssignment = /^-|^\uFEFF[^#]|^set$/.test(name) || words[0]?.value.startsWith('=')
    if (maySetVariables) {
      this.unknown.push({ ...at, message: `the "${name}" command is not evaluated` })
    } else if (isFailedAssignment) {
      const text = [name, ...words.map(({ value }) => value)].join(' ')
      this.assignments.push({ name: null, value: [{ ...at, kind: 'literal', text }], at })
    }
  }

  #assign(assignment: Assignment, execution: Execution): string {
    const { name, value, append, index } = assignment
    const at = this.#at(assignment)
    // In NAME="$NAME more", the inherited value is assumed to be empty.
    if (!this.variables.has(name)) this.variables.set(name, null)
    const scope = this.#scope(at, execution)
    const assignedValue: ShellValue =
      value.type === 'Word' && index === undefined ? expand(value, scope) : [{ ...at, kind: 'opaque', text: name }]
    scope.set(name, append ? [...(scope.get(name) ?? []), ...assignedValue] : assignedValue)
    return name
  }

  /** Handles a word after `export`: a name, a quoted assignment or a stray option. */
  #declare(word: Word, execution: Execution): string {
    const at = this.#at(word)
    const value = expand(word, this.#scope(at, execution))
    const [first, ...rest] = value
    const name = /^(\w+)=/.exec(first?.text ?? '')?.[1]
    if (name !== undefined) {
      this.#set(name, [{ ...first!, text: first!.text.slice(name.length + 1) }, ...rest], at, execution)
    } else if (literalText(value) === undefined) {
      this.unknown.push({ ...at, message: 'the variable name is computed' })
    } else {
      this.assignments.push({ name: null, value, at })
    }
    return name ?? word.value
  }

  #scope(at: SourceLine, execution: Execution): Scope {
    return {
      at,
      get: (name) => this.#get(name, at),
      set: (name, value) => this.#set(name, value, at, execution),
      readFile: this.#readFile,
    }
  }

  #get(name: string, at: SourceLine): ShellValue | null | undefined {
    if (this.#budget < 0) return [{ ...at, kind: 'opaque', text: name }]
    const value = this.variables.get(name)
    for (const { text } of value ?? []) this.#budget -= text.length + 1
    return value
  }

  #set(name: string, value: ShellValue | null, at: SourceLine, execution: Execution): void {
    if (value !== null) this.assignments.push({ name, value, at })
    this.variables.set(
      name,
      execution === 'always' ? value : mergeConditionalValue(this.#get(name, at) ?? [], value ?? [], at),
    )
  }
}

/** Maps each offset in the text, including its end, to a 1-based line number. */
function lineNumbers(text: string): Uint32Array<ArrayBuffer> {
  const lines = new Uint32Array(text.length + 1)
  let line = 1
  for (let i = 0; i <= text.length; i++) {
    lines[i] = line
    if (text[i] === '\n') line++
  }
  return lines
}

/**
 * Merges the values before and after a conditional assignment. Only fragments present in both remain certain: after
 * `F=-Xmx1g; test -f x && F="$F -ea"`, -Xmx1g is certain and -ea is conditional.
 */
function mergeConditionalValue(before: ShellValue, after: ShellValue, at: SourceLine): ShellValue {
  const oldFragments = new Set(before)
  const newFragments = new Set(after)
  const droppedFragments = before.filter((fragment) => !newFragments.has(fragment)).map(conditional)
  const separator: ShellValue = droppedFragments.length === 0 ? [] : [{ ...at, kind: 'conditional', text: ' ' }]
  return [
    ...droppedFragments,
    ...separator,
    ...after.map((fragment) => (oldFragments.has(fragment) ? fragment : conditional(fragment))),
  ]
}

/** Returns the parts of a compound command that may run in the current shell. */
function branchesOf(node: SyntaxNode): readonly (SyntaxNode | undefined)[] {
  switch (node.type) {
    case 'If':
      return [node.clause, node.then, ...node.elif.flatMap((branch) => [branch.clause, branch.then]), node.else]
    case 'Case':
      return node.items.map(({ body }) => body)
    case 'For':
    case 'ArithmeticFor':
    case 'While':
    case 'Function':
      return [node.body]
    default:
      return []
  }
}
