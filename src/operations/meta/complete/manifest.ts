import type { ValueKinds } from '../../../support/value-kinds.ts'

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
  readonly helpValue?: string
  readonly multiple?: boolean
  /** Each occurrence of the flag takes exactly one value. */
  readonly multipleNonGreedy?: boolean
}
