/** A property of a server, with the evidence for it. */
export interface Fact<T> {
  readonly status: 'given' | 'inferred' | 'unknown'
  /** For an unknown fact, this is the value that read-only commands assume. */
  readonly value: T
  /** @description The origin of the value, or why it is unknown. */
  readonly source: string
}

/** An unknown fact on which a result depends. */
export interface Unknown {
  readonly fact: 'dataDir' | 'dataLogDir' | 'release' | 'role' | 'user'
  readonly why: string
  /** The flag that specifies the fact. */
  readonly flag: string
  readonly hint: string
}

export function given<T>(value: T, source: string): Fact<T> {
  return { status: 'given', value, source }
}

export function inferred<T>(value: T, source: string): Fact<T> {
  return { status: 'inferred', value, source }
}

export function unknown<T>(value: T, source: string): Fact<T> {
  return { status: 'unknown', value, source }
}
