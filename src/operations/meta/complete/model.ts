/* The input and the result of the analysis of a command line for completion. */

import type { ValueKind, ValueKinds } from '../../../support/value-kinds.ts'

export type ExpectedValue =
  { readonly kind: 'options'; readonly options: readonly string[] } | { readonly kind: ValueKind }

export const NO_VALUE: ExpectedValue = { kind: 'nothing' }

export interface Candidate {
  readonly value: string
  readonly summary?: string
}

export interface Request {
  /** Fixed candidates, not yet filtered by the typed prefix. */
  readonly candidates: readonly Candidate[]
  readonly wanted: ExpectedValue
  /** The part of the word before the value, such as `--format=`, or `1,2,` in a list. */
  readonly before: string
  /** The typed prefix of the value. */
  readonly typed: string
  /** The preceding arguments. */
  readonly given: readonly string[]
}

/** The part of oclif.manifest.json that completion reads. The build generates that file from the commands. */
export interface Manifest {
  readonly commands: Readonly<Record<string, CommandEntry>>
}

export interface CommandEntry {
  readonly completion: ValueKinds
  readonly summary?: string
  /** If false, the last argument may be repeated. */
  readonly strict?: boolean
  readonly args: Readonly<Record<string, ValueEntry>>
  readonly flags: Readonly<Record<string, FlagEntry>>
}

export interface ValueEntry {
  readonly name: string
  readonly options?: readonly string[]
}

export interface FlagEntry extends ValueEntry {
  readonly type: 'boolean' | 'option'
  readonly summary?: string
  readonly description?: string
  readonly char?: string
  readonly aliases?: readonly string[]
  readonly helpValue?: string
  readonly multiple?: boolean
  /** Each occurrence of the flag takes exactly one value. */
  readonly multipleNonGreedy?: boolean
}
